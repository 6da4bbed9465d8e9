// What each program's requests purge, on which hosts, and which requests are refused.

import { describe, expect, test } from "vitest";
import { keyOf } from "../../../control-plane/relay/backlog.ts";
import { translate } from "../../../control-plane/relay/purge-forms.ts";
import { readHead } from "../../../control-plane/relay/request-head.ts";
import type { Sites } from "../../../control-plane/relay/sites.ts";

const DEPLOYED: Sites = { given: [], api: "deployed", port: 6081 };
const SITE = "Host: www.example.com";
const RELAY = "Host: 127.0.0.1:6081";
const ANY = ["X-Host: .*", "X-Url: .*", "X-Content-Type: .*"];

/** The purges of a request, or its status and reason. */
function read([line, ...headers]: readonly string[], sites: Partial<Sites> = {}): string {
  const request = readHead([`${line} HTTP/1.1`, ...headers, "", ""].join("\r\n"));
  if (request.kind !== "head") throw new Error(request.kind);
  const result = translate(request.head, { ...DEPLOYED, ...sites });
  if (result.kind === "refused") return `${result.status} ${result.detail}`;
  return result.purges.map((purge) => keyOf(purge).replace("hard ", "")).join("; ");
}

test.each([
  [
    "MediaWiki",
    ["PURGE http://www.example.com/index.php?title=A:B", SITE],
    "url //www.example.com/index.php?title=A:B",
  ],
  ["MediaWiki's page *", ["PURGE http://www.example.com/wiki/*", SITE], "url //www.example.com/wiki/%2A"],
  ["MediaWiki's page .*", ["PURGE http://www.example.com/wiki/.*", SITE], "url //www.example.com/wiki/.*"],
  ["Wagtail", ["PURGE /blog/?page=2*", "Host: www.example.com:8443"], "url //www.example.com:8443/blog/?page=2*"],
  ["a path in UTF-8", ["PURGE /caf\xc3\xa9", SITE], "url //www.example.com/caf%C3%A9"],
  ["WordPress", ["PURGE /a/", SITE, "X-Purge-Method: default", "X-Control-Key: k"], "url //www.example.com/a/"],
  ["WordPress, everything", ["PURGE /.*", SITE, "X-Purge-Method: regex"], "prefix //www.example.com/"],
  ["WordPress in a folder", ["PURGE /blog/.*", SITE, "X-Purge-Method: regex"], "prefix //www.example.com/blog/"],
  ["WordPress, tags", ["PURGE /", "X-Purge-Method: tags", "X-Cache-Tags-Pattern: p-1|home"], "tag p-1; tag home"],
  ["Drupal", ["BAN /", "Purge-Cache-Tags: node:1|config:system.site"], "tag node:1; tag config:system.site"],
  ["Drupal, one tag", ["BAN /", "X-Cache-Tags: node_list"], "tag node_list"],
  ["Drupal's zero-config purger", ["BAN /tags", "Cache-Tags: node:1 node_list"], "tag node:1; tag node_list"],
  ["Drupal, a wildcard", ["BAN /news/*", SITE], "prefix //www.example.com/news/"],
  ["Drupal, everything", ["BAN /.*", SITE], "prefix //www.example.com/"],
  ["FOSHttpCache", ["BAN /", ...ANY, String.raw`X-Cache-Tags: (^|,)(a\-1|b\|c\.d)(,|$)`], "tag a-1; tag b|c.d"],
  ["FOSHttpCache 1", ["BAN /", ...ANY, "X-Cache-Tags: (a|b)(,.+)?$"], "tag a; tag b"],
  ["FOSHttpCache, all URLs", ["BAN /", RELAY, ...ANY], "everything"],
  ["FOSHttpCache, hosts", ["BAN /", "X-Url: .*", "X-Host: ^(a.test|b.test)$"], "prefix //a.test/; prefix //b.test/"],
  ["FOSHttpCache, xkey", ["PURGEKEYS /", "xkey-softpurge: a b", "xkey-purge: c"], "soft tag a; soft tag b; tag c"],
  ["FOSHttpCache for Symfony", ["PURGETAGS /", "X-Cache-Tags: a(1),b|c"], "tag a(1); tag b|c"],
  ["FOSHttpCache, clear", ["PURGE /", RELAY, "Clear-Cache: true"], "everything"],
  ["API Platform", ["BAN /", String.raw`ApiPlatform-Ban-Regex: (/a/1|/a\?x\=1)($|\,)`], "tag /a/1; tag /a?x=1"],
  ["API Platform 2, one", ["BAN /", String.raw`ApiPlatform-Ban-Regex: (^|\,)/a($|\,)`], "tag /a"],
  ["API Platform 2", ["BAN /", String.raw`ApiPlatform-Ban-Regex: ((^|\,)/a($|\,))|((^|\,)/b($|\,))`], "tag /a; tag /b"],
  ["API Platform, xkey", ["PURGE /", RELAY, "xkey: /a /b"], "tag /a; tag /b"],
  ["API Platform, Souin", ["PURGE /souin-api/souin", "Surrogate-Key: /a, /b"], "tag /a; tag /b"],
  ["Magento", ["PURGE /", "X-Magento-Tags-Pattern: ((^|,)cat_p_1(,|$))|((^|,)FPC(,|$))"], "tag cat_p_1; tag FPC"],
  ["Magento, a pool", ["PURGE /", SITE, "X-Pool: shop"], "everything"],
  ["Magento, a pool and a tag", ["PURGE /", "X-Pool: shop", "X-Magento-Tags-Pattern: ((^|,)a(,|$))"], "everything"],
  ["a pool, with a whole URL", ["PURGE http://www.example.com/", "X-Pool: shop"], "everything"],
  ["a page, through a proxy that adds X-Pool", ["PURGE /a", SITE, "X-Pool: web"], "url //www.example.com/a"],
  ["Magento, everything", ["PURGE /", "Host: 127.0.0.1", "X-Magento-Tags-Pattern: .*"], "everything"],
  ["a list with a tag that no response can have", ["PURGE /", `xkey: a ${"b".repeat(1025)}`], "tag a"],
])("%s is understood", (_, request, purges) => {
  expect(read(request)).toBe(purges);
});

