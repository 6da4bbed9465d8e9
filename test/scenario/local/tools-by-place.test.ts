// The tools with a local run whose responses depend on the visitor's place: rules by country, and a replica.

import { once } from "node:events";
import { mkdtemp, readFile, rm } from "node:fs/promises";
import { createServer, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { register as doctor } from "../../../control-plane/cli/commands/doctor.node.ts";
import { register as explain } from "../../../control-plane/cli/commands/explain.node.ts";
import { register as latency } from "../../../control-plane/cli/commands/latency.node.ts";
import { register as prefetch } from "../../../control-plane/cli/commands/prefetch.node.ts";
import { register as status } from "../../../control-plane/cli/commands/status.node.ts";
import { cacheReportOf } from "../../../control-plane/testing/cache-report.ts";
import { runCommand } from "../../control-plane/cli/run-command.ts";
import { type Running, startCdn } from "../../fixtures/cluster.node.ts";

const COMMANDS = { doctor, explain, latency, prefetch, status };
const servers: Server[] = [];
/** The requests that have not passed Meridian. */
const direct = new Set<string>();
let folder: string;
let cdn: Running;

async function serve(name: string): Promise<string> {
  const server = createServer(({ url = "", headers }, response) => {
    if (headers["cdn-loop"] === undefined) direct.add(`${name} ${url}`);
    response.writeHead(200, { "content-type": "text/html", "cache-control": "max-age=600", "cache-tag": url.slice(1) });
    response.end(`<p>${url.startsWith("/prices") ? headers["meridian-country"] : "page"}</p>`);
  }).listen(0, "127.0.0.1");
  servers.push(server);
  await once(server, "listening");
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), "meridian-places-"));
  cdn = await startCdn({
    stateFolder: join(folder, ".meridian"),
    regions: ["weur", "enam"],
    input: {
      regions: { weur: {}, enam: {} },
      origins: {
        us: { url: await serve("us"), place: "enam", replicas: ["eu"] },
        eu: { url: await serve("eu"), place: "weur" },
        docs: { url: await serve("docs"), place: "weur" },
      },
      routes: [
        { name: "docs", match: { hosts: ["docs.test"] }, origin: "docs", actions: { access: false } },
        { name: "prices", match: { paths: ["/prices"] }, origin: "us", key: { country: true } },
        { name: "german", match: { paths: ["/terms"], when: { countries: ["DE"] } }, origin: "docs" },
        {
          name: "tv",
          match: { paths: ["/tv"] },
          origin: "us",
          actions: { access: { allow: { countries: ["DE", "GB"] } } },
        },
        { name: "all", origin: "us" },
      ],
    },
  });
});
afterAll(async () => {
  await cdn?.end();
  for (const server of servers) server.close();
  await rm(folder, { recursive: true, force: true });
});

const run = (name: keyof typeof COMMANDS, ...words: string[]) =>
  runCommand(COMMANDS[name], [name, ...words], { folder });
const measure = (...words: string[]) => run("latency", "--samples", "1", ...words);

it.each(["/prices", "/terms"])("prefetch and explain ask for a country for %s", async (path) => {
  expect(await run("prefetch", path, "--wait")).toMatchObject({ exit: 3, err: expect.stringContaining("--from") });
  expect((await run("explain", path)).out).toMatch(/without a country.*--from/s);
  expect(await run("prefetch", path, "--wait", "--from", "DE")).toMatchObject({ exit: 0 });
  expect((await run("explain", path, "--from", "DE")).out).toMatch(/^Cached in weur.*in DE/);
});

it("they ask for none where all countries share a response", async () => {
  expect(await run("prefetch", "/plain", "/tv", "--wait")).toMatchObject({ exit: 0, err: "" });
  expect((await run("explain", "/plain")).out).not.toContain("country");
});

it("latency measures the places that are admitted, and names the others", async () => {
  const { exit, out } = await measure("--path", "/tv", "--json");
  expect([exit, JSON.parse(out).places]).toMatchObject([0, [{ name: "London" }]]);
  expect(out).toContain("refuses or redirects Toronto");
  expect(await measure("--path", "/tv", "--places", "JP")).toMatchObject({
    exit: 1,
    err: expect.stringContaining("--places"),
  });
});

it("latency compares with the server of the place and host, and its page has the comparison", async () => {
  direct.clear();
  const [saved, page] = [join(folder, "run.json"), join(folder, "run.html")];
  await measure("--path", "/a", "--places", "DE", "--save", saved);
  await measure("--path", "/b", "--places", "DE", "--host", "docs.test", "--compare", saved, "--html", page);
  expect([...direct]).toEqual(["eu /a", "docs /b"]);
  expect(await readFile(page, "utf8")).toMatch(/<h2>Comparison.*cold p50/s);
  expect(await measure("--host", "https://docs.test")).toMatchObject({ exit: 2 });
});

it.each([
  ["/tv", /no difference/],
  ["/tv --from JP", /access or block refuses this visitor on the route tv.*--from/],
  ["/prices", /depends on the country.*--from/],
  ["/prices --from DE", /no difference/],
])("doctor --url %s reports %s", async (words, expected) => {
  const { out } = await run("doctor", "--json", "--url", ...words.split(" "));
  expect(out).toMatch(expected);
  expect(out).not.toContain("Check url and host");
});

it.each([
  ["nearest", "US", "GET", "", "enam"],
  ["replica", "DE", "GET", "", "weur"],
  ["write", "DE", "POST", "", undefined],
  ["wrote", "DE", "GET", "meridian-wrote=1", "weur"],
  ["purged", "DE", "GET", "", "weur"],
  ["changed", "DE", "GET", "", "weur"],
])("explain predicts the server and its reason: %s", async (why, from, method, cookie, shield) => {
  const path = `/${why}`;
  if (why === "purged") await cdn.api("/v1/purges", { wait: "complete", urls: [cdn.cluster.frontDoor + path] });
  if (why === "changed") await cdn.visit(path, from, { method: "POST" });
  const words = ["--from", from, "--method", method, ...(cookie ? ["--header", `Cookie: ${cookie}`] : [])];
  const said = JSON.parse((await run("explain", path, "--json", "--live", ...words)).out);
  const { headers } = await cdn.visit(path, from, { method, headers: cookie ? { cookie } : {} });
  const got = cacheReportOf({ get: (name) => headers[name]?.toString() ?? null });
  const expected = why === "replica" ? ["eu", undefined] : ["us", why];
  expect([got.origin, got.whyPrimary]).toEqual(expected);
  expect([said.origin.name, said.replicas.whyPrimary, said.shield?.region]).toEqual([...expected, shield]);
});

it("status names the replicas", async () => {
  expect((await run("status")).out).toContain("Replicas of us: eu.");
});
