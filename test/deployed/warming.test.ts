// `warmRegions`: what visits in Virginia, beside the shield, do to the other regions. The deployed script runs on virtual
// time. Each of `RULES` fails with its mutant.

import { describe, expect, test } from "vitest";
import { KiB } from "../../config/runtime/units.ts";
import { mutableScript } from "../cost/isolate.node.ts";
import { WARMING_MUTANTS } from "../sim/mutants.ts";
import { DATA_CENTRES, SlowSite } from "./slow-site.node.ts";
import { oneRoute, SITE_URL, WholeSite } from "./whole-site.node.ts";

const scriptWith = await mutableScript();

const PICTURE = { headers: { "content-type": "image/jpeg", etag: '"1"' } };
const TOKYO = { from: "NRT" };

/** `site.calls` lists the requests to shards. `site.respond` may replace a shard's response. */
async function siteOf({ route, page = {}, ...options } = {}, script = scriptWith()) {
  const site = new SlowSite(script, {
    ...options,
    route: { warmRegions: "all", compress: "off", ...route },
    pageAt: (path) => (path === "/start" ? { cacheControl: "no-store" } : page),
  });
  site.calls = [];
  const envOf = site.platform.env.bind(site.platform);
  site.platform.env = (from, ...rest) => {
    const env = envOf(from, ...rest);
    const getByName = (name) => ({
      async fetch(url, init) {
        const headers = Object.fromEntries(new Headers(init?.headers));
        const call = { from, to: name.split(":")[1], path: new URL(url).pathname, headers };
        site.calls.push(call);
        return site.respond?.(call) ?? env.SHARD.getByName(name).fetch(url, init);
      },
    });
    return { ...env, SHARD: { getByName } };
  };
  for (const from of DATA_CENTRES) await site.until(site.visit("/start", { from }));
  await site.pass(5_000);
  site.requests.length = 0;
  site.calls.length = 0;
  return site;
}

const visit = (site, path, visitor) => site.until(site.visit(path, visitor));
const reports = ({ calls }) => calls.filter(({ path }) => path === "/learn");
const fetchesOfTokyo = ({ calls }) => calls.filter(({ from, path }) => from === "apac" && path === "/request");
const isRegionsHit = ({ cacheStatus }) => cacheStatus.startsWith("meridian-shard;hit");

async function openTwice(site, path = "/a", visitor = {}) {
  await site.until(site.visits(2, 500, () => ({ path, ...visitor })));
}

/** Whether Tokyo's first visitor gets a hit there, after two visits in Virginia. */
async function spreads(site, path = "/a") {
  await openTwice(site, path);
  await site.pass(2_000);
  return isRegionsHit(await visit(site, path, TOKYO));
}

const purge = (site) => {
  const command = {
    v: 1,
    scopes: [{ kind: "everything" }],
    severity: "hard",
    by: "test",
    wait: "complete",
    timeoutSeconds: 30,
  };
  return site.until(site.platform.command("enam", "/purges", command));
};

test("a page spreads after two visits, whether its fill has followed the first or served the second", async () => {
  const site = await siteOf();
  for (let page = 0; page < 12; page++) expect(await spreads(site, `/${page}`)).toBe(true);
  expect(site.requests).toHaveLength(2 * 12);
  expect(reports(site)).toHaveLength(2 * 12);
});

test.each([
  ['a picture, with "files"', { route: { warmRegions: "files" }, page: PICTURE }],
  ["a page that lives ten minutes", { page: { cacheControl: "max-age=600" } }],
  ["512 KiB of unknown length", { page: { streams: "text/html", body: "a".repeat(512 * KiB) } }],
])("this spreads: %s", async (_, options) => {
  expect(await spreads(await siteOf(options))).toBe(true);
});

const REPLICAS = {
  origin: { place: "enam", replicas: ["tokyo"] },
  otherOrigins: { tokyo: { url: "https://replica.test", place: "apac" } },
};

const FROM_NGINX = { etag: '"5e0be100-4"', "last-modified": "Wed, 01 Jan 2020 00:00:00 GMT" };

