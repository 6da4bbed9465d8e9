// A shard takes a request that seems two seconds old for a repeat, and may hold it back. That follows a pause, a silent
// region or a wrong clock. A crowd must still share its fetches, and nobody may wait for repeats in turn.
// The deployed script runs on virtual time, and each visitor has an edge isolate of its own. The shield is enam.

import { describe, expect, test } from "vitest";
import { type ObjectClass, type StartIsolate, scriptOf } from "../cost/isolate.node.ts";
import { FREE } from "../cost/platform.node.ts";
import { navigationHeaders, withCookie } from "../fixtures/browser-headers.ts";
import { type SiteOptions, SlowSite, slowest } from "./slow-site.node.ts";
import type { Visited, Visitor } from "./whole-site.node.ts";

const script = await scriptOf();

const PAUSE_MILLIS = 3_000;
const LAG_MILLIS = 2_900;
const GUEST = navigationHeaders();
type Page = ReturnType<SiteOptions["pageAt"]>;

/** The script with clocks that lag on the machines whose names match: `edge`, or an object's, such as `hub:weur`. */
function withLag(names: RegExp): StartIsolate {
  return (around) => {
    let name = around.timers === FREE ? "edge" : "";
    const time = {
      get now() {
        return around.time.now - (names.test(name) ? LAG_MILLIS : 0);
      },
      at: around.time.at.bind(around.time),
    };
    const named = (Base: ObjectClass): ObjectClass =>
      class extends Base {
        constructor(ctx: object, env: object) {
          name = (ctx as { id: { name: string } }).id.name;
          super(ctx, env);
        }
      };
    const { serve, Shard, Hub, Meter } = script({ ...around, time });
    return { serve, Shard: named(Shard), Hub: named(Hub), Meter: named(Meter) };
  };
}

/** A running site. `page` is the origin's response to the nth request for /a, which takes 400 ms by default. */
async function siteWith(page: (nth: number) => Page = () => ({}), start = script): Promise<SlowSite> {
  let count = 0;
  const pageAt = (path: string): Page => (path === "/a" ? { takes: 400, body: "news", ...page(++count) } : {});
  return SlowSite.start(start, { pageAt });
}

async function storeAtShield(site: SlowSite): Promise<void> {
  for (const _ of ["scout", "fill", "hit"]) await site.until(site.visit("/a", { headers: GUEST, after: 1_000 }));
  site.requests.length = 0;
}

/** Calls to a region's shards arrive only when `duration` has passed. */
function pause({ time, platform }: SlowSite, region: string, duration = PAUSE_MILLIS): void {
  const endsAt = time.now + duration;
  platform.delays = (name) => [name.startsWith(`shard:${region}`) ? Math.max(0, endsAt - time.now) : 0, 0];
}

const silence = (site: SlowSite, region: string): void => pause(site, region, 3_600_000);

/** Sends visitors to /a, evenly over `within` milliseconds. */
async function crowd(
  site: SlowSite,
  { count = 100, within }: { readonly count?: number; readonly within: number },
  visitorOf: (index: number) => Visitor = () => ({}),
): Promise<Visited[]> {
  const visits = await site.until(
    site.visits(count, within / count, (index) => ({ isolate: index + 1, ...visitorOf(index) })),
  );
  await site.pass(5_000);
  return visits;
}

const statusesOf = (visits: readonly Visited[]): number[] => [...new Set(visits.map(({ status }) => status))];

describe("100 visitors during a shard's pause of three seconds", () => {
  test("cost a new page its scout and its fill", async () => {
    const site = await siteWith();
    pause(site, "enam");
    expect(statusesOf(await crowd(site, { within: PAUSE_MILLIS }))).toEqual([200]);
    expect(site.requests).toHaveLength(2);
  });

  test("cost a stored page one comparison of their new cookie", async () => {
    const site = await siteWith();
    await storeAtShield(site);
    pause(site, "enam");
    const visits = await crowd(site, { within: PAUSE_MILLIS }, () => ({ headers: withCookie(GUEST, "theme=dark") }));
    expect(statusesOf(visits)).toEqual([200]);
    expect(site.requests).toHaveLength(1);
  });

  test("each get their own private page, by one request", async () => {
    const site = await siteWith((nth) => ({ body: `account ${nth}`, cacheControl: "private, no-store" }));
    pause(site, "enam");
    const visits = await crowd(site, { within: PAUSE_MILLIS });
    expect(statusesOf(visits)).toEqual([200]);
    expect(new Set(visits.map(({ text }) => text)).size).toBe(100);
    expect(site.requests).toHaveLength(100);
  });
});

