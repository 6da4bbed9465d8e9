// The guides' configurations, each as its page has it, in one running CDN: every one gets a host and a site of its own.
// The requests show what the page promises. test/sites runs the recipes with their real programs.

import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import type { IncomingMessage, ServerResponse } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { runInNewContext } from "node:vm";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import type { ConfigInput } from "../../config/schema/schema.ts";
import { validate } from "../../config/schema/validate.ts";
import { checkDeployment } from "../../control-plane/deploy/checks/deploy-checks.ts";
import { cacheStatusOf, HIT, type Running, startCdn } from "../fixtures/cluster.node.ts";
import { serve } from "../fixtures/scoped.node.ts";
import { readPages } from "../manual/whole-configurations.ts";
import { staticSiteConfiguration } from "../sites/recipes.node.ts";
import { ROOT } from "../tidy/source-tree.ts";

interface Guide {
  /** The heading above the configuration, which is also its host: `nginx.test`. */
  readonly name: string;
  readonly code: string;
  readonly config: ConfigInput;
}

const PAGES = ["docs/reference/migration.md", "docs/reference/recipes.md"];
const pages = readPages().filter(({ path }) => PAGES.includes(path));
const sections = pages.flatMap(({ text }) => text.split(/^## /m).slice(1));
const ofReference: readonly Guide[] = sections.flatMap((section) => {
  const code = /^```ts\n(?:\/\/ .*\n)?(import [\s\S]*?)^```/m.exec(section)?.[1];
  if (code === undefined) return [];
  const name = (section.split("\n")[0] ?? "").toLowerCase().replaceAll(/[^a-z]+/g, "-");
  const literal = code.replace(/^import .*\n/m, "").replace("export default defineConfig", "");
  return [{ name, code, config: JSON.parse(JSON.stringify(runInNewContext(literal))) as ConfigInput }];
});

const staticSite = staticSiteConfiguration("https://origin.example.com").replace(/^export default |;$/g, "");
const guides: readonly Guide[] = [
  ...ofReference,
  {
    name: "a-static-site",
    code: `import { defineConfig } from "meridian";\nexport default defineConfig(${staticSite});`,
    config: JSON.parse(staticSite) as ConfigInput,
  },
];

test("every guide has a configuration that can be deployed", () => {
  expect(guides.map(({ name }) => name)).toEqual([
    ...["cloudflare-s-rules", "fastly", "varnish", "nginx"],
    ...["wordpress", "ghost", "images", "an-api", "graphql", "a-search-api", "a-static-site"],
  ]);
  for (const { config } of guides) {
    const checked = validate(config);
    if (checked.kind === "invalid") throw new Error(JSON.stringify(checked.errors));
    expect(checkDeployment(checked.config).filter(({ severity }) => severity !== "warning")).toEqual([]);
  }
});

test("every configuration has the right types", () => {
  const folder = mkdtempSync(join(tmpdir(), "meridian-guides-"));
  for (const { name, code } of guides) {
    writeFileSync(join(folder, `${name}.ts`), code);
  }
  const settings = { extends: `${ROOT}tsconfig.json`, files: guides.map(({ name }) => `${name}.ts`) };
  const universal = `${ROOT}config/typescript/universal.d.ts`;
  writeFileSync(join(folder, "tsconfig.json"), JSON.stringify({ ...settings, files: [universal, ...settings.files] }));
  const { stdout } = spawnSync(process.execPath, [`${ROOT}node_modules/typescript/bin/tsc`, "-p", folder], {
    encoding: "utf8",
  });
  rmSync(folder, { recursive: true, force: true });
  expect(stdout).toBe("");
});

let cdn: Running;
/** A site whose responses depend on the path and on nothing else that a test has not given it. */
const site = await serve((request: IncomingMessage, response: ServerResponse) => {
  const { pathname, searchParams } = new URL(request.url ?? "/", "http://site.test");
  const headers: Record<string, string> = { "x-powered-by": "site", "surrogate-key": "product-7" };
  if (pathname.endsWith(".jpg")) headers.vary = "Accept";
  const accept = headers.vary && request.headers.accept;
  if (pathname !== "/silent") headers["cache-control"] = "public, max-age=60";
  const body = JSON.stringify([request.method, request.url, accept, request.headers["x-site"]]);
  response.writeHead(pathname === "/missing" ? 404 : Number(searchParams.get("status") ?? 200), headers).end(body);
});

beforeAll(async () => {
  const routes = guides.flatMap(({ name, config }, index) =>
    config.routes.map((route) => ({
      ...route,
      actions: { ...config.actions, ...route.actions },
      name: `${route.name}-${index}`,
      origin: "site",
      match: { ...route.match, hosts: [`${name}.test`] },
    })),
  );
  cdn = await startCdn({
    input: {
      origins: { site: { url: site.url } },
      regions: { weur: {} },
      routes: [...routes, { name: "rest", origin: "site" }],
    },
  });
});
afterAll(() => cdn?.end());

const visit = (name: string, path: string, headers: Record<string, string> = {}, method: "GET" | "POST" = "GET") =>
  cdn.prime(path, undefined, { method, headers: { host: `${name}.test`, ...headers } });
/** Whether the second of two requests is served from the cache. */
async function isShared(
  name: string,
  first: string,
  second: string,
  headers: Record<string, string> = {},
): Promise<boolean> {
  await visit(name, first);
  return HIT.test(cacheStatusOf(await visit(name, second, headers)));
}

describe("a configuration stores and shares what its page says", () => {
  test.each<[guide: string, first: string, second: string, headers: Record<string, string>, shared: boolean]>([
    ["cloudflare-s-rules", "/silent", "/silent?utm_source=x", {}, true],
    ["cloudflare-s-rules", "/b", "/b", { cookie: "session=1" }, false],
    [
      "cloudflare-s-rules",
      "/c",
      "/c",
      { "user-agent": "Mozilla/5.0 (Android) Mobile", "sec-ch-ua-mobile": "?1" },
      false,
    ],
    ["cloudflare-s-rules", "/missing", "/missing", {}, true],
    ["cloudflare-s-rules", "/account/a", "/account/a", {}, false],
    ["fastly", "/silent?sort=a&page=1", "/silent?page=1&other=2&sort=a", {}, true],
    ["fastly", "/silent?page=1", "/silent?page=2", {}, false],
    ["varnish", "/silent", "/silent", { cookie: "a=1" }, true],
    ["varnish", "/a", "/a", { "x-currency": "EUR" }, false],
    ["varnish", "/admin/a", "/admin/a", {}, false],
    ["nginx", "/silent?v=1", "/silent?v=1&w=2", {}, true],
    ["nginx", "/a", "/a", { cookie: "session=1" }, false],
    ["nginx", "/api/a", "/api/a", {}, false],
    ["wordpress", "/b", "/b?utm_source=x", {}, true],
    ["wordpress", "/silent", "/silent", {}, false],
    ["wordpress", "/a", "/a", { cookie: "wordpress_logged_in_1=a" }, false],
    ["wordpress", "/wp-json/a", "/wp-json/a", {}, false],
    ["a-static-site", "/assets/a.js", "/assets/a.js", { cookie: "session=1" }, true],
    ["a-static-site", "/a", "/a", { cookie: "session=1" }, false],
    ["images", "/a.jpg?w=1&q=2", "/a.jpg?q=2&x=3&w=1", {}, true],
    ["images", "/a.jpg?w=1", "/a.jpg?w=1", { accept: "image/avif" }, false],
    ["images", "/a.jpg?w=1", "/a.jpg?w=2", {}, false],
    ["an-api", "/a?b=2", "/a?b=2", {}, true],
    ["an-api", "/silent", "/silent", {}, false],
    ["an-api", "/me/a", "/me/a", { authorization: "Bearer a" }, false],
  ])("%s: after %s, %s with %j is from the cache: %s", async (guide, first, second, headers, shared) => {
    expect(await isShared(guide, first, second, headers)).toBe(shared);
  });
});

test.each([
  ["graphql", "/graphql", '{"query":"{ a }"}', true],
  ["graphql", "/graphql", '{"query":"mutation { a }"}', false],
  ["a-search-api", "/search", '{"q":"red"}', true],
  ["a-search-api", "/other", "{}", false],
])("%s: the second POST to %s of %s is from the cache: %s", async (guide, path, body, shared) => {
  const headers = { host: `${guide}.test`, "content-type": "application/json" };
  const post = () => cdn.prime(path, undefined, { method: "POST", headers, body });
  await post();
  expect(HIT.test(cacheStatusOf(await post()))).toBe(shared);
});

test.each([
  ["accept", "application/graphql-response+json"],
  ["content-type", "application/json"],
  ["apollo-require-preflight", "true"],
  ["x-apollo-operation-name", "A"],
])("graphql: %s selects the response to a GET", async (name, value) => {
  const path = `/graphql?query=${name}`;
  expect(await isShared("graphql", path, path, { [name]: value })).toBe(false);
});

test("an API's clients share a stored response once the origin has given the same one to three tokens", async () => {
  const shared: boolean[] = [];
  for (const token of "abcd") shared.push(await isShared("an-api", "/a", "/a", { authorization: `Bearer ${token}` }));
  expect(shared).toEqual([false, false, false, true]);
});

describe("a configuration changes what its page says", () => {
  test.each(["cloudflare-s-rules", "nginx"])("%s redirects old paths", async (guide) => {
    const { status, headers } = await visit(guide, "/old/a");
    expect([status, new URL(String(headers.location), "http://h").pathname]).toEqual([301, "/new/a"]);
  });

  test("headers of requests and responses are set and removed", async () => {
    const { headers } = await visit("cloudflare-s-rules", "/a");
    expect([headers["x-frame-options"], headers["x-powered-by"]]).toEqual(["DENY", undefined]);
    expect((await visit("fastly", "/a")).text).toContain('"shop"');
    expect((await visit("cloudflare-s-rules", "/a", { cookie: "beta=1" })).text).toContain('"beta"');
    expect((await visit("a-static-site", "/assets/a.js")).headers.age).toBe("0");
    expect(
      (await visit("images", "/a.jpg", { origin: "https://a.example" })).headers["access-control-allow-origin"],
    ).toBe("*");
  });

  test("nginx shows its own page for a missing one", async () => {
    expect(await visit("nginx", "/missing", { accept: "text/html" })).toMatchObject({
      status: 404,
      text: "<h1>Not found</h1>",
    });
  });

  test("an API's writes reach it", async () => {
    expect((await visit("an-api", "/a", {}, "POST")).text).toContain('"POST"');
  });
});
