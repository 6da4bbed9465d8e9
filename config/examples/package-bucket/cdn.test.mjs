// Runs this folder's configuration and code in front of stand-in.mjs.

import assert from "node:assert/strict";
import { once } from "node:events";
import { after, test } from "node:test";
import { startCdn } from "meridian/test";
import { objects, redirects, server } from "./stand-in.mjs";

await once(server.listen(0, "127.0.0.1").unref(), "listening");
const cdn = await startCdn({
  origin: `http://127.0.0.1:${server.address().port}`,
  regions: ["enam"],
  env: { S3_KEY_ID: "test-key", S3_SECRET: "test-secret" },
});
after(cdn.stop);

const CHANNELS = "https://channels.example.com";
const bucketHeaders = ({ headers }) => [...headers.keys()].filter((name) => /^(x-amz-|server$)/.test(name));

test("any site may read a package, which is cached once for all queries", async () => {
  objects.set("/tea.pkg", "tea");
  await cdn.cached("/tea.pkg?a=1", { status: 200 });
  const response = await cdn.fetch("/tea.pkg?b=2", { headers: { Origin: "https://other.example" } });
  assert.deepEqual([response.cache.outcome, await response.text()], ["hit", "tea"]);
  assert.equal(response.headers.get("Access-Control-Allow-Origin"), "*");
  assert.deepEqual(bucketHeaders(response), []);
});

test("a package is revalidated after a day, and the bucket's headers stay hidden", async () => {
  objects.set("/milk.pkg", "milk");
  await cdn.cached("/milk.pkg", { status: 200 });
  await cdn.advance(86_000);
  assert.equal((await cdn.fetch("/milk.pkg")).cache.outcome, "hit");
  await cdn.advance(401);
  const response = await cdn.fetch("/milk.pkg");
  assert.deepEqual([response.cache.outcome, bucketHeaders(response)], ["revalidated", []]);
});

test("a large download can be resumed", async () => {
  objects.set("/large.pkg", `${"x".repeat(3_000_000)}end`);
  const response = await cdn.cached("/large.pkg", { status: 206, headers: { Range: "bytes=3000000-" } });
  assert.deepEqual([await response.text(), bucketHeaders(response)], ["end", []]);
});

test("a missing package is a short, cached 404 until it is purged", async () => {
  assert.equal(await (await cdn.cached("/new.pkg", { status: 404 })).text(), "Not found\n");
  objects.set("/new.pkg", "new");
  await cdn.purge({ urls: "/new.pkg" });
  assert.equal(await (await cdn.fetch("/new.pkg")).text(), "new");
});

test("a channel redirects to each new release at once", async () => {
  for (const release of [1, 2, 3]) {
    const target = `https://releases.example.com/${release}/?view=list`;
    redirects.set("/stable", target);
    const { status, headers } = await cdn.fetch(`${CHANNELS}/stable`);
    assert.deepEqual([status, headers.get("Location"), headers.get("Cache-Control")], [302, target, "no-store"]);
  }
});

test("a tarball's redirect has its revision only in Link", async () => {
  const target = "https://releases.example.com/3/all.tar.xz";
  redirects.set("/stable/all.tar.xz", `${target}?rev=abc`);
  const { headers } = await cdn.fetch(`${CHANNELS}/stable/all.tar.xz`);
  assert.equal(headers.get("Location"), target);
  assert.equal(headers.get("Link"), `<${target}?rev=abc>; rel="immutable"`);
});

test("the registry comes from another origin and path", async () => {
  assert.deepEqual(await (await cdn.cached(`${CHANNELS}/registry.json`)).json(), { version: 2 });
  assert.equal((await cdn.originRequests("/raw/main/registry.json"))[0].origin, "repository");
});
