// A cached response is what a stranger would get, although an origin can treat a fill unlike any visitor. Beside each
// such origin stand ordinary ones that must keep their hits. The deployed script runs on virtual time.

import { describe, expect, test } from "vitest";
import { type BrowserHeaders, fetchHeaders, subresourceHeaders } from "../fixtures/browser-headers.ts";
import { page, SITE_URL, type Visited, WholeSite } from "./whole-site.node.ts";

/** A site with one route. */
const siteOf = (respond: (request: Request) => Response, route: object = {}): Promise<WholeSite> =>
  WholeSite.start({
    world: "new",
    config: { routes: [{ name: "all", origin: "site", ...route }] },
    respond: (request) => (request.url.endsWith("/start") ? page() : respond(request)),
  });

/** New visitors come two seconds after each other. */
const inTurn = (site: WholeSite, count: number, path: string, headers?: BrowserHeaders): Promise<Visited[]> =>
  site.steadily(count, 2_000, () => site.visit(path, { headers }));

const textsOf = (visits: readonly Visited[]): string[] => visits.map(({ text }) => text);

const data = (text: string, headers: Record<string, string> = {}): Response =>
  page(text, { "content-type": "application/json", "cache-control": "public, max-age=3600", ...headers });

describe("an origin that shows drafts to its proxy's address", () => {
  /** Without the header, the origin takes the address of the connection. */
  const trusting =
    (header: string) =>
    ({ headers }: Request): Response =>
      data(/\d+\.\d+\.\d+\.\d+/.test(headers.get(header) ?? "") ? "prices" : "prices and drafts");
  const sending = (header: string): object => ({
    forward: "all",
    actions: { request: { set: { [header]: { client: "address" } } } },
  });

  describe.each([
    ["X-Forwarded-For", "X-Forwarded-For", {}],
    ["X-Real-IP", "X-Real-IP", {}],
    ["Forwarded", "Forwarded", {}],
    ["a route's own X-Real-IP", "X-Real-IP", sending("X-Real-IP")],
    ["a route's own True-Client-IP", "True-Client-IP", sending("True-Client-IP")],
  ])("and reads %s", (_, header, route) => {
    test("shows none to visitors, who get hits", async () => {
      const site = await siteOf(trusting(header), route);
      expect(textsOf(await inTurn(site, 6, "/prices"))).toEqual(Array(6).fill("prices"));
      expect(site.fetched.length).toBeLessThanOrEqual(2);
    });

    test("shows none to a prefetch", async () => {
      const site = await siteOf(trusting(header), route);
      await site.text("/v1/prefetch", { urls: [`${SITE_URL}/prices`] });
      expect(textsOf(await inTurn(site, 4, "/prices"))).toEqual(Array(4).fill("prices"));
      expect(site.fetched[0]?.headers.get(header)).toContain("192.88.99.1");
    });
  });
});

describe("a token in a response's header", () => {
  const HEADER = "sw-context-token";
  const tokenOf = (serial: number): string => `a1b2c3d4e5f6a7b8-${serial}`;
  /** An origin that repeats the request's token, or else invents one. */
  function handingOut(header: string): (request: Request) => Response {
    let serial = 0;
    return ({ headers }) => data("teas", { [header]: headers.get(header) ?? tokenOf(++serial) });
  }

  test.each([
    ["default settings", {}],
    ["storeSetCookie", { storeSetCookie: "explicit" }],
  ])("reaches one guest, with %s", async (_, route) => {
    const visits = await inTurn(await siteOf(handingOut(HEADER), route), 6, "/teas", fetchHeaders());
    expect(new Set(visits.map(({ headers }) => headers.get(HEADER))).size).toBe(6);
  });

  test("does not replace that of a member who comes first under sameForAll", async () => {
    const site = await siteOf(handingOut(HEADER), { sameForAll: true });
    const own = "the-token-of-this-member";
    const { headers } = await site.get("/teas", { headers: { ...fetchHeaders(), [HEADER]: own } });
    expect(headers.get(HEADER)).toBe(own);
  });

  test("costs no hits if actions.response.remove lists it", async () => {
    const site = await siteOf(handingOut(HEADER), { actions: { response: { remove: ["SW-Context-Token"] } } });
    const visits = await inTurn(site, 6, "/teas", fetchHeaders());
    expect(visits.filter(({ headers }) => headers.has(HEADER))).toEqual([]);
    expect(site.fetched).toHaveLength(2);
  });

  test.each([
    "x-next-page-token",
    "x-pagination-token",
    "x-ms-continuation-token",
    "x-trace-token",
    "x-amz-meta-token",
    "x-goog-meta-token",
  ])("%s names no visitor, so it arrives with hits", async (header) => {
    const site = await siteOf(handingOut(header));
    const visits = await inTurn(site, 6, "/teas", fetchHeaders());
    expect(visits.filter(({ headers }) => !headers.has(header))).toEqual([]);
    expect(site.fetched).toHaveLength(2);
  });
});

