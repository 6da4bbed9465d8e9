// One response from a store is compared with its origin now and then, and only another version counts as different.

import { expect, test } from "vitest";
import { addMillis, epochMillis, millis } from "../../../../config/runtime/units.ts";
import { HeadersList } from "../../../../edge/http/headers-list.ts";
import { EDGE_LIMITS } from "../../../../edge/limits.ts";
import type { AdmittedRequest } from "../../../../edge/request/admit.ts";
import {
  type ComparedResponse,
  compareVersions,
  isComparable,
  OriginSample,
} from "../../../../edge/serve/self-check/origin-check.ts";

const START = epochMillis(1_000);
const PERIOD = EDGE_LIMITS.originCheckMillis;
const HITS = EDGE_LIMITS.originCheckHits;

test("the first response is taken after one to two periods, and stands for all that were counted until then", () => {
  for (const [random, periods] of [
    [0, 1],
    [0.5, 1.5],
  ] as const) {
    const sample = new OriginSample(() => random);
    const due = addMillis(START, millis(periods * PERIOD));
    for (let hit = 0; hit < HITS; hit += 1) sample.isDue(START);
    expect([START, addMillis(due, millis(-1)), due].map((at) => sample.isDue(at))).toEqual([false, false, true]);
    expect(sample.take(due)).toBe(HITS + 3);
    for (let hit = 0; hit < HITS; hit += 1) sample.isDue(due);
    expect([due, addMillis(due, millis(periods * PERIOD))].map((at) => sample.isDue(at))).toEqual([false, true]);
  }
});

test("an isolate with one hit an hour checks five of a thousand", () => {
  const sample = new OriginSample(() => 0);
  const hours = Array.from({ length: 1_000 }, (_, hour) => addMillis(START, millis(hour * 3_600_000)));
  expect(hours.filter((at) => sample.isDue(at) && sample.take(at))).toHaveLength(5);
});

const response = (
  outcome: ComparedResponse["answered"]["outcome"],
  headers: Record<string, string>,
  status = 200,
): ComparedResponse => ({
  status,
  headers: HeadersList.from(Object.entries(headers)),
  answered: { outcome, by: "origin" },
});

test.each([
  ["confirmed", response("revalidated", {}), "same"],
  ["sent again with the same tag", response("miss", { etag: 'W/"1"' }), "same"],
  ["sent with another tag", response("miss", { etag: '"2"' }), "different"],
  ["fetched for somebody else at that moment", response("collapsed", { etag: '"2"' }), "different"],
  ["deleted", response("miss", { etag: '"1"' }, 404), "different"],
  ["replaced by an error", response("miss", {}, 500), "failed"],
  ["refused this time, because of too many requests", response("miss", {}, 429), "failed"],
  ["served from the store again", response("hit", { etag: '"1"' }), "failed"],
  ["served stale, because the origin fails", response("stale", { etag: '"1"' }), "failed"],
] as const)("a stored response that is %s counts as such", (_, present, compared) => {
  expect(compareVersions(response("hit", { etag: '"1"', "last-modified": "a" }), present)).toBe(compared);
});

test("without a tag, the time of the last change names the version", () => {
  const at = (time: string) => response("miss", { "last-modified": time });
  expect([at("a"), at("b")].map((present) => compareVersions(at("a"), present))).toEqual(["same", "different"]);
});

test.each([304, 206])(
  "a %i for the client's own copy or range names the same version as the whole response",
  (status) => {
    const stored = response("hit", { etag: '"1"' }, status);
    expect(compareVersions(stored, response("miss", { etag: '"1"' }))).toBe("same");
  },
);

test("no request is repeated on a route that ignores the demand for a confirmation", () => {
  const on = (clientCacheControl: "honour" | "ignore") =>
    ({ admitted: { route: { clientCacheControl } }, method: "GET" }) as AdmittedRequest;
  const stored = response("hit", { etag: '"1"' });
  expect([isComparable(on("honour"), stored), isComparable(on("ignore"), stored)]).toEqual([true, false]);
});
