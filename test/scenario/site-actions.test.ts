// Actions beside `routes` in a running CDN, as visitors meet them: from the start, and after the commands that change
// the configuration. The tests follow each other.

import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import projectConfig from "../../config/example.config.ts";
import { defineConfig } from "../../config/schema/schema.ts";
import { register as registerConfig } from "../../control-plane/cli/commands/config.node.ts";
import { register as registerExplain } from "../../control-plane/cli/commands/explain.node.ts";
import { type Cdn, startCdn } from "../../control-plane/testing/cdn.node.ts";
import { type CommandRun, runCommand } from "../control-plane/cli/run-command.ts";

const WWW = "https://www.tea.example";
const guard = (name: string, path: string, actions: object) => ({
  name,
  match: { paths: [path] },
  origin: "shop",
  actions,
});
const GUARD = { access: { allow: { countries: ["DE", "FR"], addresses: ["203.0.113.0/24"] } } };
const config = defineConfig({
  origins: { shop: { url: projectConfig.origins.shop?.url ?? "" } },
  regions: { weur: {} },
  actions: {
    ...GUARD,
    redirect: { hosts: { from: ["tea.example"], to: "www.tea.example" } },
    response: { set: { "X-Frame-Options": "DENY" } },
  },
  routes: [
    {
      name: "both",
      match: { paths: ["/products/1"] },
      origin: "shop",
      actions: { access: { allow: { countries: ["FR", "US"] } } },
    },
    { name: "open", match: { paths: ["/products/2"] }, origin: "shop", actions: { access: false } },
    guard("office", "/products/5/*", { access: { allow: { addresses: ["203.0.113.0/24"] } } }),
    guard("rate", "/products/6", { rateLimit: { requests: 1, perSeconds: 86_400 } }),
    guard("token", "/products/7/", { jwt: { issuer: "i", audience: "a", keys: "https://login.example/keys" } }),
    guard("link", "/products/8", { signed: { keys: { k: "URL_KEY" } } }),
    { name: "all", match: { hosts: ["www.tea.example"] }, origin: "shop" },
  ],
});

const folder = mkdtempSync(join(tmpdir(), "meridian-site-actions-"));
let cdn: Cdn;
/** The origins as the run has them. */
let origins: object;

beforeAll(async () => {
  cdn = await startCdn({ config, env: { URL_KEY: "a-secret-that-signs-the-links-of-this-test" } });
  const headers = { authorization: `Bearer ${cdn.control.token}` };
  ({ origins } = (await (await fetch(`${cdn.control.api}/v1/config/versions/0`, { headers })).json()) as {
    origins: object;
  });
});
afterAll(async () => {
  await cdn?.stop();
  rmSync(folder, { recursive: true, force: true });
});

const run = (register: typeof registerConfig, ...args: string[]): Promise<CommandRun> =>
  runCommand(register, args, { environment: { MERIDIAN_API: cdn.control.api, MERIDIAN_TOKEN: cdn.control.token } });

function tryToApply(settings: object): Promise<CommandRun> {
  const file = join(mkdtempSync(join(folder, "file-")), "settings.json");
  writeFileSync(file, JSON.stringify({ ...settings, origins }));
  return run(registerConfig, "config", "apply", file, "--canary", "none");
}

async function apply(settings: object): Promise<void> {
  const { exit, out, err } = await tryToApply(settings);
  expect(exit ?? 0, out + err).toBe(0);
}

const statusOf = async (path: string, from = "DE"): Promise<number> => (await cdn.fetch(WWW + path, { from })).status;
const ADDED = { name: "added", match: { hosts: ["www.tea.example"], paths: ["/products/3"] }, origin: "shop" };

test("a visitor must pass the site's guard and the route's, unless the route switches the site's off", async () => {
  const statuses = (path: string) => Promise.all(["DE", "FR", "US"].map((from) => statusOf(path, from)));
  expect(await statuses("/")).toEqual([200, 200, 403]);
  expect(await statuses("/products/1")).toEqual([403, 200, 403]);
  expect(await statuses("/products/2")).toEqual([200, 200, 200]);
});

