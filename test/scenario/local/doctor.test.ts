// `meridian doctor` with a local run, with a stopped region, and without a run: its report and its exit code.

import { once } from "node:events";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import type { RegionId } from "../../../config/runtime/geo/regions.ts";
import type { ConfigInput } from "../../../config/schema/schema.ts";
import type { Diagnosis } from "../../../control-plane/api/observe/diagnosis.ts";
import { register } from "../../../control-plane/cli/commands/doctor.node.ts";
import type { CheckResult } from "../../../control-plane/doctor/check-result.ts";
import { portPlan } from "../../../control-plane/local/prepare/ports.ts";
import { runCommand } from "../../control-plane/cli/run-command.ts";
import { type Running, startCdn } from "../../fixtures/cluster.node.ts";

let folder: string;
let cdn: Running;
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), "meridian-doctor-"));
  cdn = await startCdn({
    stateFolder: join(folder, ".meridian"),
    regions: ["weur", "enam", "apac"],
    distances: "emulated",
    waits: "endless",
  });
});
afterAll(async () => {
  await cdn?.end();
  await rm(folder, { recursive: true, force: true });
});

async function doctor(
  ...words: string[]
): Promise<{ exit: number | undefined; results: CheckResult[]; diagnosis?: Diagnosis }> {
  const { out, exit } = await runCommand(register, ["doctor", "--json", ...words], { folder });
  return { exit, ...JSON.parse(out) };
}
/** Without it, the command compares the whole example shop over emulated distances. */
const ONE_FILE = ["--url", "/style.css"];
const regionsIn = (results: readonly CheckResult[]) =>
  results.filter(({ check }) => check.startsWith("region ")).map(({ severity, check }) => `${check} ${severity}`);

it("every node of a run reports itself, from where it is", async () => {
  const { exit, results, diagnosis } = await doctor();
  expect(exit).toBe(0);
  expect(regionsIn(results)).toEqual(["region enam ok", "region weur ok", "region apac ok"]);
  expect(results.find(({ check }) => check === "site")?.detail).toMatch(/^compared \d+ URLs .*: no difference/);
  expect(results.find(({ check }) => check === "site outage")?.detail).toContain("in an outage");
  expect(results.filter(({ check }) => check === "deployment" || check === "ports")).toMatchObject([
    { severity: "ok", detail: expect.stringContaining(cdn.cluster.frontDoor) },
    { severity: "ok", detail: expect.stringContaining("deploy --dry-run") },
  ]);
  const roundTripTo = (id: RegionId) =>
    diagnosis?.nodes.find(({ kind, region }) => kind === "hub" && region === id)?.roundTripMillis;
  // A round trip from weur takes at least the emulated distance.
  expect(roundTripTo("enam")).toBeGreaterThan(80);
  expect(roundTripTo("apac")).toBeGreaterThan(120);
  // Each region is one process, whose nodes share its memory.
  expect(new Set(diagnosis?.nodes.map(({ region, facts: nodeInfo }) => `${region} ${nodeInfo?.isolate}`)).size).toBe(3);
});

it("a cookie from the environment that is no login ends with code 3, and is not printed", async () => {
  const environment = { MERIDIAN_COOKIE: "sid=long-expired" };
  const { out, err, exit } = await runCommand(register, ["doctor", "--url", "/style.css"], { folder, environment });
  expect([exit, err]).toEqual([3, "The login was not compared."]);
  expect(out).not.toMatch(/long-expired|no difference/);
});

it("a cookie without a name is bad usage, and is not printed", async () => {
  const { err, exit } = await runCommand(register, ["doctor", "--cookie", "s3cret-token"], { folder });
  expect([exit, err.includes("s3cret")]).toEqual([2, false]);
});

it("a BAN at the site's address becomes a warning that names the relay", async () => {
  expect((await fetch(cdn.cluster.frontDoor, { method: "BAN" })).status).toBe(405);
  await expect.poll(async () => (await cdn.api("/v1/top")).json).toHaveProperty("refusedPurges");
  expect((await doctor(...ONE_FILE)).results.find(({ check }) => check === "purges")).toMatchObject({
    severity: "warning",
    detail: expect.stringContaining("BAN"),
    advice: expect.stringContaining("meridian relay"),
  });
});

it("a version that drops a server is a warning, until it is rolled back", async () => {
  const { origins, routes } = (await cdn.api("/v1/config/versions/0")).json as ConfigInput;
  const file = join(folder, "running.json");
  await writeFile(file, JSON.stringify({ origins, routes, regions: { weur: {}, enam: {}, apac: {} } }));
  const warnings = async () =>
    (await doctor("--config", file, ...ONE_FILE)).results.filter(({ check }) => check === "protection");
  const moved = JSON.parse(JSON.stringify(origins).replaceAll("127.0.0.1", "localhost"));
  expect((await cdn.api("/v1/config/versions", { origins: moved, routes, canary: "none" })).status).toBe(202);
  expect(await warnings()).toMatchObject([
    {
      severity: "warning",
      detail: expect.stringContaining("sends requests away from a server"),
      advice: expect.stringContaining("restart npx meridian up"),
    },
  ]);
  await cdn.api("/v1/config/rollback", {});
  expect(await warnings()).toEqual([]);
});

it("a region that was stopped is a problem, and the exit code says so", async () => {
  await cdn.cluster.stopRegion("apac");
  const port = portPlan(Number(new URL(cdn.cluster.frontDoor).port)).edges.apac;
  const squatter = createServer((socket) => socket.destroy()).listen(port, "127.0.0.1");
  await once(squatter, "listening");
  const { exit, results } = await doctor(...ONE_FILE).finally(() => squatter.close());
  expect(results.find(({ check }) => check === "ports")?.detail).toBe(`used by other programs: ${port} (edge of apac)`);
  expect(exit).toBe(1);
  expect(regionsIn(results)).toEqual(["region enam ok", "region weur ok", "region apac problem"]);
});

it("a control API that does not respond is a problem", async () => {
  const { exit, results } = await doctor("--api", "http://127.0.0.1:9", "--token", "t");
  expect([exit, results.at(-1)]).toMatchObject([1, { check: "CDN", severity: "problem" }]);
  expect(results.at(-2)?.detail).toContain("nothing was compared");
});

it.each(["shop", "//localhost/", "ftp://localhost/"])("--url %s is bad usage", async (url) => {
  expect((await runCommand(register, ["doctor", "--url", url], { folder })).exit).toBe(2);
});

it("a file that is no configuration is a problem", async () => {
  const { exit, results } = await doctor("--config", join(folder, "missing.ts"), ...ONE_FILE);
  expect(exit).toBe(1);
  expect(results.find(({ check }) => check === "configuration")).toMatchObject({ severity: "problem" });
});