test.each([404, 302])("after a pause, a crowd gets an uncached %i within four turns of the origin", async (status) => {
  const takes = 1_500;
  const site = await siteWith(() => ({ takes, status, cacheControl: "", headers: { location: "/login" } }));
  pause(site, "weur");
  const visits = await crowd(site, { count: 24, within: PAUSE_MILLIS }, () => ({ from: "AMS" }));
  const lastAt = Math.max(...visits.map(({ took }, index) => took + (index * PAUSE_MILLIS) / 24));
  expect(statusesOf(visits)).toEqual([status]);
  expect(lastAt).toBeLessThan(PAUSE_MILLIS + 4 * takes + 1_000);
  expect(site.requests).toHaveLength(24);
});

// Without apac, Singapore calls weur, whose six connections to the shield cannot carry a request for each visitor.
describe("100 repeats from a silent region", () => {
  test("share one request to the shield that has the page", async () => {
    const site = await siteWith();
    await storeAtShield(site);
    silence(site, "apac");
    const visits = await crowd(site, { within: 300 }, () => ({ from: "SIN" }));
    expect(statusesOf(visits)).toEqual([200]);
    expect(slowest(visits)).toBeLessThan(2_600);
    expect(site.requests).toHaveLength(0);
  });

  test("are held back together if the page is new", async () => {
    const site = await siteWith();
    silence(site, "apac");
    const visits = await crowd(site, { within: 300 }, () => ({ from: "SIN" }));
    expect(statusesOf(visits)).toEqual([200]);
    expect(slowest(visits)).toBeLessThan(6_600);
    expect(site.requests).toHaveLength(2);
  });

  test("join the fetches of other visitors", async () => {
    const site = await siteWith(() => ({ takes: 1_600 }));
    silence(site, "weur");
    const visits = await crowd(site, { within: 300 }, (index) => ({ from: index % 2 ? "IAD" : "AMS" }));
    expect(statusesOf(visits)).toEqual([200]);
    expect(slowest(visits)).toBeLessThan(4_000);
    expect(site.requests).toHaveLength(2);
  });
});

describe("clocks that lag by 2.9 seconds", () => {
  test("at edges add no fetch to a crowd whose page is edited after its scout", async () => {
    const edited = (nth: number): Page =>
      nth === 1 ? { headers: { etag: '"1"' } } : { body: "more", headers: { etag: '"2"' } };
    const site = await siteWith(edited, withLag(/^edge/));
    // The shard is in use, so that the crowd does not first gather in a wait for its lease.
    for (const after of [500, 500]) await site.until(site.visit("/other", { after }));
    site.requests.length = 0;
    const visits = await crowd(site, { within: 5 }, (index) => (index % 2 ? {} : { headers: { cookie: "" } }));
    expect(statusesOf(visits)).toEqual([200]);
    expect(site.requests.length).toBeLessThanOrEqual(4);
  });

  test.each([
    ["at edges far from the shield", /^edge/, 5],
    ["in a whole region", /^edge|weur/, 300],
  ])("%s do not hold visitors back one after another", async (_, names, within) => {
    const site = await siteWith(undefined, withLag(names));
    const visits = await crowd(site, { within }, () => ({ from: "AMS" }));
    expect(statusesOf(visits)).toEqual([200]);
    expect(slowest(visits)).toBeLessThan(1_800);
    expect(site.requests).toHaveLength(2);
  });
});

describe.each([
  ["right clocks", script],
  ["lagging edges", withLag(/^edge/)],
])("with %s", (_, start) => {
  test.each([0, 1_500, 2_500, 3_500, 4_500, 6_000])(
    "a link that reaches its shard %i ms late is spent once",
    async (delay) => {
      const link = (nth: number): Page => ({
        takes: 1_500,
        body: nth === 1 ? "welcome" : "spent",
        cacheControl: "no-store",
      });
      const site = await siteWith(link, start);
      site.platform.delays = (name) => [name.startsWith("shard:weur") ? delay : 0, 0];
      const { text } = await site.until(site.visit("/a", { from: "AMS" }));
      await site.pass(15_000);
      expect(text).toBe("welcome");
      expect(site.requests).toHaveLength(1);
    },
  );
});
