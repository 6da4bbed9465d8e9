// Two things wait on a shard's connections besides its requests to origins: a hook's own calls, and the Images binding.
// Neither may take the connection on which the shard renews its lease, because hits would then wait.

import { describe, expect, test } from "vitest";
import { scriptOf } from "../cost/isolate.node.ts";
import { ImageSite } from "./image-site.node.ts";
import { SlowSite, slowest } from "./slow-site.node.ts";

const start = await scriptOf(
  undefined,
  `export { inFrontOf } from "./edge/own-code/own-worker.worker.ts";
   export { pooled } from "./edge/own-code/pooled-fetch.worker.ts";`,
);

/** A hit within a region takes a few milliseconds. */
const QUICK_MILLIS = 20;
const SLOW_MILLIS = 3_000;
const BURST = 90;
const HTML = { "content-type": "text/html" };

/** Ten seconds of requests for a page that only the shard has cached. That is longer than several leases. */
async function hitsBeside<Result>(site: SlowSite, burst: () => Promise<Result>) {
  for (const _ of [1, 2, 3]) await site.get("/cached");
  const [others, hits] = await site.until(Promise.all([burst(), site.visits(50, 200, () => ({ path: "/cached" }))]));
  expect(hits.filter(({ cacheStatus }) => !cacheStatus.startsWith("meridian-shard;hit"))).toEqual([]);
  return { others, slowestHit: slowest(hits) };
}

type Next = (request: Request) => Promise<Response>;
type Story = (request: Request, next: Next, ownFetch: typeof fetch) => Promise<Response>;

/** A script whose hook plays `story` for new pages. `isPooled` is false for a `fetch` that Meridian has not replaced. */
function withHook(story: Story, isPooled = true) {
  return (around) => {
    const script = start(around);
    const fetch = isPooled ? script.pooled(around.fetch) : around.fetch;
    const fetchOrigin = (request: Request, next: Next) =>
      request.url.includes("/new/") ? story(request, next, fetch) : next(request);
    script.inFrontOf({}, {}, { fetchOrigin }, { waitUntil: () => undefined });
    return script;
  };
}

describe("a hook that waits for a slow server", () => {
  const SLOW = "https://api.test/slow";

  async function burstOfHooks(story: Story, { count = BURST, isPooled = true } = {}) {
    const site = await SlowSite.start(withHook(story, isPooled), {
      route: { edgeCache: "never" },
      pageAt: (path) => ({ takes: path === "/slow" ? SLOW_MILLIS : 0 }),
    });
    const burst = () => site.visits(count, 0, (page) => ({ path: `/new/${page}` }));
    const { others: pages, slowestHit } = await hitsBeside(site, burst);
    expect(pages.filter(({ status }) => status !== 200)).toEqual([]);
    return { slowestHit, slowestPage: slowest(pages) };
  }

  const before: Story = (request, next, fetch) => fetch(SLOW).then(() => next(request));

  test.for<[string, Story]>([
    ["before it calls next", before],
    ["after it has called next", (request, next, fetch) => next(request).finally(() => fetch(SLOW))],
    ["instead of calling next", (_request, _next, fetch) => fetch(new Request(SLOW))],
    [
      "in three calls at once",
      (request, next, fetch) => Promise.all([1, 2, 3].map(() => fetch(SLOW))).then(() => next(request)),
    ],
  ])("%s delays neither hits nor other hooks", async ([, story]) => {
    const { slowestHit, slowestPage } = await burstOfHooks(story);
    expect(slowestHit).toBeLessThan(QUICK_MILLIS);
    expect(slowestPage).toBeLessThan(SLOW_MILLIS + 500);
  });

  test("with a POST delays no hit, and takes turns with other hooks", async () => {
    const post: Story = (request, next, fetch) => fetch(SLOW, { method: "POST", body: "1" }).then(() => next(request));
    const { slowestHit, slowestPage } = await burstOfHooks(post, { count: 9 });
    expect(slowestHit).toBeLessThan(QUICK_MILLIS);
    expect(slowestPage).toBeLessThan(3 * SLOW_MILLIS + 500);
  });

  test("would delay hits if its calls bypassed the pool", async () => {
    const { slowestHit } = await burstOfHooks(before, { count: 9, isPooled: false });
    expect(slowestHit).toBeGreaterThan(QUICK_MILLIS);
  });
});

