// `npx wrangler dev` in a fresh checkout, without any preparation: it serves, caches and purges, and its control API
// has its own host. The checkout is a copy, so that the developer's own secrets and state are not touched.

import { type ChildProcess, execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { chmod, cp, mkdtemp, readFile, rm, stat, symlink, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import projectConfig from "../../config/example.config.ts";
import { register as registerDoctor } from "../../control-plane/cli/commands/doctor.node.ts";
import { register as registerPurge } from "../../control-plane/cli/commands/purge.node.ts";
import type { CheckResult } from "../../control-plane/doctor/check-result.ts";
import { listProcesses } from "../../control-plane/local/supervision/processes.node.ts";
import { runCommand } from "../control-plane/cli/run-command.ts";
import { HIT } from "../fixtures/cluster.node.ts";
import { freeFrontDoor } from "../fixtures/free-ports.node.ts";
import { ROOT } from "../tidy/source-tree.ts";

const TREE = ["config", "origin", "edge", "control-plane", "wrangler.toml", "package.json", "tsconfig.json"];
const { CLUSTER_KEY: _own, ...environment } = process.env;
const env = { ...environment, CLOUDFLARE_CF_FETCH_ENABLED: "false", WRANGLER_SEND_METRICS: "false", NO_COLOR: "1" };

let folder: string;
let site: string;
let control: string;
let wrangler: ChildProcess | undefined;
let said = "";

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), "meridian-wrangler-"));
  for (const part of TREE) await cp(join(ROOT, part), join(folder, part), { recursive: true });
  await symlink(join(ROOT, "node_modules"), join(folder, "node_modules"));
  const port = await freeFrontDoor();
  [site, control] = [`http://localhost:${port}`, `http://control.localhost:${port}`];
  const words = [join(folder, "node_modules/wrangler/bin/wrangler.js"), "dev", "--port", `${port}`];
  wrangler = spawn(process.execPath, words, { cwd: folder, env });
  const ready = Promise.withResolvers<void>();
  for (const stream of [wrangler.stdout, wrangler.stderr]) {
    stream?.on("data", (chunk) => {
      said += chunk;
      if (said.includes("Ready on")) ready.resolve();
    });
  }
  wrangler.on("exit", () => ready.reject(new Error(`wrangler exited early:\n${said}`)));
  await ready.promise;
});
afterAll(async () => {
  if (wrangler?.exitCode === null) {
    wrangler.kill("SIGINT");
    await once(wrangler, "exit");
  }
  await rm(folder, { recursive: true, force: true });
});

const cacheStatus = async (path: string): Promise<string | null> => {
  const response = await fetch(`${site}${path}`);
  await response.text();
  return response.headers.get("cache-status");
};

describe("wrangler dev", () => {
  it("serves the example shop, then from the cache, and from the origin again after a complete purge", async () => {
    // Wrangler may build the script again right after its start, and repeats the requests of that time. Another page
    // shows when that is over, and when the hubs have heard each other: until then there are no leases.
    await expect.poll(() => cacheStatus("/products/6")).toMatch(HIT);
    expect(await cacheStatus("/products/7")).toMatch(/meridian-shard;fwd=uri-miss;fwd-status=200.*detail=scout/);
    // The second visitor joins the fill that follows the scout, unless it has ended.
    expect(await cacheStatus("/products/7")).toMatch(/meridian-shard;(?:hit|.*collapsed)/);
    expect(await cacheStatus("/products/7")).toMatch(HIT);
    const words = ["purge", "--tag", "product-7", "--wait", "complete", "--api", control];
    const purged = await runCommand(registerPurge, words, { folder });
    expect(purged).toMatchObject({ exit: 0, out: expect.stringContaining("complete  hard purge of tag product-7") });
    expect(await cacheStatus("/products/7")).toMatch(/meridian-shard;fwd=uri-miss/);
  });

  it("logs a request that failed, by the id that its client received, and none that succeeded", async () => {
    const [failed, served] = [await fetch(`${site}/fail?status=503`), await fetch(`${site}/products/8`)];
    expect([failed.status, served.status]).toEqual([503, 200]);
    await expect.poll(() => said).toContain(`"requestId":"${failed.headers.get("meridian-request-id")}","status":503`);
    expect(said).not.toContain(served.headers.get("meridian-request-id"));
  });

  it("lets meridian doctor find all of its nodes, with one version and every secret", async () => {
    const { out } = await runCommand(registerDoctor, ["doctor", "--json", "--api", control], { folder });
    const { results } = JSON.parse(out) as { readonly results: readonly CheckResult[] };
    const severities = new Map(results.map(({ check, severity }) => [check, severity]));
    const { regions } = projectConfig;
    expect([...severities.keys()].filter((check) => check.startsWith("region "))).toHaveLength(
      Object.keys(regions).length,
    );
    for (const check of ["region weur", "versions", "secrets", "clocks"])
      expect([check, severities.get(check)]).toEqual([check, "ok"]);
  });

  it("has secrets that only their owner may read", async () => {
    expect((await stat(join(folder, ".dev.vars"))).mode & 0o777).toBe(0o600);
  });
});

describe("the preparation of wrangler dev", () => {
  const prepare = (more: Record<string, string> = {}) =>
    promisify(execFile)(process.execPath, ["control-plane/cli/main.node.ts", "build"], {
      cwd: folder,
      env: { ...env, WRANGLER_COMMAND: "dev", ...more },
    });
  const secrets = (): Promise<string | undefined> => readFile(join(folder, ".dev.vars"), "utf8").catch(() => undefined);

  it("never changes secrets that are there", async () => {
    const file = join(folder, ".dev.vars");
    await writeFile(file, "CLUSTER_KEY=mine\n");
    await chmod(file, 0o644);
    await prepare();
    expect(await secrets()).toBe("CLUSTER_KEY=mine\n");
  });

  it("writes none for a deployment, or if the user has set them elsewhere", async () => {
    await rm(join(folder, ".dev.vars"), { force: true });
    await prepare({ WRANGLER_COMMAND: "deploy" });
    await prepare({ CLUSTER_KEY: "mine" });
    expect(await secrets()).toBeUndefined();
    await prepare();
    expect(await secrets()).toContain("CLUSTER_KEY=");
  });
});

it("the example origin that wrangler dev started exits with it", async () => {
  wrangler?.kill("SIGINT");
  await once(wrangler as ChildProcess, "exit");
  const left = async () =>
    (await listProcesses()).filter(({ command }) => command.includes(`${folder}/origin/example`));
  await expect.poll(left).toEqual([]);
});
