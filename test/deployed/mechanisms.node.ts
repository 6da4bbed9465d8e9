// Every mechanism for speed or load, with the situation that it is for. Each situation runs the deployed script on
// virtual time, with default settings and six connections, and returns one number that visitors or the origin notice.
// A part's own tests stay green if a later mechanism switches it off. These do not (mechanisms.test.ts).
// Two mechanisms have no situation: gossip to a random few needs 18 regions, and test/releases/ has old releases' nodes.

import { KiB, MiB } from "../../config/runtime/units.ts";
import { objectsOf, withoutTouches } from "../bench/log/isolates.node.ts";
import { type Day, type DayResult, meridian, playDay } from "../cost/bad-day.node.ts";
import type { StartIsolate } from "../cost/isolate.node.ts";
import { fetchHeaders, navigationHeaders, subresourceHeaders, withCookie } from "../fixtures/browser-headers.ts";
import { busyAfterCrawl, mostInCrowd } from "./crowds.node.ts";
import type { IsolateLimit } from "./isolate-limits.ts";
import { overload, SLOWDOWN } from "./overloaded-origin.node.ts";
import { type SiteOptions, SlowSite } from "./slow-site.node.ts";
import type { Visited, Visitor } from "./whole-site.node.ts";

interface Mechanism {
  readonly name: string;
  /** Switches it off (test/sim/mutants.ts). */
  readonly mutant: string;
  readonly situation: string;
  /** What `play` returns. Waits are in milliseconds. */
  readonly counts: string;
  readonly atMost: number;
  play(script: StartIsolate): Promise<number>;
}

const MINUTE = 60_000;
const SILENT_PAGE = { cacheControl: "public", body: "<!doctype html><p>Tea</p>" };
const IMAGE = { headers: subresourceHeaders("image") };

