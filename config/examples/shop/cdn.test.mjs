// Runs this folder's configuration and code in front of stand-in.mjs.

import assert from "node:assert/strict";
import { once } from "node:events";
import { after, test } from "node:test";
import { startCdn } from "meridian/test";
import { pages, server } from "./stand-in.mjs";

await once(server.listen(0, "127.0.0.1").unref(), "listening");
const cdn = await startCdn({ origin: `http://127.0.0.1:${server.address().port}`, regions: ["weur"] });
after(cdn.stop);

const withCookie = (Cookie) => ({ headers: { Cookie } });
const textOf = async (response) => (await response).text();
const jsonOf = async (response) => (await response).json();
const TRADER = { Authorization: "Bearer trader-ada", "Cache-Id": "id-of-traders" };

test("each group has its own page, and other cookies mean nothing", async () => {
  assert.equal(await textOf(cdn.cached("/tea")), "Prices for guests");
  await cdn.cached("/tea", withCookie("group=traders; session=ada"));
  const response = await cdn.fetch("/tea", withCookie("group=traders; session=bob; other=1"));
  assert.deepEqual([response.cache.outcome, await response.text()], ["hit", "Prices for traders"]);
});

test("a page that changes the visitor's group keeps its cookie, and is not cached", async () => {
  await assert.rejects(cdn.cached("/tea", withCookie("group=expired")), /no-store/);
  assert.match((await cdn.fetch("/tea", withCookie("group=expired"))).headers.get("Set-Cookie"), /^group=;/);
});

test("accounts and the checkout bypass the cache, in any language", async () => {
  for (const path of ["/customer/orders", "/de/checkout"]) {
    const response = await cdn.fetch(path, { headers: { Cookie: "session=ada", "Skip-Cache": "no" } });
    assert.deepEqual([response.cache.outcome, await response.text()], ["bypass", "Hello ada"]);
    assert.equal(response.headers.get("Set-Cookie"), "session=new");
  }
});

test("a redirect from KV comes before the cached page", async () => {
  await cdn.cached("/green-tea");
  await cdn.env.SETTINGS.put("redirect:/green-tea", "/sencha");
  const { status, headers } = await cdn.fetch("https://www.example.com/green-tea");
  assert.deepEqual([status, headers.get("Location")], [301, "https://www.example.com/sencha"]);
});

test("a flag closes the checkout, and nothing else", async (t) => {
  await cdn.env.SETTINGS.put("checkout", "closed");
  t.after(() => cdn.env.SETTINGS.delete("checkout"));
  assert.equal((await cdn.fetch("/de/checkout")).status, 503);
  assert.equal((await cdn.fetch("/tea")).status, 200);
});

test("every visitor gets an affiliate's cookie", async () => {
  for (let visit = 0; visit < 4; visit++) {
    assert.match((await cdn.fetch("/cups?affiliate=blog")).headers.get("Set-Cookie"), /affiliate=blog/);
  }
});

test("a cached page sets no cookie, and browsers may keep only files", async () => {
  const { headers } = await cdn.cached("/cups");
  assert.deepEqual([headers.get("Set-Cookie"), headers.get("Age")], [null, null]);
  assert.equal(headers.get("Cache-Control"), "no-store");
  assert.match((await cdn.cached("/static/checkout.css")).headers.get("Cache-Control"), /max-age=3600/);
});

test("a fragment is cached and purged apart from its page, and a personal one reaches nobody else", async () => {
  pages.set("/home", '<esi:include src="/menu"/> | <esi:include src="/customer/name"/>');
  pages.set("/menu", "Tea");
  assert.equal(await textOf(cdn.cached("/home", withCookie("session=ada"))), "Tea | Hello ada");
  pages.set("/menu", "Coffee");
  assert.equal(await textOf(cdn.fetch("/home")), "Tea | Hello guest");
  await cdn.purge({ urls: "/menu" });
  const response = await cdn.fetch("/home");
  assert.deepEqual([response.cache.outcome, await response.text()], ["hit", "Coffee | Hello guest"]);
  assert.equal(await textOf(cdn.cached("/home", { headers: { Range: "bytes=0-9" } })), "Coffee | Hello guest");
});

