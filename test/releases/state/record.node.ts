// `node record.node.ts CHECKOUT NAME`: runs the release in CHECKOUT, which must be installed, and uses it through its
// command line and API. NAME.tar.gz gets the files of its state folder as it left them, without logs and the address
// database. A JSON file beside it gets the release's responses. test/scenario/upgrade.test.ts opens each pair.

import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import { freeFrontDoor } from "../../fixtures/free-ports.node.ts";
import { ADMIN_TOKEN, CONFIG, PURGE, type Receipt, type Recorded, Site, startOrigin } from "./site.node.ts";

const TIMEOUT_SECONDS = 300;
const run = promisify(execFile);

const [checkout, name] = process.argv.slice(2);
if (checkout === undefined || name === undefined) throw new Error("usage: node record.node.ts CHECKOUT NAME");
const target = join(import.meta.dirname, name);
if (existsSync(`${target}.json`)) throw new Error(`the state of ${name} is recorded already`);

const program = resolve(checkout, "control-plane/cli/main.node.ts");
const cwd = await mkdtemp(join(tmpdir(), "meridian-fixture-"));
const state = join(cwd, ".meridian");
const port = await freeFrontDoor(28_100);
const site = new Site(port);
const env = { ...process.env, MERIDIAN_API: site.control, MERIDIAN_TOKEN: ADMIN_TOKEN };

const meridian = async (line: string): Promise<string> =>
  (await run(process.execPath, [program, ...line.split(" ")], { cwd, env })).stdout.trim();

async function until(what: string, holds: () => Promise<boolean>): Promise<void> {
  for (let second = 0; !(await holds()); second++) {
    if (second === TIMEOUT_SECONDS) throw new Error(`waited in vain for ${what}`);
    await sleep(1_000);
  }
}

async function applyVersion(): Promise<string> {
  const actions = { response: { set: { "X-Applied": "yes" } } };
  const routes = [{ name: "added", match: { paths: ["/added"] }, origin: "site", actions }, ...CONFIG.routes];
  await writeFile(join(cwd, "version.json"), JSON.stringify({ origins: CONFIG.origins, routes }));
  await meridian("config apply version.json --canary none");
  return (await site.api<{ version: string }>("/v1/config")).version;
}

async function use(): Promise<Omit<Recorded, "stoppedAt">> {
  // Versions, the audit log and the disk cache all came with the second release.
  const isFirst = (await site.call("/v1/audit")).status === 404;
  const create = (token: string): Promise<string> => meridian(`token create --name ${token} --scopes read`);
  const tokens = { kept: await create("kept"), revoked: await create("revoked") };
  await meridian("token revoke revoked");
  const version = isFirst ? undefined : await applyVersion();
  await until("counts and disk rows", async () => {
    for (const path of ["/kept", "/purged"]) await site.get(path);
    return (await site.counted(isFirst ? "meridian_requests_total" : "meridian_shelf_rows_total")) >= 2;
  });
  const receipt = await site.api<Receipt>("/v1/purges", PURGE);
  await meridian("region drain enam");
  const requests = await site.counted("meridian_requests_total");
  const always = { tokens, receipt, requests, keys: await site.api("/v1/keys") };
  if (version === undefined) return always;
  const { entries: audit } = await site.api<{ entries: object[] }>("/v1/audit");
  return { ...always, version, audit, hasDiskRows: true };
}

async function whileRunning<Result>(act: () => Promise<Result>): Promise<Result> {
  const words = ["up", "--config", "site.mjs", "--state", state, "--port", `${port}`, "--regions", "weur,enam"];
  const child = spawn(process.execPath, [program, ...words, "--no-delay", "--json"], { cwd, env });
  const closed = once(child, "close");
  let output = "";
  for (const stream of [child.stdout, child.stderr]) stream.on("data", (text: Buffer) => (output += text));
  try {
    await until("the start", async () => child.exitCode !== null || output.includes('"kind":"ready"'));
    if (child.exitCode !== null) throw new Error(output);
    return await act();
  } finally {
    child.kill();
    await closed;
  }
}

const origin = await startOrigin("before the upgrade");
try {
  await mkdir(state);
  await writeFile(join(state, "token"), ADMIN_TOKEN);
  await writeFile(join(state, "cluster-key"), "cluster-key-of-the-state-fixtures-0123456789");
  await writeFile(join(cwd, "site.mjs"), `export default ${JSON.stringify(CONFIG)};`);
  const recorded: Recorded = { ...(await whileRunning(use)), stoppedAt: Date.now() };
  const options = ["--exclude=logs", "--exclude=geo", "--owner=0", "--group=0", "--numeric-owner"];
  await run("tar", ["-czf", `${target}.tar.gz`, ...options, "-C", state, "."]);
  await writeFile(`${target}.json`, `${JSON.stringify(recorded, null, 2)}\n`);
} finally {
  origin.close();
  await rm(cwd, { recursive: true, force: true });
}
