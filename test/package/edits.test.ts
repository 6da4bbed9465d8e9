// A working day with the installed package: `up --watch` serves steady traffic while its files are edited. Each
// response shows the settings, the origin and the code that made it, and must fit the files before or after the edit
// under way.

import { once } from "node:events";
import { existsSync, renameSync, rmSync } from "node:fs";
import { createServer } from "node:http";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { afterAll, beforeAll, expect, inject, test } from "vitest";
import { isFree } from "../../control-plane/local/prepare/free-ports.node.ts";
import { portPlan } from "../../control-plane/local/prepare/ports.ts";
import { freeFrontDoor } from "../fixtures/free-ports.node.ts";
import type { Program } from "../sites/program.node.ts";
import { isHit, makeScratch, Project } from "./project.node.ts";

const port = await freeFrontDoor();
const SITE = `http://127.0.0.1:${port}`;
const [CONFIG, WORKER] = ["meridian.config.ts", "meridian.worker.ts"];
const scratch = makeScratch();
const project = new Project(join(scratch, "busy shop"));
const pathOf = (name: string): string => join(project.folder, name);

const counts = { pages: 0, ordered: 0, confirmed: 0 };
/** The order that waits at the origin until `up` has noticed the next edit. So every restart finds one in progress. */
const heldOrders: (() => void)[] = [];
const origins = ["a", "b"].map((name) =>
  createServer(async ({ url, method, headers }, response) => {
    if (method === "POST") counts.ordered++;
    if (method === "POST" && isOpen) await new Promise<void>((release) => heldOrders.push(release));
    // Only a link can send the client's Host.
    response.setHeader("X-Origin", headers.host === `127.0.0.1:${port}` ? name : `${name} without a link`);
    if (url === "/logo") response.setHeader("Cache-Control", "max-age=3600");
    response.setHeader("Content-Type", "text/html").end(`${++counts.pages}`);
  }),
);

let settings = { head: "", mark: '"1"', origin: 12, ofOrigin: "", ofPages: "", regions: "weur: { shards: 1 }" };
function configWith(changes: Partial<typeof settings>): string {
  settings = { ...settings, ...changes };
  return `import { defineConfig } from "meridian";
    ${settings.head}
    const actions = { response: { set: { "X-Mark": ${settings.mark} } } };
    export default defineConfig({
      regions: { ${settings.regions} },
      origins: {
        files: { url: "http://127.0.0.1:${port + 12}" },
        site: { url: "http://127.0.0.1:${port + settings.origin}", host: "client", ${settings.ofOrigin} },
      },
      routes: [
        { name: "files", match: { paths: ["/logo"] }, origin: "files" },
        { name: "cart", match: { paths: ["/cart"] }, origin: "site", mode: "bypass", actions },
        { name: "pages", origin: "site", actions, ${settings.ofPages} },
      ],
    });`;
}
const OWN_CODE = `import meridian from "meridian/worker";
  import { code } from "./code";
  export default {
    async fetch(request, env, ctx) {
      const answer = await meridian.fetch(request, env, ctx);
      const copy = new Response(answer.body, answer);
      copy.headers.set("X-Code", code);
      return copy;
    },
  };`;

const write = (name: string, text: string) => () => project.write(name, text);
const edit = (changes: Partial<typeof settings>) => () => project.write(CONFIG, configWith(changes));
const remove = (name: string) => () => rmSync(pathOf(name));
const byRenaming = (name: string, text: () => string) => () => {
  project.write(`${name}.tmp`, text());
  renameSync(pathOf(`${name}.tmp`), pathOf(name));
};

/** What made a response: the mark of the settings, the origin, and the own code if there is any. */
async function markOf(path: string, method = "GET", from = "DE"): Promise<string> {
  const response = await fetch(SITE + path, { method, headers: { "Meridian-From": from } });
  const body = await response.text();
  if (response.status !== 200) return `${response.status} ${body}`;
  if (method === "POST") counts.confirmed++;
  return ["x-mark", "x-origin", "x-code"].flatMap((name) => response.headers.get(name) ?? []).join(" ");
}
const bodyOf = async (path: string): Promise<string> => (await fetch(SITE + path)).text();

/** The response after each edit that has begun, and the index of the last one that `up` has reported. */
const expected = ["1 a"];
let reported = 0;
const misfits: string[] = [];
let isOpen = true;

async function visit(...request: Parameters<typeof markOf>): Promise<void> {
  while (isOpen) {
    const since = reported;
    const mark = await markOf(...request).catch((error: Error) => `${error.cause ?? error}`);
    if (!expected.slice(since).includes(mark)) misfits.push(`${request} after edit ${since}: ${mark}`);
    await sleep(50);
  }
}

let up: Program;
let visitors: Promise<unknown>;
let logo: string;

beforeAll(async () => {
  await project.copyFrom(inject("installation"));
  await Promise.all(origins.map((origin, index) => once(origin.listen(port + 12 + index, "127.0.0.1"), "listening")));
  edit({})();
  project.variables = { ORIGIN_KEY: "a-secret-of-this-test-0123456789" };
  up = project.start(`npx meridian up --watch --json --port ${port}`);
  await up.until(() => up.output().includes('"kind":"ready"'));
  await up.until(() => isHit(`${SITE}/logo`));
  logo = await bodyOf("/logo");
  visitors = Promise.all([visit("/tea"), visit("/tea", "GET", "US"), visit("/cart"), visit("/cart", "POST")]);
});
afterAll(async () => {
  isOpen = false;
  await up?.stop();
  for (const origin of origins) origin.close().closeAllConnections();
  rmSync(scratch, { recursive: true, force: true });
});

