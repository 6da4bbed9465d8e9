// A client that leaves a response frees the origin's connection, and with it the objects on the way, which are billed
// while they wait.

import { once } from "node:events";
import { expect, test } from "vitest";
import type { RegionId } from "../../config/runtime/world/regions.ts";
import { useSite } from "./fixture/site.node.ts";

const site = useSite({
  routes: [{ name: "bound", origin: "site", match: { paths: ["/bound/*"] }, residency: ["weur"] }],
});

test.each<[string, string, RegionId, Record<string, string>]>([
  ["a scout in the shield's region", "/near", "weur", {}],
  ["a scout from another region", "/far", "apac", {}],
  ["a request for events", "/events", "apac", { accept: "text/event-stream" }],
  ["a request for events under residency", "/bound/events", "apac", { accept: "text/event-stream" }],
])("a silent event stream ends at the origin when its client leaves: %s", async (_name, path, from, headers) => {
  const closed = Promise.withResolvers<unknown>();
  site.serve(path, (_request, response) => {
    closed.resolve(once(response, "close"));
    response.writeHead(200, { "content-type": "text/event-stream" }).write("data: first\n\n");
  });
  const { text } = await site.platform.fetch(path, { from, headers, leavesAfterBytes: 1 });
  expect(text).toBe("data: first\n\n");
  await closed.promise;
});
