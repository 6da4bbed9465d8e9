// Real MediaWiki with the manual's recipe: its settings, which give pages five hours, `init`, and `meridian relay`.
// Editors use the wiki's API through Meridian. No route purges after a save, so only the wiki's own PURGE requests can
// change what guests see. A second wiki adds routes by query, blocks and languages, without own code.

import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { beforeAll, describe, expect, onTestFinished, test } from "vitest";
import type { ConfigInput } from "../../config/schema/schema.ts";
import { checkSite } from "../../control-plane/doctor/site/site-checks.ts";
import { siteInfo } from "../../control-plane/doctor/site/site-info.node.ts";
import { ApiClient } from "../../control-plane/operations/client.node.ts";
import { cacheStatusOf, HIT, type Running, regionOf, startCdn } from "../fixtures/cluster.node.ts";
import { freeFrontDoor } from "../fixtures/free-ports.node.ts";
import { ROOT } from "../tidy/source-tree.ts";
import { requirePackages } from "./debian.node.ts";
import { Editor, MEDIAWIKI_PACKAGES, type Mediawiki, PASSWORD, recipeFor, startMediawiki } from "./mediawiki.node.ts";
import { settingsOf, writtenByInit } from "./meridian.node.ts";
import { type Program, start } from "./program.node.ts";

await requirePackages(MEDIAWIKI_PACKAGES);

const HOST = "wiki.example.org";
const PLACES = { weur: "NL", apac: "JP" };
const [ADMINISTRATOR, VANDAL, GUEST] = ["198.51.100.7", "203.0.113.1", "203.0.113.2"];
/** Two of Cloudflare's ranges, and an address in each. All Workers have the second address. */
const CLOUDFLARE = { "172.64.0.0/13": "172.68.0.1", "2a06:98c0::/29": "2a06:98c0:3600::103" };
const COMMAND = `${ROOT}control-plane/cli/meridian.mjs`;
const WHO_AM_I = "/api.php?action=query&meta=userinfo&format=json";

let wiki: Mediawiki;
let cdn: Running;
let relay: Program;
let ada: Editor;

const editorAt = (address: string): Editor => new Editor(cdn, HOST, address);

type Settings = Pick<ConfigInput, "routes" | "actions">;

/**
 * Gives a group of tests a wiki with the recipe and the lines `php`, a CDN and a relay. `settingsFor` gets the route that
 * `init` wrote, with the recipe's `ignoreCookies`.
 */