export const MECHANISMS: readonly Mechanism[] = [
  {
    name: "coalescing at edges",
    mutant: "no-coalescing-at-edges",
    situation: "100 visitors of one isolate open a new page at once",
    counts: "the longest wait",
    atMost: 400,
    async play(script) {
      const site = await lastingSiteOf(script, "crowds");
      limitShards(site, 100);
      return longestWait(await visits(site, 100, () => site.visit("/news")));
    },
  },
  {
    name: "fetchers",
    mutant: "no-fetchers",
    situation: "20 new URLs a second take the origin two seconds each",
    counts: "the longest wait",
    atMost: 2_500,
    async play(script) {
      const site = await siteOf(script, () => ({ takes: 2_000 }));
      return longestWait(await visits(site, 40, (one) => site.visit(`/${one}`, { ...IMAGE, after: 50 * one })));
    },
  },
  {
    name: "the list of copies",
    mutant: "every-change-is-recalled",
    situation: "a visitor reads a cached page, and posts to a URL that nobody has read",
    counts: "the POST's wait",
    atMost: 200,
    async play(script) {
      const site = await siteOf(script);
      await store(site, ["/page"]);
      await site.until(site.visit("/page"));
      return longestWait(await visits(site, 1, () => site.visit("/comments", { method: "POST" })));
    },
  },
  {
    name: "scouts on disk",
    mutant: "scouts-in-memory",
    situation: "eight images are requested every five minutes, four times",
    counts: "the number of origin requests",
    atMost: 16,
    async play(script) {
      const site = await siteOf(withoutTouches(endingIsolates(script)));
      const view = (round: number, paths: string) =>
        visits(site, 8, (one) => site.visit(`/${paths}/${one}`, { ...IMAGE, isolate: round }));
      // These use up the fills that a new shard sends early.
      for (const paths of ["a", "b", "c"]) await view(0, paths);
      await site.pass(5 * MINUTE);
      site.requests.length = 0;
      for (let round = 1; round <= 4; round += 1) {
        await view(round, "images");
        await site.pass(5 * MINUTE);
      }
      return site.requests.length;
    },
  },
  {
    name: "provisional leases",
    mutant: "no-provisional-leases",
    situation: "a visitor in Tokyo opens a cached page after half a minute without visitors",
    counts: "the wait",
    atMost: 50,
    play: (script) => waitAfterPause(script, MINUTE / 2),
  },
  {
    name: "heartbeat",
    mutant: "no-heartbeat",
    situation: "a visitor in Tokyo opens a cached page after ten minutes without visitors",
    counts: "the wait",
    atMost: 50,
    play: (script) => waitAfterPause(script, 10 * MINUTE),
  },
  {
    name: "shards that stay started",
    mutant: "shards-untouched",
    situation: "an object takes 111 ms to start, and eight cached images are requested after five idle minutes",
    counts: "the longest wait",
    atMost: 50,
    async play(script) {
      const site = await siteOf(endingIsolates(script, 111));
      const paths = Array.from({ length: 8 }, (_, one) => `/${one}`);
      await store(site, paths, IMAGE);
      await site.pass(5 * MINUTE);
      return longestWait(await visits(site, paths.length, (one) => site.visit(`/${one}`, { ...IMAGE, isolate: 1 })));
    },
  },
  {
    name: "hot-key replicas",
    mutant: "no-replicas",
    situation: "an article with a new comment, which edges may not copy, has more readers than one shard can answer",
    counts: "the longest wait in the seventh second",
    atMost: 100,
    async play(script) {
      const site = await lastingSiteOf(script, "hot keys and round trips");
      await site.until(site.visit("/article", { method: "POST" }));
      await store(site, ["/article"]);
      limitShards(site, 115);
      const all = await visits(site, 875, (one) => site.visit("/article", { after: 8 * one, isolate: one % 32 }));
      return longestWait(all.slice(750));
    },
  },
  {
    name: "held-back repeats",
    mutant: "repeats-forwarded",
    situation: "a visitor opens a link that works once, while the region answers three seconds late",
    counts: "the number of origin requests",
    atMost: 1,
    async play(script) {
      const site = await siteOf(script, (path) => (path === "/verify" ? { cacheControl: "no-store" } : {}));
      site.platform.delays = (name) => [0, name.startsWith("shard:weur") ? 3_000 : 0];
      await visits(site, 1, () => site.visit("/verify", { from: "AMS" }));
      await site.pass(10_000);
      return site.requests.length;
    },
  },
  {
    name: "standbys",
    mutant: "no-standbys",
    situation: "the origin is down, and a visitor with an unknown cookie opens a cached page",
    counts: "the number of failures",
    atMost: 0,
    async play(script) {
      let status = 200;
      const site = await siteOf(script, () => ({ status }));
      await store(site, ["/page"]);
      status = 503;
      const headers = withCookie(navigationHeaders(), "theme=dark");
      return failures([await site.until(site.visit("/page", { headers }))]);
    },
  },
  {
    name: "unshielded URLs",
    mutant: "never-unshielded",
    situation: "a visitor in Tokyo posts to an origin whose shield is in Virginia",
    counts: "the POST's wait",
    atMost: 200,
    async play(script) {
      const site = await siteOf(script);
      return longestWait(await visits(site, 1, () => site.visit("/comments", { from: "NRT", method: "POST" })));
    },
  },
  {
    name: "postponed spare fills",
    mutant: "spare-fills-at-once",
    situation: "the first visitor of a new release loads 100 immutable files from an origin that sends 50 a second",
    counts: "the longest wait",
    atMost: 1_710,
    async play(script) {
      const file = { cacheControl: "max-age=31536000, immutable", headers: { "content-type": "image/png" } };
      const queue = queueOf(50);
      const site: SlowSite = await siteOf(script, (path) =>
        path.endsWith(".png") ? { ...file, takes: 100 + queue(site.time.now) } : {},
      );
      return longestWait(await visits(site, 100, (one) => site.visit(`/${one}.png`, { ...IMAGE, after: 5 * one })));
    },
  },
  {
    name: "demand ranks",
    mutant: "no-demand-ranks",
    situation:
      "after a purge of everything, a popular page is requested just after 40 others, with four slots in each shard",
    counts: "the popular page's wait",
    atMost: 300,
    async play(script) {
      let takes = 0;
      const site = await SlowSite.start(script, { shards: 4, origin: { maxConcurrent: 4 }, pageAt: () => ({ takes }) });
      const paths = Array.from({ length: 40 }, (_, one) => `/${one}`);
      await store(site, [...paths, "/"]);
      await visits(site, 8, (one) => site.visit("/", { after: 3_000 * one }));
      await site.until(site.platform.purge("enam", { kind: "everything" }));
      await site.pass(5_000);
      takes = 150;
      const all = await visits(site, 41, (one) => site.visit(paths[one] ?? "/", { after: one === 40 ? 50 : 0 }));
      return longestWait(all.slice(40));
    },
  },
  {
    name: "the path predictor",
    mutant: "no-path-predictor",
    situation: "two clients follow a cacheable long poll for twelve rounds",
    counts: "the number of rounds in which one waits twice",
    atMost: 1,
    play: roundsWaitedTwice,
  },
  {
    name: "news of long polls",
    mutant: "long-polls-unreported",
    situation: "the rounds of that long poll belong to different shards",
    counts: "the number of rounds in which a client waits twice",
    atMost: 1,
    play: roundsWaitedTwice,
  },
  {
    name: "one fill for all encodings",
    mutant: "a-fill-for-each-encoding",
    situation: "a page is cached uncompressed, and clients ask for it in three encodings",
    counts: "the number of further origin requests",
    atMost: 0,
    async play(script) {
      // A body this short is compressed in one call. Node would use other threads for a long one, outside virtual time.
      const site = await siteOf(script, () => ({ body: "tea ".repeat(KiB) }));
      const accepting = (encoding = "identity") => ({ headers: { "accept-encoding": encoding } });
      await store(site, ["/page"], accepting());
      await visits(site, 3, (one) => site.visit("/page", accepting(["br", "gzip", "zstd"][one])));
      return site.requests.length;
    },
  },
  {
    name: "parts",
    mutant: "whole-files-for-ranges",
    situation: "four players read the same 16 KiB in the middle of a video of 12 MiB",
    counts: "the number of KiB that the origin is asked for",
    atMost: 1_100,
    play: (script) => kibForRanges(script, { etag: '"1"' }),
  },
  {
    name: "ranges that bypass the cache",
    mutant: "every-range-is-filled",
    situation: "that video has no ETag, so its parts cannot be joined",
    counts: "the number of KiB that the origin is asked for",
    atMost: 64,
    play: (script) => kibForRanges(script, {}),
  },
  {
    name: "shedding",
    mutant: "no-shedding",
    situation: "for six seconds, shards get twice the requests that they can answer",
    counts: "the longest wait for a page in the last second",
    atMost: 1_500,
    async play(script) {
      const site = await lastingSiteOf(script, "overloaded shards");
      limitShards(site, 10);
      const all = await visits(site, 480, (one) => site.visit(`/${one}`, { after: 12.5 * one }), "some-may-fail");
      const served = all.slice(400).filter(({ status }) => status === 200);
      return served.length === 0 ? Number.NaN : longestWait(served);
    },
  },
  {
    name: "measured round trips",
    mutant: "round-trips-unmeasured",
    situation: "Amsterdam's way to its own region is 200 ms longer than expected",
    counts: "the wait after 90 seconds",
    atMost: 150,
    async play(script) {
      const site = await lastingSiteOf(script, "hot keys and round trips");
      await store(site, ["/page"]);
      site.platform.delays = (name) => (name.startsWith("shard:weur") ? [100, 100] : [0, 0]);
      const all = await visits(site, 18, (one) =>
        site.visit("/page", { from: "AMS", isolate: 1, after: 5_000 * (one + 1) }),
      );
      return longestWait(all.slice(-1));
    },
  },
  {
    name: "asking earlier owners",
    mutant: "earlier-owners-skipped",
    situation: "a region with twelve cached pages goes from four shards to eight",
    counts: "the number of origin requests for these pages",
    atMost: 0,
    async play(script) {
      const site = await siteOf(script);
      const paths = Array.from({ length: 12 }, (_, one) => `/${one}`);
      await store(site, paths);
      const change = { v: 1, region: "enam", weights: Array(8).fill(1), configured: Array(4).fill(1), by: "test" };
      await site.until(site.platform.command("enam", "/shards", change));
      await visits(site, 4, (one) => site.visit("/start/IAD", { after: 5_000 * one }));
      // No copy may be served under the lease of the last visit.
      await site.pass(3_000);
      site.requests.length = 0;
      await visits(site, paths.length, (one) => site.visit(`/${one}`));
      return site.requests.length;
    },
  },
  {
    name: "guest cookies",
    mutant: "no-guest-cookies",
    situation: "a page sets a cookie for each visitor who lacks it, and 20 visitors have it",
    counts: "the number of origin requests",
    atMost: 8,
    async play(script) {
      const site = await siteOf(script, (_, { headers }) =>
        headers.get("cookie")?.includes("guest_id=") ? {} : { headers: { "set-cookie": "guest_id=new; Path=/" } },
      );
      await visits(site, 20, (one) =>
        site.visit("/page", { headers: { cookie: `guest_id=${one}` }, after: 500 * one }),
      );
      return site.requests.length;
    },
  },
  {
    name: "HEAD as GET",
    mutant: "head-as-head",
    situation: "a monitor checks a page with HEAD eight times",
    counts: "the number of origin requests",
    atMost: 2,
    async play(script) {
      const site = await siteOf(script);
      await visits(site, 8, (one) => site.visit("/page", { method: "HEAD", after: 5_000 * one }));
      return site.requests.length;
    },
  },
  {
    name: "the adaptive limit after a slowdown",
    mutant: "no-adaptive-limit",
    situation: "an origin loses four of its eight workers, under 50 new URLs a second",
    counts: "the number of its requests at a time after half a minute",
    atMost: 80,
    play: async (script) => (await overload(script, SLOWDOWN, 1)).atOnce,
  },
  {
    name: "the adaptive limit",
    mutant: "no-adaptive-limit",
    situation: "a crawler asks five workers for 30 new URLs a second, and waits for no answer",
    counts: "the most requests at the origin, as the mean of four seeds",
    atMost: 80,
    async play(script) {
      const seeds = [1, 2, 3, 4];
      let sum = 0;
      for (const seed of seeds)
        sum += (await shortDay(script, { seed, crawls: 30, seconds: 6, leavesMillis: 300 })).mostAtOnce;
      return sum / seeds.length;
    },
  },
  {
    name: "an adaptive limit for private pages with new queries",
    mutant: "crawled-paths-predicted",
    situation: "a crawler asks five workers for 20 searches a second, which forbid caching",
    counts: "the most requests at the origin",
    atMost: 60,
    play: async (script) => (await shortDay(script, { crawls: 20, seconds: 10, isSearchPrivate: true })).mostAtOnce,
  },
  {
    name: "room beside pages that hang",
    mutant: "hanging-pages-count",
    situation: "25 pages of a crawler hang, and it requests another one ten seconds later",
    counts: "the wait for that page",
    atMost: 500,
    async play(script) {
      const site = await SlowSite.start(script, {
        pageAt: (path) => (path.startsWith("/report") ? { takes: 15_000 } : {}),
      });
      const headers = { "user-agent": "ExampleBot/1.0" };
      for (let one = 0; one < 25; one += 1) void site.visit(`/report-${one}`, { headers });
      return longestWait(await visits(site, 1, () => site.visit("/news", { after: 10_000, headers })));
    },
  },
  {
    name: "slots that outlast their clients",
    mutant: "aborts-free-slots",
    situation: "a crawler leaves after 300 ms, and maxConcurrent allows 16 requests in all",
    counts: "the most requests at the origin",
    atMost: 16,
    async play(script) {
      const day = { crawls: 20, seconds: 6, leavesMillis: 300, origin: { maxConcurrent: 4 } };
      return (await shortDay(script, day)).mostAtOnce;
    },
  },
  {
    name: "known pages before new URLs",
    mutant: "pages-in-order",
    situation: "visitors open purged pages beside a crawler with a browser's headers, with one slot in each shard",
    counts: "the percentage of views that take over three seconds",
    atMost: 0,
    async play(script) {
      const day: Day = { pages: 15, rare: 0, begins: "purged", views: 1.5, seconds: 12, origin: { maxConcurrent: 1 } };
      return 100 - (await shortDay(script, { ...day, crawls: 15, crawler: navigationHeaders() })).goodViews;
    },
  },
  {
    name: "crowds at the limiter",
    mutant: "crowds-skip-the-limiter",
    situation: "twenty guests a second open a private page of an origin that serves four",
    counts: "the most requests at the origin",
    atMost: 100,
    play: mostInCrowd,
  },
  {
    name: "timeouts in a standing queue",
    mutant: "standing-queues-stay",
    situation: "a crawler requests three times what an origin can serve, for twenty seconds",
    counts: "the time for which the origin stays busy afterwards",
    atMost: 18_000,
    play: busyAfterCrawl,
  },
  {
    name: "pages that outlast a troubled refresh",
    mutant: "troubled-refresh-deletes",
    situation: "the origin sends an expired page empty, and five visitors open it",
    counts: "the number of empty pages that they get",
    atMost: 0,
    async play(script) {
      let page = SILENT_PAGE;
      const route = { ttl: { pageSeconds: 10, pageStaleSeconds: 3_600 } };
      const site = await SlowSite.start(script, { route, pageAt: () => page });
      await store(site, ["/page"]);
      page = { ...page, body: "" };
      const all = await visits(site, 5, (one) => site.visit("/page", { after: 10_000 + 3_000 * one }));
      return all.filter(({ text }) => text === "").length;
    },
  },
  {
    name: "early fills of slow pages",
    mutant: "no-early-fill-of-slow-pages",
    situation: "24 new pages take the origin half a second, and each has a second visitor five seconds later",
    counts: "the second visitors' longest wait",
    atMost: 50,
    async play(script) {
      const site = await siteOf(script, () => ({ takes: 500 }));
      const all = await visits(site, 48, (one) => site.visit(`/${Math.floor(one / 2)}`, { after: 5_000 * one }));
      return longestWait(all.filter((_, one) => one % 2 === 1));
    },
  },
];

