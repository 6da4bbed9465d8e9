// A team's own code under `meridian up --watch`: its variables, its exceptions, and the cache after a change.
// The tests are steps of one run.

import { type ChildProcess, execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { afterAll, beforeAll, expect, test } from "vitest";
import { portPlan } from "../../../control-plane/local/prepare/ports.ts";
import { startCdn } from "../../../control-plane/testing/cdn.node.ts";
import { freeFrontDoor } from "../../fixtures/free-ports.node.ts";
import { ROOT } from "../../tidy/source-tree.ts";

const MAIN = `${ROOT}control-plane/cli/main.node.ts`;
const CODE = `import meridian from "meridian/worker";
export default {
  fetch(request, env, ctx) {
    if (request.url.endsWith("/env")) return Response.json([env.LIMITS, env.WORD, env.UNLISTED, typeof navigator]);
    if (request.url.endsWith("/now")) throw new Error("now");
    if (request.url.endsWith("/late")) ctx.waitUntil(Promise.reject(new Error("late")));
    return meridian.fetch(new Request(request.url.replace("/old", "/new"), request), env, ctx);
  },
  fetchOrigin(request, next, { env }) {
    if (request.url.endsWith("/hook")) throw new Error("hook");
    return new Response(env.WORD, { headers: { "cache-control": "public, max-age=3600" } });
  },
};`;
const WRANGLER = `main = ".meridian/script/worker.js"
compatibility_flags = ["nodejs_compat", "no_global_navigator"]
secrets.required = ["CLUSTER_KEY"]
ai = { binding = "MODELS" }
vars = { LIMITS = { most = 3 }, WORD = "of-vars" }`;

const folder = mkdtempSync(join(tmpdir(), "meridian own-"));
const port = await freeFrontDoor();
let child: ChildProcess;
let said = "";

/** Saves a file as Windows does. */
const save = (name: string, text: string): void =>
  writeFileSync(join(folder, name), `\ufeff${text.replaceAll("\n", "\r\n")}`);
const get = (path: string): Promise<Response> => fetch(`http://127.0.0.1:${port}${path}`);
const textOf = async (path: string): Promise<string> => (await get(path)).text();
const hears = (text: string | RegExp) => expect.poll(() => said).toMatch(text);

async function meridian(...words: readonly string[]): Promise<string> {
  const MERIDIAN_TOKEN = readFileSync(join(folder, "state/token"), "utf8").trim();
  const env = { ...process.env, MERIDIAN_TOKEN, MERIDIAN_API: `http://127.0.0.1:${portPlan(port).control}` };
  return (await promisify(execFile)(process.execPath, [MAIN, ...words], { env })).stdout;
}

beforeAll(async () => {
  const origins = { site: { url: `http://127.0.0.1:${portPlan(port).exampleOrigin}` } };
  save("cdn.json", JSON.stringify({ origins, regions: { weur: {} }, routes: [{ name: "all", origin: "site" }] }));
  save("meridian.worker.ts", CODE);
  save("wrangler.toml", WRANGLER);
  save(".env", "WORD=of-env\nUNLISTED=yes\nAPI_TOKENS=[]\n");
  const words = `up --watch --no-delay --config cdn.json --state state --port ${port}`.split(" ");
  child = spawn(process.execPath, [MAIN, ...words], { cwd: folder, stdio: ["ignore", "pipe", "inherit"] });
  child.stdout?.on("data", (data) => {
    said += data;
  });
});
afterAll(async () => {
  if (child.kill()) await once(child, "exit");
  rmSync(folder, { recursive: true });
});

test("the code gets wrangler's variables, secrets and flags, and the start names what it lacks", async () => {
  await hears("Meridian is ready");
  expect(await textOf("/env")).toBe('[{"most":3},"of-env","yes","undefined"]');
  expect(said).toMatch(/lacks these bindings.*: MODELS \(ai\)/);
});

test("exceptions show their lines, also after a comment has moved them", async () => {
  await Promise.all(["/now", "/late", "/hook", "/old"].map(textOf));
  await hears("your fetch failed: Error: now (at meridian.worker.ts:5)");
  await hears("error in your code: Error: late (at meridian.worker.ts:6)");
  await hears("your fetchOrigin failed: Error: hook (at meridian.worker.ts:10");
  save("meridian.worker.ts", `// A comment.\n${CODE}`);
  await hears("the code has not changed");
  await textOf("/now");
  await hears("Error: now (at meridian.worker.ts:6)");
});

test("explain names both handlers", async () => {
  expect(await meridian("explain", `http://127.0.0.1:${port}/`, "--live")).toMatch(/your fetch .*your fetchOrigin /s);
});

test("a mistake in the wrangler file changes nothing", async () => {
  save("wrangler.toml", `${WRANGLER} of-mistake`);
  await hears(/not applied.*wrangler cannot read .*wrangler\.toml:\d+ /s);
  expect(await textOf("/env")).toContain("of-env");
});

test("a flag that the runtime refuses is left out, and that restart keeps the cache", async () => {
  const isOnDisk = async () =>
    (await textOf("/page")) && meridian("explain", `http://127.0.0.1:${port}/page`, "--live");
  await Promise.all(["/page", "/page", "/page"].map(textOf));
  await expect.poll(isOnDisk).toMatch(/memory, (?:disk|shelf)/);
  save("wrangler.toml", WRANGLER.replace("nodejs_compat", "of_next_year"));
  await hears(/running without the flags of_next_year.*wrangler.toml: changed/s);
  expect((await get("/page")).headers.get("cache-status")).toContain("hit");
  expect(said).not.toContain("emptied");
});

test("with new_module_registry, the code keeps its other flags, and exceptions their lines", async () => {
  const heardBefore = said.length;
  save("wrangler.toml", WRANGLER.replace('"nodejs_compat"', '"nodejs_compat", "new_module_registry"'));
  await expect.poll(() => said.slice(heardBefore)).toContain("wrangler.toml: changed");
  expect(await textOf("/env")).toBe('[{"most":3},"of-env","yes","undefined"]');
  await textOf("/hook");
  await expect.poll(() => said.slice(heardBefore)).toContain("Error: hook (at meridian.worker.ts:11");
  expect(said.slice(heardBefore)).not.toContain("without the flags");
});

test("a new .dev.vars replaces .env, and the pages that the hook has made", async () => {
  save(".dev.vars", "WORD=of-dev-vars\n");
  await hears(/\.dev\.vars: changed.*emptied the cache/);
  expect([await textOf("/page"), await textOf("/old")]).toEqual(["of-dev-vars", "of-dev-vars"]);
});

test("a test's variable reaches the hook", async () => {
  save("wrangler.toml", WRANGLER);
  child.kill();
  await once(child, "close");
  await using cdn = await startCdn({ config: join(folder, "cdn.json"), env: { WORD: "of-test" } });
  expect(await (await cdn.cached("/page")).text()).toBe("of-test");
});

test("the run has printed no value, and the warning about a changed URL once", () => {
  expect(said).not.toMatch(/of-(?:vars|env|dev|mistake)/);
  expect(said.match(/\/old/g)).toHaveLength(1);
});
