// The site's name against those of its origins: in response headers, and in checks against request forgery.

import { describe, expect, test } from "vitest";
import type { Origin, Route } from "../../../config/schema/schema.ts";
import { HeadersList } from "../../../edge/http/headers-list.ts";
import { type NamedRequest, nameForClient, nameSite, presentAsSameOrigin } from "../../../edge/request/site-names.ts";
import { validConfig } from "./arrival.ts";

const SITE = "https://www.site.test";
const ORIGIN = "http://app.hoster.test:8080";
type Lines = Record<string, string>;
type Given = { origin?: object; route?: object; scheme?: string; method?: string; target?: string };

function named({ origin, route, scheme = "https", method = "GET", target = "/asked" }: Given = {}): NamedRequest {
  const config = validConfig({
    origins: {
      app: { url: ORIGIN, backups: ["copy"], originHeader: "host", ...origin },
      copy: { url: "https://copy.site.test" },
    },
    regions: { weur: {} },
    aliases: { "alias.test": "www.site.test" },
    routes: [
      { name: "shop", match: { hosts: ["shop.test"] }, origin: "app" },
      { name: "all", origin: "app", ...route },
    ],
  });
  const site = { scheme, host: "www.site.test" };
  return { config, route: config.routes[1] as Route, origin: config.origins.app as Origin, site, method, target };
}

function changed(lines: Lines, change: (headers: HeadersList) => void): Lines {
  const headers = HeadersList.from(Object.entries(lines));
  change(headers);
  return Object.fromEntries(headers);
}
const response = (lines: Lines, given?: Given): Lines => changed(lines, (all) => nameSite(all, 302, named(given)));
const rewriting = (from: string, to: string): Given => ({
  route: { actions: { rewrite: [{ from, to }] } },
  target: from.replace("*", "asked"),
});

describe("a response", () => {
  test.each<[string, string, Given?]>([
    [`${ORIGIN}/a/../%7e?b=$&#c`, `${SITE}/a/../%7e?b=$&#c`],
    ["HTTP://APP.hoster.test:8080?a", `${SITE}?a`],
    ["//app.hoster.test:8080/a", `${SITE}/a`],
    ["https://copy.site.test:443/a", `${SITE}/a`],
    ["http://inner.test/a", `${SITE}/a`, { origin: { host: "inner.test" } }],
    ["http://www.site.test:8080/a", `${SITE}/a`, { origin: { host: "client" } }],
    ["http://localhost:3000/a", `${SITE}/a`, { origin: { url: "http://[::1]:3000" } }],
    ["https://o.test/a", "http://www.site.test/a", { origin: { url: "https://o.test" }, scheme: "http" }],
    ["https://o.test/a", `${SITE}/a`, { origin: { url: "http://o.test" }, scheme: "http" }],
    ["https://o.test/asked", `${SITE}/asked`, { origin: { url: "https://o.test" }, scheme: "http" }],
    [`${ORIGIN}/asked`, `${SITE}/asked`, { method: "POST" }],
    [`${ORIGIN}/v2/a/?b`, `${SITE}/docs/a/?b`, rewriting("/docs/*", "/v2/*")],
    ["/a", "/blog/a", rewriting("/blog/*", "/*")],
    ["/site/a", "/a", rewriting("/*", "/site/*")],
  ])("that redirects to %s leads to %s", (location, expected, given) => {
    expect(response({ location }, given).location).toBe(expected);
  });

  test.each<[string, Given?]>([
    ["http://app.hoster.test:8081/a"],
    ["https://copy.site.test.other.test/"],
    [`${ORIGIN}@other.test/`],
    [`https://other.test/?back=${ORIGIN}/`],
    ["http://["],
    ["../a"],
    ["https://copy.site.test/asked"],
    ["https://shop.test/a", { origin: { host: "shop.test" } }],
    ["/blog/a", rewriting("/blog/*", "/*")],
    ["/other", rewriting("/docs/*", "/v2/*")],
    ["/site//other.test", rewriting("/*", "/site/*")],
  ])("keeps its redirect to %s", (location, given) => {
    expect(response({ location }, given).location).toBe(location);
  });

  test("names the site in every header with URLs", () => {
    const lines = (base: string): Lines => ({
      "content-location": `${base}/a`,
      refresh: `5; URL='${base}/a'`,
      link: `<${base}/a,b>; title="<${ORIGIN}/>", <https://other.test/>; rel=preconnect, <${base}>; rel=home`,
    });
    expect(response(lines(ORIGIN))).toEqual(lines(SITE));
  });

  test.each<[string, string, Given?]>([
    ["a=1; Domain=app.hoster.test; Secure", "a=1; Secure"],
    ["a=1;domain=.Hoster.test", "a=1"],
    ["a=1; Domain=site.test", "a=1; Domain=site.test"],
    ["a=1; Domain=ster.test", "a=1; Domain=ster.test"],
    ["domain=app.hoster.test", "domain=app.hoster.test"],
    ["a=1; Path=/site", "a=1; Path=/", rewriting("/*", "/site/*")],
    ["a=1; Path=/admin", "a=1; Path=/blog/admin", rewriting("/blog/*", "/*")],
    ["a=1; Path=/", "a=1; Path=/", rewriting("/blog/*", "/*")],
  ])("sets the cookie %s as %s", (cookie, expected, given) => {
    expect(response({ "set-cookie": cookie }, given)["set-cookie"]).toBe(expected);
  });

  const delivered = (lines: Lines, url: string, origin: string): Lines =>
    changed(lines, (headers) =>
      nameForClient(
        headers,
        { url, headers: HeadersList.from([["origin", origin]]) },
        { ...named(), host: "www.site.test" },
      ),
    );

  test("keeps a client on its alias", () => {
    expect(delivered({ location: `${SITE}/a` }, "https://alias.test/", SITE).location).toBe("https://alias.test/a");
  });

  test.each([
    [SITE, SITE],
    ["https://alias.test", "https://alias.test"],
    [ORIGIN, ORIGIN],
    ["https://other.test", ORIGIN],
    ["http://www.site.test", ORIGIN],
  ])("that permits the origin's pages tells %s that it permits %s", (from, expected) => {
    const name = "access-control-allow-origin";
    expect(delivered({ [name]: ORIGIN }, `${SITE}/`, from)[name]).toBe(expected);
  });
});