/** A running site with the default number of shards. */
const siteOf = (script: StartIsolate, pageAt: SiteOptions["pageAt"] = () => ({})): Promise<SlowSite> =>
  SlowSite.start(script, { shards: 4, pageAt });

/** The same for a mechanism that needs an isolate's memory. It keeps its isolates in the second run too. */
const lastingSiteOf = (script: StartIsolate, lastingIsolates: IsolateLimit): Promise<SlowSite> =>
  SlowSite.start(script, { shards: 4, pageAt: () => ({}), lastingIsolates });

/** A shop's day with nothing but these visitors and pages. */
const shortDay = (script: StartIsolate, day: Day): Promise<DayResult> =>
  playDay(meridian(script), { pages: 0, rare: 1, views: 0, checkouts: 0, ...day });

/** Plays `count` visits. Throws if one fails, because a failure is fast and spares the origin. */
async function visits(
  site: SlowSite,
  count: number,
  visit: (index: number) => Promise<Visited>,
  expected: "all-succeed" | "some-may-fail" = "all-succeed",
): Promise<Visited[]> {
  const all = await site.until(Promise.all(Array.from({ length: count }, (_, index) => visit(index))));
  if (expected === "all-succeed" && failures(all) > 0) throw new Error(`${failures(all)} of ${count} visits failed`);
  return all;
}

