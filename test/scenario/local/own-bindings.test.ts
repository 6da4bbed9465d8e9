// A team's own bindings under `meridian up`, beside the real wrangler, with a copy of the project in ../own-bindings/.
// The tests are steps of one project.

import { type ChildProcess, execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { cpSync, existsSync, mkdtempSync, readFileSync, realpathSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { convertV4MiniflareOptions, Miniflare } from "miniflare";
import { afterAll, expect, test } from "vitest";
import { isAlive } from "../../../control-plane/local/supervision/processes.node.ts";
import { freeFrontDoor } from "../../fixtures/free-ports.node.ts";
import { ROOT } from "../../tidy/source-tree.ts";

const folder = realpathSync(mkdtempSync(join(tmpdir(), "meridian bindings-")));
const registry = join(folder, "registry");
const env = {
  ...process.env,
  WRANGLER_REGISTRY_PATH: registry,
  WRANGLER_SEND_METRICS: "false",
  WRANGLER_WRITE_LOGS: "false",
  // With CI set, the output would have colours.
  NO_COLOR: "1",
};
const port = await freeFrontDoor();
cpSync(`${ROOT}test/scenario/own-bindings`, folder, { recursive: true });

let child: ChildProcess | undefined;
let said = "";
async function up(regions: string): Promise<void> {
  const words = `up --no-delay --config meridian.config.json --state state --port ${port} --origin http://127.0.0.1:1 --regions ${regions}`;
  child = spawn(process.execPath, [`${ROOT}control-plane/cli/main.node.ts`, ...words.split(" ")], {
    cwd: folder,
    env,
    stdio: ["ignore", "pipe", "inherit"],
  });
  said = "";
  child.stdout.on("data", (data) => {
    said += data;
  });
  await expect.poll(() => said).toContain("Meridian is ready");
}
const stop = async (signal?: string) => child?.kill(signal) && (await once(child, "exit"));
afterAll(async () => {
  await stop();
  rmSync(folder, { recursive: true });
});

const get = async (path: string, from = "DE") =>
  (await fetch(`http://127.0.0.1:${port}${path}`, { headers: { "meridian-from": from } })).json();
const serverPid = (): number => JSON.parse(readFileSync(join(folder, "state/run.json"), "utf8")).bindingServer.pid;

test("the regions read what wrangler has stored, and git ignores it", async () => {
  const words = "kv key put --local --binding NOTES a seeded".split(" ");
  await promisify(execFile)(process.execPath, [fileURLToPath(import.meta.resolve("wrangler")), ...words], {
    cwd: folder,
    env,
  });
  await up("weur,apac");
  expect([await get("/note?a"), await get("/note?a", "JP")]).toEqual(["seeded", "seeded"]);
  expect(readFileSync(join(folder, ".wrangler/state/v3/.gitignore"), "utf8")).toBe("*\n");
  expect(said).toMatch(/lacks these bindings.*: SEARCH \(vectorize\)\n/);
});

test("a service is the Worker of that name that runs on this machine", async ({ onTestFinished }) => {
  expect(await get("/account")).toContain('Worker "tea-accounts" not found');
  const script = 'export default { fetch: () => new Response("ada") }';
  const options = {
    name: "tea-accounts",
    modules: true,
    script,
    cf: false,
    host: "127.0.0.1",
    unsafeDevRegistryPath: registry,
  };
  const accounts = new Miniflare(convertV4MiniflareOptions(options));
  onTestFinished(() => accounts.dispose());
  await expect.poll(() => get("/account", "JP")).toBe("ada");
});

test("a binding server that has crashed comes back with its objects", async () => {
  expect([await get("/enter?a"), await get("/write?b")]).toEqual([1, null]);
  process.kill(serverPid(), "SIGKILL");
  await expect.poll(() => said).toContain("the server of your bindings is running again");
  expect([await get("/enter?a", "JP"), await get("/enter?a")]).toEqual([2, 3]);
  await expect.poll(() => get("/note?b")).toBe("written");
});

test("after a killed run, the next one ends its binding server, and has all data at once in any region", async () => {
  const left = serverPid();
  await stop("SIGKILL");
  writeFileSync(join(folder, ".wrangler/state/v3/.miniflare-startup.lock"), "left");
  await up("apac");
  expect([isAlive(left), await get("/note?b"), await get("/enter?a")]).toEqual([false, "written", 4]);
});

test("code without bindings has no binding server", async () => {
  await stop();
  rmSync(join(folder, ".wrangler"), { recursive: true });
  writeFileSync(join(folder, "wrangler.toml"), 'main = ".meridian/script/worker.js"');
  await up("weur");
  expect([existsSync(join(folder, ".wrangler")), readFileSync(join(folder, "state/run.json"), "utf8")]).toEqual([
    false,
    expect.not.stringContaining("bindingServer"),
  ]);
});
