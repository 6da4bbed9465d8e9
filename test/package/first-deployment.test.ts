// A new user's first deployment at a real terminal, with the installed package and the real wrangler, against the stand-in
// for Cloudflare. The login has two accounts and, like `wrangler login`, cannot read DNS. The site is a Worker with a
// wrangler.toml of its own. The tests run in order, as a user's commands do.

import { readdirSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { afterAll, afterEach, beforeAll, beforeEach, expect, inject, onTestFinished, test } from "vitest";
import { ROOT } from "../tidy/source-tree.ts";
import { ACCOUNT_ID, API_TOKEN, EMPTY_ACCOUNT_ID } from "./cloudflare/account.node.ts";
import { StandInNetwork } from "./cloudflare/network.node.ts";
import { StandInResolver } from "./cloudflare/resolver.node.ts";
import { makeScratch, Project, withoutNpx } from "./project.node.ts";
import { atTerminal, CTRL_C, CTRL_D } from "./pseudo-terminal.node.ts";

const guide = readFileSync(`${ROOT}docs/reference/deploying.md`, "utf8");
const [INIT = "", , DEPLOY = ""] = /^```sh\n([\s\S]*?)^```/m.exec(guide)?.[1]?.split("\n") ?? [];
const PROPOSAL = `In the account Team:
  www.example.com sends ALL its visitors to Meridian from now on. Its DNS record stays as it is.
    That record must be proxied, which could not be checked.
  cdn-control.example.com is a new name for the dashboard and for purges. Cloudflare creates its DNS record and certificate.`;
const [WORKER, STAGING, WRANGLER_FILE] = [
  "meridian-www-example-com",
  "meridian-www-example-com-staging",
  "meridian-cdn/wrangler.toml",
];

const scratch = makeScratch();
const project = new Project(join(scratch, "shop"));
const network = new StandInNetwork();
const resolver = new StandInResolver(scratch);
const { account } = network;

beforeAll(async () => {
  await project.copyFrom(inject("installation"));
  project.variables = { ...(await network.start(scratch, resolver)), NODE_COMPILE_CACHE: join(scratch, "compiled") };
  // No command may run unless connections are redirected. This name exists nowhere else.
  await project.run("node -e", "fetch(process.env.CLOUDFLARE_API_BASE_URL)");
  project.write("wrangler.toml", 'name = "shop"\n');
  account.hasTwoAccounts = true;
  await atTerminal(project, INIT, "weur", "y", "/admin");
});
beforeEach(() => {
  account.forbidden = /dns_records/;
});
afterEach(() => expect([account.unknownCalls.splice(0), resolver.missing()]).toEqual([[], []]));
afterAll(async () => {
  await network.stop();
  rmSync(scratch, { recursive: true, force: true });
});

/** The text of each of the user's files. */
const files = (): Record<string, string> =>
  Object.fromEntries(
    ["", "meridian-cdn"].flatMap((folder) =>
      readdirSync(join(project.folder, folder), { withFileTypes: true })
        .filter((entry) => entry.isFile())
        .map(({ name }) => [join(folder, name), project.read(join(folder, name))]),
    ),
  );

/** Gives the project a file until the test ends. */
function useFile(name: string, text: string | Uint8Array): void {
  project.write(name, text);
  onTestFinished(() => rmSync(join(project.folder, name)));
}

/** Runs a command without a terminal, and returns its output with a last line for its exit code. */
const inPipeline = (line: string): Promise<string> => project.run("sh -c", `${withoutNpx(line)}; echo "exit $?"`);

test.each([
  ["no", "no", 1],
  ["the end of the input", CTRL_D, 1],
  ["Ctrl-C", CTRL_C, 130],
])("the proposal is shown, and %s changes nothing", async (_, answer, exit) => {
  const before = files();
  const { shown, code } = await atTerminal(project, DEPLOY, answer);
  expect(shown).toContain(PROPOSAL);
  expect([code, files(), account.workers.size]).toEqual([exit, before, 0]);
});

test("a paused zone gets no proposal, and the advice names Meridian's own wrangler file", async () => {
  const { zone } = account;
  account.zone = { ...zone, paused: true };
  onTestFinished(() => void Object.assign(account, { zone }));
  const { shown, code } = await atTerminal(project, DEPLOY, "");
  expect(shown).toContain("The zone example.com is paused");
  expect(shown).toContain(`write workers_dev = true at the top of ${WRANGLER_FILE}`);
  expect([code, account.workers.size]).toEqual([1, 0]);
});

test("a request shows that the site is not proxied, although the login cannot read its record", async () => {
  account.records.set("www.example.com", false);
  onTestFinished(() => void account.records.set("www.example.com", true));
  expect((await atTerminal(project, DEPLOY, "")).shown).toContain("The DNS record of www.example.com is not proxied");
});

test("without a terminal nothing is asked or written, and .env may name the account and the token", async () => {
  expect(await inPipeline(DEPLOY)).toContain(`Name the account: account_id in ${WRANGLER_FILE}`);
  useFile(".env", `CLOUDFLARE_ACCOUNT_ID=${EMPTY_ACCOUNT_ID}\n`);
  useFile(".env.staging", `CLOUDFLARE_ACCOUNT_ID=${ACCOUNT_ID}\nCLOUDFLARE_API_TOKEN=${API_TOKEN}\n`);
  const before = files();
  expect(await inPipeline(DEPLOY)).toMatch(/npx meridian deploy --new-secrets\n[\s\S]*exit 1/);
  account.forbidden = new RegExp(EMPTY_ACCOUNT_ID);
  expect(await inPipeline(`env -u CLOUDFLARE_API_TOKEN ${DEPLOY} --env staging`)).toContain("not set in staging");
  expect(await inPipeline(`CLOUDFLARE_ENV=staging ${DEPLOY}`)).toMatch(/only with the option.*--env staging\nexit 2/);
  expect([files(), account.workers.size]).toEqual([before, 0]);
});

test("one yes writes the hosts, creates the secrets, and ends with a hit and the dashboard's address", async () => {
  const before = files();
  const { shown, code } = await atTerminal(project, DEPLOY, "yes");
  expect(shown).toMatch(
    /\nhttps:\/\/www\.example\.com\/ is a hit \(.*;hit.*\nThe dashboard.*: https:\/\/cdn-control\.example\.com\n\W*$/,
  );
  expect([code, [...account.routes], [...account.domains]]).toEqual([
    0,
    [["www.example.com/*", WORKER]],
    [["cdn-control.example.com", WORKER]],
  ]);
  const changed = Object.entries(files()).filter(([name, text]) => text !== before[name]);
  expect(changed.map(([name]) => name)).toEqual(["meridian.config.ts", WRANGLER_FILE]);
  expect(project.read(WRANGLER_FILE)).toContain(`account_id = "${ACCOUNT_ID}"`);
  const token = /shown only once: (\S+)/.exec(shown)?.[1];
  const purge = `npx meridian purge --everything --api https://cdn-control.example.com`;
  expect(await inPipeline(`MERIDIAN_TOKEN=${token} ${purge}`)).toContain("exit 0");
});

test("a second deployment without a change asks nothing, and changes no file, host or secret", async () => {
  const state = () => [files(), [...account.routes], [...account.domains], account.live(WORKER)?.secrets];
  const before = state();
  const { shown, code } = await atTerminal(project, DEPLOY);
  expect([code, state()]).toEqual([0, before]);
  expect(shown).not.toContain("shown only once");
});

test("CLOUDFLARE_ENV in .env selects staging, which asks for a host and leaves production alone", async () => {
  useFile(".env", "CLOUDFLARE_ENV=staging\n");
  const production = account.live(WORKER);
  account.records.set("beta.example.com", true);
  const answers = ["www.example.com", "beta.example.com", "beta.example.com/*", "staging.example.com", "yes"];
  const { shown, code } = await atTerminal(project, DEPLOY, ...answers);
  expect(shown).toMatch(/answer beta.example.com\/\* to keep that.*beta.example.com sends ALL/s);
  expect(shown).toContain(`CLOUDFLARE_ENV selects the environment staging, with the Worker ${STAGING}`);
  expect(shown).toContain(`www.example.com/* belongs to the Worker ${WORKER}`);
  expect(shown).toContain("https://staging.example.com/ is a hit");
  expect([code, account.live(WORKER), account.domains.get("cdn-control-staging.example.com")]).toEqual([
    0,
    production,
    STAGING,
  ]);
});

test("code whose secret is only local is refused until the printed command has set it in that environment", async () => {
  useFile("meridian-cdn/.dev.vars", "PREVIEW_PASSWORD=local-value\nUNUSED=1\n");
  useFile("meridian.worker.ts", "export default { fetch: (_, env) => new Response(env.PREVIEW_PASSWORD) };");
  const deploy = `CLOUDFLARE_ENV=staging ${DEPLOY} --env=""`;
  const before = account.live(WORKER);
  const said = await inPipeline(deploy);
  expect(said).toMatch(/These secrets are not set: PREVIEW_PASSWORD\.\n[\s\S]*Nothing was deployed\.\nexit 1/);
  expect(said).not.toContain("local-value");
  expect(account.live(WORKER)).toBe(before);
  await project.run("sh -c", `echo deployed-value | CLOUDFLARE_ENV=staging ${/Set it: +(.*)/.exec(said)?.[1]}`);
  expect(await inPipeline(deploy)).toContain("exit 0");
  expect(await (await network.visit(new Request("https://www.example.com/"))).text()).toBe("deployed-value");
});

test("a deployment gets the WebAssembly that the dry run lists, and no module of an earlier build", async () => {
  const add = "0061736d0100000001070160027f7f017f030201000707010361646400000a09010700200020016a0b";
  useFile("add.wasm", Buffer.from(add, "hex"));
  const sum = "new WebAssembly.Instance(wasm).exports.add(1, 2)";
  useFile(
    "meridian.worker.ts",
    `import wasm from "./add.wasm"; export default { fetch: () => new Response(String(${sum})) };`,
  );
  project.write(".meridian/script/earlier.wasm", "");
  const listed = (await project.run(`${DEPLOY} --dry-run`)).match(/[\w-]+\.wasm/g);
  await project.run(DEPLOY);
  expect([listed, Object.keys(account.live(WORKER).wasm)]).toEqual([[expect.stringContaining("-add.wasm")], listed]);
  expect(await (await network.visit(new Request("https://www.example.com/"))).text()).toBe("3");
});

test("a Worker that was deployed without hosts is not asked for any", async () => {
  const text = project.read(WRANGLER_FILE);
  project.write(WRANGLER_FILE, text.replace(/^workers_dev = false\nroutes = \[[\s\S]*?^\]\n/m, ""));
  expect((await atTerminal(project, DEPLOY)).shown).toContain("wrangler would publish the site on workers.dev");
});

test("Ctrl-C ends init's questions without a change, and Ctrl-D leaves one open", async () => {
  const before = files();
  expect((await atTerminal(project, `${INIT} --force`, "weur", CTRL_C)).code).not.toBe(0);
  expect(files()).toEqual(before);
  const { shown, code } = await atTerminal(project, `${INIT} --print --cache-pages --place weur`, CTRL_D);
  expect([code, shown]).toEqual([0, expect.stringContaining("pageSeconds: 300")]);
});