const failures = (all: readonly Visited[]): number => all.filter(({ status }) => status >= 400).length;

const longestWait = (all: readonly Visited[]): number => Math.max(...all.map(({ took }) => took));

/** Visits each path until it is cached. The origin's requests are counted from then on. */
async function store(site: SlowSite, paths: readonly string[], visitor: Visitor = {}): Promise<void> {
  for (const _ of ["scout", "fill"])
    await visits(site, paths.length, (one) => site.visit(paths[one] ?? "", { ...visitor, after: 100 * one }));
  await site.pass(3_000);
  site.requests.length = 0;
}

/** A queue that takes this many requests a second. The result adds a request, and returns its wait. */
function queueOf(perSecond: number): (now: number) => number {
  let freeAt = 0;
  return (now) => {
    freeAt = Math.max(freeAt, now) + 1_000 / perSecond;
    return freeAt - now;
  };
}

/** Each shard takes this many requests a second. Real ones take about a thousand, which would need larger crowds. */
function limitShards(site: SlowSite, perSecond: number): void {
  const queues = new Map<string, (now: number) => number>();
  site.platform.delays = (name) => {
    const queue = queues.get(name) ?? queueOf(perSecond);
    queues.set(name, queue);
    return [name.startsWith("shard:") ? queue(site.time.now) : 0, 0];
  };
}

