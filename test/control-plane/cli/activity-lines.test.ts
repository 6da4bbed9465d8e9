// What `meridian up` prints in a terminal for requests and for own code's logs.

import { expect, test } from "vitest";
import { millis } from "../../../config/runtime/units.ts";
import { ActivityLines, LINES_IN_A_SECOND } from "../../../control-plane/cli/text/activity-lines.ts";
import { isOwnLog } from "../../../control-plane/local/own-code/own-lines.node.ts";

const request = (cacheStatus, status = 200) => ({
  kind: "request",
  method: "GET",
  target: "/tea",
  status,
  took: 12,
  cacheStatus,
});

test.each([
  ["meridian-edge;hit;ttl=3", "hit"],
  ["meridian-shard;fwd=uri-miss;collapsed", "hit"],
  ["meridian-shield;hit, meridian-shard;fwd=uri-miss;stored", "miss (shield hit)"],
  ["meridian-shield;fwd=uri-miss, meridian-shard;fwd=uri-miss;stored", "miss (first visit)"],
  ["meridian-shard;fwd=uri-miss;fwd-status=200;detail=scout", "miss (first visit)"],
  ["meridian-shard;fwd=stale;fwd-status=304", "miss (stale)"],
  ["meridian-edge;fwd=bypass;fwd-status=200;detail=no-freshness", "miss (no-freshness)"],
  [undefined, "served by Meridian"],
])("a response with %s is shown as %s", (cacheStatus, outcome) => {
  const [{ text }] = new ActivityLines().add(request(cacheStatus));
  expect(text.split(/ {2,}/)).toEqual(["200", "12 ms", outcome, "GET /tea"]);
});

test("each line of a log is marked as own code's, so that it cannot pose as a request", () => {
  const lines = new ActivityLines().add({ kind: "log", text: "a\n200  hit" });
  expect(lines.map(({ text }) => text)).toEqual(["your code: a", "your code: 200  hit"]);
});

test("a flood is summed up once a second, and the next second begins anew", () => {
  const lines = new ActivityLines();
  const hits = Array.from({ length: LINES_IN_A_SECOND + 10 }, () => lines.add(request("meridian-edge;hit")));
  expect([...hits.flat(), ...lines.add(request(undefined, 502))]).toHaveLength(LINES_IN_A_SECOND);
  expect(lines.endSecond()).toEqual([{ tone: "error", text: "... and 11 more requests (10 hits, 1 error)" }]);
  expect([lines.add(request("meridian-edge;hit")).length, lines.endSecond()]).toEqual([1, []]);
});

test("Meridian's own refusal is shown with its code, as an error", () => {
  const refused = {
    method: "GET",
    target: "/",
    status: 404,
    took: millis(1),
    cacheStatus: undefined,
    code: "no-route",
  };
  expect(new ActivityLines().add({ kind: "request", ...refused })).toEqual([
    { tone: "error", text: expect.stringMatching(/^404 .* no-route +GET \/$/) },
  ]);
});

test.each([
  [
    "exception = rust/cxx/kj-hyper/client.rs:947: disconnected: Connection reset by peer\nstack: bin/workerd@5589678",
    false,
  ],
  ["something new\nstack: bin/workerd@5589678 bin/workerd@3a28c80", false],
  ["exception = none\nstack: 3 plates", true],
])("whether the runtime's line %j is of own code", (message, isOwn) => {
  expect(isOwnLog({ level: "info", message })).toBe(isOwn);
});

test.each([
  [503, "miss (origin error)"],
  [403, "miss (status 403)"],
])("a %i that is not cached for its status is a %s", (status, outcome) => {
  const [{ text }] = new ActivityLines().add(request("meridian-shard;fwd=uri-miss;detail=status", status));
  expect(text).toContain(outcome);
});
