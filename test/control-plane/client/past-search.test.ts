// A search that continues where regions stop, against a stand-in whose regions read three hours in a call.

import { expect, test } from "vitest";
import { pastNotes } from "../../../control-plane/client/past-result.ts";
import { searchPast } from "../../../control-plane/client/past-search.ts";

const at = (hour) => new Date(Date.UTC(2026, 11, 1, hour)).toISOString();
const REGIONS = ["weur", "enam"];

/** Each region has one request in each of twelve hours. The older it is, the slower. */
async function search(query, limit, responds = () => true) {
  let calls = 0;
  const call = async ({ region, until = at(12), groupBy }) => {
    calls += 1;
    if (!responds(region, until)) return undefined;
    const [regions, end] = [region ? [region] : REGIONS, new Date(until).getUTCHours()];
    const rows = regions.flatMap(() => [1, 2, 3].map((back) => ({ at: at(end - back), tookMillis: 12 - end + back })));
    const valuesOf = (row) => (groupBy === "path" ? { path: "/" } : { [groupBy]: row.at });
    const groups = rows.map((row) => ({ values: valuesOf(row), requests: 1, stored: 1, meanMillis: row.tookMillis }));
    const stopped = end > 3 ? regions.map((id) => ({ region: id, at: at(end - 3) })) : [];
    const lists = groupBy ? { requests: [], groups } : { requests: rows, groups: [] };
    return { since: at(0), until, ...lists, hasMore: false, isSampled: false, missing: [], stopped };
  };
  const found = await searchPast(query, limit, call, () => undefined);
  return { ...found, calls, notes: pastNotes(found, query.order, String) };
}

test("groups are added up over the whole period", async () => {
  const { groups, notes } = await search({ groupBy: "path" }, 100);
  expect(groups).toEqual([{ values: { path: "/" }, requests: 24, stored: 24, meanMillis: 7 }]);
  expect(notes).toEqual([`Searched from ${at(0)} to ${at(12)}.`]);
});

test.each(["minute", "hour", "day"])("groups by %s are sorted by time", async (groupBy) => {
  const { groups } = await search({ groupBy }, 100);
  expect(groups.map(({ values }) => values[groupBy])).toEqual(Array.from({ length: 12 }, (_, hour) => at(hour)));
});

test("the slowest request may be the oldest", async () => {
  expect(await search({ order: "slowest" }, 1)).toMatchObject({ requests: [{ at: at(0) }], hasMore: true });
});

test("a full list of the newest ends the search, which claims no earlier time", async () => {
  expect(await search({}, 8)).toMatchObject({ calls: 3, notes: [`Searched from ${at(8)} to ${at(12)}.`] });
});

test("a region that fails on the way is named, and its unsearched time is not claimed", async () => {
  const { stopped, notes } = await search({}, 100, (region, until) => region !== "enam" || until > at(6));
  expect(stopped).toEqual([{ region: "enam", at: at(6) }]);
  expect(notes).toEqual([`Searched from ${at(6)} to ${at(12)}.`, expect.stringContaining("enam stopped responding")]);
});