test.each([
  ["any page, without the setting", { route: { warmRegions: undefined } }],
  ['a page, with "files"', { route: { warmRegions: "files" } }],
  ["a page that lives nine minutes", { page: { cacheControl: "max-age=540" } }],
  ["a page that may be served stale", { page: { cacheControl: "max-age=3600, stale-while-revalidate=60" } }],
  ["a 404", { page: { status: 404 } }],
  ["a large file", { page: { ...PICTURE, body: "a".repeat(512 * KiB + 1) } }],
  ["a page of an origin with replicas", REPLICAS],
  ["a page for one country", { route: { key: { country: true } } }],
  ["a page for one token", { route: { key: { headers: ["authorization"] } } }, { authorization: "Bearer hers" }],
  ["a page for one cookie", { route: { key: { cookies: ["customer"] } } }, { cookie: "customer=7" }],
  ["a page in one language", { page: { headers: { vary: "Accept-Language" } } }, { "accept-language": "de" }],
  ["a URL with a click's id", { route: { key: { query: "except-campaigns" } } }, {}, "/a?gclid=hers"],
  ["a forwarded parameter outside the key", { route: { forward: "all", key: { query: "none" } } }, {}, "/a?email=hers"],
  ["a page with a token in its query", {}, {}, "/a?access_token=hers"],
  ["a file server's page with a query", { page: { headers: FROM_NGINX } }, {}, "/reset.html?token=hers"],
])("no region hears of %s", async (_, options, headers = {}, path = "/a") => {
  const site = await siteOf(options);
  const visits = await site.until(site.visits(5, 500, () => ({ path, headers })));
  expect(visits.at(-1).cacheStatus).toContain(";hit");
  expect(reports(site)).toEqual([]);
});

test("only regions within the residency hear of a page", async () => {
  const site = await siteOf({ route: { residency: ["enam", "weur"] } });
  await spreads(site);
  expect(reports(site).map(({ to }) => to)).toEqual(["weur"]);
});

test("a report has nothing of its visitor", async () => {
  const site = await siteOf();
  const visitorHeaders = {
    cookie: "_ga=hers",
    referer: "https://www.site.test/hers",
    "cf-connecting-ip": "203.0.113.77",
  };
  await openTwice(site, "/a", { headers: visitorHeaders });
  await site.pass(2_000);
  expect(reports(site)).toHaveLength(2);
  expect(JSON.stringify(reports(site).map(({ headers }) => headers))).not.toMatch(/hers|_ga|203\.0\.113|Mozilla|IAD/);
});

test.each([0, 500, 650, 2_000])("a purge %i ms after the second visit leaves no old page", async (pause) => {
  const page = { body: "old" };
  const site = await siteOf({ page });
  await openTwice(site);
  await site.pass(pause);
  page.body = "new";
  await purge(site);
  await site.pass(2_000);
  expect(site.requests).toHaveLength(2);
  expect((await visit(site, "/a", TOKYO)).text).toBe("new");
});

test('with invalidation: "everywhere", the first visitor of a region sees a posted comment', async () => {
  const page = { body: "old" };
  const site = await siteOf({ route: { invalidation: "everywhere" }, page });
  await openTwice(site);
  await site.pass(2_000);
  page.body = "new";
  await visit(site, "/a", { method: "POST" });
  await site.pass(5_000);
  expect((await visit(site, "/a", TOKYO)).text).toBe("new");
});

test("a visitor waits no longer while the region fetches a gallery", async () => {
  const tookWith = async (warmRegions) => {
    const site = await siteOf({ route: { warmRegions, sameForAll: true }, page: PICTURE });
    await site.until(site.visits(24, 60, (index) => ({ path: `/${index}.jpg` })));
    const { took } = await visit(site, "/15.jpg", TOKYO);
    await site.pass(20_000);
    return { took, fetches: fetchesOfTokyo(site).length };
  };
  const [cold, warm] = [await tookWith(undefined), await tookWith("all")];
  expect(warm.took).toBeLessThanOrEqual(cold.took);
  expect(warm.fetches).toBe(24);
});

const GALLERY = { route: { sameForAll: true }, page: PICTURE };
const GOOGLEBOT = { "user-agent": "Mozilla/5.0 (compatible; Googlebot/2.1)" };
const hintsToTokyo = (site) => reports(site).filter(({ to }) => to === "apac");

/** Requests `count` new pictures in Virginia, `apart` milliseconds after each other, and waits for their hints. */
async function openPictures(site, folder, count, apart, headers = {}) {
  await site.until(site.visits(count, apart, (index) => ({ path: `/${folder}/${index}.jpg`, headers })));
  await site.pass(1_000);
}

test("a shard sends 256 hints, and then one every five seconds", async () => {
  const site = await siteOf(GALLERY);
  // These 280 visits take 14 seconds, in which the allowance regains two hints.
  await openPictures(site, "first", 280, 50);
  expect(hintsToTokyo(site)).toHaveLength(256 + 2);
  await openPictures(site, "later", 20, 1_000);
  expect(hintsToTokyo(site)).toHaveLength(256 + 2 + 4);
});

