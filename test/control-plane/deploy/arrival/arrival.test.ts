// Whether a host reaches a deployment, from its responses and under a clock that only pauses advance.

import { createServer } from "node:http";
import { afterEach, expect, test, vi } from "vitest";
import type { AccountHosts } from "../../../../control-plane/deploy/account/attachments.ts";
import { arrivalPorts } from "../../../../control-plane/deploy/arrival/arrival.node.ts";
import {
  PROPAGATION_MILLIS,
  PROPAGATION_PAUSE_MILLIS,
  targetsOf,
  verdictOn,
} from "../../../../control-plane/deploy/arrival/arrival.ts";
import { type HostResponse, whyBroken } from "../../../../control-plane/deploy/arrival/first-page.ts";
import { connectionError } from "../../../../control-plane/site/connection-errors.ts";
import { serve } from "../../../fixtures/scoped.node.ts";

afterEach(() => vi.unstubAllEnvs());

const failure = (code: string): HostResponse => ({ code, error: connectionError(code, code) });
const proxied = (status: number, headers: object = {}): HostResponse => ({
  status,
  headers: { "cf-ray": "1", ...headers },
});
const SAME = proxied(409, { "meridian-deployment": "same" });
const OTHER = proxied(409, { "meridian-deployment": "other" });
const HOST = "www.example.com";

/**
 * `responses` are the responses to the check, of which the last is repeated. `page` is the response to other requests.
 */
async function outcome(
  responses: HostResponse[],
  account: Partial<AccountHosts> = {},
  page = proxied(200),
  plain = page,
) {
  let waited = 0;
  const [target = expect.unreachable()] = targetsOf([{ pattern: `${HOST}/*`, kind: "route" }], [], undefined);
  const hosts = { attachments: [], zones: [], records: [], lookedUp: [], gaps: [], ...account };
  const next = (): HostResponse => (responses.length > 1 ? responses.shift() : responses[0]) ?? expect.unreachable();
  const verdict = await verdictOn(
    target,
    { worker: "cdn", version: "v", hosts },
    {
      fetchHost: async (url, headers) =>
        headers["meridian-deployment"] === "v" ? next() : url.startsWith("http:") ? plain : page,
      now: () => waited,
      pause: async (time) => {
        waited += time;
      },
    },
  );
  const detail = verdict.kind === "reached" ? verdict.warning : verdict.cause;
  return { said: detail === undefined ? verdict.kind : `${verdict.kind}: ${detail}`, waited };
}

const rival = { kind: "route", pattern: "*.example.com/*", worker: "blog", resource: "/" } as const;

test.each<[RegExp, HostResponse, Partial<AccountHosts>]>([
  [/^wrong: it has no DNS record/, failure("ENOTFOUND"), {}],
  [/^unverified: .*does not find/, failure("ENOTFOUND"), { records: [{ name: HOST, isProxied: true }] }],
  [/^wrong: .*not proxied/, { status: 200, headers: {} }, {}],
  [/^wrong: .*not proxied/, failure("ETIMEDOUT"), { records: [{ name: HOST, isProxied: false }] }],
  [/^wrong: the zone example.com is paused/, SAME, { zones: [{ name: "example.com", isActive: false }] }],
  [/^wrong: its certificate is not ready/, failure("ERR_SSL_SSL/TLS_ALERT_HANDSHAKE_FAILURE"), {}],
  [/^wrong: another Worker.*\(blog\)/, proxied(200), { attachments: [rival] }],
  [/^wrong: Cloudflare responds with 200/, proxied(200), { attachments: [{ ...rival, pattern: `${HOST}/blog/*` }] }],
  [/^wrong: another version/, OTHER, {}],
  [/^wrong: another version/, proxied(200, { "meridian-request-id": "1" }), {}],
  [/^unverified: .*challenge/, proxied(403, { "cf-mitigated": "challenge" }), {}],
  [/^unverified: .*Access/, proxied(302, { location: "https://team.cloudflareaccess.com/cdn-cgi/access/login/x" }), {}],
  [/^unverified: a rule .* 301 to https:\/\/a/, proxied(301, { location: "https://a/" }), {}],
  [/^unverified: this machine cannot/, failure("EAI_AGAIN"), {}],
  [/^unverified: this machine cannot/, failure("SELF_SIGNED_CERT_IN_CHAIN"), {}],
])("a host is %s", async (expected, response, account) => {
  expect((await outcome([response], account)).said).toMatch(expected);
});

