// Settings of wrangler.toml that would break Meridian's guarantees are refused, each with advice.

import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import type { PlatformSettings } from "../../../../config/deployment/platform-settings.ts";
import { checkPlatform } from "../../../../control-plane/deploy/checks/platform-checks.ts";
import { readSettings } from "../../../../control-plane/deploy/wrangler/read-settings.node.ts";
import { validConfig } from "../../../config/schema/valid-config.ts";
import { temporaryFolder } from "../../../fixtures/scoped.node.ts";

const configOf = (origin: object = {}) =>
  validConfig({
    origins: { shop: { url: "https://shop.example.com", ...origin } },
    regions: { weur: {} },
    routes: [{ name: "all", origin: "shop" }],
  });
const pathsOf = (settings: PlatformSettings, origin?: object): string[] =>
  checkPlatform(settings, configOf(origin)).map(({ path }) => path);

describe("a deployment is refused", () => {
  test.each([
    [{ placement: { mode: "smart" } }, "wrangler.toml: placement"],
    [{ cache: { enabled: true } }, "wrangler.toml: cache.enabled"],
    [{ compatibility_flags: ["nodejs_compat", "global_fetch_strictly_public"] }, "wrangler.toml: compatibility_flags"],
  ] as const)("for %o", (settings, path) => {
    expect(pathsOf(settings)).toEqual([path]);
  });
});

test.each([
  ["2025-04-02", [], 0],
  ["2025-04-01", [], 1],
  ["2024-11-11", [], 1],
  ["2024-11-10", [], 2],
  ["2024-11-10", ["cache_option_enabled", "request_cf_overrides_cache_rules"], 0],
])("the date %s with the flags %j lacks %i things that bypass the platform's cache", (date, flags, lacking) => {
  expect(pathsOf({ compatibility_date: date, compatibility_flags: flags })).toHaveLength(lacking);
});

test("any maxConcurrent can be deployed, because shards keep to the connections that they have", () => {
  expect(pathsOf({}, { maxConcurrent: 256 })).toEqual([]);
});

test("bindings that the configuration names must exist, and have the route's rate", () => {
  const config = configOf();
  const [all] = config.routes;
  if (all === undefined) expect.unreachable();
  const rateLimit = { requests: 9, perSeconds: 60, binding: "LOGIN_RATE" };
  const requestLog = { to: { bucket: "LOGS" }, percent: 100, fields: ["path" as const] };
  const using = { ...config, telemetry: { requestLog }, routes: [{ ...all, actions: { rateLimit } }] };
  const bound = { r2_buckets: [{ binding: "LOGS" }], ratelimits: [{ name: "LOGIN_RATE" }] };
  expect(checkPlatform(bound, using)).toEqual([]);
  const rated = (limit: number, period: number) =>
    checkPlatform({ ...bound, ratelimits: [{ name: "LOGIN_RATE", simple: { limit, period } }] }, using);
  expect(rated(9, 60)).toEqual([]);
  expect(rated(9, 10)).toHaveLength(1);
  expect(rated(100, 60)).toMatchObject([
    { severity: "warning", detail: expect.stringContaining("allows 100 in 60 s") },
  ]);
  expect(checkPlatform({}, using).map(({ path }) => path)).toEqual([
    "telemetry.requestLog.to.bucket",
    "route all: actions.rateLimit.binding",
  ]);
});

test("a binding for an origin that does not exist is a warning", () => {
  const settings = {
    r2_buckets: [{ binding: "ORIGIN_SHOPS" }, { binding: "LOGS" }],
    services: [{ binding: "ORIGIN_SHOP" }],
  };
  expect(checkPlatform(settings, configOf())).toEqual([
    { severity: "warning", path: "wrangler.toml: binding ORIGIN_SHOPS", detail: expect.stringContaining("not used") },
  ]);
});

test("a secret that the configuration names need not be listed again", () => {
  const origin = { secretHeader: { name: "X-Key", secret: "SHOP_KEY" } };
  expect(pathsOf({ secrets: { required: ["CLUSTER_KEY"] } }, origin)).toEqual([]);
});

test("the project's own settings, other routes, and an origin with its own host name are accepted", () => {
  const routes = ["shop.example.com/*", { pattern: "www.example.com", custom_domain: true }];
  expect(pathsOf({ cache: { enabled: false }, compatibility_flags: ["nodejs_compat"], routes })).toEqual([]);
});

describe("Workers Cache is refused where it is in front of the default entrypoint", () => {
  const folder = temporaryFolder();
  const entry = (name: string, enabled: boolean): string =>
    `exports.${name} = { type = "worker", cache = { enabled = ${enabled} } }`;
  const [ALL, OWN] = ["wrangler.toml: cache.enabled", "wrangler.toml: exports.default.cache.enabled"];

  function refused(name: string, text: string, environment?: string): string[] {
    writeFileSync(join(folder, name), text);
    return pathsOf(readSettings(environment, join(folder, name))).filter((path) => path.includes("cache"));
  }

  test.each([
    [entry("default", true), "", [OWN], [OWN]],
    [`cache.enabled = false\n${entry("default", true)}`, "", [OWN], [OWN]],
    ["", entry("default", true), [], [OWN]],
    [entry("default", true), entry("default", false), [OWN], []],
    ["cache.enabled = true", "", [ALL], [ALL]],
    ['cache.enabled = true\nexports.default.type = "worker"', "", [ALL], [ALL]],
    [`cache.enabled = true\n${entry("default", false)}`, "", [], []],
    [`cache.enabled = true\n${entry("default", false)}`, entry("Images", true), [], [ALL]],
    [entry("Images", true), "", [], []],
  ])("with %j, and %j for staging", (top, staging, inMain, inStaging) => {
    const text = `name = "cdn"\n${top}\n[env.staging]\n${staging}\n`;
    expect([refused("wrangler.toml", text), refused("wrangler.toml", text, "staging")]).toEqual([inMain, inStaging]);
  });

  test("in JSON, too", () => {
    const settings = { name: "cdn", exports: { default: { type: "worker", cache: { enabled: true } } } };
    expect(refused("wrangler.jsonc", JSON.stringify(settings))).toEqual([OWN]);
  });
});

describe("a route with images", () => {
  const config = { ...configOf(), routes: configOf().routes.map((route) => ({ ...route, images: {} })) };

  test.for([
    ["wrangler.toml", "LINE"],
    ["wrangler.jsonc", '{ LINE "workers_dev": true }'],
  ])("is refused until %s has the line that is named", ([name, text]) => {
    const folder = temporaryFolder();
    const file = join(folder, name);
    const findings = checkPlatform({ file }, config);
    expect(findings).toMatchObject([{ severity: "error", path: "route all: images" }]);
    writeFileSync(file, text.replace("LINE", findings[0].remedy.lines[0]));
    expect(checkPlatform(readSettings(undefined, file), config)).toEqual([]);
  });

  test.for([
    [{ r2_buckets: [{ binding: "IMAGES" }], bound: ["IMAGES"] }, "Rename your binding IMAGES"],
    [{ images: { binding: "PICTURES" } }, "Rename your binding PICTURES"],
    [{ environment: "staging" }, "under [env.staging]"],
  ])("is refused with %j", ([settings, advice]) => {
    expect(checkPlatform(settings, config)[0].remedy.advice).toContain(advice);
  });
});
