// A client's `If-None-Match` comes before its unsatisfiable range, also if nothing is stored. Its date is then ignored.

import { expect, test } from "vitest";
import { ShardWorld } from "../../../fixtures/shard-world.ts";

test.each([
  [{ "if-none-match": '"a"' }, 304],
  [{ "if-none-match": '"old"' }, 416],
])("a range beyond the end with %o gets %i", async (condition, status) => {
  const world = new ShardWorld();
  const response = world.send("/a", { range: "bytes=9000000-", ...condition });
  (await world.only()).respond(416, { "content-range": "bytes */3" }, "");
  const first = await world.only();
  expect(first.request.headers.get("range")).toBe("bytes=0-0");
  const validators = { etag: '"a"', "last-modified": "Tue, 30 Dec 2025 00:00:00 GMT" };
  first.respond(206, { "cache-control": "max-age=60", "content-range": "bytes 0-0/3", ...validators }, "t");
  expect(await response).toMatchObject({ status });
});

test("a range beyond the end with only If-Modified-Since gets 416 without a second fetch", async () => {
  const world = new ShardWorld();
  const response = world.send("/a", { range: "bytes=9000000-", "if-modified-since": "Wed, 31 Dec 2025 00:00:00 GMT" });
  (await world.only()).respond(416, { "content-range": "bytes */3" }, "");
  await world.settle();
  expect(world.requests).toHaveLength(0);
  expect(await response).toMatchObject({ status: 416 });
});
