// A purge of a URL matches its stored responses under every known version, and its cost does not grow with the routes.

import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { epochMillis } from "../../../config/runtime/units.ts";
import { partsOfUrl } from "../../../config/runtime/url/normal-url.ts";
import { SIGNATURE_PARAMETERS } from "../../../config/runtime/url/signed-url.ts";
import { type Config, configSchema } from "../../../config/schema/schema.ts";
import { PurgeSet, type Verdict } from "../../../control-plane/purge/purge-set.ts";
import { purgeTarget } from "../../../control-plane/purge/purge-target.ts";
import { HeadersList } from "../../../edge/http/headers-list.ts";
import { EDGE_LIMITS } from "../../../edge/limits.ts";
import { cacheKey, canonicalUrls } from "../../../edge/request/cache-key.ts";
import { isCachedByContent } from "../../../edge/request/content.ts";
import { originalUrl } from "../../../edge/request/image-url.ts";
import { chooseRoute } from "../../../edge/route/protected-route.ts";
import { KnownVersions } from "../../../edge/version/known-versions.ts";
import { callsOf } from "../../fixtures/calls.ts";
import { Chance } from "../../sim/chance.ts";
import { normalUrl } from "../request/arrival.ts";

const HUB = "weur.aaaa";

const configOf = (routes: readonly object[]): Config =>
  configSchema.parse({
    origins: { shop: { url: "https://origin.test" } },
    regions: { weur: {} },
    routes: routes.map((route, index) => ({ name: `r${index}`, origin: "shop", ...route })),
  });

/** An isolate's versions and purges. */
class Isolate {
  /** How many URLs the purge set has spelt under all versions, as it does for a purge and in a rebuild. */
  spelt = 0;
  readonly versions: KnownVersions;
  readonly purges: PurgeSet;
  #applied = 0;

  constructor(compiled: Config) {
    this.versions = new KnownVersions(compiled, (added) => this.purges.addSpelling(added));
    this.purges = new PurgeSet((url) => {
      this.spelt++;
      return this.versions.canonicalUrls(url);
    });
  }

  apply(config: Config): void {
    this.versions.add(`${HUB}.${++this.#applied}`, { config });
  }

  /** Returns the counter of the purge before this one. */
  purge(url: string): number {
    const seen = this.purges.vector[HUB] ?? 0;
    const hard = { [HUB]: seen + 1 };
    this.purges.merge({ v: 1, vector: hard, records: [{ scope: { kind: "url", url }, hard, soft: {} }] });
    return seen;
  }

  verdict(stored: string, seen: number): Verdict {
    return this.purges.verdict(purgeTarget(stored, []), { [HUB]: seen });
  }
}

/** The URLs under which visitors' responses are stored. Their routes are chosen as for visitors, without an index. */
function storedUrls({ routes }: Config, written: string): Set<string> {
  const normal = normalUrl(written);
  const { host, path } = partsOfUrl(normal);
  const found = new Set<string>();
  for (const method of ["GET", "HEAD", "POST"]) {
    for (const cookie of ["none", "a", "b"]) {
      for (const paths of ["strict", "as-written"] as const) {
        const choice = chooseRoute(routes, { host, path, method, meets: (when) => !!when.cookies?.[cookie] }, paths);
        if (choice.kind !== "route" || choice.route.mode !== "cache") continue;
        const { route } = choice;
        if (method === "POST" && !isCachedByContent(method, route)) continue;
        found.add(cacheKey({ url: originalUrl(normal, route), headers: new HeadersList() }, route).url);
      }
    }
  }
  return found;
}

const PATTERNS = ["/", "/*", "/tea", "/tea*", "/tea/*", "/Tea/*", "/tea/old/*", "*.png", "/thé/*", "/o'k/*"];
const PATHS = `/ /tea /teas /tea/ /tea/* /tea/a.png /TEA/a /Tea/a //tea/a /tea%2Fa /x/..%2Ftea/a /tea/old/a /%74ea/a
  /a.png /a.PNG /th%c3%a9/a /o%27k/a`.split(/\s+/);
