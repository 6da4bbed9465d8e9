// Generates an ordinary site from a seed, and applies a good or a bad version to it with the default options. A site has
// one to five regions, dead links, and sometimes a scanner or a failing origin. The generator knows nothing of the
// canary's rules. The site's past goes straight to its meters, and from shortly before the canary every request is sent.
// A site *with rules* also has redirects, preflights and a closed path, and often regions that only bots visit.

import { type Chance, Chances } from "../sim/chance.ts";
import {
  CanarySite,
  COLOS,
  MINUTE,
  OTHER_SITE,
  type PastRequests,
  PREFLIGHT,
  type Region,
  type Settings,
  type Verdict,
} from "./canary-site.node.ts";

const HOSTS = ["www.site.test"];
const originAt = (name: string) => ({ url: `https://${name}.example.com`, place: "enam" });
const routeTo = (name: string, paths: string[]) => ({ name, origin: name, match: { hosts: HOSTS, paths } });
const [API, SHOP, SITE] = [
  { ...routeTo("api", ["/api/*"]), mode: "bypass" },
  routeTo("shop", ["/shop/*"]),
  routeTo("site", ["/*"]),
];
const DEPLOYED = {
  origins: { site: originAt("site"), shop: originAt("shop"), api: originAt("api") },
  routes: [API, SHOP, SITE],
};

/** The paths that each origin has. */
const CONTENT: Readonly<Record<string, RegExp>> = {
  "site.example.com": /^\/(blog\/\d|files\/\d+\.css)$/,
  "shop.example.com": /^\/shop\/\d$/,
  "api.example.com": /^\/api\/cart$/,
};
const FAILING_PATH = "/api/failing";

function statusAt({ hostname, pathname }: URL): number {
  if (pathname === FAILING_PATH || CONTENT[hostname] === undefined) return 500;
  return CONTENT[hostname].test(pathname) ? 200 : 404;
}

const withRoutes = (...routes: Settings["routes"]): Settings => ({ ...DEPLOYED, routes });
const withOrigins = (origins: object): Settings => ({ ...DEPLOYED, origins: { ...DEPLOYED.origins, ...origins } });

const [MOVED_PATH, CLOSED_PATH] = ["/moved/1", "/closed/1"];
const RULES = [
  {
    ...routeTo("site", ["/moved/*"]),
    name: "moved",
    actions: { redirect: { paths: [{ from: "/moved/*", to: "/blog/*" }] } },
  },
  {
    ...routeTo("site", ["/closed/*"]),
    name: "closed",
    actions: { access: { allow: { addresses: ["192.0.2.0/24"] } } },
  },
];
const API_WITH_CORS = { ...API, actions: { cors: { origins: [OTHER_SITE] } } };

/** The statuses with which the rules respond. */
const RULE_STATUSES: Readonly<Record<string, PastRequests["status"]>> = {
  [MOVED_PATH]: "3xx",
  [PREFLIGHT]: "2xx",
  [CLOSED_PATH]: "4xx",
};

const withRules = (settings: Settings): Settings => ({
  ...settings,
  routes: [...RULES, ...settings.routes.map((route) => (route === API ? API_WITH_CORS : route))],
});

/** A `ruinous` version breaks most pages, and a `bad` one only the shop, which has two page views in five. */
type Quality = "good" | "bad" | "ruinous";

/** No version changes a guard or leaves a path without a route, because the control API refuses those. */
const VERSIONS: readonly (readonly [string, Quality, Settings])[] = [
  ["a TTL", "good", withRoutes(API, SHOP, { ...SITE, ttl: { defaultSeconds: 600 } })],
  ["a header", "good", withRoutes(API, SHOP, { ...SITE, actions: { response: { set: { "X-Note": "new" } } } })],
  ["a new route", "good", withRoutes(API, SHOP, { ...routeTo("site", ["/blog/*"]), name: "blog" }, SITE)],
  ["a redirect", "good", { ...DEPLOYED, actions: { redirect: { paths: [{ from: "/blog/1", to: "/blog/2" }] } } }],
  ["a generous rate limit", "good", { ...DEPLOYED, actions: { rateLimit: { requests: 1_000, perSeconds: 60 } } }],
  ["a misspelt path", "bad", withRoutes(API, routeTo("shop", ["/shpo/*"]), SITE)],
  ["a failing origin", "bad", withOrigins({ shop: originAt("broken") })],
  ["swapped origins", "ruinous", withOrigins({ site: originAt("shop"), shop: originAt("site") })],
  [
    "a wrong rewrite",
    "ruinous",
    withRoutes(API, SHOP, { ...SITE, actions: { rewrite: [{ from: "/*", to: "/v2/*" }] } }),
  ],
  ["a failing server for all pages", "ruinous", withOrigins({ site: originAt("broken"), shop: originAt("broken") })],
];

