// `ttl.pageSeconds` covers pages that nobody has seen, so it must leave out those that cannot be shared.

import { expect, test } from "vitest";
import { MiB } from "../../../../config/runtime/units.ts";
import { TwoTiers } from "../../../fixtures/two-tiers.ts";

const BROWSER = { "user-agent": "Mozilla/5.0", accept: "text/html" };
const HTML = { "content-type": "text/html" };
const ROUTE = { ttl: { pageSeconds: 300 } };

test.each([
  ["/tea", HTML, true],
  ["/tea", { ...HTML, "cache-control": "public, max-age=0, must-revalidate" }, true],
  ["/tea?next=/cart", HTML, true],
  ["/tea", { ...HTML, "cache-control": "no-cache" }, false],
  ["/tea", { ...HTML, "cache-control": "max-age=0, private" }, false],
  ["/tea", { ...HTML, "cdn-cache-control": "max-age=0" }, false],
  ["/tea", { "content-type": "application/json" }, false],
  ["/cart", HTML, false],
  ["/my-account/orders", HTML, false],
  ["/health", HTML, false],
])("%s with %j becomes a hit: %s", async (path, fields, isHit) => {
  const cdn = new TwoTiers(ROUTE, () => ({ fields, body: "Tea" }));
  for (const _ of [1, 2]) await cdn.get(path, BROWSER);
  expect((await cdn.get(path, BROWSER)).cache.includes(";hit")).toBe(isHit);
});

test.each([
  ["a token", (id: number) => `<input type="hidden" name="_token" value="${id}">`],
  ["an editor's text", (id: number) => `<textarea name="text">version ${id}</textarea>`],
  ["more bytes than are searched", (id: number) => `${id}`.padEnd(2 * MiB + 1)],
])("each visitor gets their own page if it has %s", async (_, bodyOf) => {
  const cdn = new TwoTiers(ROUTE, () => ({ fields: HTML, body: bodyOf(cdn.seen.length) }));
  const pages = [];
  for (let visitor = 0; visitor < 5; visitor++) pages.push(await cdn.get("/form", BROWSER));
  expect(new Set(pages.map(({ text }) => text)).size).toBe(5);
  expect(pages.at(-1)?.cache).toContain("detail=form-token");
});

test("a hundred visitors of such a page cost the origin hardly more than a hundred requests", async () => {
  const cdn = new TwoTiers(ROUTE, () => ({ fields: HTML, body: '<input type="hidden" name="_token" value="1">' }));
  for (let visitor = 0; visitor < 100; visitor++) {
    await cdn.get("/form", BROWSER);
    await cdn.pass(5_000);
  }
  expect(cdn.seen.length).toBeLessThanOrEqual(105);
});

test("a page is shared only while it has no token", async () => {
  let hasForm = false;
  const cdn = new TwoTiers(ROUTE, () => ({
    fields: HTML,
    body: hasForm ? `<meta name="csrf-token" content="${cdn.seen.length}">` : "Tea",
  }));
  for (const _ of [1, 2, 3]) await cdn.get("/", BROWSER);
  hasForm = true;
  await cdn.pass(301_000);
  const texts = new Set<string>();
  for (const _ of [1, 2, 3]) texts.add((await cdn.get("/", BROWSER)).text);
  expect(texts.size).toBe(3);
  hasForm = false;
  for (const _ of [1, 2, 3]) await cdn.get("/", BROWSER);
  expect((await cdn.get("/", BROWSER)).cache).toContain(";hit");
});

test("a page with the origin's own lifetime is shared as the origin says", async () => {
  const body = '<input type="hidden" name="_token" value="for-all">';
  const cdn = new TwoTiers(ROUTE, () => ({ fields: { ...HTML, "cache-control": "max-age=60" }, body }));
  for (const _ of [1, 2]) await cdn.get("/", BROWSER);
  expect((await cdn.get("/", BROWSER)).cache).toContain(";hit");
});
