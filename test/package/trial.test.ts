// A trial on the Free plan and without a zone, with the installed package and the real wrangler, against the stand-in for
// Cloudflare. The uploaded scripts run in workerd. The tests run in order: first the shop, and after `init` a site.

import { mkdirSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, afterEach, beforeAll, expect, inject, onTestFinished, test } from "vitest";
import { findBrowser } from "../../control-plane/doctor/find-browser.node.ts";
import { startBrowser } from "../fixtures/browser.node.ts";
import { PAGE, StandInNetwork } from "./cloudflare/network.node.ts";
import { makeScratch, Project } from "./project.node.ts";
import { atTerminal } from "./pseudo-terminal.node.ts";

const MERIDIAN = "node_modules/.bin/meridian";
const LOGGED_OUT = "env -u CLOUDFLARE_API_TOKEN";
const [SHOP, SITE] = ["meridian-cdn-trial", "meridian-www-example-com-trial"];
const APP = `export default { fetch: () => new Response("App", { headers: { "cache-control": "public, max-age=60" } }) }`;

const scratch = makeScratch();
const project = new Project(join(scratch, "cdn"));
const network = new StandInNetwork();
const { account } = network;

beforeAll(async () => {
  await project.copyFrom(inject("installation"));
  project.variables = { ...(await network.start(scratch)), NODE_COMPILE_CACHE: join(scratch, "compiled") };
  // No command may run unless connections are redirected. This name exists nowhere else.
  await project.run("node -e", "fetch(process.env.CLOUDFLARE_API_BASE_URL)");
  Object.assign(account, { plan: "free", hasZones: false, subdomain: undefined });
});
afterEach(() => {
  account.forbidden = undefined;
  expect(account.unknownCalls.splice(0)).toEqual([]);
});
afterAll(async () => {
  await network.stop();
  rmSync(scratch, { recursive: true, force: true });
});

