// `meridian/test` as a team's tests use it, from the source. test/package/cache-tests.test.ts uses the installed package.

import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from "vitest";
import { type Cdn, startCdn } from "../../control-plane/testing/cdn.node.ts";
import { serve } from "../fixtures/scoped.node.ts";

const LONG = "A page that is long enough to be compressed. ".repeat(100);
let edition = 1;

const { url: origin } = await serve(async (request, response) => {
  const { method, url = "", headers } = request;
  const page = { "content-type": "text/html", "cache-control": "max-age=600", "surrogate-key": "pages" };
  if (method === "POST") {
    const cookie = `session=${new URLSearchParams(await text(request)).get("user")}; Path=/; HttpOnly; Secure; Max-Age=600`;
    response.writeHead(303, { location: "/account", "set-cookie": cookie }).end();
  } else if (url === "/account") response.writeHead(200, { "cache-control": "private" }).end(headers.cookie ?? "guest");
  else if (url === "/missing") response.writeHead(404, page).end();
  else if (url === "/behind")
    response.writeHead(200, { "cache-status": "other;hit", "cache-control": "no-store" }).end();
  else response.writeHead(200, page).end(url === "/long" ? LONG : `${url} ${edition}`);
});
let cdn: Cdn;
let toldToSite: Cdn["control"] | undefined;

beforeAll(async () => {
  const config = {
    origins: { site: { url: "https://origin.shop.example", shield: "weur" as const } },
    regions: { enam: {}, weur: {}, apac: {} },
    routes: [
      { name: "api", match: { hosts: ["api.shop.example"] }, origin: "site", ttl: { maxSeconds: 60 } },
      { name: "tls", match: { paths: ["/tls"] }, origin: "site", actions: { redirect: { https: true } } },
      { name: "live", match: { paths: ["/live"] }, origin: "site", mode: "bypass" as const },
      { name: "alike", match: { paths: ["/alike"] }, origin: "site", sameForAll: true },
      { name: "pages", origin: "site" },
    ],
  };
  const startSite = (control: Cdn["control"]): string => {
    toldToSite = control;
    return origin;
  };
  cdn = await startCdn({ config, origin: startSite, regions: ["weur", "apac"] });
});
afterAll(() => cdn?.stop());

test("the site was told the control API's address and token before the start", () => {
  expect(toldToSite).toEqual(cdn.control);
});

test("a page's second request is a hit, without any wait in the test", async () => {
  for (let page = 0; page < 10; page += 1) {
    const [first, second] = [await cdn.fetch(`/page/${page}`), await cdn.fetch(`/page/${page}`)];
    expect(first.cache).toMatchObject({ outcome: "miss", tier: "origin", reason: "new", region: "weur" });
    expect(second.cache).toMatchObject({ outcome: "hit", reason: undefined });
    expect(await second.text()).toBe(`/page/${page} 1`);
  }
});

test("with sameForAll, two members get a miss and a hit for one origin request", async () => {
  const visit = async (cookie: string) => (await cdn.fetch("/alike", { headers: { cookie } })).cache;
  expect(await visit("session=ann")).toMatchObject({ outcome: "miss", reason: "new" });
  expect(await visit("session=bob")).toMatchObject({ outcome: "hit" });
  expect(await cdn.originRequests("/alike")).toHaveLength(1);
});

test("a visitor from Japan gets what Europe has cached without the origin, until a purge of its path", async () => {
  await cdn.cached("/moved");
  const since = await cdn.mark();
  // On a busy machine the edge may repeat its request, and then the region's own shard responds.
  expect((await cdn.fetch("/moved", { from: "JP" })).cache).toMatchObject({ region: "apac" });
  expect(await cdn.originRequests("/moved", { since })).toEqual([]);
  edition = 2;
  expect(await cdn.purge({ urls: ["/moved"] })).toMatchObject({ state: "complete" });
  expect(await (await cdn.fetch("/moved", { from: "JP" })).text()).toBe("/moved 2");
});

test("the origin's requests are listed with their headers, including those in the background", async () => {
  await cdn.fetch("/listed?a=1", { headers: { cookie: "_ga=1" } });
  await cdn.fetch("/listed-too");
  const requests = await cdn.originRequests("/listed");
  expect(requests.map(({ origin, method, path, headers }) => [origin, method, path, headers.cookie])).toEqual([
    ["site", "GET", "/listed?a=1", "_ga=1"],
    ["site", "GET", "/listed?a=1", undefined],
  ]);
});

