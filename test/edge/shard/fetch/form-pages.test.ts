// When a blank or slow response counts as a failure of its page. page-lifetime.test.ts has the pages that the reading
// refuses.

import { describe, expect, test } from "vitest";
import { TwoTiers } from "../../../fixtures/two-tiers.ts";

const BROWSER = { "user-agent": "Mozilla/5.0", accept: "text/html" };
const HTML = { "content-type": "text/html" };
const ttl = { pageSeconds: 300 };

async function inTurn(cdn: TwoTiers, count: number, headers: Record<string, string> = BROWSER) {
  const pages = [];
  for (let visitor = 0; visitor < count; visitor++) pages.push(await cdn.get("/", headers));
  return pages;
}

describe("a URL with a cached page, and a fragment for htmx", () => {
  const HTMX = { ...BROWSER, "hx-request": "true" };
  const vary = { vary: "HX-Request" };

  test.each([
    ["empty", { ...HTML, ...vary }, ""],
    ["empty and without a type", vary, ""],
    ["plain text", { ...HTML, ...vary }, "3 items"],
  ])("passes a fragment that is %s, and keeps the page", async (_, headers, body) => {
    const cdn = new TwoTiers({ ttl, framework: "htmx" }, (seen) =>
      seen.headers.has("hx-request")
        ? { headers, body }
        : { headers: { ...HTML, ...vary }, body: "<!doctype html><p>Tea" },
    );
    await inTurn(cdn, 3);
    for (const fragment of await inTurn(cdn, 4, HTMX)) expect(fragment).toMatchObject({ status: 200, text: body });
    expect(await cdn.get("/", BROWSER)).toMatchObject({
      text: "<!doctype html><p>Tea",
      cache: expect.stringContaining(";hit"),
    });
  });

  test("gives no visitor the blank page of a dead program, whatever encoding they accept", async () => {
    let isDead = false;
    const cdn = new TwoTiers({ ttl, framework: "htmx" }, () => ({
      headers: { ...HTML, vary: "HX-Request, Accept-Encoding" },
      body: isDead ? "" : "<!doctype html><p>Tea",
    }));
    const cached = { ...BROWSER, "accept-encoding": "br" };
    await inTurn(cdn, 3, cached);
    await cdn.pass(301_000);
    isDead = true;
    expect(await cdn.get("/", cached)).toMatchObject({ status: 200, text: "<!doctype html><p>Tea" });
    for (const { status } of await inTurn(cdn, 3, { ...BROWSER, "accept-encoding": "gzip" })) expect(status).toBe(502);
  });
});

test("a slow page reaches its visitor, although another encoding of it is stored during its five seconds", async () => {
  const end = Promise.withResolvers<undefined>();
  const cdn = new TwoTiers({ ttl, sameForAll: true, compress: "off" }, (seen) => ({
    headers: { ...HTML, vary: "Accept-Encoding" },
    body: "<!doctype html><p>Tea",
    ...(seen.headers.get("accept-encoding") === "gzip" && { rest: () => end.promise }),
  }));
  const slow = cdn.get("/", { ...BROWSER, "accept-encoding": "gzip" });
  await cdn.pass(1_000);
  const quick = await cdn.get("/", { ...BROWSER, "accept-encoding": "br" });
  expect(quick.cache).toContain("stored");
  await cdn.pass(5_000);
  end.resolve(undefined);
  expect(await slow).toMatchObject({ status: 200, text: "<!doctype html><p>Tea" });
});

describe("a route that stores cookies, before a site that starts a session for each guest", () => {
  const route = { ttl, storeSetCookie: "always" } as const;
  function site(linkWith: (id: string) => string) {
    let sessions = 0;
    return () => {
      const id = `9f86d081884c7d65${1000 + sessions++}`;
      return {
        headers: { ...HTML, "set-cookie": `shop=${id}` },
        body: `<!doctype html><a href="${linkWith(id)}">Cart</a>`,
      };
    };
  }

  test("gives no two guests a page with the same session, in turn or as a crowd", async () => {
    const cdn = new TwoTiers(
      route,
      site((id) => `https://shop.test/cart?shop=${id}`),
    );
    const crowd = await Promise.all(Array.from({ length: 6 }, () => cdn.get("/", BROWSER)));
    const pages = [...crowd, ...(await inTurn(cdn, 6))];
    expect(new Set(pages.map(({ text }) => text)).size).toBe(12);
  });

  test("caches a page without the session's id", async () => {
    const cdn = new TwoTiers(
      route,
      site(() => "/cart"),
    );
    expect((await inTurn(cdn, 3)).at(-1)?.cache).toContain(";hit");
  });
});