const reloads = (): string[] =>
  [...up.output().matchAll(/^\{"kind":"reload".*\n/gm)]
    .map(([line]) => JSON.parse(line))
    .map(({ state, text }) => `${state} ${text}`);

const isCached = () => up.until(() => isHit(`${SITE}/tea`));
const isNotCached = async () => expect(await bodyOf("/tea")).not.toBe(await bodyOf("/tea"));
const keepsLogo = async () => expect(await bodyOf("/logo")).toBe(logo);
async function servesAmerica(): Promise<void> {
  const { headers } = await fetch(`${SITE}/logo`, { method: "HEAD", headers: { "Meridian-From": "US" } });
  expect(headers.get("meridian-region")).toBe("enam");
}

const SECRET = 'secretHeader: { name: "X-Key", secret: "ORIGIN_KEY" }';
const IMPORT = { head: 'import { mark } from "./mark";', mark: "mark" };

type Edit = readonly [name: string, save: () => void, said: RegExp, mark: string, check?: () => Promise<void>];
const EDITS: readonly Edit[] = [
  ["a header changes", edit({ mark: '"2"' }), /^applied meridian.config.ts: changed routes.cart.*X-Mark/, "2 a"],
  ["advice is pasted", edit({ ofPages: "ttl: { defaultSeconds: 300 }" }), /^applied.*pages.ttl/, "2 a", isCached],
  ["the advice is undone", edit({ ofPages: "" }), /^applied.*pages.ttl/, "2 a", isNotCached],
  ["a syntax error is shown", edit({ mark: '"3" +' }), /^refused.*meridian.config.ts:3/s, "2 a"],
  ["an editor saves by renaming", byRenaming(CONFIG, () => configWith({ mark: '"3"' })), /^applied/, "3 a"],
  ["an unknown setting is shown", edit({ ofPages: "tll: {}" }), /^refused.*routes\[2\].tll/s, "3 a"],
  ["an import is missing", edit({ ...IMPORT, ofPages: "" }), /^refused.*mark.ts/s, "3 a"],
  ["the import appears", write("mark.ts", 'export const mark = "4";'), /^applied mark.ts/, "4 a"],
  ["the import has a mistake", write("mark.ts", "\nexport const mark = ;"), /^refused.*mark.ts:2/s, "4 a"],
  ["the import changes", byRenaming("mark.ts", () => 'export const mark = "5";'), /^applied mark.ts/, "5 a"],
  ["the configuration vanishes", remove(CONFIG), /^refused.*There is no file/s, "5 a"],
  ["it returns with a moved origin", edit({ origin: 13 }), /^applied.*origins.site.url/, "5 b", keepsLogo],
  ["the origin gets a secret", edit({ ofOrigin: SECRET }), /^restarting.*applied.*secretHeader/s, "5 b"],
  ["own code lacks an import", write(WORKER, OWN_CODE), /^refused.*meridian.worker.ts:2/s, "5 b"],
  ["that import appears", write("code.ts", 'export const code = "x";'), /^restarting.*applied code.ts/s, "5 b x"],
  ["own code throws", write("code.ts", 'export let code;\nthrow Error("oh");'), /refused.*oh.*code.ts:2/s, "5 b x"],
  ["a route changes beside that mistake", edit({ mark: '"6"' }), /^applied/, "6 b x"],
  ["own code is removed", remove(WORKER), /^restarting.*applied/s, "6 b"],
  [
    "a region is added",
    edit({ regions: "weur: { shards: 1 }, enam: { shards: 1 }", mark: '"7"' }),
    /^restarting.*changed regions/s,
    "7 b",
    servesAmerica,
  ],
  ["both regions follow", edit({ mark: '"8"' }), /^applied/, "8 b"],
];

test.for(EDITS)("%s", async ([, save, said, mark, check]) => {
  const before = reloads().length;
  const newLines = (): string => reloads().slice(before).join("\n");
  await up.until(() => heldOrders.length > 0);
  expected.push(mark);
  save();
  await up.until(() => newLines() !== "");
  heldOrders.shift()?.();
  await up.until(() => /^(?:applied|refused) /m.test(newLines()));
  reported++;
  expect(newLines()).toMatch(said);
  expect(await Promise.all([markOf("/cart"), markOf("/cart", "GET", "US"), markOf("/tea")])).toEqual([
    mark,
    mark,
    mark,
  ]);
  await check?.();
});

test("no request has failed, each response fits the files, and each order has arrived once", async () => {
  isOpen = false;
  heldOrders.shift()?.();
  await visitors;
  expect(misfits).toEqual([]);
  expect(counts.confirmed).toBeGreaterThan(10);
  expect(counts.ordered).toBe(counts.confirmed);
});

test("a stop during a restart leaves nothing behind", async () => {
  const before = project.read(".meridian/run.json");
  edit({ regions: "weur: { shards: 1 }" })();
  await up.until(() => project.read(".meridian/run.json") !== before);
  await up.stop();
  expect(up.output().trimEnd().split("\n")).toContain('{"kind":"stopping"}');
  expect(existsSync(pathOf(".meridian/run.json"))).toBe(false);
  await expect.poll(() => isFree(portPlan(port).edges.weur)).toBe(true);
});
