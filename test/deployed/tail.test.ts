// What `meridian tail` gets from a region's meter, with the deployed script on virtual time.

import { expect, test } from "vitest";
import { scriptOf } from "../cost/isolate.node.ts";
import { FREE } from "../cost/platform.node.ts";
import { SlowSite } from "./slow-site.node.ts";

const start = await scriptOf();

/** The manual allows this many seconds until requests appear. */
const APPEAR_WITHIN = 20;

test("tail shows the requests of shards that were added at run time", async () => {
  const site = await SlowSite.start(start, { pageAt: () => ({}) });
  const change = { v: 1, region: "enam", weights: [1, 1, 1, 1], configured: [1], by: "test" };
  await site.until(site.platform.command("enam", "/shards", change));
  await site.pass(120_000);
  const meter = site.platform.env("enam", FREE, "edge").METER.getByName("meter:enam");
  const poll = async (after) => {
    const body = JSON.stringify({ v: 1, listener: "test", filter: {}, after });
    return (await site.until(meter.fetch("https://node/tail", { method: "POST", body }))).json();
  };
  const paths = Array.from({ length: 80 }, (_, second) => `/page/${second}`);
  const shown = [];
  let { next } = await poll();
  for (const [second, path] of [...paths, ...Array(5).fill("/last")].entries()) {
    await site.until(site.visit(path, { isolate: second % 10 }));
    await site.pass(900);
    const read = await poll(next);
    shown.push(...read.lines.map(({ path }) => path));
    next = read.next;
  }
  expect(paths.slice(APPEAR_WITHIN).filter((path) => !shown.includes(path))).toEqual([]);
});
