// A shard needs more than its own connections, on virtual time. Its further reads are cached like any other, and a
// fetcher that fails costs no visitor an error. Each of `RULES` fails with its mutant.

import { describe, expect, test } from "vitest";
import { meridian, playDay } from "../cost/bad-day.node.ts";
import { mutableScript } from "../cost/isolate.node.ts";
import { FETCHER_MUTANTS } from "../sim/mutants.ts";
import { SlowSite, slowest } from "./slow-site.node.ts";
import { hang } from "./whole-site.node.ts";

const scriptWith = await mutableScript();

const HOUR = 3_600_000;
/** How long a shard waits for a silent fetcher to accept an order, and how long afterwards. */
const [SILENT_MILLIS, LOST_MILLIS] = [4_000, 20_000];
const pages = (count, from) => (one) => ({ path: `/page/${one % count}`, from });
const wrong = (visits) => visits.filter(({ status, text }, one) => status !== 200 || text !== `/page/${one}`);

/**
 * A site whose pages take a second. `calls` lists the calls that reach its shards and fetchers. `fault` may respond in
 * place of a fetcher, and gets the call, the fetcher's own handler and its number.
 */
async function siteOf({ mutant, fault, page = { takes: 1_000 }, ...options } = {}) {
  const [script, calls] = [scriptWith(mutant), []];
  const watched = (Base) =>
    function Watched(ctx, env) {
      const [object, { name }] = [new Base(ctx, env), ctx.id];
      const fetch = async (request) => {
        calls.push({ name, path: new URL(request.url).pathname });
        const handle = () => object.fetch(request);
        return (name.startsWith("fetcher:") && fault?.(request, handle, Number(name.split(":").at(-1)))) || handle();
      };
      return { fetch, alarm: () => object.alarm?.() };
    };
  const start = (around) => {
    const isolate = script(around);
    return { ...isolate, Shard: watched(isolate.Shard), Meter: watched(isolate.Meter) };
  };
  const site = await SlowSite.start(start, { pageAt: (path) => (path.startsWith("/start/") ? {} : page), ...options });
  return { site, calls };
}

test("a purge of many pages costs one origin request each, and no visitor waits for another page", async () => {
  const { site } = await siteOf();
  for (const _ of ["scout", "fill"]) await site.until(site.visits(30, 100, pages(30)));
  await site.until(site.platform.purge("enam", { kind: "everything" }));
  await site.pass(5_000);
  site.requests.length = 0;
  const visits = await site.until(site.visits(90, 60, pages(30)));
  expect(visits.filter(({ status }) => status !== 200)).toEqual([]);
  expect(site.requests).toHaveLength(30);
  expect(slowest(visits)).toBeLessThan(1_100);
});

test("a purge of 40 pages costs an origin with two workers at most 50 requests, under 20 views a second", async () => {
  const day = { pages: 40, rare: 0, workers: 2, shards: 1, views: 20, checkouts: 0, seconds: 10, begins: "purged" };
  expect((await playDay(meridian(scriptWith()), day)).requests).toBeLessThanOrEqual(50);
});

test.each(["IAD", "NRT"])("the third visit of many new pages is a hit in %s", async (from) => {
  const { site } = await siteOf();
  for (const _ of ["scout", "fill"]) {
    await site.until(site.visits(30, 10, pages(30, from)));
    await site.pass(5_000);
  }
  const visits = await site.until(site.visits(30, 10, pages(30, from)));
  expect(visits.filter(({ cacheStatus }) => !cacheStatus.includes(";hit"))).toEqual([]);
});

test("slow POSTs under residency pass no fetcher, and delay no guest", async () => {
  const pageAt = (_path, { method }) => (method === "POST" ? { takes: 20_000, cacheControl: "private" } : {});
  const { site, calls } = await siteOf({ pageAt, route: { residency: ["enam"] } });
  void site.visits(10, 10, (one) => ({ path: `/report/${one}`, method: "POST" }));
  await site.pass(2_000);
  expect(calls.filter(({ path }) => path === "/send")).toEqual([]);
  const { status, took } = await site.get("/news");
  expect(status).toBe(200);
  expect(took).toBeLessThan(200);
});

