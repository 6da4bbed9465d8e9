// Deployments that go wrong, with the installed package and the real wrangler, against the stand-in for Cloudflare.
// Each behaviour runs once here. test/control-plane/deploy/publish/publish.test.ts has the variations, and every step.

import { readdirSync, readFileSync, rmSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { afterAll, afterEach, beforeAll, beforeEach, expect, inject, test } from "vitest";
import { addWranglerFile } from "../../control-plane/package/wrangler-file.node.ts";
import { PAGE, StandInNetwork } from "./cloudflare/network.node.ts";
import { StandInResolver } from "./cloudflare/resolver.node.ts";
import { makeScratch, Project } from "./project.node.ts";
import { atTerminal } from "./pseudo-terminal.node.ts";

const [SITE, CONTROL] = ["www.example.com", "cdn-control.example.com"];
const MERIDIAN = "node node_modules/.bin/meridian";
const DEPLOY = `${MERIDIAN} deploy --new-secrets`;

const scratch = makeScratch();
const [shop, blog] = [new Project(join(scratch, "shop/cdn")), new Project(join(scratch, "blog/cdn"))];
const network = new StandInNetwork();
const resolver = new StandInResolver(scratch);
const { account } = network;

/** Like a project of an earlier release, whose Worker is named after its folder. */
function describeSite(project: Project, site: string, control: string): void {
  const origins = { site: { url: `https://${site}`, place: "weur", headerTimeoutSeconds: 5 } };
  const config = {
    controlHost: control,
    origins,
    regions: { weur: { shards: 1 } },
    routes: [{ name: "all", origin: "site" }],
  };
  project.write("meridian.config.ts", `export default ${JSON.stringify(config)};`);
  const routes = `routes = ["${site}/*", { pattern = "${control}", custom_domain = true }]`;
  addWranglerFile(project.folder);
  project.write("wrangler.toml", `${routes}\n${project.read("wrangler.toml")}`);
}

beforeAll(async () => {
  account.records.set("blog.example.net", true);
  await shop.copyFrom(inject("installation"));
  symlinkSync(join(shop.folder, "node_modules"), join(blog.folder, "node_modules"));
  blog.write("package.json", shop.read("package.json"));
  shop.variables = blog.variables = {
    ...(await network.start(scratch, resolver)),
    NODE_COMPILE_CACHE: join(scratch, "compiled"),
  };
  // No command may run unless connections are redirected. This name exists nowhere else.
  await shop.run("node -e", "fetch(process.env.CLOUDFLARE_API_BASE_URL)");
  describeSite(shop, SITE, CONTROL);
  // One build serves all deployments.
  await shop.run(`${MERIDIAN} build`);
  shop.write("wrangler.toml", shop.read("wrangler.toml").replace(/^build = .*\n/m, ""));
  describeSite(blog, "blog.example.net", "cdn-control.example.net");
});
beforeEach(() => {
  for (const list of [account.workers, account.routes, account.domains]) list.clear();
  Object.assign(network, {
    server: "up",
    objects: "idle",
    spreading: 0,
    exceeded: undefined,
    beforeResponse: undefined,
  });
  account.forbidden = undefined;
});
afterEach(() => expect([account.unknownCalls.splice(0), resolver.missing()]).toEqual([[], []]));
afterAll(async () => {
  await network.stop();
  rmSync(scratch, { recursive: true, force: true });
});

/** A visitor's page, and who has served it. */
async function visit(): Promise<[string, "Meridian" | "the server"]> {
  const response = await network.visit(new Request(`https://${SITE}/`));
  return [await response.text(), response.headers.has("meridian-request-id") ? "Meridian" : "the server"];
}

test("the commands explain a daily limit of the Free plan, and a purge is not repeated", async () => {
  const token = /shown only once: (\S+)/.exec(await shop.run(DEPLOY))?.[1];
  const run = (words: string) => shop.run(`${MERIDIAN} ${words} --api https://${CONTROL} --token ${token}`);
  let purges = 0;
  network.beforeResponse = ({ method, url }) => {
    if (method === "POST" && url.includes("/v1/purges")) purges += 1;
  };
  const explained = /exited with 1:.*Free plan allows this account no more.*00:00 UTC/s;
  for (const limit of ["worker requests", "rows written", "object requests"] as const) {
    network.exceeded = limit;
    await expect(run("purge --tag a")).rejects.toThrow(explained);
  }
  expect([purges, await visit()]).toEqual([3, [PAGE, "Meridian"]]);
  for (const command of ["status", "doctor"]) await expect(run(command)).rejects.toThrow(explained);
  await expect(shop.run(DEPLOY)).rejects.toThrow(explained);
});

const FAILED = /exited with 1:.*the site is as before\./s;

test.each([
  ["wrangler sets the site's route", /^PUT .*\/routes$/],
  ["the site is checked", /^check www/],
])("a first deployment that is interrupted while %s leaves the site to its server", async (_, step) => {
  const deployment = shop.start(DEPLOY);
  let routes: string[] | undefined;
  network.beforeResponse = async ({ method, url, headers }) => {
    const { hostname, pathname } = new URL(url);
    if (!step.test(`${headers.has("meridian-deployment") ? "check" : method} ${hostname}${pathname}`)) return;
    routes = [...account.routes.keys()];
    await deployment.stop();
  };
  await expect(deployment.result()).rejects.toThrow(FAILED);
  expect([routes, [...account.routes], await visit()]).toEqual([[`${SITE}/*`], [], [PAGE, "the server"]]);
  expect(readdirSync(shop.folder).filter((name) => name.startsWith(".meridian-"))).toEqual([]);
});

test.each([
  ["refusing", "Meridian does not reach the origin, or"],
  ["hanging", "Meridian does not reach the origin, or"],
] as const)("a %s origin is found before the site is taken", async (server, cause) => {
  network.server = server;
  account.forbidden = /^(?:PUT|POST) .*\/routes$/;
  await expect(shop.run(DEPLOY)).rejects.toThrow(new RegExp(`${cause}.*\\n.*the site is as before`));
  expect(await visit()).toEqual([PAGE, "the server"]);
});

test("a route that still spreads is given back if the origin refuses Meridian, although the login has ended", async () => {
  network.endLogin();
  Object.assign(network, { server: "forbidding", spreading: 2 });
  network.beforeResponse = ({ url, headers }) => {
    if (url.includes(SITE) && headers.has("meridian-deployment")) network.endLogin();
  };
  const { shown, code } = await atTerminal(shop, `env -u CLOUDFLARE_API_TOKEN ${DEPLOY}`);
  expect(shown).toMatch(/gives Meridian 403.*Adding www.*with 200 before, and with 403.*the site is as before/s);
  expect([code, network.spreading, await visit()]).toEqual([1, 0, [PAGE, "the server"]]);
  const folder = join(scratch, ".wrangler/logs");
  const logs = readdirSync(folder).map((name) => readFileSync(join(folder, name), "utf8"));
  expect(account.login).toBeDefined();
  expect(logs.join()).not.toContain(account.login);
});

test("an owner who keeps the DNS record of the control host's name keeps the site too", async () => {
  account.records.set(CONTROL, true);
  account.forbidden = /dns_records/;
  const { shown, code } = await atTerminal(shop, DEPLOY, "n");
  expect(shown).toMatch(/If you kept the DNS record of cdn-control.*\n.*the site is as before/);
  expect([code, account.records.delete(CONTROL), await visit()]).toEqual([1, true, [PAGE, "the server"]]);
});

test("another project with the same name is refused, and the site returns from undeploy without its old pages", async () => {
  network.keepsStorage = true;
  await shop.run(DEPLOY);
  const live = account.live("meridian-cdn");
  await expect(blog.run(DEPLOY)).rejects.toThrow(/The Worker meridian-cdn serves other hosts: www/);
  expect([account.live("meridian-cdn"), await visit()]).toEqual([live, [PAGE, "Meridian"]]);

  const { shown, code } = await atTerminal(shop, `${MERIDIAN} undeploy`, "yes");
  expect([code, shown]).toEqual([0, expect.stringContaining("access rules")]);
  network.page = "edited meanwhile";
  expect(await visit()).toEqual([network.page, "the server"]);

  // The site is taken only once the objects have restarted, which the file of an earlier `init` would defer.
  shop.write("wrangler.toml", shop.read("wrangler.toml").replace('"immediate"', '"deferred", max_delay = 300'));
  network.objects = "late";
  const checked: string[] = [];
  network.beforeResponse = ({ url, headers }) => {
    if (!headers.has("meridian-deployment")) return;
    checked.push(new URL(url).hostname);
    network.objects = "busy";
  };
  await shop.run(DEPLOY);
  expect(checked.slice(0, 2)).toEqual([CONTROL, CONTROL]);
  expect(await visit()).toEqual([network.page, "Meridian"]);
});