test.each([
  [["BAN /", "Cache-Tags: node:.*"], "cache-tags: node:.*"],
  [["BAN /", "Cache-Tags: a|"], "cache-tags: a|"],
  [["BAN /", "Cache-Tags: ."], "cache-tags: ."],
  [["BAN /", String.raw`Cache-Tags: node:\d`], String.raw`node:\d`],
  [["BAN /", "X-Cache-Tags: (^|,)(a|b+)(,|$)"], "(a|b+)"],
  [["PURGE /", SITE, "X-Magento-Tags-Pattern: ((^|,)a(,|$))|((^"], "|((^"],
  [["PURGE /", SITE, "X-Magento-Tags-Pattern: ((^|,)a(,|$))|"], "(,|$))|"],
  [["PURGE /", SITE, "X-Magento-Tags-Pattern:"], "lists no tag"],
  [["BAN /", "X-Url: ^/news", "X-Host: .*"], "x-url: ^/news"],
  [["BAN /", "X-Url: .*", "X-Content-Type: image/png"], "x-content-type: image/png"],
  [["BAN /", "X-Url: .*", "X-Host: .*example"], "x-host: .*example"],
  [["BAN /news", SITE], "path: /news"],
  [["PURGE /news*", SITE], "path: /news*"],
  [["PURGE /(a|b)/.*", SITE, "X-Purge-Method: regex"], "path: /(a|b)/.*"],
  [["PURGE /news", SITE, "X-Purge-Method: regex"], "path: /news"],
  [["PURGE /", SITE, "X-Purge-Method: tags"], "x-purge-method: tags"],
  [["PURGE /", SITE, "X-Shop-Tags: a"], "header x-shop-tags"],
  [["PURGE /", SITE, "X-Purge-Regex: a"], "header x-purge-regex"],
  [["PURGEKEYS /", SITE], "no header lists"],
  [["PURGE *", SITE], "neither a path"],
  [["PURGE /a#b", SITE], "fragment"],
])("%j is refused by name", (request, named) => {
  expect(read(request)).toMatch(/^400 /);
  expect(read(request)).toContain(named);
});

test("other methods are refused, and MediaWiki's tunnel gets its remedy", () => {
  expect(read(["GET /a", SITE, "Cache-Control: no-cache"])).toMatch(/^405 /);
  expect(read(["CONNECT www.example.com:443", SITE])).toMatch(/^405 .*\$wgInternalServer/);
});

test.each(["Origin: http://www.example.com", "Origin: null", "Sec-Fetch-Site: same-origin"])(
  "a request with %s comes from a web page",
  (header) => expect(read(["PURGE /a", SITE, header])).toMatch(/^403 /),
);

describe("the host", () => {
  test.each([
    "127.0.0.1:6081",
    "127.0.0.1",
    "10.0.0.7:8080",
    "[::1]",
    "localhost",
    "varnish",
    "cms.example.com:6081",
    "",
  ])("%j is no deployment's site, so the purge is refused instead of removing nothing", (host) =>
    expect(read(["PURGE /a", `Host: ${host}`])).toMatch(/^400 .*--site/),
  );

  test("is replaced by the given site, whichever the request names", () => {
    for (const host of [SITE, RELAY, "Host: origin.example.com", "Accept: */*"]) {
      expect(read(["PURGE /a", host], { given: ["shop.test"] })).toBe("url //shop.test/a");
    }
  });

  test("selects one of several sites, and an unknown one means all", () => {
    const sites = { given: ["a.test", "b.test"] };
    expect(read(["PURGE /x", "Host: B.test:80"], sites)).toBe("url //b.test/x");
    expect(read(["PURGE /x", RELAY], sites)).toBe("url //a.test/x; url //b.test/x");
  });

  test("of an absolute target overrides Host", () => {
    expect(read(["PURGE http://a.test?x", RELAY])).toBe("url //a.test/?x");
  });

  test("is joined by the front door in the local run", () => {
    const local = { api: "local", frontDoor: "127.0.0.1:8787" } as const;
    expect(read(["PURGE /a", RELAY], local)).toBe("url //127.0.0.1:8787/a");
    expect(read(["PURGE /a", "Host: 127.0.0.1:8787"], local)).toBe("url //127.0.0.1:8787/a");
    expect(read(["PURGE /a", SITE], local)).toBe("url //www.example.com/a; url //127.0.0.1:8787/a");
  });

  test("limits a purge of everything to the given sites", () => {
    expect(read(["PURGE /", "X-Magento-Tags-Pattern: .*"], { given: ["shop.test"] })).toBe("prefix //shop.test/");
  });
});