function useWiki(php: string, settingsFor: (route: ConfigInput["routes"][number]) => Settings): void {
  let relayAddress: string;
  beforeAll(async () => {
    relayAddress = `127.0.0.1:${await freeFrontDoor()}`;
    wiki = await startMediawiki(await freeFrontDoor(), `https://${HOST}`, recipeFor(relayAddress) + php);
    return wiki.stop;
  });
  beforeAll(async () => {
    const page = `${wiki.url}/index.php?title=Main_Page`;
    const { origins, routes } = await settingsOf(await writtenByInit(page, ["--host", HOST]));
    expect(routes).toHaveLength(1);
    const settings = settingsFor({ ...routes[0], ignoreCookies: ["_ga", "_ga_*", "_fbp"] });
    cdn = await startCdn({ input: { origins, ...settings, regions: { weur: {}, apac: {} } } });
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

  beforeAll(async () => {
    ada = editorAt(ADMINISTRATOR);
    await ada.logIn("Ada", PASSWORD);
  });
}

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

describe("with the recipe", () => {
  const ranges = Object.keys(CLOUDFLARE).map((range) => `$wgCdnServersNoPurge[] = '${range}';`);
  useWiki(ranges.join(""), (route) => ({ routes: [route] }));
  beforeAll(async () => {
    await ada.edit("Template:Notice", "Open today");
    await ada.edit("Café", "First menu. {{Notice}}");
    await ada.edit("Rules", "Be kind");
    await wiki.runJobs();
  });

  test("init names the recipe, and warns that --cache-pages would share a guest's contributions", async () => {
    const page = `${wiki.url}/index.php?title=Special:MyContributions`;
    const init = start(process.execPath, [COMMAND, "init", page, "--host", HOST, "--print", "--cache-pages"]);
    onTestFinished(() => init.stop());
    await expect.poll(init.output).toContain("Save it as");
    expect(init.output()).toContain("migration.md#mediawiki");
    expect(init.output()).not.toContain("alike in all countries");
    expect(init.output()).toMatch(/^warning: .*Special:MyContributions.*all guests will see 192\.88\.99\.1/m);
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
    for (const from of Object.values(PLACES))
      await expect.poll(async () => (await visit("Café", from)).status).toBe(404);
  });

  test("another page has stayed in the cache, and the relay has refused nothing", async () => {
    for (const from of Object.values(PLACES)) expect(cacheStatusOf(await visit("Rules", from))).toMatch(HIT);
    expect(relay.output()).toMatch(/purged: Purge \S+ is accepted/);
    expect(relay.output()).not.toMatch(/ (?:refused|failed|warning): /);
  });

  test("doctor advises a purge for an outdated script, and does not blame Origin", async () => {
    const script = "/load.php?lang=en&modules=site&only=scripts&skin=vector";
    await ada.edit("MediaWiki:Common.js", "window.menu = 'first';");
    const load = () => cdn.prime(script, "NL", { headers: { host: HOST } });
    await expect.poll(async () => cacheStatusOf(await load())).toMatch(HIT);
    await ada.edit("MediaWiki:Common.js", "window.menu = 'second';");
    const client = new ApiClient(cdn.cluster.control, cdn.cluster.token);
    onTestFinished(() => client.close());
    const configuration = { kind: "unusable", lines: [] } as const;
    const page = `http://${HOST}${script}`;
    const info = await siteInfo({ client, configuration, run: undefined, page, country: "NL", environment: {} });
    const report = JSON.stringify(checkSite(info));
    expect(report).toMatch(/from another site get no hits.*probably outdated/);
    expect(report).not.toMatch(/depends on|variantHeaders/);
  });
});

describe("in Chinese, with rules against scrapers", () => {
  useWiki("$wgLanguageCode = 'zh';", (route) => ({
    routes: [
      {
        ...route,
        name: "diffs",
        match: { when: { query: { diff: ["*"] } } },
        actions: { rateLimit: { requests: 2, perSeconds: 3600 } },
      },
      route,
    ],
    actions: { languages: ["zh-CN", "zh-TW"], block: [{ devices: ["bot"], query: { diff: ["*"] } }] },
  }));
  beforeAll(async () => {
    await ada.edit("Tea", "绿茶");
    await wiki.runJobs();
  });

  const [PAGE, DIFF] = ["/index.php?title=Tea", "/index.php?title=Tea&diff=cur&oldid=prev"];
  const statusOf = async (path: string, from: string, headers = {}): Promise<number> =>
    (await cdn.visit(path, from, { headers: { host: HOST, ...headers } })).status;

  /** The `Accept-Language` of readers of each script. The first of each list fills the cache. */
  const READERS = {
    simplified: ["zh-CN,zh;q=0.9", "zh-CN,zh;q=0.9,en;q=0.8", "zh-SG,en;q=0.5", "zh", "zh-Hans-CN", "en-US,en;q=0.9"],
    traditional: ["zh-TW,zh;q=0.9", "zh-TW,zh;q=0.9,en-US;q=0.8", "zh-HK,zh;q=0.9", "zh-Hant-HK", "ja,zh-TW;q=0.5"],
  } as const;

  /** Expects that all readers of a script get this text as a hit, once the first of them does. */
  async function expectReadersToHit(script: keyof typeof READERS, text: string): Promise<void> {
    const read = async (language: string) => {
      const response = await cdn.prime(PAGE, "JP", { headers: { host: HOST, "accept-language": language } });
      return { language, hasText: response.text.includes(text), isHit: HIT.test(cacheStatusOf(response)) };
    };
    const [first, ...others] = READERS[script];
    await expect.poll(() => read(first)).toMatchObject({ hasText: true, isHit: true });
    for (const language of others) expect(await read(language)).toEqual({ language, hasText: true, isHit: true });
  }

  test("readers of both scripts get hits in their own, also after an edit", async () => {
    await expectReadersToHit("simplified", "绿茶");
    await expectReadersToHit("traditional", "綠茶");
    await ada.edit("Tea", "红茶");
    await expectReadersToHit("traditional", "紅茶");
    await expectReadersToHit("simplified", "红茶");
  });

  test("a crawler is refused diffs, and gets articles", async () => {
    const crawler = { "user-agent": "Mozilla/5.0 (compatible; GPTBot/1.2)" };
    const [diff, article] = [await statusOf(DIFF, VANDAL, crawler), await statusOf(PAGE, VANDAL, crawler)];
    expect({ diff, article }).toEqual({ diff: 403, article: 200 });
  });

  test("a scraper that poses as a browser is limited on diffs, while a guest at its address saves the edit form", async () => {
    const statuses = [];
    for (let count = 0; count < 4; count++) statuses.push(await statusOf(DIFF, GUEST));
    expect(statuses).toEqual([200, 200, 429, 429]);
    await editorAt(GUEST).saveForm("Tea", "乌龙茶");
    await expectReadersToHit("traditional", "烏龍茶");
    expect(await statusOf(DIFF, ADMINISTRATOR)).toBe(200);
  });
});