test("a named crawler causes 16 hints and then one every 30 seconds, and visitors still cause theirs", async () => {
  const site = await siteOf(GALLERY);
  await openPictures(site, "archive", 80, 500, GOOGLEBOT);
  expect(hintsToTokyo(site)).toHaveLength(16 + 1);
  await openPictures(site, "new", 256, 50);
  expect(hintsToTokyo(site)).toHaveLength(16 + 1 + 256);
});

test("a region that keeps up fetches the response of every hint", async () => {
  const site = await siteOf(GALLERY);
  await openPictures(site, "new", 50, 300);
  expect(fetchesOfTokyo(site)).toHaveLength(50);
});

/** A site whose shard in Tokyo has had 40 hints. Its first warming fetch hangs until `resume` is called. */
async function siteWithQueue() {
  const site = await siteOf(GALLERY);
  const first = Promise.withResolvers();
  site.respond = (call) => (call === fetchesOfTokyo(site)[0] ? first.promise : undefined);
  await openPictures(site, "new", 40, 50);
  expect([hintsToTokyo(site).length, fetchesOfTokyo(site).length]).toEqual([40, 1]);
  return { site, resume: () => first.resolve(new Response(null, { status: 501 })) };
}

test("a region queues 32 warming fetches, and drops further hints", async () => {
  const { site, resume } = await siteWithQueue();
  resume();
  await site.pass(20_000);
  expect(fetchesOfTokyo(site)).toHaveLength(32);
});

test("a version that has been replaced ends its queue of warming fetches", async () => {
  const { site, resume } = await siteWithQueue();
  await site.submit(oneRoute({ ...site.platform.parts.config.routes[0], key: { query: "none" } }));
  await site.pass(3_000);
  resume();
  await site.pass(20_000);
  expect(fetchesOfTokyo(site)).toHaveLength(1);
});

test("a failed warming does not send a later visitor past the shield", async () => {
  const site = await siteOf();
  site.respond = ({ from, to }) =>
    ["apac", "weur"].includes(from) && to === "enam" ? Promise.reject(new Error("lost")) : undefined;
  await openTwice(site);
  await site.pass(2_000);
  site.respond = undefined;
  await site.pass(5_000);
  await visit(site, "/a", TOKYO);
  expect(site.requests).toHaveLength(2);
});

const RULES = [
  {
    rule: "text of unknown length obeys the size limit",
    mutant: "shields-warm-with-anything",
    gives: false,
    async play(script) {
      const page = { streams: "text/html", body: "a".repeat(512 * KiB + 1) };
      return spreads(await siteOf({ route: { sameForAll: true }, page }, script));
    },
  },
  {
    rule: "beside a shield that declines warming, the origin gets no further request",
    mutant: "warming-reaches-the-origin",
    gives: { requests: 2, isSpread: false },
    async play(script) {
      const site = await siteOf({}, script);
      site.respond = ({ to, path, headers }) => {
        const isWarming =
          to === "enam" && path === "/request" && JSON.parse(headers["meridian-internal-context"]).isWarming;
        return isWarming ? new Response(null, { status: 501 }) : undefined;
      };
      const isSpread = await spreads(site);
      return { requests: site.requests.length, isSpread };
    },
  },
];

describe.each(RULES)("$rule", ({ mutant, gives, play }) => {
  test("with the production code", async () => {
    expect(await play(scriptWith())).toEqual(gives);
  });

  test(`but not with the mutant ${mutant}`, async () => {
    expect(await play(scriptWith(mutant))).not.toEqual(gives);
  });
});

test("each of these mutants has a situation", () => {
  expect(RULES.map(({ mutant }) => mutant)).toEqual(WARMING_MUTANTS.map(({ name }) => name));
});

test("the first visitor of a prefetched page causes no warm hints", async () => {
  const routes = [{ name: "all", origin: "site", warmRegions: "all", compress: "off" }];
  const site = await WholeSite.start({ world: "one", config: { routes } });
  await site.text("/v1/prefetch", { urls: [`${SITE_URL}/tea`] });
  await site.pass(5_000);
  const { requests } = site.platform.parts.usage;
  const before = requests.shard;
  expect((await site.get("/tea", { from: "FRA" })).headers.get("cache-status")).toContain("meridian-shard;hit");
  await site.pass(1_000);
  expect(requests.shard - before).toBe(1);
});
