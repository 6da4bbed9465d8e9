// Tests the examples of docs/reference/own-code.md in a user's project, where examples.test.ts has saved them. The shop behaves
// like OpenCart: every guest gets a session, a currency and a language, and no response may be stored.

import assert from "node:assert/strict";
import { once } from "node:events";
import { copyFileSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { text } from "node:stream/consumers";
import { test } from "node:test";
import { gzipSync } from "node:zlib";
import { startCdn } from "meridian/test";

const config = {
  origins: { site: { url: "https://origin.example.com" } },
  regions: { weur: {} },
  routes: [{ name: "all", origin: "site" }],
};
writeFileSync("meridian.config.json", JSON.stringify(config));

async function startExample(t, file, respond, options) {
  copyFileSync(file, "meridian.worker.ts");
  const server = createServer(respond).listen(0, "127.0.0.1").unref();
  await once(server, "listening");
  const cdn = await startCdn({ origin: `http://127.0.0.1:${server.address().port}`, ...options });
  t.after(cdn.stop);
  return cdn;
}

test("a 403 becomes a cached 404, with each visitor's own country", async (t) => {
  const cdn = await startExample(t, "example-1.mts", (_request, response) => response.writeHead(403).end("Denied"));
  for (const from of ["JP", "DE"]) {
    const response = await cdn.cached("/missing", { from, status: 404 });
    assert.deepEqual([await response.text(), response.headers.get("X-Country")], ["Not found", from]);
  }
});

test("a cached page gets each visitor's country, and a missing picture a placeholder that its tag purges", async (t) => {
  const both = 'import a from "./example-4.mts"; import b from "./example-5.mts"; export default { ...a, ...b };';
  writeFileSync("both.mjs", both);
  const files = { "/shipping": '<b id="country"></b>', "/placeholder.png": "grey" };
  const cdn = await startExample(t, "both.mjs", ({ url }, response) => {
    const type = url.endsWith(".png") ? "image/png" : "text/html";
    response.writeHead(url in files ? 200 : 404, { "Content-Type": type, "Cache-Control": "max-age=600" });
    response.end(files[url]);
  });
  for (const from of ["JP", "DE"]) {
    assert.equal(await (await cdn.cached("/shipping", { from })).text(), `<b id="country">${from}</b>`);
  }
  assert.equal(await (await cdn.cached("/tea.png", { status: 404 })).text(), "grey");
  files["/placeholder.png"] = "green";
  await cdn.purge({ tags: "placeholder" });
  assert.equal(await (await cdn.fetch("/tea.png")).text(), "green");
});

/** A shop with carts, a form with a token, and affiliates. `credited` lists the affiliate of each order. */
function openShop() {
  const [carts, credited] = [new Map(), []];
  const shop = { price: 5, credited, respond };
  async function respond(request, response) {
    const query = new URL(request.url, "http://shop").searchParams;
    const cookies = new URLSearchParams(request.headers.cookie?.replaceAll("; ", "&"));
    const form = new URLSearchParams(await text(request));
    const session = carts.has(cookies.get("OCSESSID")) ? cookies.get("OCSESSID") : `s${carts.size}`;
    const cart = carts.get(session) ?? [];
    carts.set(session, cart);
    const currency = form.get("currency") ?? cookies.get("currency") ?? "USD";
    const set = [`OCSESSID=${session}`, `currency=${currency}`, "language=en-gb"];
    if (query.has("tracking")) set.push(`tracking=${query.get("tracking")}`);
    response.setHeader(
      "Set-Cookie",
      set.map((cookie) => `${cookie}; path=/`),
    );
    response.setHeader("Cache-Control", "no-store, no-cache, must-revalidate").setHeader("Pragma", "no-cache");
    const page = (html) => {
      const body = `<!doctype html><html><p>${shop.price} ${currency}</p><p>Cart: [${cart}]</p>${html}</html>`;
      const ETag = `"${Buffer.from(body).toString("base64url")}"`;
      if (request.headers["if-none-match"]?.includes(ETag)) return response.writeHead(304, { ETag }).end();
      const isZipped = request.headers["accept-encoding"]?.includes("gzip");
      const encoding = { Vary: "Accept-Encoding", ...(isZipped && { "Content-Encoding": "gzip" }) };
      response.writeHead(200, { "Content-Type": "text/html; charset=utf-8", ETag, ...encoding });
      response.end(isZipped ? gzipSync(body) : body);
    };
    switch (query.get("route")) {
      case "cart/add":
        cart.push(form.get("product"));
        return response.writeHead(200, { "Content-Type": "application/json" }).end("{}");
      case "currency":
      case "account":
        return response.writeHead(302, { Location: "/" }).end();
      case "order":
        if (request.method === "GET")
          return page(`<form><input type="hidden" name="post_key" value="9f86d081884c7d65${session}"></form>`);
        if (form.get("post_key") !== `9f86d081884c7d65${session}`) return response.writeHead(403).end();
        credited.push(cookies.get("tracking"));
        return page("Thank you");
      default:
        return page(`Product ${query.get("id")}`);
    }
  }
  return shop;
}

async function startShop(t) {
  const shop = openShop();
  return { shop, cdn: await startExample(t, "example-2.mts", shop.respond, { config: "example-3.mts" }) };
}

const product = (id) => `/index.php?route=product&id=${id}`;
const read = async (visitor, path) => (await visitor.fetch(path)).text();
const post = (visitor, route, fields) =>
  visitor.fetch(`/index.php?route=${route}`, { method: "POST", body: new URLSearchParams(fields) });

test("guests share each of the shop's pages without a session, also after a revalidation", async (t) => {
  const { shop, cdn } = await startShop(t);
  const guest = cdn.visitor();
  for (const id of [1, 2, 3]) {
    assert.equal((await guest.fetch(product(id))).headers.get("Set-Cookie"), null);
    const hit = await cdn.cached(product(id), { headers: { Cookie: "_ga=1" } });
    assert.match(await hit.text(), new RegExp(`Product ${id}`));
    assert.equal(hit.headers.get("Set-Cookie"), null);
  }
  for (const price of [5, 6]) {
    shop.price = price;
    await cdn.advance(301);
    const renewed = await guest.fetch(product(1));
    assert.equal(renewed.headers.get("Set-Cookie"), null);
    assert.match(await renewed.text(), new RegExp(`${price} USD`));
    await guest.cached(product(1));
  }
  // A browser revalidates its copy: of a fresh page, and of one that has been purged.
  const headers = { "If-None-Match": (await guest.fetch(product(1))).headers.get("ETag") };
  assert.equal((await guest.fetch(product(1), { headers })).status, 304);
  await cdn.purge({ urls: product(1) });
  assert.equal((await guest.fetch(product(1), { headers })).headers.get("Set-Cookie"), null);
  await guest.cached(product(1));
  assert.match((await guest.fetch("/index.php?route=account")).headers.get("Set-Cookie"), /OCSESSID=/);
});

test("nobody gets another's cart or currency", async (t) => {
  const { cdn } = await startShop(t);
  const [ada, bob] = [cdn.visitor(), cdn.visitor()];
  await ada.cached(product(1));
  await post(ada, "cart/add", { product: "tea" });
  await post(bob, "currency", { currency: "EUR" });
  await post(bob, "cart/add", { product: "cup" });
  // Guests have cached the first page, and nobody has seen the second.
  for (const path of [product(1), product(2), product(2)]) {
    assert.match(await read(ada, path), /USD.*Cart: \[tea\]/);
    assert.match(await read(bob, path), /EUR.*Cart: \[cup\]/);
    assert.match(await (await cdn.fetch(path, { headers: { Cookie: "currency=GBP" } })).text(), /GBP.*Cart: \[\]/);
    assert.match(await (await cdn.cached(path)).text(), /USD.*Cart: \[\]/);
  }
});

test("every visitor gets the affiliate's cookie, and a token that the form accepts", async (t) => {
  const { shop, cdn } = await startShop(t);
  const affiliates = ["blog", "blog", "blog", "blog", null, null, null];
  for (const affiliate of affiliates) {
    const visitor = cdn.visitor();
    await read(visitor, affiliate ? `${product(1)}&tracking=${affiliate}` : product(1));
    const [, post_key] = /value="(.*?)"/.exec(await read(visitor, "/index.php?route=order"));
    assert.equal((await post(visitor, "order", { post_key })).status, 200);
  }
  assert.deepEqual(shop.credited, affiliates);
});
