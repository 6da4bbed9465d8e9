// An origin whose name leads back to Meridian, as a custom domain of the Worker or another proxy in front of it does.

import { afterAll, beforeAll, expect, test } from "vitest";
import { type Platform, startPlatform, WITHOUT_TIMEOUTS } from "./fixture/platform.node.ts";

let platform: Platform;
beforeAll(async () => {
  const names: Record<string, string> = {};
  platform = await startPlatform({
    entry: WITHOUT_TIMEOUTS,
    names,
    config: {
      origins: { site: { url: "http://origin.example.com" } },
      regions: { weur: { shards: 1 } },
      routes: [{ name: "all", origin: "site" }],
    },
  });
  names["origin.example.com"] = platform.url;
});
afterAll(() => platform?.stop());

test.each([
  ["GET", "https://www.example.com/page"],
  ["GET", "https://www.example.com/file.css"],
  ["GET", "http://origin.example.com/page"],
  ["GET", "http://origin.example.com/file.css"],
  ["HEAD", "http://origin.example.com/other.css"],
  ["POST", "http://origin.example.com/form"],
])("%s %s ends with 508 after two rounds at most, every time", async (method, url) => {
  for (const _ of ["first", "second"]) {
    platform.fetched.length = 0;
    const { status, headers, text } = await platform.fetch(url, { method, ...(method === "POST" && { body: "a" }) });
    expect([status, headers["proxy-status"]]).toEqual([508, expect.stringContaining("proxy_loop_detected")]);
    if (method !== "HEAD") expect(text).toContain("origin's url");
    // In each round, an edge may send the fetch on once (origin/transport/own-host.worker.ts).
    const { pathname } = new URL(url);
    expect(platform.fetched.filter((fetched) => fetched.url.endsWith(pathname)).length).toBeLessThanOrEqual(4);
  }
});