test("fragments come only from the shop's own host, and at most 20 for a page", async () => {
  pages.set("/x", "x");
  pages.set("/foreign", '[<esi:include src="//other.example/x"/>]');
  pages.set("/many", '<esi:include src="/x"/>'.repeat(21));
  assert.equal(await textOf(cdn.fetch("/foreign")), "[]");
  assert.equal(await textOf(cdn.fetch("/many")), "x".repeat(20));
});

test("tags work as Symfony and others write them, and a fragment that fails is left out", async () => {
  pages.set("/stock", "7");
  pages.set("/parts/menu?a=1&b=2", '<nav><esi:include src="../stock" onerror="continue" /></nav>');
  const cases = [
    ['<esi:include src="/parts/menu?a=1&amp;b=2" onerror="continue" />', "<nav>7</nav>"],
    ["<title><esi:include\n src='http://www.example.com/stock'></esi:include> €</title>", "<title>7 €</title>"],
    ['<esi:include src="/broken"/>', ""],
    ['<esi:include alt="/stock" src="/broken"/>', "7"],
    ['<esi:comment text="a > b" /><esi:remove><esi:include src="/stock"/></esi:remove>', ""],
    ['<!--esi <esi:include src="/stock"/>--><!-- stays -->', " 7<!-- stays -->"],
  ];
  pages.set("/tags", cases.map(([written]) => written).join("|"));
  assert.equal(await textOf(cdn.fetch("https://www.example.com/tags")), cases.map(([, seen]) => seen).join("|"));
});

test("a fragment that includes itself ends", async () => {
  pages.set("/loop", 'x<esi:include src="/loop"/>');
  assert.equal(await textOf(cdn.fetch("/loop")), "x".repeat(21));
});

test("other types than HTML are assembled only if the shop asks for it, also after a 304", async () => {
  assert.match(await textOf(cdn.fetch("/plain.json")), /<esi:include/);
  assert.deepEqual(await jsonOf(cdn.cached("/marked.json")), ["Prices for guests"]);
  await cdn.advance(3601);
  assert.deepEqual(await jsonOf(cdn.cached("/marked.json")), ["Prices for guests"]);
});

test("a conditional request gets the whole page, because its fragments may have changed", async () => {
  pages.set("/kettles", '<esi:include src="/prices"/>');
  await cdn.cached("/kettles");
  const response = await cdn.fetch("/kettles", { headers: { "If-None-Match": "*" } });
  assert.deepEqual([response.headers.get("ETag"), await response.text()], [null, "Prices for guests"]);
});

test("a query is cached by id, store, currency and whether there is a token", async () => {
  const url = "/graphql?query={prices}";
  for (const more of [{}, { store: "de" }, { currency: "EUR" }]) {
    assert.deepEqual(await jsonOf(cdn.cached(url, { headers: { ...TRADER, ...more } })), { group: "traders", ...more });
  }
  const colleague = await cdn.fetch(url, { headers: { ...TRADER, Authorization: "Bearer trader-bob" } });
  assert.equal(colleague.cache.outcome, "hit");
  const otherId = { Authorization: "Bearer eve", "Cache-Id": "id-of-guests" };
  const noToken = { "Cache-Id": "id-of-traders", "Has-Bearer": "yes" };
  for (const headers of [otherId, noToken]) {
    assert.deepEqual(await jsonOf(cdn.fetch(url, { headers })), { group: "guests" });
  }
});

test("a token without an id bypasses the cache", async () => {
  const response = await cdn.fetch("/graphql?query={prices}", { headers: { Authorization: TRADER.Authorization } });
  assert.equal(response.cache.outcome, "bypass");
});

test("a response with another id than its request is not cached", async () => {
  const headers = { ...TRADER, "Cache-Id": "id-of-guests" };
  await assert.rejects(cdn.cached("/graphql?query={offers}", { headers }), /no-store/);
});

test("a page and its fragments survive three days of outage", async (t) => {
  pages.set("/pots", 'Pots: <esi:include src="/prices"/>');
  await cdn.cached("/pots");
  const outage = await cdn.chaos("origin-down");
  t.after(outage.end);
  await cdn.advance(3 * 86_400);
  assert.equal(await textOf(cdn.fetch("/pots")), "Pots: Prices for guests");
  await cdn.advance(3601);
  assert.equal((await cdn.fetch("/pots")).status, 502);
});