describe("a hook for a write under residency", () => {
  const audit = ({ url }: Request) => new Request(`${url}/audit`, { method: "POST" });
  const order = (one: number) => ({ path: `/new/${one}`, method: "POST" });
  const pageAt = (path: string) => (path.startsWith("/new/") ? { takes: 4_000, cacheControl: "private" } : {});
  const siteOf = (story: Story) => SlowSite.start(withHook(story), { route: { residency: ["enam"] }, pageAt });

  test.for<[string, Story]>([
    ["calls next twice", (request, next) => next(request).then(() => next(audit(request)))],
    ["writes before next", (request, next, fetch) => fetch(audit(request)).then(() => next(request))],
    ["writes after next", (request, next, fetch) => next(request).then(() => fetch(audit(request)))],
    [
      "writes beside next",
      (request, next, fetch) => Promise.all([fetch(audit(request)), next(request)]).then(([, response]) => response),
    ],
  ])("that %s sends both writes or none, however many clients wait", async ([, story]) => {
    const site = await siteOf(story);
    const visits = await site.until(site.visits(80, 10, order));
    await site.pass(200_000);
    const writes = visits.map((_, one) => site.requests.filter((path) => path.split("/")[2] === `${one}`).length);
    expect(new Set(writes)).toEqual(new Set([2, 0]));
    // Only the hooks that were running at the deadline are carried out for nobody.
    expect(visits.filter(({ status }, one) => status !== 200 && writes[one] > 0).length).toBeLessThanOrEqual(3);
  });

  test("does not wait for a call that it leaves running", async () => {
    const site = await siteOf((request, next, fetch) => {
      void fetch(audit(request));
      return next(request);
    });
    expect(slowest(await site.until(site.visits(3, 10, order)))).toBeLessThan(4_500);
  });

  test("that never returns blocks other writes only until its timeout", async () => {
    const site = await siteOf((request, next) =>
      request.url.endsWith("/3") ? next(request) : new Promise(() => undefined),
    );
    const visits = await site.until(site.visits(4, 10, order));
    expect(visits.map(({ status }) => status)).toEqual([504, 504, 504, 200]);
  });
});

test("slow transformations of images delay no hit, even beside slow pages and writes", async () => {
  const site = new ImageSite(start, {
    route: { edgeCache: "never", residency: ["enam"] },
    pageAt: (path) => (path.endsWith(".jpg") ? {} : { takes: path.startsWith("/new/") ? 10_000 : 0, headers: HTML }),
  });
  site.service.takes = SLOW_MILLIS;
  // Each call of the binding takes one of its object's six connections.
  const envOf = site.platform.env;
  site.platform.env = (place, waits, by, connect = (send) => send()) => {
    const { IMAGES, ...env } = envOf(place, waits, by, connect);
    const counted = (handle) => ({
      transform: (size) => counted(handle.transform(size)),
      output: (options) => connect(() => handle.output(options)),
    });
    return { ...env, IMAGES: { input: (body) => counted(IMAGES.input(body)) } };
  };
  await site.get("/start");
  await site.pass(30_000);
  const images = () => Array.from({ length: 4 }, (_, one) => site.load(`/${one}.jpg?w=640`, {}, { from: "IAD" }));
  const pages = () => site.visits(BURST, 0, (page) => ({ path: `/new/${page}`, after: 200 }));
  const write = () => site.visit("/new/order", { method: "POST", body: "1", after: 300 });
  const { others, slowestHit } = await hitsBeside(site, () => Promise.all([Promise.all(images()), pages(), write()]));
  expect(others[0].map(({ text }) => text)).toEqual(Array(4).fill("640 image/webp old"));
  expect(slowestHit).toBeLessThan(QUICK_MILLIS);
});
