// Guests keep opening one page that cannot be cached, on virtual time. Its origin keeps up, and has few slots.

import { describe, expect, test } from "vitest";
import { POPULAR_MILLIS } from "../../edge/sharing/hit-for-pass.ts";
import { scriptOf } from "./isolate.node.ts";
import { SlowSite, type Visited } from "./slow-site.node.ts";

const TAKES = 1_000;
const A_SECOND = 4;
const script = await scriptOf();

async function popular(first: object, route: object = {}, origin: object = { maxConcurrent: 2 }) {
  let page = first;
  const pageAt = (path: string) => (path === "/a" ? { takes: TAKES, ...page } : {});
  const site = await SlowSite.start(script, { origin, route, pageAt });
  const guests = (count: number, apart = 1_000 / A_SECOND): Promise<Visited[]> =>
    site.until(Promise.all(Array.from({ length: count }, (_, n) => site.visit("/a", { after: n * apart }))));
  const publish = (): void => {
    page = {};
    site.asked.length = 0;
  };
  await guests(3 * A_SECOND);
  return { site, guests, publish };
}

const slowest = (visits: readonly Visited[]): number => Math.max(...visits.map(({ took }) => took));
const PRIVATE = { cacheControl: "private" };
const MISSING = { cacheControl: "", status: 404 };
const FORM = '<form method="post"><input type="hidden" name="csrf_token" value="4f9a1c7e2b8d4e6fa0c35d71"></form>';

test.each<[string, object, object?, object?]>([
  ["private page", PRIVATE],
  ["page without a TTL", { cacheControl: "" }],
  ["404", MISSING, {}, {}],
  ["redirect", { cacheControl: "", status: 302, headers: { location: "/b" } }, {}, {}],
  ["form with a token", { cacheControl: "", body: FORM }, { ttl: { pageSeconds: 300 } }],
])("a popular %s takes only the origin's time, and gets hits once it is cacheable", async (_, page, route, origin) => {
  const { site, guests, publish } = await popular(page, route, origin);
  expect(slowest(await guests(6 * A_SECOND))).toBeLessThan(1.2 * TAKES);
  publish();
  expect((await guests(4 * A_SECOND)).at(-1)?.cacheStatus).toContain(";hit");
  expect(site.asked.length).toBeLessThanOrEqual(2 * A_SECOND);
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
    expect(site.asked).toHaveLength(2);
  });
});

describe.each([{}, { cookie: "notice=1" }, { accept: "*/*", "sec-fetch-mode": "cors", "sec-fetch-dest": "empty" }])(
  "a crowd with %j at a quick 404 that becomes a slow page",
  (fields) => {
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
      await site.until(Promise.all(Array.from({ length: 200 }, (_, n) => site.visit("/a", { fields, after: 20 * n }))));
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
