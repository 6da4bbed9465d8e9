// What an origin's client reports of the waits at its limiter.

import { expect, test, vi } from "vitest";
import { get, setUp, start } from "./one-origin.ts";
import { originResponse } from "./world.ts";

test("a wait is reported whether the request leaves, is admitted or is refused, without the origin's time", async () => {
  const { world, client } = setUp({ maxConcurrent: 1, queueTimeoutSeconds: 4 });
  const waited = vi.fn();
  world.ports.waited = waited;
  const visitor = new AbortController();
  await start(world, client, { ...get("/first"), wants: "page" });
  await start(world, client, { ...get("/leaves"), wants: "file", signal: visitor.signal });
  await start(world, client, { ...get("/admitted"), wants: "data" });
  await start(world, client, { ...get("/refused"), wants: "crawl" });
  await world.advance(1_000);
  visitor.abort();
  await world.settle();
  await world.advance(1_000);
  await world.respond(0, originResponse(200, null).reply);
  await world.advance(3_000);
  expect(waited.mock.calls).toEqual([
    [0, "page"],
    [1_000, "file"],
    [2_000, "data"],
    [4_000, "crawl"],
  ]);
});
