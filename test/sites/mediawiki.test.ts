// Real MediaWiki with `$wgUseCdn`, which gives pages five hours, and `meridian relay`, both set up as in the manual.
// An editor uses the wiki's API at the origin, so only the wiki's own PURGE requests can change what guests see.

import { readFileSync } from "node:fs";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { beforeAll, expect, test } from "vitest";
import { cacheStatusOf, HIT, type Running, regionOf, startCdn } from "../fixtures/cluster.node.ts";
import { ROOT } from "../tidy/source-tree.ts";
import { requirePackages } from "./debian.node.ts";
import { MEDIAWIKI_PACKAGES, type Mediawiki, PASSWORD, startMediawiki } from "./mediawiki.node.ts";
import { freePorts } from "./meridian.node.ts";
import { type Program, start } from "./program.node.ts";

await requirePackages(MEDIAWIKI_PACKAGES);

const HOST = "wiki.example.org";
const PLACES = { weur: "NL", apac: "JP" };
const ports = await freePorts();

let wiki: Mediawiki;
let cdn: Running;
let relay: Program;

beforeAll(async () => {
  const origins = { wiki: { url: `http://127.0.0.1:${ports.site}` } };
  const routes = [{ name: "all", origin: "wiki", ignoreCookies: ["_ga", "_ga_*", "_fbp"] }];
  cdn = await startCdn({ input: { origins, routes, regions: { weur: {}, apac: {} } } });
  return () => cdn.end();
});
beforeAll(async () => {
  const { json } = await cdn.api("/v1/tokens", { name: "wiki", scopes: ["purge"], hosts: [HOST] });
  const state = await mkdtemp(join(tmpdir(), "meridian-relay-"));
  const env = { MERIDIAN_API: cdn.cluster.control, MERIDIAN_TOKEN: (json as { readonly secret: string }).secret };
  const options = ["--listen", "127.0.0.1:0", "--site", `https://${HOST}`, "--state", state];
  relay = start(process.execPath, [`${ROOT}control-plane/cli/meridian.mjs`, "relay", ...options], { env });
  await relay.until(() => relay.output().includes("is ready"));
  return () => relay.stop().then(() => rm(state, { recursive: true, force: true }));
});
beforeAll(async () => {
  const [, printed = ""] =
    /```php\n(\$wgUseCdn[^`]*)```/.exec(readFileSync(`${ROOT}docs/reference/migration.md`, "utf8")) ?? [];
  const [, address = ""] = /ready at http:\/\/(\S+)\./.exec(relay.output()) ?? [];
  wiki = await startMediawiki(ports.site, `https://${HOST}`, printed.replace("127.0.0.1:6081", address));
  return wiki.stop;
});

const cookies = new Map<string, string>();

/** Calls the wiki's API in the editor's session. */
async function call(parameters: Readonly<Record<string, string>>) {
  const { headers, text } = await cdn.request(`${wiki.url}/api.php`, {
    method: "POST",
    headers: { "content-type": "application/x-www-form-urlencoded", cookie: [...cookies.values()].join("; ") },
    body: new URLSearchParams({ format: "json", ...parameters }).toString(),
  });
  for (const line of [headers["set-cookie"] ?? []].flat())
    cookies.set(line.split("=")[0] ?? "", line.split(";")[0] ?? "");
  const result = JSON.parse(text);
  expect(result.error).toBeUndefined();
  return result;
}

const tokenFor = async (type: string): Promise<string> =>
  (await call({ action: "query", meta: "tokens", type })).query.tokens[`${type}token`];
const edit = async (title: string, text: string) =>
  call({ action: "edit", title, text, token: await tokenFor("csrf") });

beforeAll(async () => {
  const { login } = await call({
    action: "login",
    lgname: "Ada",
    lgpassword: PASSWORD,
    lgtoken: await tokenFor("login"),
  });
  expect(login.result).toBe("Success");
  await edit("Template:Notice", "Open today");
  await edit("Café", "First menu. {{Notice}}");
  await edit("Rules", "Be kind");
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

test("guests' pages are hits in both regions", async () => {
  await expectHits("Café", "First menu. Open today");
  await expectHits("Rules", "Be kind");
});

test("an edit is seen in both regions", async () => {
  await edit("Café", "Second menu. {{Notice}}");
  await expectHits("Café", "Second menu. Open today");
});

test("an edit of a template is seen on the page that uses it", async () => {
  // MediaWiki counts whole seconds, and does not render a page again that it has rendered in the same one.
  const renderedBy = Math.floor(Date.now() / 1000);
  await expect.poll(() => Math.floor(Date.now() / 1000)).toBeGreaterThan(renderedBy);
  await edit("Template:Notice", "Closed today");
  // The wiki queues its jobs after it has responded.
  await expect.poll(() => wiki.runJobs()).toMatch(/htmlCacheUpdate .*pages=.*Caf/);
  await expectHits("Café", "Second menu. Closed today");
});

test("a deleted page is gone in both regions", async () => {
  await call({ action: "delete", title: "Café", token: await tokenFor("csrf") });
  for (const from of Object.values(PLACES)) await expect.poll(async () => (await visit("Café", from)).status).toBe(404);
});

test("another page has stayed in the cache, and the relay has refused nothing", async () => {
  for (const from of Object.values(PLACES)) expect(cacheStatusOf(await visit("Rules", from))).toMatch(HIT);
  expect(relay.output()).toMatch(/purged: Purge \S+ is accepted/);
  expect(relay.output()).not.toMatch(/ (?:refused|failed|warning): /);
});
