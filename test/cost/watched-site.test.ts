// What a dashboard that nobody touches adds to the requests to objects, with the control API on virtual time.

import { expect, test } from "vitest";
import { VIEW_NAMES } from "../../control-plane/dashboard/views.ts";
import { NINE_REGIONS } from "../fixtures/nine-regions.ts";
import { HOUR, PRODUCTION, watchedSite } from "./watched-site.node.ts";

test.each([
  ["one region", { enam: {} }],
  ["five regions", PRODUCTION.regions],
  ["nine regions", Object.fromEntries(NINE_REGIONS.map((id) => [id, {}]))],
])("no view of an idle dashboard adds 2,000 requests an hour in %s", async (_, regions) => {
  const site = await watchedSite({ ...PRODUCTION, regions });
  const heartbeat = 12 * (await site.idle(HOUR / 12));
  for (const view of VIEW_NAMES) expect((await site.watch(view, "idle", 2)) - heartbeat, view).toBeLessThan(2_000);
});
