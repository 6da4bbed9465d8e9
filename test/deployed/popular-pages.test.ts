// Guests keep opening one page that cannot be cached, on virtual time. Its origin keeps up, and has few slots.

import { describe, expect, test } from "vitest";
import { POPULAR_MILLIS } from "../../edge/sharing/hit-for-pass.ts";
import { scriptOf } from "../cost/isolate.node.ts";
import { fetchHeaders, subresourceHeaders } from "../fixtures/browser-headers.ts";
import { SlowSite, slowest } from "./slow-site.node.ts";
import type { Visited } from "./whole-site.node.ts";

const TAKES = 1_000;
const A_SECOND = 4;
const script = await scriptOf();

async function popular(first: object, route: object = {}, origin: object = { maxConcurrent: 2 }) {
  let page = first;
  const pageAt = (path: string) => (path === "/a" ? { takes: TAKES, ...page } : {});
  const site = await SlowSite.start(script, { origin, route, pageAt });
  const guests = (count: number, apart = 1_000 / A_SECOND): Promise<Visited[]> => site.until(site.visits(count, apart));
  const publish = (): void => {
    page = {};
    site.requests.length = 0;
  };
  await guests(3 * A_SECOND);
  return { site, guests, publish };
}

const PRIVATE = { cacheControl: "private" };
const MISSING = { cacheControl: "", status: 404 };
const REDIRECT = { cacheControl: "", status: 302, headers: { location: "/b" } };
const FORM =
  '<!doctype html><form method="post"><input type="hidden" name="csrf_token" value="4f9a1c7e2b8d4e6fa0c35d71"></form>';

test.each<[string, object, object?, object?]>([
  ["private page", PRIVATE],
  ["page without a TTL", { cacheControl: "" }],
  ["404", MISSING, {}, {}],
  ["redirect", REDIRECT],
  ["403", { cacheControl: "", status: 403 }],
  ["form with a token", { cacheControl: "", body: FORM }, { ttl: { pageSeconds: 300 } }],
])("a popular %s takes only the origin's time, and gets hits once it is cacheable", async (_, page, route, origin) => {
  const { site, guests, publish } = await popular(page, route, origin);
  expect(slowest(await guests(6 * A_SECOND))).toBeLessThan(1.2 * TAKES);
  publish();
  expect((await guests(4 * A_SECOND)).at(-1)?.cacheStatus).toContain(";hit");
  expect(site.requests.length).toBeLessThanOrEqual(2 * A_SECOND);
});

test("a popular slow redirect waits for no scout", async () => {
  const { guests } = await popular({ ...REDIRECT, takes: 3_000 }, {}, {});
  expect(slowest((await guests(60, 500)).slice(20))).toBeLessThan(3_500);
});

describe("the limiter", () => {
  const origin = { maxConcurrent: 4 };

  test("holds back a crowd at a slow 404, which leaves workers for a checkout", async () => {
    const pageAt = (path) => (path === "/a.png" ? { ...MISSING, takes: TAKES } : {});
    const site = await SlowSite.start(script, { origin, workers: 8, pageAt });
    void site.visits(80, 60, (n) => ({ path: "/a.png", headers: subresourceHeaders("image", n) }));
    expect((await site.until(site.visit("/pay", { method: "POST", after: 5_000 }))).took).toBeLessThan(TAKES / 2);
  });

  test("puts no customer behind a crawler at a URL that has redirected a guest", async () => {
    function pageAt(path, { headers }) {
      if (path !== "/a") return { takes: 2 * TAKES };
      return headers.get("cookie") === "cart=1" ? PRIVATE : REDIRECT;
    }
    const site = await SlowSite.start(script, { origin, pageAt });
    const customer = () => ({ headers: { cookie: "cart=1" } });
    await site.until(site.visit("/a"));
    await site.until(site.visits(3, 200, customer));
    void site.visits(50, 250, (n) => ({ path: `/crawled/${n}` }));
    expect(slowest(await site.until(site.visits(3, 6_000, customer)))).toBeLessThan(TAKES / 2);
  });

  test("holds back no long poll at a URL that has refused a request without a token", async () => {
    function pageAt(_, { headers }) {
      if (!headers.has("authorization")) return { cacheControl: "", status: 401 };
      return { ...PRIVATE, takes: 20_000, headers: { "content-type": "application/json" } };
    }
    const site = await SlowSite.start(script, { origin, pageAt });
    const polls = (more) =>
      site.until(site.visits(6, 10, (n) => ({ path: `/poll/${n}`, headers: { ...fetchHeaders(n), ...more } })));
    const token = { authorization: "Bearer app" };
    for (const more of [{}, token, token]) await polls(more);
    expect((await polls(token)).filter(({ status, took }) => status !== 200 || took > 21_000)).toEqual([]);
  });
});