test("a mark leaves out the origin's earlier requests, including those in the background", async () => {
  await cdn.fetch("/marked?before");
  const since = await cdn.mark();
  await cdn.fetch("/marked?after");
  const after = [{ path: "/marked?after" }, { path: "/marked?after" }];
  expect(await cdn.originRequests({ since })).toMatchObject(after);
  expect(await cdn.originRequests("/marked", { since })).toMatchObject(after);
  await expect(cdn.originRequests(since as never)).rejects.toThrow("takes a mark as { since: mark }");
});

test("the site sees a URL's scheme, and each scheme has its own page", async () => {
  const since = await cdn.mark();
  await cdn.cached("https://www.shop.example/scheme");
  expect((await cdn.fetch("http://www.shop.example/scheme")).cache.outcome).toBe("miss");
  const schemes = (await cdn.originRequests({ since })).map(({ headers }) => headers["x-forwarded-proto"]);
  expect(schemes).toEqual(["https", "https", "http", "http"]);
});

test("a purge finds a page that was requested with the other scheme", async () => {
  const local = `${cdn.url.replace("http:", "https:")}/other`;
  const pages = ["https://a.shop.example/other", "http://b.shop.example/other", local];
  await Promise.all(pages.map(cdn.cached as (page: string) => Promise<Response>));
  await cdn.purge({ urls: ["http://a.shop.example/other", "https://b.shop.example/other", "/other"] });
  for (const page of pages) expect((await cdn.fetch(page)).cache.outcome, page).toBe("miss");
});

test("a path is purged on every host that the test has used", async () => {
  const visits = [["/b"], ["https://www.shop.example/b"], ["/b", { headers: { host: "de.shop.example" } }]] as const;
  for (const [url, init] of visits) await cdn.cached(url, init);
  await cdn.purge({ urls: "/b" });
  for (const [url, init] of visits) expect((await cdn.fetch(url, init)).cache.outcome).toBe("miss");
});

test("a public URL is redirected to https, and a path is not", async () => {
  const { status, headers } = await cdn.fetch("http://www.shop.example/tls?a");
  expect([status, headers.get("location")]).toEqual([301, "https://www.shop.example/tls?a"]);
  for (const url of ["https://www.shop.example/tls?a", "/tls"]) expect((await cdn.fetch(url)).status).toBe(200);
});

test("a visitor sends a Secure cookie back over https", async () => {
  const ada = cdn.visitor();
  await ada.fetch("https://www.shop.example/secure-login", { method: "POST", body: "user=ada" });
  expect(await (await ada.fetch("https://www.shop.example/account")).text()).toBe("session=ada");
});

test("each visitor keeps its own cookies, and redirects are not followed", async () => {
  const [ada, bob] = [cdn.visitor({ from: "JP" }), cdn.visitor()];
  expect((await ada.fetch("/login", { method: "POST", body: new URLSearchParams({ user: "ada" }) })).status).toBe(303);
  const pages = await Promise.all([ada, bob, cdn].map((visitor) => visitor.fetch("/account")));
  expect(await Promise.all(pages.map((page) => page.text()))).toEqual(["session=ada", "guest", "guest"]);
  expect(pages.map(({ cache }) => cache.region)).toEqual(["apac", "weur", "weur"]);
  expect(await cdn.originRequests("/login")).toMatchObject([{ method: "POST" }]);
});

test("the request after a POST from Japan finds the shield notified, and goes through it", async () => {
  await cdn.cached("/commented");
  await cdn.fetch("/commented", { method: "POST", body: "user=ada", from: "JP" });
  expect((await cdn.fetch("/commented")).cache).toMatchObject({ outcome: "miss", region: "weur" });
  expect((await cdn.fetch("/commented", { from: "JP" })).cache).toMatchObject({ tier: "shield", region: "apac" });
});

test("a URL selects the route of its host, and a purge of that URL finds it", async () => {
  const url = "https://api.shop.example/prices";
  expect((await cdn.cached(url)).cache.ttlSeconds).toBeLessThanOrEqual(60);
  await cdn.purge({ urls: url });
  expect((await cdn.fetch(url)).cache.outcome).toBe("miss");
});

test("a compressed body is decoded, and the response to HEAD has none", async () => {
  const response = await cdn.cached("/long");
  expect([response.headers.get("content-encoding"), await response.text()]).toEqual(["br", LONG]);
  expect((await cdn.fetch("/long", { method: "HEAD" })).body).toBeNull();
});