test("a write's wait for a connection does not use up the origin's timeout", async () => {
  const pageAt = (_path, { method }) => (method === "POST" ? { takes: 3_000, cacheControl: "private" } : {});
  const { site } = await siteOf({ pageAt, route: { residency: ["enam"] }, origin: { headerTimeoutSeconds: 10 } });
  const posts = await site.until(site.visits(30, 10, () => ({ path: "/checkout", method: "POST" })));
  expect(posts.filter(({ status }) => status !== 200)).toEqual([]);
});

test("a write that still waits for a connection when its client gives up is never sent", async () => {
  let sent = 0;
  const pageAt = (_path, { method }) => {
    if (method !== "POST") return {};
    sent += 1;
    return { takes: 8_000, cacheControl: "private" };
  };
  const { site } = await siteOf({ pageAt, route: { residency: ["enam"] } });
  const posts = await site.until(site.visits(150, 700, () => ({ path: "/checkout", method: "POST", from: "NRT" })));
  expect(new Set(posts.map(({ status }) => status))).toEqual(new Set([200, 503, 504]));
  const sentInTime = sent;
  await site.pass(200_000);
  expect(sent).toBe(sentInTime);
});

test("a write's wait in a far region leaves the shield less time to send it", async () => {
  const sentAt = new Map();
  const pageAt = (path) => {
    if (!path.startsWith("/page/")) return {};
    sentAt.set(path, site.time.now);
    return { takes: 4_000, cacheControl: "private" };
  };
  const { site } = await siteOf({ pageAt, route: { storePost: "explicit" } });
  const began = site.time.now;
  const post = (one) => ({ path: `/page/${one}`, method: "POST", from: one % 2 ? "AMS" : "IAD" });
  const posts = await site.until(site.visits(200, 700, post));
  await site.pass(200_000);
  expect(posts.map(({ status }) => status)).toContain(504);
  expect(posts.filter(({ took }, one) => sentAt.get(`/page/${one}`) > began + one * 700 + took)).toHaveLength(0);
});

test("writes that wait for a connection are refused once a hanging origin's breaker has opened", async () => {
  const page = { takes: HOUR };
  const { site } = await siteOf({ page, route: { residency: ["enam"] }, origin: { headerTimeoutSeconds: 10 } });
  const posts = await site.until(site.visits(60, 500, (one) => ({ path: `/order/${one}`, method: "POST" })));
  expect(slowest(posts)).toBeLessThan(40_000);
  expect(site.requests.filter((path) => path.startsWith("/order/")).length).toBeLessThanOrEqual(15);
});

/** The longest wait of a near and a far checkout under residency, beside ten slow requests. */
async function checkoutBeside(method, url, mutant) {
  const pageAt = (path) => (path.startsWith("/report") ? { takes: 20_000, cacheControl: "private" } : {});
  const { site } = await siteOf({ mutant, pageAt, route: { residency: ["enam"] } });
  void site.visits(10, 10, (one) => ({ path: `${url}/${one}`, method }));
  const checkouts = [];
  for (const from of ["IAD", "NRT"]) checkouts.push(await site.get("/pay", { method: "POST", from, after: 2_000 }));
  expect(checkouts.map(({ status }) => status)).toEqual([200, 200]);
  return slowest(checkouts);
}

test("a checkout under residency does not wait for slow reads", async () => {
  expect(await checkoutBeside("GET", "/report")).toBeLessThan(1_000);
});

test("checkouts under residency succeed beside a crawler that overloads the origin", async () => {
  const day = { pages: 0, rare: 1, views: 0, crawls: 15, checkouts: 0.5, seconds: 20, shards: 1 };
  const route = { residency: ["enam", "weur"] };
  expect((await playDay(meridian(scriptWith()), { ...day, route })).checkouts).toBe(100);
});

/** No fill follows a request for such a page, so each origin request is a visitor's. */
const UNCACHED = { takes: 1_000, cacheControl: "no-store" };
const refuse = () => Promise.reject(new Error("Network connection lost."));