describe("a request", () => {
  const request = (lines: Lines, given?: Given): Lines =>
    changed(lines, (headers) => presentAsSameOrigin(headers, named({ method: "POST", ...given })));

  test.each([SITE, "https://alias.test"])("from a page of %s has one name in all headers", (from) => {
    const forwarded = "for=192.0.2.1;host=www.site.test;proto=https";
    expect(request({ origin: from, referer: `${from}/a?b`, forwarded }, { origin: { host: "in.test" } })).toEqual({
      origin: "https://in.test",
      referer: "https://in.test/a?b",
      "x-forwarded-host": "in.test",
      "x-forwarded-proto": "https",
      forwarded: 'for=192.0.2.1;host="in.test";proto=https',
    });
  });

  test.each([
    [undefined, ORIGIN],
    ["next", "http://localhost:8787"],
  ])("on localhost has by default, with the framework %s, the name %s", (framework, expected) => {
    const given = named({ method: "POST", origin: { originHeader: undefined }, route: { framework } });
    const local = { ...given, site: { scheme: "http", host: "localhost:8787" } };
    expect(changed({ origin: "http://localhost:8787" }, (all) => presentAsSameOrigin(all, local)).origin).toBe(
      expected,
    );
  });

  test("is translated if it opens a WebSocket or has only a Referer, but not if it only reads", () => {
    const own = "https://app.hoster.test:8080";
    expect(request({ origin: SITE, upgrade: "websocket" }, { method: "GET" }).origin).toBe(own);
    expect(request({ referer: `${SITE}/` }).referer).toBe(`${own}/`);
    expect(request({ origin: SITE }, { method: "GET" })).toEqual({ origin: SITE });
  });

  test.each<Lines>([
    { origin: "https://other.test", referer: `${SITE}/` },
    { origin: "null", referer: `${SITE}/` },
    { origin: "http://www.site.test" },
    { origin: `${SITE}:8443` },
    { origin: `${SITE}.other.test` },
    { origin: `${SITE}, https://other.test` },
    { referer: `${SITE}@other.test/` },
    {},
  ])("with %j is not from the site, and stays as it is", (lines) => {
    expect(request(lines)).toEqual(lines);
  });

  test.each<Given>([
    { origin: { originHeader: undefined } },
    { origin: { originHeader: "site" } },
    { origin: { host: "client" } },
  ])("names the site under %j", (given) =>
    expect(request({ origin: "https://alias.test" }, given)).toEqual({ origin: SITE }),
  );
});