/** The script on a platform that ends an object's isolate after two idle minutes. */
function endingIsolates(script: StartIsolate, startMillis = 0): StartIsolate {
  const lifetimes = { shardMillis: 2 * MINUTE, hubMillis: 2 * MINUTE, edgeMillis: 2 * MINUTE, startMillis };
  return (around) => ({
    ...objectsOf(script, lifetimes, () => around.fetch)(around),
    serve: script(around).serve,
  });
}

async function waitAfterPause(script: StartIsolate, pause: number): Promise<number> {
  const site = await siteOf(withoutTouches(endingIsolates(script)));
  await store(site, ["/page"], { from: "NRT" });
  await site.pass(pause);
  return longestWait(await visits(site, 1, () => site.visit("/page", { from: "NRT", isolate: 1 })));
}

async function roundsWaitedTwice(script: StartIsolate): Promise<number> {
  const held = 4_000;
  const site = await siteOf(script, (path) => (path === "/poll" ? { takes: held } : {}));
  let rounds = 0;
  for (let cursor = 0; cursor < 12; cursor += 1) {
    const poll = (isolate: number) => site.visit(`/poll?cursor=${cursor}`, { isolate, headers: fetchHeaders() });
    if (longestWait(await visits(site, 2, poll)) >= 2 * held) rounds += 1;
  }
  return rounds;
}

async function kibForRanges(script: StartIsolate, validators: Record<string, string>): Promise<number> {
  const size = 12 * MiB;
  let requestedBytes = 0;
  const site = await siteOf(script, (path, request) => {
    if (path !== "/video.mp4") return {};
    const [range, first = 0, last] = /^bytes=(\d+)-(\d*)$/.exec(request.headers.get("range") ?? "") ?? [];
    const end = last ? Number(last) + 1 : size;
    const body = new Uint8Array(end - Number(first));
    requestedBytes += body.length;
    const part = range && { "content-range": `bytes ${first}-${end - 1}/${size}` };
    return { status: range ? 206 : 200, body, headers: { "content-type": "video/mp4", ...validators, ...part } };
  });
  const headers = { ...fetchHeaders(), range: `bytes=${6 * MiB}-${6 * MiB + 16 * KiB - 1}` };
  await visits(site, 4, (one) => site.visit("/video.mp4", { headers, after: 1_000 * one }));
  return requestedBytes / KiB;
}