describe.each([
  ["refuses calls", refuse, 1_500],
  ["runs an earlier release", () => new Response(null, { status: 404 }), 1_500],
  ["is silent", hang, SILENT_MILLIS + 1_500],
])("a fetcher that %s", (_name, fail, longestWait) => {
  test.each([
    ["from its start", (_request, fetcher) => fetcher === 1, longestWait],
    ["after its start", ({ url }, fetcher) => fetcher === 1 && !url.includes("/start"), longestWait],
    // Twenty pages take seven turns on three connections.
    ["like all others", () => true, 7_500],
  ])("%s costs no visitor an error, and the origin no second request", async (_when, fails, atMost) => {
    const fault = (request, _, fetcher) => fails(request, fetcher) && fail(request);
    const { site } = await siteOf({ fault, page: UNCACHED });
    const visits = await site.until(site.visits(20, 10, pages(20)));
    expect([wrong(visits), site.requests.length]).toEqual([[], 20]);
    expect(slowest(visits)).toBeLessThan(atMost);
  });
});

test("a fetcher that falls silent after it has accepted orders delays at most six visitors, and fails none", async () => {
  const fault = (request, _, fetcher) => {
    if (fetcher !== 1 || request.url.includes("/start")) return undefined;
    return request.method === "POST" ? new Response(new ReadableStream(), { status: 202 }) : hang(request);
  };
  const { site } = await siteOf({ fault, page: UNCACHED });
  const visits = await site.until(site.visits(20, 10, pages(20)));
  expect(wrong(visits)).toEqual([]);
  expect(visits.filter(({ took }) => took > 1_500).length).toBeLessThanOrEqual(6);
  expect(slowest(visits)).toBeGreaterThan(LOST_MILLIS);
  expect(slowest(visits)).toBeLessThan(LOST_MILLIS + 1_500);
});

/** Passes a stream on, but none of its chunks while `pause` is pending. */
const pausing = (body, pause) =>
  body.pipeThrough(
    new TransformStream({ transform: async (chunk, to) => to.enqueue(await pause().then(() => chunk)) }),
  );

test.each([
  ["its heartbeats", "/send"],
  ["its responses", "/take"],
])("a fetcher's pause of 15 seconds that delays %s sends no read twice, and fails none", async (_, path) => {
  let resumed: Promise<void> | undefined;
  function pause() {
    resumed ??= site.wait(15_000);
    return resumed;
  }
  const fault = (request, handle) => {
    if (!request.url.includes(path)) return undefined;
    if (path === "/take") return pause().then(handle);
    return handle().then((response) => new Response(pausing(response.body, pause), response));
  };
  const { site } = await siteOf({ fault, page: { ...UNCACHED, takes: 2_500 } });
  const visits = await site.until(site.visits(15, 10, pages(15)));
  expect([wrong(visits), site.requests.length]).toEqual([[], 15]);
  expect(slowest(visits)).toBeGreaterThan(15_000);
});

test("a fetcher that stops taking calls delays only its own reads, and no hit", async () => {
  let isStalled = false;
  const pageAt = (path) => (path.startsWith("/page/") ? UNCACHED : {});
  const { site } = await siteOf({
    pageAt,
    fault: (request, _, fetcher) => isStalled && fetcher === 1 && hang(request),
  });
  for (const _ of ["scout", "fill"]) await site.get("/news");
  const reads = site.visits(200, 50, pages(200));
  await site.pass(3_000);
  isStalled = true;
  const hits = await site.until(site.visits(30, 200, (one) => ({ path: "/news", isolate: one + 1 })));
  const visits = await site.until(reads);
  expect(wrong(visits)).toEqual([]);
  expect(visits.filter(({ took }) => took > 2_000).length).toBeLessThanOrEqual(6);
  expect(slowest(hits)).toBeLessThan(50);
});

test("a far burst passes the shield, however long it waits for its fetchers", async () => {
  const fault = (request, handle) => request.url.includes("/start") && site.wait(1_500).then(handle);
  const { site } = await siteOf({ fault, page: { ...UNCACHED, takes: 600 } });
  const visits = await site.until(site.visits(150, 2, pages(150, "NRT")));
  expect(wrong(visits)).toEqual([]);
  expect(visits.filter(({ cacheStatus }) => !cacheStatus.includes("meridian-shield"))).toHaveLength(0);
  expect(site.mostAtOnce).toBeLessThanOrEqual(96);
});

