// Real MediaWiki with the manual's recipe: its settings, which give pages five hours, `init`, and `meridian relay`.
// Editors use the wiki's API through Meridian. No route purges after a save, so only the wiki's own PURGE requests can
// change what guests see.

import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { beforeAll, expect, onTestFinished, test } from "vitest";
import { cacheStatusOf, HIT, type Running, regionOf, startCdn } from "../fixtures/cluster.node.ts";
import { freeFrontDoor } from "../fixtures/free-ports.node.ts";
import { ROOT } from "../tidy/source-tree.ts";
import { requirePackages } from "./debian.node.ts";
import { Editor, MEDIAWIKI_PACKAGES, type Mediawiki, PASSWORD, recipeFor, startMediawiki } from "./mediawiki.node.ts";
import { freePorts, settingsOf, writtenByInit } from "./meridian.node.ts";
import { type Program, start } from "./program.node.ts";

await requirePackages(MEDIAWIKI_PACKAGES);

const HOST = "wiki.example.org";
const PLACES = { weur: "NL", apac: "JP" };
const [ADMINISTRATOR, VANDAL, GUEST] = ["198.51.100.7", "203.0.113.1", "203.0.113.2"];
/** Two of Cloudflare's ranges, and an address in each. All Workers have the second address. */
const CLOUDFLARE = { "172.64.0.0/13": "172.68.0.1", "2a06:98c0::/29": "2a06:98c0:3600::103" };
const COMMAND = `${ROOT}control-plane/cli/meridian.mjs`;
const WHO_AM_I = "/api.php?action=query&meta=userinfo&format=json";
const ports = await freePorts();
const relayAddress = `127.0.0.1:${await freeFrontDoor()}`;

let wiki: Mediawiki;
let cdn: Running;
let relay: Program;
let ada: Editor;

beforeAll(async () => {
  const ranges = Object.keys(CLOUDFLARE).map((range) => `$wgCdnServersNoPurge[] = '${range}';`);
  wiki = await startMediawiki(ports.site, `https://${HOST}`, recipeFor(relayAddress) + ranges.join(""));
  return wiki.stop;
});
beforeAll(async () => {
  const { origins, routes } = await settingsOf(await writtenByInit(wiki.url, ["--host", HOST]));
  const withAnalytics = routes.map((route) => ({ ...route, ignoreCookies: ["_ga", "_ga_*", "_fbp"] }));
  cdn = await startCdn({ input: { origins, routes: withAnalytics, regions: { weur: {}, apac: {} } } });
  return () => cdn.end();
});
beforeAll(async () => {
  const { json } = await cdn.api("/v1/tokens", { name: "wiki", scopes: ["purge"], hosts: [HOST] });
  const state = await mkdtemp(join(tmpdir(), "meridian-relay-"));
  const env = { MERIDIAN_API: cdn.cluster.control, MERIDIAN_TOKEN: (json as { readonly secret: string }).secret };
  const options = ["--listen", relayAddress, "--site", `https://${HOST}`, "--state", state];
  relay = start(process.execPath, [COMMAND, "relay", ...options], { env });
  await relay.until(() => relay.output().includes("is ready"));
  return () => relay.stop().then(() => rm(state, { recursive: true, force: true }));
});

const editorAt = (address: string): Editor => new Editor(cdn, HOST, address);

beforeAll(async () => {
  ada = editorAt(ADMINISTRATOR);
  await ada.logIn("Ada", PASSWORD);
  await ada.edit("Template:Notice", "Open today");
  await ada.edit("Café", "First menu. {{Notice}}");
  await ada.edit("Rules", "Be kind");
  await wiki.runJobs();
});

const visit = (title: string, from: string) =>
  cdn.prime(`/index.php?title=${encodeURIComponent(title)}`, from, { headers: { host: HOST } });

/** Waits until guests in both regions get this text as a hit, for the wiki's whole lifetime. */
async function expectHits(title: string, text: string): Promise<void> {
  for (const [region, from] of Object.entries(PLACES)) {
    await expect
      .poll(async () => {
        const response = await visit(title, from);
        return [regionOf(response), response.text.includes(text), cacheStatusOf(response)];
      })
      .toEqual([region, true, expect.stringMatching(new RegExp(`${HIT.source}.*;ttl=1[78]\\d{3}\\b`))]);
  }
}

test("init names the recipe", async () => {
  const init = start(process.execPath, [COMMAND, "init", wiki.url, "--host", HOST, "--print"]);
  onTestFinished(() => init.stop());
  await expect.poll(init.output).toContain("migration.md#mediawiki");
});

test("guests' pages are hits in both regions", async () => {
  await expectHits("Café", "First menu. Open today");
  await expectHits("Rules", "Be kind");
});

test("an edit is seen in both regions", async () => {
  await ada.edit("Café", "Second menu. {{Notice}}");
  await expectHits("Café", "Second menu. Open today");
});

test("an edit of a template is seen on the page that uses it", async () => {
  // MediaWiki counts whole seconds, and does not render a page again that it has rendered in the same one.
  const renderedBy = Math.floor(Date.now() / 1000);
  await expect.poll(() => Math.floor(Date.now() / 1000)).toBeGreaterThan(renderedBy);
  await ada.edit("Template:Notice", "Closed today");
  // The wiki queues its jobs after it has responded.
  await expect.poll(() => wiki.runJobs()).toMatch(/htmlCacheUpdate .*pages=.*Caf/);
  await expectHits("Café", "Second menu. Closed today");
});

test("a guest's edit is seen in both regions, and the history names the guest's address", async () => {
  await editorAt(VANDAL).edit("Café", "Spam");
  await expectHits("Café", "Spam");
  const { query } = await ada.call({ action: "query", prop: "revisions", titles: "Café", rvprop: "user" });
  expect(query.pages[0].revisions).toEqual([expect.objectContaining({ user: VANDAL })]);
});

test("blocking the address in the history stops that guest, and no other", async () => {
  const { query } = await ada.call({ action: "query", prop: "revisions", titles: "Café", rvprop: "user" });
  await ada.write({ action: "block", user: query.pages[0].revisions[0].user });
  await expect(editorAt(VANDAL).edit("Café", "More spam")).rejects.toThrow("blocked");
  await editorAt(GUEST).edit("Café", "Third menu");
  await expectHits("Café", "Third menu");
});

test("a guest cannot edit under another address by sending X-Forwarded-For", async () => {
  const { text } = await cdn.visit(WHO_AM_I, VANDAL, { headers: { host: HOST, "x-forwarded-for": GUEST } });
  expect(JSON.parse(text).query.userinfo.name).toBe(VANDAL);
});

test.each(Object.values(CLOUDFLARE))("the wiki finds the guest behind Cloudflare's address %s", async (proxy) => {
  const { text } = await cdn.request(wiki.url + WHO_AM_I, { headers: { "x-forwarded-for": `${GUEST},${proxy}` } });
  expect(JSON.parse(text).query.userinfo.name).toBe(GUEST);
});

test("a deleted page is gone in both regions", async () => {
  await ada.write({ action: "delete", title: "Café" });
  for (const from of Object.values(PLACES)) await expect.poll(async () => (await visit("Café", from)).status).toBe(404);
});

test("another page has stayed in the cache, and the relay has refused nothing", async () => {
  for (const from of Object.values(PLACES)) expect(cacheStatusOf(await visit("Rules", from))).toMatch(HIT);
  expect(relay.output()).toMatch(/purged: Purge \S+ is accepted/);
  expect(relay.output()).not.toMatch(/ (?:refused|failed|warning): /);
});
