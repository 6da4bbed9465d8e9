// A client's conditions on a response that neither tier stores.

import { expect, test } from "vitest";
import { type Said, type Seen, TwoTiers } from "../../../fixtures/two-tiers.ts";

const BROWSER = { "user-agent": "Mozilla/5.0" };
const MODIFIED = "Mon, 01 Jan 2001 00:00:00 GMT";
const FILE = {
  "content-type": "application/json",
  "cache-control": "public, max-age=0, stale-while-revalidate=600",
  etag: '"a"',
  "last-modified": MODIFIED,
};

const respond = ({ headers }: Seen): Said =>
  headers.has("range")
    ? { status: 206, headers: { ...FILE, "content-range": "bytes 1-2/3" }, body: "23" }
    : { headers: FILE, body: "123" };

test.for([
  ["if-match", '"b"', 412],
  ["if-match", '"a"', 200],
  ["if-unmodified-since", "Sun, 31 Dec 2000 00:00:00 GMT", 412],
  ["if-unmodified-since", MODIFIED, 200],
] as const)("a HEAD with %s: %s gets %i if the shield sends a fill in its place", async ([name, value, status]) => {
  const tiers = new TwoTiers({}, respond);
  await tiers.get("/report", { ...BROWSER, range: "bytes=1-" }, "GET", { address: "192.0.2.1" });
  tiers.moveToColdRegion();
  const got = await tiers.get("/report", { ...BROWSER, [name]: value }, "HEAD", { address: "192.0.2.2" });
  expect(tiers.values(name)).toEqual(["-", "-"]);
  expect(got.status).toBe(status);
  expect((await tiers.get("/report", BROWSER)).text).toBe("123");
});
