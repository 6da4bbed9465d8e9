// A canary of the deployed script, on virtual time. The local run cannot show these behaviours: its edges have a region,
// and its counts arrive sooner.

import { describe, expect, test } from "vitest";
import {
  CanarySite,
  MINUTE,
  OTHER_SITE,
  type PastRequests,
  PREFLIGHT,
  type Region,
  type Settings,
} from "./canary-site.node.ts";
import { page, WholeSite } from "./whole-site.node.ts";

const withRoute = (route: object): Settings => ({
  origins: { site: { url: "https://origin.test", place: "enam" } },
  routes: [{ name: "site", origin: "site", match: { paths: ["/shop/*"] }, ...route }],
});
const HARMLESS = withRoute({ actions: { response: { set: { "X-Note": "new" } } } });
const WRONG_REWRITE = withRoute({ actions: { rewrite: [{ from: "/shop/*", to: "/gone/*" }] } });
const WRONG_CUPS = withRoute({ actions: { rewrite: [{ from: "/shop/cups", to: "/gone" }] } });
const HANDSHAKE = { upgrade: "websocket", connection: "Upgrade", "sec-websocket-key": "AAAAAAAAAAAAAAAAAAAAAA==" };
const PAGE = "/shop/tea";

const statusAt = ({ pathname }: URL): number => (pathname.includes("gone") ? 404 : 200);
const siteIn = (...regions: Region[]): CanarySite => new CanarySite({ regions, settings: withRoute({}), statusAt });

/** A site in enam with steady visitors. Its meter counted `longAgo` an hour before `lately`. */
async function siteAfter(longAgo: Omit<PastRequests, "region">[], lately: typeof longAgo): Promise<CanarySite> {
  const site = siteIn("enam");
  await site.count(longAgo.map((requests) => ({ ...requests, region: "enam" })));
  await site.pass(60 * MINUTE);
  await site.count(lately.map((requests) => ({ ...requests, region: "enam" })));
  site.repeat(20, "enam", PAGE);
  return site;
}

test("the default canary is not in a region with too few requests, so a good version passes", async () => {
  const site = siteIn("enam", "weur", "apac");
  site.repeat(30, "enam", PAGE);
  site.repeat(15, "weur", PAGE);
  site.repeat(4, "apac", PAGE);
  await site.pass(7 * MINUTE);
  expect(await site.applyWithCanary(HARMLESS)).toMatchObject({ region: "weur", hasPassed: true });
});

test("a version that breaks every page does not pass just after a scan, and --canary none is not advised", async () => {
  const site = await siteAfter([], [{ status: "4xx", times: 200 }]);
  const { hasPassed, reason } = await site.applyWithCanary(WRONG_REWRITE);
  expect(hasPassed).toBe(false);
  expect(reason).toMatch(/^it had only 0 successful requests.* of its \d+ responses were errors$/);
});

test("a waiting room's queue is not usual, so even a good version fails beside it", async () => {
  const waitingRoom = { visitorsPerMinute: 30 };
  const settings = withRoute({ actions: { waitingRoom } });
  const site = new CanarySite({ regions: ["enam"], settings, statusAt: () => 200 });
  site.repeat(90, "enam", PAGE);
  await site.pass(5 * MINUTE);
  const harmless = withRoute({ actions: { waitingRoom, response: { set: { "X-Note": "new" } } } });
  expect(await site.applyWithCanary(harmless)).toMatchObject({
    hasPassed: false,
    reason: expect.stringMatching(/were errors, and 0 % are usual$/),
  });
});

describe("a deployed edge's own response", () => {
  test.for([
    ["path", { paths: ["/shpo/*"] }],
    ["host", { hosts: ["ww.site.test"] }],
  ] as const)("fails the canary of a misspelt %s for its errors", async ([, match]) => {
    // Only a path that is not deployed can lose its route.
    const blog = { name: "blog", origin: "site", match: { paths: ["/blog/*"] } };
    const withBlog = (settings: Settings): Settings => ({ ...settings, routes: [blog, ...settings.routes] });
    const site = new CanarySite({ regions: ["enam", "apac"], settings: withRoute(blog), statusAt });
    await site.applyAtOnce(withBlog(withRoute({})));
    site.repeat(30, "apac", PAGE);
    const verdict = await site.applyWithCanary(withBlog(withRoute({ match })), { canary: "apac" });
    expect(verdict).toMatchObject({
      hasPassed: false,
      reason: expect.stringMatching(/were errors, and 0 % are usual$/),
    });
  });

  test("does not fail the canary of an intended rate limit", async () => {
    const site = siteIn("enam", "apac");
    site.repeat(30, "apac", PAGE);
    site.repeat(300, "apac", PAGE, "203.0.113.9");
    const limit = withRoute({ actions: { rateLimit: { requests: 10, perSeconds: 10 } } });
    expect(await site.applyWithCanary(limit, { canary: "apac" })).toMatchObject({ hasPassed: true });
  });
});

