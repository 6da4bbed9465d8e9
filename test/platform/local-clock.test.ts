// Alarms in a region of the local run whose clock is wrong or advanced. A hub that starts compares its stored alarm
// with its own time, so it must read that alarm by the same clock.

import type { Miniflare } from "miniflare";
import { afterAll, beforeAll, expect, test } from "vitest";
import { launchScript } from "../fixtures/whole-script.node.ts";

const DAY = 86_400_000;

let miniflare: Miniflare;
beforeAll(async () => {
  miniflare = await launchScript(new URL("./local-clock.worker.ts", import.meta.url), {
    origins: { site: { url: "https://origin.example.com" } },
    regions: { weur: { shards: 1 } },
    routes: [{ name: "all", origin: "site" }],
  });
});
afterAll(() => miniflare?.dispose());

test.each([
  ["right", 0, 0],
  ["ahead", 15_000, 0],
  ["behind", -15_000, 0],
  ["advanced", 0, DAY],
  ["advanced and behind", -15_000, DAY],
])("a hub whose clock is %s reads an alarm as it has set it", async (_, ahead, advance) => {
  const at = Date.now() + 2 * DAY;
  const response = await fetch(await miniflare.ready, { method: "POST", body: JSON.stringify({ ahead, advance, at }) });
  expect(await response.json()).toEqual({ unset: null, byRegion: at, byRuntime: at - ahead - advance });
});
