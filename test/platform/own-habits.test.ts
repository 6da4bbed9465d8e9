// A plain `fetch` in deployed own code, with the project of scenario/own-habits/.

import { readFileSync } from "node:fs";
import { afterAll, beforeAll, expect, test } from "vitest";
import { serve } from "../fixtures/scoped.node.ts";
import { ROOT } from "../tidy/source-tree.ts";
import { type Platform, SITE, startPlatform, WITHOUT_TIMEOUTS } from "./fixture/platform.node.ts";

const site = await serve(({ url }, response) => response.writeHead(200, { "cache-control": "max-age=600" }).end(url));

let platform: Platform;
beforeAll(async () => {
  const configFile = `${ROOT}test/scenario/own-habits/meridian.config.json`;
  const url = site.url;
  const names = { "origin.example.com": url, [new URL(SITE).host]: url };
  platform = await startPlatform({
    entry: WITHOUT_TIMEOUTS,
    configFile,
    config: JSON.parse(readFileSync(configFile, "utf8")),
    names,
  });
});
afterAll(() => platform?.stop());

test("a plain fetch of the own host has the cache and its access rules", async () => {
  await platform.store("/plain/tea");
  const hit = await platform.fetch("/plain/tea");
  expect([hit.text, hit.headers["cache-status"]]).toEqual(["/plain/tea", expect.stringContaining(";hit")]);
  expect((await platform.fetch("/plain/staff")).status).toBe(403);
});

test("a fetch for Cloudflare's image service goes to Cloudflare", async () => {
  const { text, headers } = await platform.fetch("/image");
  expect([text, headers["cache-status"]]).toEqual(["/image", undefined]);
});
