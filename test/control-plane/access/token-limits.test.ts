// What limited tokens may purge, against URLs that are spelled to leave their limits, and which tokens they may create.

import { describe, expect, test } from "vitest";
import { sha256 } from "../../../config/runtime/digest.worker.ts";
import type { TokenRecord } from "../../../control-plane/access/access.ts";
import { mayPurge, mayRead, rightsBeyond } from "../../../control-plane/access/token-limits.ts";
import { SCOPE_DEPTH } from "../../../control-plane/purge/purge-target.ts";
import { parsePrefixScope, parseUrlScope } from "../../../control-plane/purge/scope.ts";
import { Deployment, TOKENS } from "../api/deployment.ts";

const record = (limits: Partial<TokenRecord>): TokenRecord => ({ name: "t", sha256: "", scopes: ["purge"], ...limits });
const newsOnly = record({ prefixes: ["https://a.example/news"] });

describe("a token limited to https://a.example/news", () => {
  test.each([
    ["https://a.example/news", true],
    ["https://a.example/news/1", true],
    ["https://a.example/news?page=2", true],
    ["https://A.example:443/news/1", true],
    ["https://a.example/x/../news/1", true],
    ["https://a.example/%6Eews/1", true],
    ["https://a.example/newsletter", false],
    ["https://a.example/", false],
    ["https://a.example/news/../private", false],
    ["https://a.example/news/%2e%2e/private", false],
    ["https://a.example/news/..%2Fprivate", false],
    ["https://a.example/news/..%5cprivate", false],
    ["https://a.example/news%2F..%2Fprivate", false],
    // Here the dots remove the empty segment (RFC 3986 section 5.2.4).
    ["https://a.example/news//..//private", true],
    ["https://a.example/News/1", false],
    ["https://a.example.evil.example/news", false],
    ["https://evil.example/https://a.example/news", false],
    ["http://a.example/news", false],
    ["//a.example/news", false],
    ["https://a.example:8443/news", false],
  ])("for the URL %s: %s", (url, allowed) => {
    const parsed = parseUrlScope(url);
    if (parsed.kind === "invalid") throw new Error(parsed.detail);
    expect(mayPurge(newsOnly, parsed.scope)).toBe(allowed);
    const prefix = url.includes("?") ? undefined : parsePrefixScope(url);
    if (prefix?.kind === "scope") expect(mayPurge(newsOnly, prefix.scope)).toBe(allowed);
    if (!url.startsWith("//")) expect(mayRead(newsOnly, url)).toBe(allowed);
  });

  test("cannot purge its host, a tag or everything", () => {
    expect(mayPurge(newsOnly, { kind: "host", host: "a.example" })).toBe(false);
    expect(mayPurge(newsOnly, { kind: "tag", tag: "news" })).toBe(false);
    expect(mayPurge(newsOnly, { kind: "everything" })).toBe(false);
  });

  test("sees nothing under a text that is no URL", () => {
    for (const text of ["", "news", "https://", "ftp://a.example/news"]) expect(mayRead(newsOnly, text)).toBe(false);
  });
});

test("a prefix that purge sets cut is checked against what it then covers", () => {
  const deep = `https://a.example/${"d/".repeat(SCOPE_DEPTH + 1)}`;
  expect(mayPurge(record({ prefixes: [deep] }), { kind: "prefix", prefix: `${deep}x` })).toBe(false);
  expect(mayPurge(record({ prefixes: ["https://a.example/d"] }), { kind: "prefix", prefix: `${deep}x` })).toBe(true);
});

test("a token limited to tags purges these in any case, and no URL", () => {
  const tagged = record({ tags: ["Home", "shop-*"] });
  const tags = ["home", "homepage", "shop-", "shop-7", "shop", "Shop-7", "ashop-7"];
  expect(tags.filter((tag) => mayPurge(tagged, { kind: "tag", tag }))).toEqual(["home", "shop-", "shop-7", "Shop-7"]);
  expect(mayPurge(tagged, { kind: "url", url: "https://a.example/" })).toBe(false);
});

describe("a token may create another", () => {
  const shop = record({ scopes: ["tokens", "purge"], hosts: ["*.shop.example"], tags: ["shop-*"] });
  test.each<[string, Partial<TokenRecord>, boolean]>([
    ["with the same rights", { hosts: ["*.shop.example"], tags: ["shop-*"] }, true],
    ["with fewer hosts", { hosts: ["www.shop.example"] }, true],
    ["with a prefix on its hosts", { prefixes: ["https://www.shop.example/a"] }, true],
    ["with fewer tags", { tags: ["shop-a*", "shop-7"] }, true],
    ["without limits", {}, false],
    ["with another host", { hosts: ["www.shop.example", "bank.example"] }, false],
    ["with the host above its subdomains", { hosts: ["shop.example"] }, false],
    ["with more tags", { tags: ["sho*"] }, false],
    ["with every tag", { tags: ["*"] }, false],
    ["with a prefix elsewhere", { prefixes: ["https://bank.example/a"] }, false],
    ["with another scope", { scopes: ["read"], hosts: ["www.shop.example"] }, false],
    ["that is an admin", { scopes: ["admin"], hosts: ["www.shop.example"] }, false],
  ])("%s: %#", (_, changes, allowed) => {
    expect(rightsBeyond(shop, record(changes)).length === 0).toBe(allowed);
  });

  test("with any scope, as an admin without limits", () => {
    const admin = record({ scopes: ["admin"] });
    expect(rightsBeyond(admin, record({ scopes: ["admin"] }))).toEqual([]);
    expect(rightsBeyond(admin, shop)).toEqual([]);
  });
});

test("a token limited to prefixes or tags sees no other site's requests, routes or tags", async () => {
  const limited = {
    name: "t",
    sha256: await sha256(TOKENS.read),
    scopes: ["read"],
    prefixes: ["https://a.example/news"],
  } as const;
  const world = await Deployment.start({ tokens: [limited] });
  const counts = { requests: 3, causes: { new: 3 }, before: 0 };
  const urls = { "https://a.example/news/1": counts, "https://a.example/private": counts };
  world.measure("weur", {}, { urls, missed: urls, tags: { secret: counts }, routes: { all: counts } });
  const tops = (await (await world.request("/v1/top", { as: "read" })).json()) as Record<string, { name: string }[]>;
  expect(tops.urls?.map(({ name }) => name)).toEqual(["https://a.example/news/1"]);
  expect([tops.tags, tops.routes]).toEqual([[], []]);
  expect((await world.request("/v1/tail", { as: "read" })).status).toBe(403);
  expect((await world.request("/v1/tail?host=a.example", { as: "read" })).status).toBe(403);
});