/** Runs a command without a terminal, and returns its output with a last line for its exit code. */
const meridian = (words, before = "") => project.run("sh -c", `${before} ${MERIDIAN} ${words}; echo "exit $?"`);
const addressOf = (worker) => `https://${worker}.team.workers.dev`;
const visit = (worker, path = "/", init = {}) => network.visit(new Request(addressOf(worker) + path, init));
const textOf = async (worker, path = "/") => (await visit(worker, path)).text();
const workers = () => [...account.workers.keys()].sort();
const files = () =>
  readdirSync(project.folder, { withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map(({ name }) => [name, project.read(name)]);

/** Sets the variables that a trial has printed. */
function followExports(output) {
  const pairs = [...output.matchAll(/export (\w+)=(\S+)/g)].map(([, name, value]) => [name, value]);
  project.variables = { ...project.variables, ...Object.fromEntries(pairs) };
}

/** Changes a file until the test ends. */
function edit(name, from, to) {
  const before = project.read(name);
  project.write(name, before.replace(from, to));
  onTestFinished(() => project.write(name, before));
}

test("without a login, no command creates a temporary account unasked", async () => {
  expect(await meridian("deploy --trial", LOGGED_OUT)).toMatch(/not logged in[\s\S]*deploy --temporary\n.*\nexit 1/);
  expect(await meridian("undeploy --temporary --yes", LOGGED_OUT)).toMatch(/no temporary account[\s\S]*exit 1/);
  expect(account.temporaryAccounts).toBe(0);
});

test("own code refuses a trial, also in a project without wrangler.toml", async () => {
  project.write("meridian.worker.ts", APP);
  onTestFinished(() => rmSync(join(project.folder, "meridian.worker.ts")));
  expect(await meridian("deploy --trial")).toMatch(/meridian\.worker\.ts may guard[\s\S]*exit 2/);
});

test("an account without a workers.dev name gets one, and the shop with a hit", async () => {
  const before = files();
  const { shown, code } = await atTerminal(project, `${MERIDIAN} deploy --trial`, "yes", "y", "team", "y");
  expect(shown).toMatch(/The dashboard:[\s\S]*To purge:.*\nTo measure:.*\nTo check:.*\nTo remove:[\s\S]* is a hit /);
  expect(shown).not.toContain("warning:");
  expect([code, files(), workers()]).toEqual([0, before, [SHOP, `${SHOP}-control`]]);
  followExports(shown);
});

test("the dashboard purges the shop, whose scripts cannot read its token", async () => {
  const browser = await startBrowser(findBrowser(), network.browserArguments());
  onTestFinished(() => browser.close());
  const page = await browser.newPage();
  const before = await textOf(SHOP);
  await page.goto(project.variables.MERIDIAN_API);
  await page.locator("input[type=password]").fill(project.variables.MERIDIAN_TOKEN);
  await page.keyboard.press("Enter");
  await page.getByRole("navigation").getByText("Purges").click();
  await page.getByRole("textbox", { name: "URLs" }).fill(`${addressOf(SHOP)}/`);
  expect(await textOf(SHOP)).toBe(before);
  await page.getByRole("button", { name: "Purge 1 URL" }).click();
  await expect.poll(() => page.locator(".receipt .dot.complete").count()).toBe(3);
  expect(await textOf(SHOP)).not.toBe(before);
  await page.goto(addressOf(SHOP));
  expect(await page.evaluate("sessionStorage.length + localStorage.length")).toBe(0);
});

test("doctor passes without an argument, and its report has no secret", async () => {
  const report = await meridian("doctor --json");
  expect(report).toMatch(/in FRA[\s\S]*exit 0/);
  expect(report).toContain("behind a binding");
  for (const secret of [project.variables.MERIDIAN_TOKEN, account.live(SHOP).secrets.CLUSTER_KEY])
    expect(report).not.toContain(secret);
});

test("before init, undeploy names the trial", async () => {
  expect(await meridian("undeploy --yes")).toMatch(new RegExp(`trial ${SHOP} .*undeploy --trial\\nexit 2`));
});

test("after init, a trial says what becomes public, and Enter changes nothing", async () => {
  await meridian("init https://www.example.com --place weur");
  const { shown, code } = await atTerminal(project, `${MERIDIAN} deploy --trial`, "");
  expect(shown).toMatch(/^A trial is a public second way to https:\/\/www\.example\.com/);
  expect([code, workers()]).toEqual([1, [SHOP, `${SHOP}-control`]]);
});

test.each(["| tee ../log", "2>&1 | tee ../log", "> ../log 2>&1", "< /dev/null"])(
  "with %s, a trial asks at the terminal, and names the Workers that it would delete",
  async (redirection) => {
    const { shown } = await atTerminal(project, `${MERIDIAN} deploy --trial ${redirection}`, "no");
    expect(shown).toMatch(new RegExp(`public second way[^]*delete ${SHOP} and ${SHOP}-control\\?`));
    expect(workers()).toEqual([SHOP, `${SHOP}-control`]);
  },
);

test("with its output in a file, --temporary asks before it accepts Cloudflare's terms", async () => {
  const { shown, code } = await atTerminal(project, `${LOGGED_OUT} ${MERIDIAN} deploy --temporary > ../log`, "no");
  expect([shown, code, account.temporaryAccounts]).toEqual([expect.stringContaining("Cloudflare's terms"), 1, 0]);
});

test("production is still refused on the Free plan, and names the trial", async () => {
  edit("wrangler.toml", /^/, "workers_dev = true\n");
  expect(await meridian("deploy --new-secrets")).toMatch(/Workers Paid plan.*\n.*deploy --trial\n[\s\S]*exit 1/);
});

test("a trial that breaks off can be repeated, and replaces the one from before init", async () => {
  edit("meridian.config.ts", "routes: [", 'actions: { response: { remove: ["X-Robots-Tag"] } }, routes: [');
  const before = files();
  network.page = PAGE + "<p>Long enough to be compressed.".repeat(200);
  account.forbidden = new RegExp(`POST /scripts/${SITE}/subdomain`);
  expect(await meridian("deploy --trial")).toMatch(/did not finish[\s\S]*undeploy --trial\nexit 1/);
  // After a refusal, wrangler looks up who the token belongs to.
  account.unknownCalls.length = 0;
  account.forbidden = undefined;
  const output = await meridian("deploy --trial");
  expect(output).toMatch(/ is a hit [\s\S]*exit 0/);
  expect([files(), workers()]).toEqual([before, [SITE, `${SITE}-control`]]);
  followExports(output);
});

test("the site is hidden from search engines, has only HTTPS, and has no control API", async () => {
  for (const method of ["GET", "POST"]) {
    const response = await visit(SITE, method === "GET" ? "/" : "/form", {
      method,
      headers: { "accept-encoding": "gzip, br" },
    });
    expect([response.headers.get("x-robots-tag"), await response.text()]).toEqual(["noindex", network.page]);
  }
  const plain = await network.visit(new Request(`http://${SITE}.team.workers.dev/a?b`));
  expect(plain.headers.get("location")).toBe(`${addressOf(SITE)}/a?b`);
  expect(await textOf(SITE, "/v1/regions")).toBe(network.page);
  expect((await visit(`${SITE}-control`, "/v1/regions")).status).toBe(401);
});

test("the commands purge and measure the site", async () => {
  network.page = "<!doctype html><title>New</title>";
  expect(await textOf(SITE)).not.toBe(network.page);
  expect(await meridian("purge --everything --wait complete")).toContain("exit 0");
  expect(await textOf(SITE)).toBe(network.page);
  expect(await meridian(`latency --url ${addressOf(SITE)} --samples 3`)).toMatch(/warm +100 %[\s\S]*exit 0/);
});

test("config apply and undeploy name the trial, with the commands that change and delete it", async () => {
  const applied = await meridian("config apply --canary none");
  expect(applied).toMatch(/is a trial.*deploy --trial\n[\s\S]*exit 0/);
  expect(applied).not.toContain("differs");
  edit("meridian.config.ts", "routes: [", "strictPaths: false, routes: [");
  expect(await meridian("config diff")).toMatch(/in strictPaths\. .*deploy --trial\nexit 3/);
  expect(await meridian("undeploy --yes")).toMatch(new RegExp(`${SITE} stays public.*undeploy --trial\\nexit 1`));
});

test("undeploy leaves the trial of another environment", async () => {
  expect(await meridian("undeploy --trial --env staging --yes")).toMatch(/has no trial named.*\nexit 0/);
  expect(workers()).toEqual([SITE, `${SITE}-control`]);
});

test("undeploy reports what it could not delete, and then leaves nothing", async () => {
  account.forbidden = /DELETE .*-control/;
  expect(await meridian("undeploy --trial --yes --json")).toContain(`"remaining":["${SITE}-control"]}\nexit 3`);
  account.forbidden = undefined;
  expect(await meridian("undeploy --trial --yes")).toContain("exit 0");
  expect(workers()).toEqual([]);
});

test("a trial reads and uploads with the login that is bound to the project's folder", async () => {
  const logins = join(project.variables.HOME, ".wrangler/config");
  const expiry = new Date(Date.now() + 3_600_000).toISOString();
  mkdirSync(logins, { recursive: true });
  writeFileSync(join(logins, "work.toml"), `oauth_token = "${account.renewLogin()}"\nexpiration_time = "${expiry}"\n`);
  onTestFinished(() => {
    rmSync(join(logins, ".."), { recursive: true });
    account.workers.clear();
  });
  expect(await meridian("wrangler auth activate work", LOGGED_OUT)).toContain("exit 0");
  const before = readdirSync(project.folder);
  const { code } = await atTerminal(project, `${LOGGED_OUT} ${MERIDIAN} deploy --trial > ../log 2>&1`, "yes");
  expect([code, workers(), readdirSync(project.folder)]).toEqual([0, [SITE, `${SITE}-control`], before]);
});

test.each([
  ["somebody's Worker", `${SITE}-control`, []],
  ["a real deployment that has kept a trial's variables", SITE, ["MERIDIAN_TRIAL_SITE", "MERIDIAN_ROUTES"]],
  ["such a deployment without routes", SITE, ["MERIDIAN_TRIAL_SITE", "MERIDIAN_CONTROL_HOST"]],
])("%s is neither replaced nor deleted", async (_, name, variables) => {
  account.addWorker(
    name,
    APP,
    variables.map((one) => ({ type: "plain_text", name: one, text: "" })),
  );
  onTestFinished(() => account.workers.clear());
  expect(await meridian("deploy --trial --yes")).toMatch(/is no trial[\s\S]*exit 1/);
  expect(await meridian("undeploy --trial --yes")).toContain(`${name} stays`);
  expect([workers(), account.live(name).script]).toEqual([[name], APP]);
});

test("an environment's name, a pipeline's name and a password each refuse a trial", async () => {
  edit("wrangler.toml", "[env.staging]", "[env.trial]");
  expect(await meridian("deploy --trial")).toMatch(/is no trial[\s\S]*exit 1/);
  expect(await meridian("deploy --trial", "WRANGLER_CI_OVERRIDE_NAME=live")).toMatch(/unset WRANGLER_CI.*\nexit 2/);
  edit("meridian.config.ts", "routes: [", 'actions: { password: { secret: "WORD" } }, routes: [');
  expect(await meridian("deploy --trial")).toMatch(/the secret WORD.*\n.*--env staging\n.*\nexit 2/);
  expect(workers()).toEqual([]);
});

test("another Worker is bound only after a yes, also in a temporary account", async () => {
  account.addWorker("app", APP);
  edit("meridian.config.ts", /https:\/\/www\.example\.com/g, addressOf("app"));
  expect(await meridian("deploy --trial")).toMatch(/service = "app"[\s\S]*--yes[\s\S]*exit 1/);
  expect((await atTerminal(project, `${MERIDIAN} deploy --trial`, "yes", "no")).code).toBe(1);
  expect(workers()).toEqual(["app"]);

  const { shown, code } = await atTerminal(
    project,
    `${LOGGED_OUT} ${MERIDIAN} deploy --temporary`,
    "yes",
    "yes",
    "yes",
  );
  expect(shown).toMatch(/experimental[\s\S]*Terms of Service[\s\S]*beyond the hour: +https:[\s\S]* is a hit /);
  expect([code, account.temporaryAccounts, await textOf(SITE)]).toEqual([0, 1, "App"]);
  expect(await meridian("undeploy --temporary --yes", LOGGED_OUT)).toContain("exit 0");
  expect(workers()).toEqual(["app"]);
});