const PARAMETERS = ["id=1", "size=2", "w=300", "utm_id=3", "%69d=4", "", `${SIGNATURE_PARAMETERS.expires}=5`];
const QUERIES = ["all", "none", "except-campaigns", { only: ["id"] }, { only: ["s*", "w"] }, { except: ["id"] }];
const ACTIONS = [{ signed: { keys: { one: "KEY" } } }, { password: { secret: "PASSWORD" } }];

const sometimes = <Value>(chance: Chance, value: Value): Value | undefined => (chance.is(0.3) ? value : undefined);

const SETTINGS: readonly ((chance: Chance) => object)[] = [
  (chance) => ({
    match: {
      paths: chance.is(0.8) ? [...new Set([chance.pick(PATTERNS), chance.pick(PATTERNS)])] : undefined,
      hosts: sometimes(chance, [chance.pick(["www.a.test", "*.a.test", "b.test"])]),
      methods: sometimes(chance, [chance.pick(["GET", "HEAD", "POST"])]),
      when: sometimes(chance, { cookies: { [chance.pick(["a", "b"])]: ["1"] } }),
    },
  }),
  (chance) => ({ key: { query: chance.pick(QUERIES), queryOrder: chance.pick(["keep", "sort"]) } }),
  (chance) => ({ images: sometimes(chance, {}) }),
  (chance) => ({ safePost: sometimes(chance, "always") }),
  (chance) => ({ actions: sometimes(chance, chance.pick(ACTIONS)) }),
];

function anyUrl(chance: Chance): string {
  const query = chance.is(0.85) ? `?${[1, 2, 3].map(() => chance.pick(PARAMETERS)).join("&")}` : "";
  return `https://${chance.pick(["www.a.test", "www.a.test:8443", "b.test"])}${chance.pick(PATHS)}${query}`;
}

test("no stored response survives its purge, under generated routes and versions", () => {
  let checked = 0;
  const run = (seed: number): void => {
    const chance = new Chance(seed);
    let routes = Array.from({ length: chance.between(2, 7) }, (): object =>
      Object.assign({}, ...SETTINGS.map((setting) => setting(chance))),
    );
    const configs = [configOf(routes)];
    const isolate = new Isolate(configs[0] as Config);
    const purged: { url: string; seen: number }[] = [];
    const expectPurged = (config: Config, purges: typeof purged): void => {
      for (const { url, seen } of purges) {
        for (const stored of storedUrls(config, url)) {
          checked++;
          if (isolate.verdict(stored, seen) !== "hard") expect.fail(`${stored} survived the purge of ${url}`);
        }
      }
    };
    for (let step = 0; step < EDGE_LIMITS.versionsKnown + 2; step++) {
      const latest = [1, 2, 3].map(() => anyUrl(chance)).map((url) => ({ url, seen: isolate.purge(url) }));
      purged.push(...latest);
      for (const known of new Set([configs[0] as Config, ...configs.slice(-EDGE_LIMITS.versionsKnown)]))
        expectPurged(known, latest);
      // One setting changes, so that some versions spell nothing differently.
      const setting = chance.pick(SETTINGS);
      routes = routes.map((route) => (chance.is(0.5) ? { ...route, ...setting(chance) } : route));
      const next = configOf(routes);
      configs.push(next);
      isolate.apply(next);
      expectPurged(next, purged);
    }
  };
  fc.assert(fc.property(fc.noShrink(fc.nat()), run), { seed: 1, numRuns: 100 });
  expect(checked).toBeGreaterThan(5_000);
});

