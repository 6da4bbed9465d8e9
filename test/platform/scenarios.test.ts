// The main scenarios, with the deployed script in three regions under all of the platform's rules.

import { afterAll, beforeAll, expect, test } from "vitest";
import { type PlainOrigin, startPlainOrigin } from "../fixtures/plain-origin.node.ts";
import { PATIENT, type Platform, SITE, startPlatform } from "./fixture/platform.node.ts";

const REGIONS = ["weur", "enam", "apac"] as const;

let origin: PlainOrigin;
let platform: Platform;
beforeAll(async () => {
  origin = await startPlainOrigin();
  platform = await startPlatform({
    entry: PATIENT,
    names: { "origin.example.com": origin.url },
    config: {
      origins: { site: { url: "https://origin.example.com", place: "weur" } },
      regions: { weur: {}, enam: {}, apac: {} },
      routes: [{ name: "all", origin: "site" }],
    },
  });
});
afterAll(async () => {
  await platform?.stop();
  await origin?.stop();
});

test("a page is fetched once, is a hit in each client's own region, and is gone from all after a purge", async () => {
  origin.pages.set("/page", { body: Buffer.from("first") });
  for (const from of REGIONS) {
    await platform.fetch("/page", { from });
    const { headers, text } = await platform.fetch("/page", { from });
    expect([text, headers["meridian-region"]]).toEqual(["first", from]);
    expect(headers["cache-status"]).toMatch(/; ?hit/);
  }
  expect(origin.requests("/page")).toBe(1);

  origin.pages.set("/page", { body: Buffer.from("second") });
  expect(await platform.purge({ urls: [`${SITE}/page`] })).toMatchObject({ state: "complete" });
  for (const from of REGIONS) expect((await platform.fetch("/page", { from })).text).toBe("second");
  expect((await platform.calls()).refused).toEqual([]);
});