describe("a picture", () => {
  const ON_OWN_PAGE = subresourceHeaders("image", undefined, `${SITE_URL}/`);
  const chunked = (text: string): Response => page(text, { "content-type": "image/png" });
  const sized = (text: string): Response =>
    page(text, { "content-type": "image/png", "content-length": `${text.length}` });

  test.each([
    ["with a length", sized],
    ["without a length", chunked],
  ])("%s is not replaced by the substitute for hotlinkers that its fill gets", async (_, picture) => {
    const site = await siteOf(({ headers }) => picture(headers.has("referer") ? "tea" : "no hotlinking"));
    expect(textsOf(await inTurn(site, 8, "/tea.png", ON_OWN_PAGE))).toEqual(Array(8).fill("tea"));
  });

  test.each([
    ["a purge", (site: WholeSite) => site.text("/v1/purges", { urls: [`${SITE_URL}/tea.png`] })],
    ["its expiry", (site: WholeSite) => site.pass(3_600_000)],
  ])("that is edited costs one request after %s", async (_, outdate) => {
    let text = "tea";
    const site = await siteOf(() => sized(text));
    await inTurn(site, 4, "/tea.png", ON_OWN_PAGE);
    text = "green tea";
    await outdate(site);
    await site.pass(30_000);
    expect(textsOf(await inTurn(site, 4, "/tea.png", ON_OWN_PAGE))).toEqual(Array(4).fill("green tea"));
    expect(site.fetched).toHaveLength(2 + 1);
  });

  test("that is too large to compare, and has no length, costs two requests", async () => {
    const site = await siteOf(() => chunked("tea".padEnd(3 * 2 ** 20)));
    await inTurn(site, 6, "/tea.png", ON_OWN_PAGE);
    expect(site.fetched).toHaveLength(2);
  });

  test("that differs each time is shared after two scouts", async () => {
    let frame = 0;
    const site = await siteOf(() => chunked(`frame ${++frame}`));
    await inTurn(site, 12, "/webcam.png", ON_OWN_PAGE);
    expect(site.fetched.length).toBeLessThanOrEqual(4);
  });
});

describe("pageSeconds", () => {
  const ROUTE = { ttl: { pageSeconds: 600 } };
  const ON_DISK = { etag: '"5f3e1c00-7"', "last-modified": "Thu, 20 Aug 2020 06:45:20 GMT" };
  const html = (text: string, headers: Record<string, string> = {}): Response =>
    new Response(text, { headers: { "content-type": "text/html", ...headers } });

  test("skips a rendered fragment, and top gives that as the cause", async () => {
    const site = await siteOf(({ headers }) => html(`<p>Results for ${headers.get("referer")}</p>`), ROUTE);
    const searches = ["green", "black", "white", "mint", "oolong"].map((word) => `${SITE_URL}/search?q=${word}`);
    const visits = await site.steadily(searches.length, 2_000, (index) =>
      site.visit("/results", { headers: fetchHeaders(undefined, searches[index]) }),
    );
    expect(textsOf(visits)).toEqual(searches.map((search) => `<p>Results for ${search}</p>`));
    await site.pass(120_000);
    const { missed } = JSON.parse(await site.text("/v1/top"));
    expect(missed[0]).toMatchObject({ name: `${SITE_URL}/results`, causes: [{ cause: "fragment" }] });
  });

  test.each([
    ["a file server's HTML file", () => html("<nav>Menu</nav>", ON_DISK)],
    ["a minified page", () => html("<!doctypehtml><title>Tea</title><h1>Tea</h1>")],
    ["a fragment with a TTL", () => page("<p>Tea</p>")],
  ])("leaves %s its hits", async (_, respond) => {
    const site = await siteOf(respond, ROUTE);
    await inTurn(site, 6, "/tea.html", fetchHeaders());
    expect(site.fetched).toHaveLength(2);
  });
});

describe.each(["IAD", "FRA"])("for visitors at %s", (from) => {
  test.each(["/thanks?confirmed=1", "https://files.test/book.zip?signature=1"])(
    "a mail's link to %s reaches the origin once under sameForAll",
    async (location) => {
      const route = { sameForAll: true, key: { query: "except-campaigns" } };
      const site = await siteOf(() => page("", { location, "cache-control": "no-store" }, 302), route);
      const { headers } = await site.get("/confirm/a8Fk2Lq9ZxT7b1Vw?utm_source=mail", { from });
      await site.pass(5_000);
      expect(headers.get("location")).toBe(location);
      expect(site.fetched.map(({ url }) => new URL(url).search)).toEqual(["?utm_source=mail"]);
    },
  );

  test("a page that once had no-cache is cached again when it has a TTL", async () => {
    let control = "max-age=10";
    const site = await siteOf(() => page("<!doctype html>News", { "cache-control": control, etag: '"1"' }));
    const visits = (count: number): Promise<Visited[]> =>
      site.steadily(count, 5_000, () => site.visit("/news", { from }));
    await visits(4);
    control = "no-cache";
    await site.pass(20_000);
    await visits(4);
    control = "max-age=86400";
    await site.pass(3_600_000);
    site.fetched.length = 0;
    await visits(12);
    expect(site.fetched.length).toBeLessThanOrEqual(3);
  });
});