/** A page, and what the browser requests if the page works. `at` is relative to `config apply`. */
interface View {
  readonly at: number;
  readonly region: Region;
  readonly address: string;
  readonly page: string;
  readonly parts: readonly string[];
}

const [FIRST_VIEW, FIRST_SENT, LAST_VIEW] = [-20 * MINUTE, -20_000, 4 * MINUTE];

/** A number between two others, with each order of magnitude equally likely. */
const spread = (chance: Chance, from: number, to: number): number => from * (to / from) ** chance.number();

/** The site has 6 to 200 requests a minute, and one region may have thirty times as many as another. */
function visitorsOf(regions: readonly Region[], chance: Chance): View[] {
  const [perMinute, files, deadShare] = [
    spread(chance, 6, 200),
    chance.between(1, 6),
    chance.pick([0, 0.01, 0.05, 0.1, 0.3]),
  ];
  const failsFrom = chance.is(0.1) ? chance.between(-5 * MINUTE, MINUTE) : Number.POSITIVE_INFINITY;
  const weights = regions.map(() => spread(chance, 1, 30));
  const total = weights.reduce((sum, weight) => sum + weight);
  const orDead = (path: string): string => (chance.is(deadShare) ? `/gone/${chance.between(1, 5)}` : path);
  return regions.flatMap((region, index) => {
    const meanPause = (MINUTE * (files + 1.5) * total) / (perMinute * (weights[index] as number));
    const pause = (): number => -Math.log(1 - chance.number()) * meanPause;
    const views: View[] = [];
    for (let at = FIRST_VIEW + pause(); at < LAST_VIEW; at += pause()) {
      const page = orDead(`/${chance.is(0.4) ? "shop" : "blog"}/${chance.between(1, 8)}`);
      const styles = Array.from({ length: chance.between(0, 2 * files) }, (_, file) => orDead(`/files/${file}.css`));
      const calls = chance.is(0.5) ? [at > failsFrom ? FAILING_PATH : "/api/cart"] : [];
      const address = `${chance.is(0.02) ? "192.0.2" : "198.51.100"}.${chance.between(1, 250)}`;
      views.push({ at, region, address, page, parts: page.startsWith("/gone/") ? [] : [...styles, ...calls] });
    }
    return views;
  });
}

/** One site in five is scanned shortly before its canary, or during it. */
function scanOf(regions: readonly Region[], chance: Chance): View[] {
  if (!chance.is(0.2)) return [];
  const [region, from, pause] = [chance.pick(regions), chance.between(-2 * MINUTE, MINUTE), spread(chance, 100, 1_000)];
  const probe = (_: unknown, n: number) => ({
    at: from + n * pause,
    region,
    address: "203.0.113.9",
    page: `/gone/${n}.php`,
    parts: [],
  });
  return Array.from({ length: Math.round(spread(chance, 30, 300)) }, probe);
}

