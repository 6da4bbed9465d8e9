// An application whose data needs request headers, behind a local run: `doctor` finds them, and `prefetch` sends them.

import { mkdtemp, rm } from "node:fs/promises";
import type { IncomingHttpHeaders } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { register as doctorCommand } from "../../../control-plane/cli/commands/doctor.node.ts";
import { register as prefetchCommand } from "../../../control-plane/cli/commands/prefetch.node.ts";
import { runCommand } from "../../control-plane/cli/run-command.ts";
import { cacheStatusOf, HIT, type Running, startCdn } from "../../fixtures/cluster.node.ts";
import { serve } from "../../fixtures/scoped.node.ts";

const WITH_ID = "/call/489642e7c858e3f80c55ab3a86b9fb25473a4d07dad826bb0a5cc85b59ac692f";
const SAME_ORIGIN = ["--header", "Sec-Fetch-Site: same-origin"];

let folder: string;
let cdn: Running;
const requests: { readonly url: string; readonly headers: IncomingHttpHeaders }[] = [];
const requestsFor = (path: string) => requests.filter(({ url }) => url === path);
const url = (path: string): string => `${cdn.cluster.frontDoor}${path}`;

const site = await serve(({ url: path = "", headers }, response) => {
  requests.push({ url: path, headers });
  const send = (type: string, body: string) =>
    void response.writeHead(200, { "content-type": type, "cache-control": "public, s-maxage=600" }).end(body);
  if (path === "/map.xml")
    return send("application/xml", `<urlset><url><loc>${url("/whole/mapped")}</loc></url></urlset>`);
  if (path === "/echo")
    return void response.writeHead(302, { location: `/logout?${headers["x-build"] ?? headers["x-api-key"]}` }).end();
  if (path === "/data/moved") return void response.writeHead(302, { location: "/whole/target" }).end();
  // The usual CSRF check, which falls back on Referer.
  const isOwn = headers["sec-fetch-site"] ? headers["sec-fetch-site"] === "same-origin" : "referer" in headers;
  const isAdmitted = path === "/versioned" ? headers["x-build"] === "build-2041" : isOwn;
  if (!isAdmitted) return void response.writeHead(403, { "content-type": "text/plain" }).end("Forbidden");
  if ("x-tsr-serverfn" in headers) return send("application/json", '{"result":["tea"]}');
  send("application/json", JSON.stringify([headers["accept-language"] === "de" ? "Tee" : "tea"]));
});

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), "meridian-data-"));
  const variantHeaders = ["Sec-Fetch-Site"];
  cdn = await startCdn({
    stateFolder: join(folder, ".meridian"),
    input: {
      origins: { site: { url: site.url } },
      regions: { weur: {} },
      routes: [
        { name: "data", match: { paths: ["/data/*"] }, origin: "site", variantHeaders },
        {
          name: "keyed",
          match: { paths: ["/keyed/*"] },
          origin: "site",
          variantHeaders,
          key: { headers: ["Accept-Language", "Authorization", "X-Api-Key"] },
        },
        { name: "whole", match: { paths: ["/whole/*"] }, origin: "site", forward: "all" },
        { name: "all", origin: "site" },
      ],
    },
  });
});
afterAll(async () => {
  await cdn?.end();
  await rm(folder, { recursive: true, force: true });
});

const call = (path: string, more: Record<string, string> = {}) =>
  cdn.request(url(path), { headers: { "accept-encoding": "gzip, br", "sec-fetch-site": "same-origin", ...more } });

