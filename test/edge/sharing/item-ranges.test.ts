// An API that pages by `Range` selects its own rows. Any other range that is not in bytes is ignored.

import { describe, expect, test } from "vitest";
import { type Seen, TwoTiers } from "../../fixtures/two-tiers.ts";

const CLIENT = { "user-agent": "postgrest-js" };
const LIST = { "content-type": "application/json", "cache-control": "max-age=600" };

function api({ headers }: Seen) {
  const rows = headers.get("range") ?? "all";
  return { headers: { ...LIST, vary: "Accept, Range" }, body: rows };
}

describe.each([{}, { forward: "all" }, { sameForAll: true }])("on a route with %j", (route) => {
  test.each([0, 1, 3])("each client gets its rows after %i requests for the whole list", async (earlier) => {
    const cdn = new TwoTiers(route, api);
    for (let n = 0; n < earlier; n += 1) await cdn.get("/rows", CLIENT);
    const ranges = ["0-9", "10-19", "items=20-29", "0-9"];
    for (const range of ranges) expect((await cdn.get("/rows", { ...CLIENT, range })).text).toBe(range);
    expect((await cdn.get("/rows", CLIENT)).text).toBe("all");
  });

  test("a crowd gets its rows, and the whole list stays cached", async () => {
    const cdn = new TwoTiers(route, api);
    const wanted = ["0-9", "all", "10-19", "all", "20-29", "all"];
    const get = (rows: string) => cdn.get("/rows", rows === "all" ? CLIENT : { ...CLIENT, range: rows });
    for (let round = 0; round < 2; round += 1) {
      expect((await Promise.all(wanted.map(get))).map(({ text }) => text)).toEqual(wanted);
    }
    expect((await get("all")).cache).toContain(";hit");
    expect((await get("0-9")).cache).toContain("range-unit");
  });
});

test.each(["", "0-9", "items=0-9"])("the range %j does not skip the cache without Vary: Range", async (range) => {
  const cdn = new TwoTiers({}, () => ({ headers: LIST, body: "all" }));
  for (let n = 0; n < 2; n += 1) await cdn.get("/rows", CLIENT);
  expect((await cdn.get("/rows", { ...CLIENT, range })).cache).toContain(";hit");
});
