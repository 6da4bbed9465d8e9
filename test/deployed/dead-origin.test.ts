// A quiet site's dead origin stays reported when its meter gets a new isolate, as at a deployment.

import { expect, test } from "vitest";
import { page, WholeSite } from "./whole-site.node.ts";

test("a dead origin is reported after its meter has restarted, until it responds", async () => {
  let isDown = false;
  const respond = (): Response => {
    if (isDown) throw new Error("Network connection lost.");
    return page();
  };
  const site = await WholeSite.start({ world: "one", respond });
  const stats = () => site.text("/v1/stats");

  isDown = true;
  for (const path of ["/a", "/b", "/c"]) await site.get(path);
  await site.pass(600_000);
  site.deploy();
  expect(await stats()).toContain("failedSecondsAgo");

  isDown = false;
  await site.get("/a");
  await site.pass(120_000);
  site.deploy();
  expect(await stats()).not.toContain("failedSecondsAgo");
});