/** Visitors who meet the rules, and bots in all regions. On half of the sites, only one region has visitors. */
function visitorsWithRules(regions: readonly Region[], chance: Chance): View[] {
  const visited = chance.is(0.5) ? [chance.pick(regions)] : regions;
  const [redirectedShare, hasPreflights] = [chance.pick([0.1, 0.3, 0.6]), chance.is(0.5)];
  const visitors = visitorsOf(visited, chance).flatMap((view) => {
    const needsPreflight = hasPreflights && view.parts.some((path) => path.startsWith("/api/"));
    const own = needsPreflight ? { ...view, parts: [PREFLIGHT, ...view.parts] } : view;
    return chance.is(redirectedShare) ? [{ ...view, page: MOVED_PATH, parts: [] }, own] : [own];
  });
  const bots = (page: string, perMinute: number): View[] =>
    Array.from({ length: (perMinute * (LAST_VIEW - FIRST_VIEW)) / MINUTE }, () => ({
      at: chance.between(FIRST_VIEW, LAST_VIEW),
      region: chance.pick(regions),
      address: "203.0.113.7",
      page,
      parts: [],
    }));
  return [
    ...visitors,
    ...bots(MOVED_PATH, chance.pick([0, 3, 15])),
    ...bots(CLOSED_PATH, chance.pick([0, 1, 3])),
    ...bots("/gone/login.php", chance.pick([0, 1, 2])),
  ];
}

/** How the deployed configuration responds to the views in a span of time. */
function requestsIn(views: readonly View[], from: number, to: number, times = 1): PastRequests[] {
  const statusOf = (path: string) => (path === FAILING_PATH ? "5xx" : path.startsWith("/gone/") ? "4xx" : "2xx");
  return views
    .filter(({ at }) => at >= from && at < to)
    .flatMap(({ region, page, parts }) =>
      [page, ...parts].map((path) =>
        path in RULE_STATUSES
          ? { region, status: RULE_STATUSES[path], times, isByRule: true }
          : { region, status: statusOf(path), times, isFetched: path.startsWith("/api/") },
      ),
    );
}

export interface Result extends Verdict {
  readonly seed: number;
  readonly version: string;
  readonly quality: Quality;
  /**
   * Whether any region has ten requests a minute during the canary, besides those to which a rule responds. Without
   * them, the manual advises against a canary.
   */
  readonly hasTraffic: boolean;
}

export type SiteKind = "without rules" | "with rules";

export async function canaryOf(seed: number, kind: SiteKind): Promise<Result> {
  const [visitors, completed] =
    kind === "with rules" ? [visitorsWithRules, withRules] : [visitorsOf, (settings: Settings) => settings];
  const chance = new Chances(seed).of("site");
  const all = Object.keys(COLOS) as Region[];
  const regions = [...new Set(Array.from({ length: chance.between(1, 7) }, () => chance.pick(all)))];
  const views = [...visitors(regions, chance), ...scanOf(regions, chance)];
  const site = new CanarySite({ regions, settings: completed(DEPLOYED), statusAt, seed });

  // The site has lived for up to a month, and one in five was scanned heavily in that time.
  const life = requestsIn(views, FIRST_VIEW, -5 * MINUTE, Math.round(spread(chance, 4, 3_000)));
  const oldScan = {
    region: chance.pick(regions),
    status: "4xx",
    times: Math.round(spread(chance, 30, 40_000)),
  } as const;
  await site.count(chance.is(0.2) ? [...life, oldScan] : life);

  const appliedAt = site.time.now + 30 * MINUTE;
  const timeUntil = (at: number): number => appliedAt + at - site.time.now;
  for (const { at, region, address, page, parts } of views.filter((view) => view.at >= FIRST_SENT)) {
    site.time.at(timeUntil(at), async () => {
      if ((await site.open(region, page, address)) < 400)
        for (const path of parts) void site.open(region, path, address);
    });
  }
  for (let to = FIRST_SENT - 19 * MINUTE; to <= FIRST_SENT; to += MINUTE) {
    await site.pass(timeUntil(to));
    await site.count(requestsIn(views, to - MINUTE, to));
  }
  await site.pass(timeUntil(0));

  const [version, quality, settings] = VERSIONS[seed % VERSIONS.length] as (typeof VERSIONS)[number];
  const counted = requestsIn(views, 0, 3 * MINUTE).filter(({ isByRule }) => !isByRule);
  const during = Map.groupBy(counted, ({ region }) => region);
  const hasTraffic = [...during.values()].some(({ length }) => length >= 30);
  return { seed, version, quality, hasTraffic, ...(await site.applyWithCanary(completed(settings))) };
}