test("without fetchers, a shard does not take its own queue for an overloaded shield", async () => {
  const { site } = await siteOf({ fault: () => new Response(null, { status: 404 }), page: { ...UNCACHED, takes: 10 } });
  expect(wrong(await site.until(site.visits(200, 20, pages(200, "FRA"))))).toEqual([]);
});

test("a slow origin does not make its fetchers look silent", async () => {
  const { site } = await siteOf({ page: { takes: 20_000 } });
  expect([wrong(await site.until(site.visits(9, 10, pages(9)))), site.requests.length]).toEqual([[], 9]);
});

test.each([0, 1])("the metric counts %i failed fetchers", async (count) => {
  const { site } = await siteOf({ fault: (_request, _, fetcher) => fetcher <= count && refuse() });
  await site.until(site.visits(20, 10, pages(20)));
  await site.pass(60_000);
  const lines = (await site.text("/metrics")).matchAll(/^meridian_fetcher_failures_total\S* (\d+)/gm);
  const values = [...lines].map(([, value]) => Number(value));
  expect(Math.max(...values)).toBe(count);
});

test("a shard keeps a fetcher started only for an hour after it needed one", async () => {
  const { site, calls } = await siteOf();
  const callsDuring = async (duration) => {
    calls.length = 0;
    await site.get("/start/IAD");
    await site.pass(duration);
    const toShards = calls.filter(({ path }) => path === "/time");
    expect(toShards).not.toEqual([]);
    return [...new Set(calls.map(({ name }) => name).filter((name) => name.startsWith("fetcher:")))];
  };
  expect(await callsDuring(120_000)).toEqual([]);
  await site.until(site.visits(20, 10, pages(20)));
  expect(await callsDuring(HOUR)).toEqual(["fetcher:enam:0:1"]);
  expect(await callsDuring(120_000)).toEqual([]);
});

const RULES = [
  {
    rule: "a checkout under residency does not wait for slow POSTs to another host",
    mutant: "no-connection-for-writes",
    atMost: 1_000,
    play: (mutant) => checkoutBeside("POST", "https://slow.site.test/report", mutant),
  },
  {
    rule: "fetchers that fail at once do not keep reads from the others",
    mutant: "failed-fetchers-get-no-rest",
    atMost: 1_500,
    async play(mutant) {
      const { site } = await siteOf({ mutant, fault: (_r, _, fetcher) => fetcher <= 2 && refuse() });
      return slowest(await site.until(site.visits(9, 10, pages(9))));
    },
  },
  {
    rule: "an order that arrives after its shard has given up spends no link twice",
    mutant: "late-orders-are-sent",
    atMost: 9,
    async play(mutant) {
      const fault = (request, handle) => request.method === "POST" && site.wait(5_000).then(handle);
      const { site } = await siteOf({ mutant, fault, page: { takes: 500, cacheControl: "no-store" } });
      expect(wrong(await site.until(site.visits(9, 5, pages(9))))).toEqual([]);
      await site.pass(20_000);
      return site.requests.length;
    },
  },
  {
    rule: "requests that wait for the shield share one probe",
    mutant: "a-probe-for-each-request",
    atMost: 1,
    async play(mutant) {
      const { site, calls } = await siteOf({ mutant, page: { takes: 3_000 } });
      expect(wrong(await site.until(site.visits(20, 1, pages(20, "NRT"))))).toEqual([]);
      return calls.filter(({ name, path }) => name.startsWith("shard:enam") && path === "/alive").length;
    },
  },
];

describe.each(RULES)("$rule", ({ mutant, atMost, play }) => {
  test("with the production code", async () => {
    expect(await play()).toBeLessThanOrEqual(atMost);
  });

  test(`but not with the mutant ${mutant}`, async () => {
    expect(await play(mutant)).toBeGreaterThan(atMost);
  });
});

test("each of these mutants has a situation", () => {
  expect(RULES.map(({ mutant }) => mutant).sort()).toEqual(FETCHER_MUTANTS.map(({ name }) => name).sort());
});