describe("a fill that gets another status than guests is not repeated", () => {
  test("so a language keeps its redirect without Vary", async () => {
    const toGerman = { ...REDIRECT, cacheControl: "max-age=600" };
    const pageAt = (_, { headers }) => ({ takes: 350, ...(headers.get("accept-language") === "de" && toGerman) });
    const site = await SlowSite.start(script, { pageAt });
    const visitor = (n) => ({ headers: n === 2 ? { cookie: "notice=1" } : { "accept-language": "de" } });
    const visits = await site.until(site.visits(6, 450, visitor));
    expect(visits.map(({ status }) => status)).toEqual([302, 302, 200, 302, 302, 302]);
  });

  test("so a crowd does not wait for one refusal after another", async () => {
    const refusal = { cacheControl: "", status: 403 };
    const pageAt = (_, { headers }) => ({ takes: 2_000, ...(!headers.has("accept-language") && refusal) });
    const site = await SlowSite.start(script, { pageAt });
    const visits = await site.until(site.visits(20, 400));
    expect(visits.filter(({ status, took }) => status !== 200 || took > 8_500)).toEqual([]);
  });
});

describe("after a pause, a sudden crowd", () => {
  test("gets a private page at once", async () => {
    const { site, guests } = await popular(PRIVATE);
    await site.pass(POPULAR_MILLIS);
    expect(slowest(await guests(10, 10))).toBeLessThan(1.5 * TAKES);
  });

  test("at a page that was missing costs a scout and a fill", async () => {
    const { site, guests, publish } = await popular(MISSING);
    await site.pass(POPULAR_MILLIS);
    publish();
    await guests(10, 10);
    expect(site.requests).toHaveLength(2);
  });
});

describe.each([{}, { cookie: "notice=1" }, { accept: "*/*", "sec-fetch-mode": "cors", "sec-fetch-dest": "empty" }])(
  "a crowd with %j at a quick 404 that becomes a slow page",
  (headers) => {
    async function crowd(origin) {
      let opensAt = Number.POSITIVE_INFINITY;
      let renders = 0;
      const pageAt = () => (site.time.now < opensAt ? MISSING : render());
      function render() {
        renders += 1;
        return { takes: TAKES };
      }
      const site = new SlowSite(script, { origin, pageAt });
      await site.until(site.visit("/start"));
      opensAt = site.time.now + 2_000;
      await site.until(
        Promise.all(Array.from({ length: 200 }, (_, n) => site.visit("/a", { headers, after: 20 * n }))),
      );
      return { renders, atOnce: site.mostAtOnce };
    }

    test("never passes maxConcurrent", async () => {
      expect((await crowd({ maxConcurrent: 4 })).atOnce).toBeLessThanOrEqual(4);
    });

    test("soon waits for one fetch", async () => {
      expect((await crowd({})).renders).toBeLessThanOrEqual(20);
    });
  },
);

test.each(["application/json", "text/csv", "image/svg+xml"])(
  "%s that differs each time is served within its origin's stale window",
  async (type) => {
    const cacheControl = "public, max-age=0, stale-while-revalidate=60";
    const pageAt = () => ({ takes: TAKES, cacheControl, body: `${site.time.now}`, headers: { "content-type": type } });
    const site = new SlowSite(script, { pageAt });
    const visits = await site.until(
      Promise.all(Array.from({ length: 40 }, (_, n) => site.visit("/a", { after: 250 * n }))),
    );
    expect(slowest(visits.slice(20))).toBeLessThan(TAKES / 2);
  },
);