test("a host fails if Meridian does not reach the origin, but not for the origin's own errors or a queue", async () => {
  const withPage = async (status: number, error: string) =>
    (await outcome([SAME], {}, proxied(status, { "proxy-status": error }))).said;
  expect(await withPage(508, "meridian;error=proxy_loop_detected")).toMatch(/^wrong: .*origin \(508/);
  expect(await withPage(502, "other, meridian;error=tls_certificate_error")).toMatch(/^wrong/);
  expect(await withPage(502, "other;error=dns_error")).toBe("reached");
  expect(await withPage(503, "meridian;error=connection_limit_reached")).toBe("reached");
});

test("a site that Meridian serves on plain HTTP gets a warning, unless it redirects to https", async () => {
  const onHttp = async (response: HostResponse) => (await outcome([SAME], {}, proxied(200), response)).said;
  const own = { "meridian-request-id": "1" };
  expect(await onHttp(proxied(200, own))).toMatch(
    /^reached: http:\/\/www.example.com\/ responds with 200.*https: true/,
  );
  expect(await onHttp(proxied(301, { ...own, location: `http://${HOST}/` }))).toMatch(/^reached: .*redirects to http:/);
  expect(await onHttp(proxied(301, { ...own, location: `https://${HOST}/` }))).toBe("reached");
  expect(await onHttp(proxied(200))).toBe("reached");
  expect(await onHttp(failure("ETIMEDOUT"))).toBe("reached");
});

test("a new version is awaited, but not for ever, and not where waiting cannot help", async () => {
  const spreading = [failure("ENOTFOUND"), failure("EPROTO"), proxied(200), OTHER, SAME];
  expect(await outcome(spreading)).toEqual({ said: "reached", waited: 4 * PROPAGATION_PAUSE_MILLIS });
  expect((await outcome([OTHER])).waited).toBe(PROPAGATION_MILLIS);
  expect((await outcome([proxied(403, { "cf-mitigated": "challenge" })])).waited).toBe(0);
});

test("a page is evaluated only once the regions have the version, or one has stayed silent", async () => {
  const behind = proxied(409, { "meridian-deployment": "regions-behind" });
  const silent = proxied(409, { "meridian-deployment": "regions-silent" });
  const broken = proxied(502, { "proxy-status": "meridian;error=dns_error" });
  expect(await outcome([behind, silent, SAME])).toEqual({ said: "reached", waited: 2 * PROPAGATION_PAUSE_MILLIS });
  expect((await outcome([behind], {}, broken)).said).toMatch(/^wrong: .*not yet restarted/);
  expect((await outcome([silent])).said).toMatch(/^unverified: a region/);
  expect((await outcome([silent], {}, broken)).said).toMatch(/^wrong: .*dns_error/);
});

test("a daily limit fails a host at once, and exceeded processor time only once the version has had time to spread", async () => {
  const stopped = { ...proxied(503), body: "error code: 1102" };
  const usedUp = { ...proxied(429), body: "error code: 1027" };
  const atOnce = { said: expect.stringMatching(/^wrong: .*Free plan.*00:00 UTC/), waited: 0 };
  expect(await outcome([usedUp])).toEqual(atOnce);
  expect(await outcome([SAME], {}, usedUp)).toEqual(atOnce);
  expect(await outcome([proxied(409, { "meridian-deployment": "rows-read" })])).toEqual(atOnce);
  expect((await outcome([...Array(10).fill(stopped), SAME])).said).toBe("reached");
  expect(await outcome([stopped])).toEqual({
    said: expect.stringMatching(/^wrong: .*1102.*Paid/),
    waited: PROPAGATION_MILLIS,
  });
});

test("a first page that exceeded its processor time before does not fail the deployment", () => {
  const page = { response: { ...proxied(503), body: "error code: 1102" }, isLoop: false, isMeridians: false };
  expect(whyBroken(page, page)).toBeUndefined();
  expect(whyBroken(page, { ...page, response: proxied(200) })).toContain("1102");
  expect(whyBroken(page, { ...page, response: proxied(503) })).toContain("1102");
});

test("each route is checked at a URL that it matches, and a wildcard at the known hosts", () => {
  const patterns = ["http://a.org/shop/*", "*b.org/*", "*.c.org/*", "*.d.org/*"];
  const routes = patterns.map((pattern) => ({ pattern, kind: "route" }) as const);
  expect(targetsOf(routes, ["www.c.org"], "control.c.org").map(({ url, role }) => `${url} ${role}`)).toEqual([
    "http://a.org/shop/ site",
    "https://b.org/ site",
    "https://www.c.org/ site",
    "https://control.c.org/ control",
    "undefined site",
  ]);
});

test.each([
  ["", false],
  ["http://proxy.test:3128", false],
  ["http://127.0.0.1:3128", true],
])("with an API on this machine and the proxy %j, whether hosts are contacted is %s", (proxy, isChecked) => {
  // On Windows both spellings name one variable, so the proxy is set last.
  vi.stubEnv("CLOUDFLARE_API_BASE_URL", "http://127.0.0.1:1").stubEnv("HTTPS_PROXY", "").stubEnv("https_proxy", proxy);
  expect(arrivalPorts().fetchHost !== undefined).toBe(isChecked);
});

test("a host is contacted through the proxy, whose refusal is a reported failure, not an exception", async () => {
  const wanted: unknown[] = [];
  const proxy = await serve(
    createServer().on("connect", ({ url }, socket) => {
      wanted.push(url);
      socket.end("HTTP/1.1 502 Bad Gateway\r\n\r\n");
    }),
  );
  vi.stubEnv("CLOUDFLARE_API_BASE_URL", "http://127.0.0.1:1");
  vi.stubEnv("https_proxy", proxy.url);
  const response = await arrivalPorts().fetchHost?.("https://localhost:1/", {});
  expect(wanted).toEqual(["localhost:1"]);
  expect(response).toMatchObject({ error: { kind: "connection" } });
});

test.each([
  [
    "an origin's error keeps its status although its body is broken",
    { "meridian-request-id": "1", "content-encoding": "gzip" },
    "",
  ],
  ["an error that has not passed Meridian is read", {}, "error code: 1102"],
])("%s", async (_, headers, body) => {
  const site = await serve((_request, response) => response.writeHead(503, headers).end("error code: 1102"));
  vi.stubEnv("no_proxy", "*");
  const hostResponse = await arrivalPorts().fetchHost?.(`${site.url}/`, {});
  expect(hostResponse).toMatchObject({ status: 503, body });
});