describe("a rule's responses, which count in the first region", () => {
  const RULES = [
    {
      name: "moved",
      origin: "site",
      match: { paths: ["/moved"] },
      actions: { redirect: { paths: [{ from: "/moved", to: PAGE }] } },
    },
    { name: "api", origin: "site", match: { paths: ["/api/*"] }, actions: { cors: { origins: [OTHER_SITE] } } },
    {
      name: "closed",
      origin: "site",
      match: { paths: ["/closed"] },
      actions: { access: { allow: { addresses: ["192.0.2.0/24"] } } },
    },
  ];
  const withRules = (settings: Settings): Settings => ({ ...settings, routes: [...RULES, ...settings.routes] });

  /** All visitors are in weur. Besides two pages, they request `path`. */
  function siteWith(path: string, perMinute: number): CanarySite {
    const site = new CanarySite({ regions: ["enam", "weur"], settings: withRules(withRoute({})), statusAt });
    site.repeat(34, "weur", PAGE);
    site.repeat(6, "weur", "/shop/cups");
    site.repeat(perMinute, "weur", path);
    return site;
  }

  describe.for([
    ["redirects", "/moved"],
    ["preflights", PREFLIGHT],
  ] as const)("%s", ([, path]) => {
    test("do not make that region the canary", async () => {
      const site = siteWith(path, 20);
      await site.pass(7 * MINUTE);
      expect(await site.applyWithCanary(withRules(WRONG_REWRITE))).toMatchObject({ region: "weur", hasPassed: false });
    });

    test("do not prove a version there", async () => {
      const verdict = await siteWith(path, 20).applyWithCanary(withRules(WRONG_REWRITE), { canary: "enam" });
      expect(verdict).toMatchObject({ hasPassed: false, reason: expect.stringMatching(/^it had only 0 successful/) });
    });
  });

  test("a few refusals in that idle region excuse no errors elsewhere", async () => {
    const site = siteWith("/closed", 6);
    await site.pass(2 * MINUTE);
    const verdict = await site.applyWithCanary(withRules(WRONG_CUPS), { canary: "weur", trialSeconds: 120 });
    expect(verdict).toMatchObject({ hasPassed: false, reason: expect.stringMatching(/and 0 % are usual$/) });
  });
});

describe("the usual share of errors", () => {
  const [scan, clean] = [{ status: "4xx", times: 5_000 } as const, { status: "2xx", times: 5_000 } as const];

  test.for<[string, Omit<PastRequests, "region">[]]>([
    ["a scan of an hour ago", [scan]],
    ["that scan even after one 504 for only-if-cached", [scan, { status: "5xx", times: 1, isByRule: true }]],
    ["the queue of an earlier sale", [{ status: "5xx", times: 5_000, isByRule: true }]],
  ])("leaves out %s, so a version that breaks half of the requests fails", async ([, longAgo]) => {
    const site = await siteAfter(longAgo, [clean]);
    site.repeat(20, "enam", "/shop/cups");
    expect(await site.applyWithCanary(WRONG_CUPS)).toMatchObject({
      hasPassed: false,
      reason: expect.stringContaining("and 0 %"),
    });
  });

  test("includes dead links that are new, so a harmless version passes", async () => {
    const site = await siteAfter([clean], []);
    site.repeat(10, "enam", "/shop/gone");
    await site.pass(3 * MINUTE);
    expect(await site.applyWithCanary(HARMLESS)).toMatchObject({ hasPassed: true });
  });

  test("is that of the site's whole life after twenty quiet minutes", async () => {
    const site = await siteAfter([scan, clean], []);
    site.repeat(20, "enam", "/shop/gone");
    expect(await site.applyWithCanary(HARMLESS)).toMatchObject({ hasPassed: true });
  });
});

test.for([
  [5, 20],
  [15, 20],
  [21, 21],
])("a canary of %i seconds lasts %i, and passes although the edge serves only hits", async ([trialSeconds, lasts]) => {
  const site = siteIn("enam");
  site.repeat(300, "enam", PAGE);
  await site.pass(10_000);
  const { reason } = await site.applyWithCanary(HARMLESS, { trialSeconds });
  expect(reason).toBe(`it passed a canary of ${lasts} seconds in enam`);
});

test("the region is chosen for the 20 seconds that a canary of 5 lasts, so it is not the busiest", async () => {
  const site = siteIn("enam", "weur");
  site.repeat(240, "enam", PAGE);
  site.repeat(90, "weur", PAGE);
  await site.pass(2.5 * MINUTE);
  expect(await site.applyWithCanary(HARMLESS, { trialSeconds: 5 })).toMatchObject({ region: "weur", hasPassed: true });
});

test.for([
  ["refuses it", (): Response => page("no entry", {}, 403), 'outcome="bypass",status="4xx"'],
  ["sends a page", (): Response => page(), 'outcome="error",status="5xx"'],
  ["is down", (): Promise<Response> => Promise.reject(new Error("connection refused")), 'outcome="error",status="5xx"'],
] as const)(
  "a WebSocket whose origin %s counts in its visitor's region, not in the first",
  async ([, respond, labels]) => {
    const routes = [{ name: "all", origin: "site", websocket: true }];
    const site = new WholeSite({ world: "new", config: { routes }, respond });
    await site.get("/chat", { from: "FRA", headers: HANDSHAKE });
    await site.pass(MINUTE);
    const metrics = (await site.text("/metrics")).split("\n");
    const requests = metrics.filter((line) => line.startsWith("meridian_requests_total{") && !line.endsWith(" 0"));
    expect(requests).toEqual([expect.stringMatching(`region="weur".*${labels}.* 1$`)]);
  },
);
