// Which files are fetched for everybody right after their first request.

import { expect, test } from "vitest";
import { WHOLE_BYTES } from "../../../../edge/segments/segments.ts";
import { TwoTiers } from "../../../fixtures/two-tiers.ts";

const FILE = { "cache-control": "max-age=31536000, immutable", "content-type": "video/mp4", etag: '"1"' };
const SCRIPT = { "content-type": "text/javascript" };
const CLIENT = { "user-agent": "player", "accept-encoding": "gzip" };

test.each([
  ["the largest whole file", 2, WHOLE_BYTES, {}],
  ["a file in segments", 1, WHOLE_BYTES + 1, {}],
  ["a file that a weak ETag keeps whole", 2, WHOLE_BYTES + 1, { etag: 'W/"1"' }],
  ["a script that compression keeps whole", 2, WHOLE_BYTES + 1, SCRIPT],
  ["a precompressed script in segments", 1, WHOLE_BYTES + 1, { ...SCRIPT, "content-encoding": "gzip" }],
])("the first request for %s costs the origin %i", async (_name, requests, length, more) => {
  const headers = { ...FILE, "content-length": `${length}`, ...more };
  const world = new TwoTiers({}, () => ({ headers, body: new Uint8Array(length) }));
  await world.get("/file", CLIENT);
  expect(world.seen).toHaveLength(requests);
});

test.each(["m4s", "cmfv", "cmfa", "cmft"])("logged-in viewers share the fill of a segment in .%s", async (ending) => {
  const world = new TwoTiers({}, () => ({ headers: { ...FILE, "cache-control": "max-age=60" }, body: "frames" }));
  for (const viewer of [1, 2, 3, 4]) await world.get(`/7.${ending}`, { ...CLIENT, cookie: `sessionid=${viewer}` });
  expect(world.seen).toHaveLength(2);
});
