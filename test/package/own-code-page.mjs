// Tests the examples of docs/own-code.md in a user's project, where examples.test.ts has saved them. The forum sends
// the headers of PHP's `session_start()`.

import assert from "node:assert/strict";
import { once } from "node:events";
import { copyFileSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { test } from "node:test";
import { startCdn } from "meridian/test";

const config = {
  origins: { site: { url: "https://origin.example.com" } },
  regions: { weur: {} },
  routes: [{ name: "all", origin: "site" }],
};
writeFileSync("meridian.config.json", JSON.stringify(config));

async function startExample(t, file, answer) {
  copyFileSync(file, "meridian.worker.ts");
  const server = createServer(answer).listen(0, "127.0.0.1").unref();
  await once(server, "listening");
  const cdn = await startCdn({ origin: `http://127.0.0.1:${server.address().port}` });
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

test("guests share the forum's topics, and a member has their own", async (t) => {
  const cdn = await startExample(t, "example-2.mts", ({ method, headers: { cookie = "" } }, response) => {
    response.writeHead(200, {
      "Content-Type": "text/html; charset=UTF-8",
      Expires: "Thu, 19 Nov 1981 08:52:00 GMT",
      "Cache-Control": "no-store, no-cache, must-revalidate",
      Pragma: "no-cache",
      ...(!cookie.includes("PHPSESSID") && { "Set-Cookie": `PHPSESSID=${method === "POST" ? "ada" : "new"}; path=/` }),
    });
    response.end(cookie.includes("PHPSESSID=ada") ? "ada" : "guest");
  });
  const ada = cdn.visitor();
  await ada.fetch("/login", { method: "POST" });
  for (const headers of [{}, { Cookie: "_ga=1" }]) {
    assert.equal(await (await ada.fetch("/topics/1")).text(), "ada");
    const hit = await cdn.cached("/topics/1", { headers });
    assert.deepEqual([await hit.text(), hit.headers.get("Set-Cookie")], ["guest", null]);
  }
  await cdn.purge({ tags: "topics" });
  assert.equal((await cdn.fetch("/topics/1")).cache.outcome, "miss");
  await cdn.cached("/topics/1");
  await ada.fetch("/reply", { method: "POST" });
  await cdn.advance(3);
  assert.equal((await cdn.fetch("/topics/1")).cache.outcome, "miss");
});
