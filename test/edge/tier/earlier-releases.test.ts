// What nodes of releases up to 0.15.0 send is read as the typed metadata and messages of today.

import { expect, test } from "vitest";
import { forgetOf } from "../../../edge/changes/invalidation.ts";
import { HeadersList } from "../../../edge/http/headers-list.ts";
import { reportIn, withTypedMeta } from "../../../edge/tier/earlier-releases.ts";
import type { RequestContext, ResponseMeta } from "../../../edge/tier/wire.ts";

const meta = (by: ResponseMeta["answered"]["by"], ...cacheStatus: string[]) =>
  withTypedMeta({ v: 1, answered: { outcome: "miss", by }, cacheStatus, timings: {} });

test("a shield's error keeps its code behind a shard", () => {
  const members = ["meridian-shield;fwd=miss;detail=held-back", "meridian-shard;fwd=uri-miss;fwd-status=503"];
  expect(meta("none", ...members).failure).toBe("held-back");
});

test("an error that a stale response has replaced is none", () => {
  expect(meta("shard", "meridian-shield;fwd=miss;detail=held-back", "meridian-shard;hit").failure).toBeUndefined();
});

test("only the responding tier says that a response is too large", () => {
  const tooLarge = "meridian-shield;fwd=uri-miss;detail=too-large";
  expect(meta("origin", tooLarge).isTooLarge).toBe(true);
  expect(meta("origin", tooLarge, "meridian-shard;fwd=uri-miss;stored").isTooLarge).toBeUndefined();
});

const outline = { status: 200, allowsOrigins: false, vary: [] };
const requestWith = (members: object) => ({
  method: "GET",
  headers: new HeadersList(),
  context: { url: "https://shop.example/", ...members } as RequestContext,
});

test.each([
  ["cacheable", "cacheable"],
  ["longPoll", "long-poll"],
])("a request with %s is a report, and a fill that follows it is none", (member, kind) => {
  expect(reportIn(requestWith({ [member]: outline }))).toEqual({ kind, outline, request: requestWith({}) });
  expect(reportIn(requestWith({}))).toBeUndefined();
});

test("a change without a kind is an edge's report if it has a route", () => {
  const urls = ["https://shop.example/"];
  expect(forgetOf({ urls })).toEqual({ kind: "notice", urls, site: "", groups: [] });
  expect(forgetOf({ urls, route: "pages" })).toMatchObject({ kind: "report", route: "pages", extent: "region" });
});