describe("doctor", () => {
  const doctor = (...words: string[]) => runCommand(doctorCommand, ["doctor", ...words], { folder });

  test("finds both headers of a path with an id, although Referer could replace Sec-Fetch-Site", async () => {
    const adviceAfterCall = async () => {
      await call(WITH_ID, { referer: url("/"), "x-tsr-serverfn": "true" });
      return JSON.stringify((await cdn.api("/v1/top")).json);
    };
    await expect.poll(adviceAfterCall, { timeout: 30_000 }).toContain("doctor --url /call/ID");
    expect((await doctor("--url", WITH_ID)).out).toContain('variantHeaders: ["Sec-Fetch-Site", "X-Tsr-Serverfn"]');
  });

  test("sends Sec-Fetch-Site once the route lists it", async () => {
    expect((await doctor("--url", "/data/listed")).out).not.toContain("status 403");
  });

  test("advises --header for a refused page, and then names the one that matters", async () => {
    expect((await doctor("--url", "/versioned")).out).toContain("--header");
    const { out } = await doctor("--url", "/versioned", "--header", "X-Build: build-2041", "--header", "X-Other: 1");
    expect(out).toContain('variantHeaders: ["X-Build"]');
  });

  test("prints no value of --header that the origin repeats", async () => {
    const { out } = await doctor("--url", "/echo", "--header", "X-Build: build-2041", "--json");
    expect(out).toContain("/logout?HIDDEN");
    expect(out).not.toContain("build-2041");
  });

  test("prints no short credential either", async () => {
    const { out } = await doctor("--url", "/echo", "--header", "X-Api-Key: k3y-7", "--json");
    expect([out.includes("/logout?HIDDEN"), out.includes("k3y-7")]).toEqual([true, false]);
  });

  test("refers to --cookie for a cookie", async () => {
    const { exit, err } = await doctor("--header", "Cookie: sid=s3cret");
    expect([exit, err.includes("--cookie"), err.includes("s3cret")]).toEqual([2, true, false]);
  });
});

describe("prefetch", () => {
  const prefetch = (...words: string[]) => runCommand(prefetchCommand, ["prefetch", ...words], { folder });

  test("prefetches the variant that a header selects", async () => {
    expect(await prefetch("/data/teas", ...SAME_ORIGIN, "--wait")).toMatchObject({ exit: 0 });
    expect(cacheStatusOf(await call("/data/teas"))).toMatch(HIT);
    expect(requestsFor("/data/teas")).toHaveLength(1);
  });

  test("prefetches the language that it is given, and no other", async () => {
    const run = await prefetch("/keyed/teas", ...SAME_ORIGIN, "--header", "Accept-Language: de", "--wait");
    expect(run).toMatchObject({ exit: 0, err: "" });
    const response = await call("/keyed/teas", { "accept-language": "de" });
    expect([response.text, requestsFor("/keyed/teas").length]).toEqual(['["Tee"]', 1]);
  });

  test.each([
    ["/whole/a", "X-Draft", "of any route"],
    ["/whole/a", "Sec-Fetch-Site", "of the route whole"],
    ["/data/a", "Meridian-From", "of any route"],
    ["/keyed/a", "Cookie", "no cookie or credential"],
    ["/keyed/a", "Authorization", "no cookie or credential"],
    ["/keyed/a", "X-Api-Key", "no cookie or credential"],
  ])("refuses %s with %s before it starts", async (path, name, reason) => {
    const { exit, out, err } = await prefetch(path, "--header", `${name}: s3cret`);
    expect([exit, err]).toEqual([2, expect.stringContaining(reason)]);
    expect(out + err + JSON.stringify((await cdn.api("/v1/audit")).json)).not.toContain("s3cret");
    expect(requestsFor(path)).toEqual([]);
  });

  test.each([
    ["a sitemap", ["--sitemap", "/map.xml"], "/whole/mapped"],
    ["a redirect", ["/data/moved"], "/whole/target"],
  ])("fails a URL from %s whose route does not list the header", async (_, words, path) => {
    const { exit, err } = await prefetch(...words, ...SAME_ORIGIN, "--wait");
    expect([exit, err]).toEqual([1, expect.stringContaining("of the route whole")]);
    expect(requestsFor(path)).toEqual([]);
    expect(requestsFor("/map.xml").filter(({ headers }) => "sec-fetch-site" in headers)).toEqual([]);
  });

  test.each([
    [{ "Authorization: s3cret": "1" }],
    [{ "Sec-Fetch-Site": "s3cret\nx: 1" }],
    [{ "Sec-Fetch-Site": "s3cret", "sec-fetch-site": "none" }],
    [{ "Sec-Fetch-Site": "s3cret".repeat(200) }],
  ])("the API refuses malformed headers %#, and repeats no value", async (headers) => {
    const { status, json } = await cdn.api("/v1/prefetch", { urls: [url("/data/b")], headers });
    expect([status, JSON.stringify(json).includes("s3cret")]).toEqual([422, false]);
  });
});