describe("a new version", () => {
  const only = (...names: string[]): Config => configOf([{ key: { query: { only: names } } }]);

  test("rebuilds nothing if it spells no purged URL differently", () => {
    const isolate = new Isolate(only("a"));
    for (const url of ["https://a.test/", "https://a.test/?a=1&b=2"]) isolate.purge(url);
    isolate.apply(only("a", "unused"));
    expect(isolate.spelt).toBe(2);
  });

  test("spells only the purged URLs that have a query", () => {
    const isolate = new Isolate(only("a"));
    for (const url of ["https://a.test/", "https://a.test/?a=1"]) isolate.purge(url);
    const asked: string[] = [];
    isolate.purges.addSpelling((url) => {
      asked.push(url);
      return [url];
    });
    expect(asked).toEqual(["https://a.test/?a=1"]);
  });

  test("applies a purge to a spelling that only an earlier purge had, and has entries checked again", () => {
    const isolate = new Isolate(only("a", "b"));
    isolate.purge("https://a.test/?a=1");
    const seen = isolate.purge("https://a.test/?a=1&b=2");
    const { version } = isolate.purges;
    expect(isolate.verdict("https://a.test/?a=1", seen)).toBe("alive");
    isolate.apply(only("a"));
    expect(isolate.verdict("https://a.test/?a=1", seen)).toBe("hard");
    expect(isolate.purges.version).toBeGreaterThan(version);
  });

  test("with a new spelling drops those of forgotten versions, so that the index stays small", () => {
    const isolate = new Isolate(only("a"));
    const names = Array.from({ length: EDGE_LIMITS.versionsKnown + 1 }, (_, index) => `p${index}`);
    const seen = isolate.purge(`https://a.test/?${names.join("&")}`);
    for (const name of names) isolate.apply(only(name));
    expect(isolate.verdict("https://a.test/?p0", seen)).toBe("alive");
    expect(isolate.verdict("https://a.test/?p1", seen)).toBe("hard");
  });
});

describe.each([
  ["paths", (index: number) => ({ paths: [`/s${index}/*`, `*.e${index}`] })],
  ["hosts", (index: number) => ({ hosts: [`h${index}.test`] })],
])("on routes that differ by their %s", (_, matchOf) => {
  /** Counts the tests of patterns and the reads of routes. Each test of a list of patterns asks a `Set` first. */
  function workFor(count: number, url: string): number {
    const { routes } = configOf([
      { match: { paths: ["/admin/*"] }, actions: { password: { secret: "PASSWORD" } } },
      ...Array.from({ length: count - 3 }, (_, index) => ({ match: matchOf(index) })),
      { match: { methods: ["POST"] } },
      {},
    ]);
    let reads = 0;
    const get = (target: typeof routes, key: string | symbol): unknown => {
      reads++;
      return Reflect.get(target, key);
    };
    const spell = canonicalUrls(new Proxy(routes, { get }));
    // The first call builds the indexes.
    spell(url);
    reads = 0;
    return callsOf(Set.prototype, "has", () => spell(url)).length + reads;
  }

  test("a purged URL without a query needs no route", () => {
    expect(workFor(250, "https://h1.test/S1/a%2Fb")).toBe(0);
  });

  test.each(["/s1/a?b=1", "/S1/a%2Fb?b=1", "/other/*?b=1"])(
    "a purge of %s costs at most twice as much on 250 routes as on five",
    (target) => {
      const few = workFor(5, `https://h1.test${target}`);
      expect(few).toBeGreaterThan(0);
      expect(workFor(250, `https://h1.test${target}`)).toBeLessThanOrEqual(2 * few);
    },
  );
});

test("a URL's settle time holds for its spelling under a later version, and covers no other URL", () => {
  const isolate = new Isolate(configOf([{}]));
  const now = epochMillis(1_000_000);
  const hard = { [HUB]: 1 };
  const scope = { kind: "url", url: "https://a.test/index.php?title=Tea&skin=dark" } as const;
  const settles = { [HUB]: [{ counter: 1, at: now, seconds: 60 }] };
  isolate.purges.merge({ v: 1, vector: hard, records: [{ scope, hard, soft: {}, settles }] }, now);
  isolate.apply(configOf([{ key: { query: { except: ["skin"] } } }]));
  const isSettling = (title: string) =>
    isolate.purges.settles(purgeTarget(`https://a.test/index.php?title=${title}`, []), now, {}) !== undefined;
  expect({ tea: isSettling("Tea"), coffee: isSettling("Coffee") }).toEqual({ tea: true, coffee: false });
});
