// What one server's or one visitor's failure means for the others, on the deployed script.

import { expect, test } from "vitest";
import { STRANGER_ADDRESS } from "../../edge/request/forwarded.ts";
import { page, WholeSite } from "./whole-site.node.ts";

test("two visitors' own errors on a cached page do not later pass a fill's 429 to a crowd", async () => {
  let isLimiting = false;
  const respond = ({ headers }) => {
    if (headers.get("cookie")?.includes("cart=")) return page("crash", { "cache-control": "" }, 500);
    const isRefused = isLimiting && headers.get("x-forwarded-for") === STRANGER_ADDRESS;
    return isRefused ? page("limit", { "cache-control": "" }, 429) : page("tea", { "cache-control": "s-maxage=60" });
  };
  const site = await WholeSite.start({ world: "new", respond });
  for (const _ of ["scout", "fill", "hit"]) await site.get("/");
  for (const cart of ["a", "b"]) await site.get("/", { headers: { cookie: `cart=${cart}` } });
  await site.steadily(15, 3_900, () => site.visit("/"));
  await site.pass(8_000);
  isLimiting = true;
  const crowd = await site.steadily(30, 0, () => site.visit("/"));
  expect(crowd.filter(({ status }) => status !== 200)).toEqual([]);
});

test("a server that closes all connections gives way to its backup", async () => {
  let isDown = false;
  const respond = ({ url }) => {
    if (isDown && url.includes("//first.")) throw new Error("Network connection lost.");
    return page("tea", { "cache-control": "s-maxage=5" });
  };
  const origins = {
    site: { url: "https://first.example.com", place: "enam", backups: ["backup"] },
    backup: { url: "https://backup.example.com", place: "enam" },
  };
  const site = await WholeSite.start({ world: "one", respond, config: { origins } });
  const visit = (index) => site.visit(`/${index % 20}`);
  await site.steadily(60, 50, visit);
  await site.pass(6_000);
  isDown = true;
  site.fetched.length = 0;
  const visits = await site.steadily(200, 300, visit);
  expect(visits.filter(({ status }) => status !== 200)).toEqual([]);
  expect(site.fetched.filter(({ url }) => url.includes("//first.")).length).toBeLessThan(visits.length / 2);
});
