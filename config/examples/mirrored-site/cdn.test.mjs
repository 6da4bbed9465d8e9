// Runs this folder's configuration and code in front of stand-in.mjs.

import assert from "node:assert/strict";
import { once } from "node:events";
import { after, beforeEach, test } from "node:test";
import { startCdn } from "meridian/test";
import { failing, mirrored, server } from "./stand-in.mjs";

await once(server.listen(0, "127.0.0.1").unref(), "listening");
const url = `http://127.0.0.1:${server.address().port}`;
const origin = { site: url, forms: url, "mirror-1": url, "mirror-2": url, "mirror-3": url };
const cdn = await startCdn({ origin, regions: ["weur"], env: { MIRROR_PREFIX: "/copy", MISSES_PER_MINUTE: "10" } });
after(cdn.stop);
// Starts a new minute, which resets the rate limit in misses.ts.
beforeEach(() => cdn.advance(60));

const jsonOf = async (response) => (await response).json();
const textOf = async (response) => (await response).text();

test("queries are sorted, without campaign parameters", async () => {
  assert.deepEqual(await jsonOf(cdn.cached("/search?b=2&utm_source=mail&a=1")), { url: "/search?a=1&b=2" });
  assert.equal((await cdn.fetch("/search?a=1&b=2")).cache.outcome, "hit");
});

test("only forms get and set cookies", async () => {
  const cookiesAt = async (path) => {
    const response = await cdn.fetch(path, { headers: { Cookie: "step=2" } });
    return [(await response.json()).cookie, response.headers.get("Set-Cookie")];
  };
  assert.deepEqual(await cookiesAt("/news"), [undefined, null]);
  for (const path of ["/apply/a", "/email/a", "/sign-in/a"]) {
    assert.deepEqual(await cookiesAt(path), ["step=2", "seen=1"]);
  }
});

test("each visitor has a session of their own, which the site sees as headers", async () => {
  await cdn.cached("/account", { status: 200 });
  const sessions = new Set();
  for (const visitor of [cdn.visitor(), cdn.visitor(), cdn.visitor()]) {
    const { headers } = await visitor.fetch("/welcome");
    assert.deepEqual([headers.get("Account-Session"), headers.get("Cache-Control")], [null, "no-store"]);
    const [, session] = /^session=([^;]+)/.exec(headers.get("Set-Cookie"));
    assert.deepEqual(await jsonOf(visitor.fetch("/account")), { url: "/account", signedIn: "yes", session });
    sessions.add(session);
  }
  assert.equal(sessions.size, 3);
  assert.deepEqual(await jsonOf(cdn.fetch("/account")), { url: "/account" });
});

test("a member gets public pages from the cache", async () => {
  assert.equal((await jsonOf(cdn.cached("/help", { headers: { Cookie: "session=ada" } }))).signedIn, "yes");
});

test("a visitor cannot send the code's headers", async () => {
  const headers = { "Account-Session": "ada", "Signed-In": "yes", "Test-Variant": "C", "Use-Mirror": "yes" };
  assert.deepEqual(await jsonOf(cdn.fetch("/account", { headers })), { url: "/account" });
});

test("only a consenting visitor draws a variant, and keeps it", async () => {
  const first = await cdn.fetch("/start", { headers: { Cookie: "consent=yes" } });
  assert.equal(/^variant=([AB]);/.exec(first.headers.get("Set-Cookie"))[1], (await first.json()).variant);
  const visitors = { "consent=yes; variant=A": "A", "consent=yes; variant=B": "B", "variant=B": undefined };
  for (const [Cookie, variant] of Object.entries(visitors)) {
    const response = await cdn.cached("/start", { headers: { Cookie } });
    assert.deepEqual([(await response.json()).variant, response.headers.get("Set-Cookie")], [variant, null]);
  }
});

test("a stale page comes before a mirror's, and No-Fallback prevents both", async () => {
  const monitor = { headers: { "No-Fallback": "1" } };
  await cdn.cached("/taxes");
  await cdn.cached("/taxes", monitor);
  mirrored.set("/copy/taxes.html", "mirrored");
  failing.add("/taxes");
  await cdn.advance(3600);
  assert.deepEqual(await jsonOf(cdn.fetch("/taxes")), { url: "/taxes" });
  assert.equal(await textOf(cdn.fetch("/taxes", monitor)), "The site has failed");
});

test("a mirror's page lasts for 15 minutes, until a purge, or until the site is back", async () => {
  failing.add("/visas");
  mirrored.set("/copy/visas.html", "old");
  const { ttlSeconds } = (await cdn.cached("/visas", { status: 200 })).cache;
  assert.ok(ttlSeconds > 800 && ttlSeconds <= 900);
  mirrored.set("/copy/visas.html", "new");
  await cdn.purge({ urls: "/visas" });
  assert.equal(await textOf(cdn.fetch("/visas")), "new");
  failing.delete("/visas");
  assert.deepEqual(await jsonOf(cdn.fetch("/visas")), { url: "/visas" });
});

test("a page that all three mirrors lack gives 503, and none of them sees the session", async () => {
  failing.add("/rare");
  assert.equal((await cdn.fetch("/rare", { headers: { Cookie: "session=secret" } })).status, 503);
  const requests = await cdn.originRequests("/copy/rare.html");
  assert.equal(requests.map(({ origin }) => origin).join(), "mirror-1,mirror-2,mirror-3");
  assert.doesNotMatch(JSON.stringify(requests), /secret/);
});

test("the rate limit counts only misses, for each address and minute", async () => {
  await cdn.cached("/popular");
  const robot = cdn.visitor({ from: "203.0.113.7" });
  for (let page = 0; page < 10; page++) {
    assert.equal((await robot.fetch("/popular")).status, 200);
    assert.equal((await robot.fetch(`/archive/${page}`)).status, 200);
  }
  assert.equal((await robot.fetch("/archive/10")).status, 429);
  assert.equal((await cdn.fetch("/archive/11")).status, 200);
  await cdn.advance(60);
  assert.equal((await robot.fetch("/archive/10")).status, 200);
});
