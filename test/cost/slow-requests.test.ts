// One request is slow or hangs at the origin, on virtual time. It holds up nobody who could do without it.

import { expect, test } from "vitest";
import { navigationFields } from "../fixtures/browser-fields.ts";
import { scriptOf } from "./isolate.node.ts";
import { SlowSite } from "./slow-site.node.ts";

const script = await scriptOf();
const inTurn = (site, count, visitor) =>
  site.until(
    Promise.all(Array.from({ length: count }, (_, n) => site.visit("/a", { after: 1_000 * n, ...visitor(n) }))),
  );

test.each([
  ["a new URL", "private", 0],
  ["a URL that guests share", "public, max-age=3600", 3],
])("at %s, other tokens soon stop waiting for a slow one's response", async (_, cacheControl, guests) => {
  const pageAt = (_, { headers }) => {
    const token = headers.get("authorization") ?? "guest";
    return { cacheControl, body: token, takes: /t[0-2]$/.test(token) ? 60_000 : 100 };
  };
  const site = await SlowSite.start(script, { pageAt });
  await inTurn(site, guests, () => ({}));
  const visits = await inTurn(site, 12, (n) => ({ fields: { authorization: `Bearer t${n}` } }));
  expect(visits.map(({ text }) => text)).toEqual(visits.map((_, n) => `Bearer t${n}`));
  expect(Math.max(...visits.slice(3).map(({ took }) => took))).toBeLessThan(6_000);
});

test("once a refresh is overdue, visitors get the expired page at once", async () => {
  let takes = 100;
  const site = await SlowSite.start(script, { pageAt: () => ({ takes, cacheControl: "max-age=60" }) });
  await inTurn(site, 3, () => ({}));
  await site.pass(61_000);
  takes = 300_000;
  const visits = await inTurn(site, 20, () => ({}));
  expect(visits.slice(11).filter(({ took, status }) => took > 500 || status !== 200)).toEqual([]);
});

test.each(["IAD", "AMS"])("a slow page whose clients in %s give up is cached for the next", async (from) => {
  let takes = 0;
  const site = await SlowSite.start(script, { pageAt: () => ({ takes }) });
  takes = 8_000;
  for (let attempt = 0; attempt < 3; attempt++) {
    const client = new AbortController();
    void site.platform.serve(site.edge(from, 0), "a", { fields: navigationFields(attempt), signal: client.signal });
    await site.pass(5_000);
    client.abort();
    await site.pass(10_000);
  }
  expect((await site.until(site.visit("/a", { from }))).took).toBeLessThan(1_000);
});
