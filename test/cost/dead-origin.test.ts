// A quiet site's dead origin stays reported when the platform moves its meter to another isolate.

import { afterEach, expect, test, vi } from "vitest";
import * as nodeInfo from "../../config/rpc/node-info.worker.ts";
import { page, WholeSite } from "./whole-site.node.ts";

afterEach(() => vi.restoreAllMocks());

test("a dead origin is reported after its meter has restarted, until it responds", async () => {
  let isDown = false;
  const respond = (): Response => {
    if (isDown) throw new Error("Network connection lost.");
    return page();
  };
  const site = await WholeSite.start({ world: "one", respond });
  const restart = (isolate: string) => vi.spyOn(nodeInfo, "isolateName").mockReturnValue(isolate);
  const stats = () => site.text("/v1/stats");

  isDown = true;
  for (const path of ["/a", "/b", "/c"]) await site.get(path);
  await site.pass(3_600_000);
  restart("second");
  expect(await stats()).toContain("failedSecondsAgo");

  isDown = false;
  await site.get("/a");
  await site.pass(120_000);
  restart("third");
  expect(await stats()).not.toContain("failedSecondsAgo");
});