test("a cached error passes with a warning, unless the test names the status that it expects", async () => {
  const warn = vi.spyOn(console, "warn").mockImplementation(() => undefined);
  onTestFinished(() => warn.mockRestore());
  await cdn.cached("/found");
  await cdn.visitor().cached("/missing", { status: 404 });
  await expect(cdn.cached("/missing", { status: 200 })).rejects.toThrow("/missing is cached with status 404, not 200.");
  expect(warn.mock.calls).toEqual([]);
  expect((await cdn.cached("/missing")).status).toBe(404);
  expect(warn.mock.calls).toEqual([[expect.stringContaining("/missing is cached, but with status 404")]]);
});

test.each([
  ["/account", {}, /^\/account is not cached \(status 200, private\): \w/],
  [
    "/behind",
    {},
    /^\/behind is not cached \(status 200, no-store\): \w.*\n\/behind .*\n(?:.*\n)+ +Meridian-CDN-Cache-Control: /,
  ],
  ["/live", {}, /^\/live is not cached \(status 200, /],
  ["/page", { from: "Atlantis" }, /Meridian responds with 400 itself.*must be a country/s],
])("waiting for %s with %j to be cached fails with the reason", async (path, init, reason) => {
  await expect(cdn.cached(path, init)).rejects.toThrow(reason);
});

test.each([
  [{ region: ["weur"] }, "startCdn has no option region. It takes config, origin, regions, env."],
  [{ regions: ["europe"] }, 'regions is ["europe"], but must list some of '],
  [{ origin: "localhost:3000" }, 'origin is "localhost:3000", but must be scheme, host and port'],
  [{ origin: { shop: "localhost:3000" } }, 'origin is "localhost:3000", but must be scheme, host and port'],
  [{ origin: { shpo: "http://127.0.0.1:3000" } }, "origin names shpo, but the configuration has shop"],
  ["http://127.0.0.1:3000", 'startCdn takes an object such as { origin: "http://127.0.0.1:3000" }, not "http'],
  [{ origin: () => ({ port: 3000 }) }, "in origin, or a function that returns one, not { port: 3000 }."],
  [{ config: Promise.resolve({}) }, "in config, not a promise (is an await missing?)."],
  [{ config: { origins: {}, routes: 7 } }, "config is not a valid configuration:"],
])("%j is refused", async (options, message) => {
  await expect(startCdn(options as never)).rejects.toThrow(message);
});

test.each<[method: keyof Cdn, unknown[], string]>([
  ["fetch", [], 'cdn.fetch takes a path such as "/tea" or a URL such as "https://www.example.com/tea", not undefined.'],
  ["fetch", ["localhost:3000/tea"], 'not "localhost:3000/tea".'],
  ["fetch", [new Request("http://shop.example/")], "not an object of the class Request."],
  ["fetch", ["/", "JP"], 'cdn.fetch takes its options as an object such as { from: ... }, not "JP".'],
  ["fetch", ["/", { form: "JP" }], "cdn.fetch has no option form. Did you mean from?"],
  ["fetch", ["/", { body: "a" }], "cdn.fetch cannot request /: Request with GET/HEAD method cannot have body."],
  ["cached", [{ url: "/" }], "not { url: '/' }."],
  ["cached", ["/", { status: "200" }], 'cdn.cached takes a whole number from 200 to 599 in status, not "200".'],
  ["cached", ["/", 200], "cdn.cached takes its options as an object such as { from: ... }, not 200."],
  ["visitor", [{ from: { country: "JP" } }], "or \"latitude,longitude\" in from, not { country: 'JP' }."],
  ["originRequests", [/tea/], "not an object of the class RegExp."],
  ["originRequests", [{ since: 0 }], "takes the result of this CDN's `await cdn.mark()` in since, not 0."],
  ["advance", ["1h"], 'cdn.advance takes a number of seconds that is not negative, such as 3600, not "1h".'],
  ["advance", [Number.NaN], "not NaN."],
  ["advance", [-1], "not -1."],
  ["advance", [1e12], "more than 100 years ahead"],
  ["chaos", [], 'cdn.chaos takes a fault such as "origin-down" or "kill:weur", not undefined.'],
  ["chaos", ["kill"], 'cdn.chaos: "kill" must have the form kill:REGION.'],
  ["chaos", ["kill:enam"], '"enam" is not a region of this run (weur, apac).'],
  ["chaos", ["origin-dwon"], 'there is no fault "origin-dwon". The faults for tests are kill:REGION, slow:'],
  ...["freeze:weur", "isolate:weur", "cut:weur:apac", "origin-silent"].map((fault): ["chaos", string[], string] => [
    "chaos",
    [fault],
    `only a timeout would reveal "${fault}", and a CDN for tests waits however long a response takes. The faults for`,
  ]),
])("%s refuses %j", async (method, given, message) => {
  await expect(async () => Reflect.apply(cdn[method] as () => unknown, cdn, given)).rejects.toThrow(message);
});

test("an unknown option is ignored with a warning, and coordinates may be an array", async () => {
  const warn = vi.spyOn(console, "warn").mockImplementation(() => undefined);
  onTestFinished(() => warn.mockRestore());
  const row = { from: [35.7, 139.7], expected: "apac", redirect: "manual" };
  expect((await cdn.fetch("/found", row as never)).cache.region).toBe(row.expected);
  expect(warn.mock.calls).toEqual([[expect.stringContaining("cdn.fetch ignores the option expected. It takes from,")]]);
});

describe("in an outage", () => {
  test("the origin is down until the first call of end, and a second call ends no later outage", async () => {
    const first = await cdn.chaos("origin-down");
    await expect(cdn.chaos("origin-slow:10")).rejects.toThrow('the same link or process as "origin-down"');
    await first.end();
    {
      await using _second = await cdn.chaos("origin-down");
      await first.end();
      expect((await cdn.fetch("/live")).status).toBe(502);
    }
    expect((await cdn.fetch("/live")).status).toBe(200);
  });

  test("one of two regions serves alone but takes no purge, and the other serves again at the end", async () => {
    const outage = await cdn.chaos("kill:weur");
    expect((await cdn.cached("/alone", { from: "DE" })).cache.region).toBe("apac");
    expect(await cdn.originRequests("/alone")).toHaveLength(2);
    await expect(cdn.purge({ urls: "/alone" })).rejects.toThrow(
      "End the outage first, or start the CDN with 3 regions.",
    );
    const headers = { authorization: `Bearer ${cdn.control.token}`, "content-type": "application/json" };
    const changes = Object.entries({ purges: { tags: ["tea"] }, tokens: { name: "ci", scopes: ["purge"] } });
    const responses = changes.map(([path, body]) =>
      fetch(`${cdn.control.api}/v1/${path}`, { method: "POST", headers, body: JSON.stringify(body) }),
    );
    expect((await Promise.all(responses)).map(({ status }) => status)).toEqual([503, 503]);
    await outage.end();
    expect((await cdn.fetch("/alone", { from: "DE" })).cache.region).toBe("weur");
  });
});

test("a visitor's cookie lasts for its lifetime, counted from its login", async () => {
  const ada = cdn.visitor();
  const account = async (): Promise<string> => (await ada.fetch("/account")).text();
  await cdn.advance(3_600);
  await ada.fetch("/late-login", { method: "POST", body: "user=ada" });
  await cdn.advance(599);
  expect(await account()).toBe("session=ada");
  await cdn.advance(1);
  expect(await account()).toBe("guest");
});

describe("beside another CDN, in a process of its own", () => {
  const API = new URL("../../control-plane/testing/cdn.node.ts", import.meta.url).href;

  test.each([
    ["is killed", 'process.kill(process.pid, "SIGKILL")', null],
    ["ends without stopping it", "", 0],
  ])("nothing is left of a CDN whose test %s", async (_how, end, code) => {
    const folder = mkdtempSync(join(tmpdir(), "meridian-api-"));
    const script = `const cdn = await (await import("${API}")).startCdn({ origin: "${origin}", regions: ["weur"] });
      console.log(cdn.url, (await cdn.fetch("/long")).cache.outcome); ${end}`;
    const env = { ...process.env, TMPDIR: folder };
    const child = spawn(process.execPath, ["--input-type=module", "-e", script], { env, detached: true });
    const [said, [ended]] = await Promise.all([text(child.stdout), once(child, "exit")]);
    expect([said.trim().split(" ")[1], ended]).toEqual(["miss", code]);
    expect(said).not.toContain(cdn.url);
    const group = () => execFileSync("ps", ["-eo", "pgid=,stat="], { encoding: "utf8" });
    await expect.poll(group).not.toMatch(new RegExp(`^ *${child.pid} +[^Z ]`, "m"));
    expect(readdirSync(folder).filter((name) => existsSync(join(folder, name, "token")))).toEqual([]);
    rmSync(folder, { recursive: true });
  });
});

test("a CDN stops during an outage, and then says so", async () => {
  const outage = await cdn.chaos("kill:apac");
  await cdn[Symbol.asyncDispose]();
  await outage.end();
  await expect(cdn.fetch("/")).rejects.toThrow("The CDN has been stopped.");
});