test("every kind of guard holds with and without a final slash, as an explanation predicts", async () => {
  expect([await statusOf("/products/5", "203.0.113.9"), await statusOf("/products/5")]).toEqual([200, 403]);
  expect([await statusOf("/products/6"), await statusOf("/products/6/")]).toEqual([200, 429]);
  expect([await statusOf("/products/7"), await statusOf("/products/8/")]).toEqual([401, 403]);
  const { out } = await run(registerExplain, "explain", `${WWW}/products/5`, "--from", "DE");
  expect(out).toMatch(/responds with 403.*route +all\n.*guards +also those of the route office/s);
});

test("the bare host is redirected, although no route matches it", async () => {
  const { status, headers } = await cdn.fetch("https://tea.example/a?b", { from: "DE" });
  expect([status, headers.get("location")]).toEqual([301, `${WWW}/a?b`]);
});

test("the site's header is on Meridian's own redirects and errors, also without a route", async () => {
  const urls = ["https://tea.example/", `${WWW}/products/1`, "https://other.example/"];
  const responses = await Promise.all(urls.map((url) => cdn.fetch(url, { from: "DE" })));
  const seen = responses.map(({ status, headers }) => `${status} ${headers.get("x-frame-options")}`);
  expect(seen).toEqual(["301 DENY", "403 DENY", "404 DENY"]);
});

test("an explanation says where each action comes from", async () => {
  const { out } = await run(registerExplain, "explain", `${WWW}/products/2`);
  expect(out).toMatch(/actions +from the site: redirect, response\n +actions +switched off by the route: access\n/);
  const json = await run(registerExplain, "explain", `${WWW}/products/1`, "--json");
  expect(JSON.parse(json.out).actions).toEqual({
    site: ["access", "redirect", "response"],
    route: ["access"],
    off: [],
  });
});

test("routes that are applied alone get the site's actions, from a file and from a script", async () => {
  const markedWith = (mark: string) => [
    { ...ADDED, actions: { response: { set: { "X-Mark": mark } } } },
    ...config.routes,
  ];
  const seen = async (from: string): Promise<string> => {
    const { status, headers } = await cdn.fetch(`${WWW}/products/3`, { from });
    return `${status} ${headers.get("x-mark")} ${headers.get("x-frame-options")}`;
  };
  await apply({ routes: markedWith("file") });
  expect([await seen("DE"), await statusOf("/products/3", "US")]).toEqual(["200 file DENY", 403]);
  const headers = { authorization: `Bearer ${cdn.control.token}`, "content-type": "application/json" };
  const body = JSON.stringify({ origins, routes: markedWith("script"), canary: "none" });
  expect((await fetch(`${cdn.control.api}/v1/config/versions`, { method: "POST", headers, body })).status).toBe(202);
  await expect.poll(() => seen("DE")).toBe("200 script DENY");
  expect(await statusOf("/products/3", "US")).toBe(403);
});

test("a whole configuration without the site's guard is refused, and the site stays closed", async () => {
  const routes = config.routes.filter(({ name }) => name !== "open");
  const { exit, out, err } = await tryToApply({ ...config, routes, actions: undefined });
  expect(exit).toBeGreaterThan(0);
  expect(out + err).toMatch(/access.*deploy/s);
  expect(await statusOf("/", "US")).toBe(403);
});

test("a whole configuration without the site's other actions removes them, and a rollback brings them back", async () => {
  const header = async () => (await cdn.fetch(`${WWW}/`, { from: "DE" })).headers.get("x-frame-options");
  await apply({ ...config, actions: GUARD });
  expect(await header()).toBeNull();
  await run(registerConfig, "config", "rollback", "0");
  expect(await header()).toBe("DENY");
});

test("the site's rate limit counts the requests of all routes, also of one with a higher limit of its own", async () => {
  const rate = (requests: number) => ({ rateLimit: { requests, perSeconds: 86_400 } });
  await apply({ actions: { ...GUARD, ...rate(2) }, routes: [{ ...ADDED, actions: rate(100) }, ...config.routes] });
  expect([await statusOf("/"), await statusOf("/products/3"), await statusOf("/products/3")]).toEqual([200, 200, 429]);
});

test("the site has one waiting room, whose pass holds on every route", async () => {
  await apply({ actions: { ...GUARD, waitingRoom: { visitorsPerMinute: 1 } }, routes: [ADDED, ...config.routes] });
  const inside = cdn.visitor();
  expect((await inside.fetch(`${WWW}/`, { from: "DE" })).status).toBe(200);
  expect(await statusOf("/products/3")).toBe(503);
  expect((await inside.fetch(`${WWW}/products/3`, { from: "DE" })).status).toBe(200);
});
