// Builds one Worker with the real wrangler and with Meridian, runs both, and compares what each import has become.

import { execFile } from "node:child_process";
import { mkdirSync, mkdtempSync, readdirSync, realpathSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { convertV4MiniflareOptions, Miniflare } from "miniflare";
import { afterAll, beforeAll, expect, test } from "vitest";
import { COMPATIBILITY } from "../../control-plane/local/bundle/bundle.node.ts";
import { startCdn } from "../../control-plane/testing/cdn.node.ts";

/** A module with the function add(a, b). */
const ADD = Buffer.from("0061736d0100000001070160027f7f017f030201000707010361646400000a09010700200020016a0b", "hex");
const packageOf = (name, manifest, files) =>
  Object.fromEntries(
    Object.entries({ "package.json": JSON.stringify({ name, ...manifest }), ...files }).map(([file, text]) => [
      `node_modules/${name}/${file}`,
      text,
    ]),
  );
const TWO_BUILDS = { "node.js": 'export default "for Node";', "web.js": 'export default "for the web";' };

const FILES = {
  "page.html": "<h1>Geschlossen für heute</h1>\r\n",
  "notes.txt": "tea",
  "query.sql": "SELECT 1",
  "table.bin": Buffer.from([0, 255, 7]),
  "fonts/sans.ttf": Buffer.from([1, 2]),
  "about.md": "# Tea",
  "add.wasm": ADD,
  "own-shim.js": 'export default "the alias";',
  "view.js": "const h = (tag) => tag; export default <p />;",
  "src/price.ts": "export default 3 as number;",
  "paths.json": JSON.stringify({ compilerOptions: { paths: { "~/*": ["./src/*"] } } }),
  ...packageOf("by-field", { main: "./node.js", browser: { "./node.js": "./web.js" } }, TWO_BUILDS),
  ...packageOf("by-condition", { exports: { browser: "./web.js", default: "./node.js" } }, TWO_BUILDS),
  ...packageOf("for-workers", { exports: { workerd: "./node.js", browser: "./web.js" } }, TWO_BUILDS),
  ...packageOf(
    "common",
    {},
    { "index.js": 'module.exports = [typeof require("tls").connect, typeof require("node-fetch")];' },
  ),
  ...packageOf("with-wasm", { exports: { "./module.wasm": "./add.wasm" } }, { "add.wasm": ADD }),
};

const add = (name) => `new WebAssembly.Instance(${name}).exports.add(1, 2)`;
/** The module that is imported as `it`, an expression, and its value. */
const IMPORTS = {
  "an HTML file": ["./page.html", "it", FILES["page.html"]],
  "a text file": ["./notes.txt", "it", "tea"],
  "a query": ["./query.sql", "it", "SELECT 1"],
  data: ["./table.bin", "[it instanceof ArrayBuffer, ...new Uint8Array(it)]", [true, 0, 255, 7]],
  "data by a rule": ["./fonts/sans.ttf", "it.byteLength", 2],
  "text by a rule": ["./about.md", "it", "# Tea"],
  WebAssembly: ["./add.wasm", add("it"), 3],
  "WebAssembly with a query": ["./add.wasm?module", add("it"), 3],
  "a package's WebAssembly": ["with-wasm/module.wasm", add("it"), 3],
  "a browser field": ["by-field", "it", "for the web"],
  "the browser condition": ["by-condition", "it", "for the web"],
  "the workerd condition": ["for-workers", "it", "for Node"],
  "Node's module without its prefix": ["querystring", "it.stringify({ a: 1 })", "a=1"],
  "a path of such a module": ["stream/promises", "typeof it.pipeline", "function"],
  "modules that a package requires": ["common", "it", ["function", "function"]],
  "a replaced package": ["cross-fetch", "typeof it", "function"],
  "an alias": ["aliased", "it", "the alias"],
  "a path of tsconfig": ["~/price", "it", 3],
  "JSX in a .js file": ["./view.js", "it", "p"],
  "NODE_ENV and a defined name": ["node:process", "[process.env.NODE_ENV, SHOP]", ["production", "tea"]],
};

const rows = Object.entries(IMPORTS);
const WORKER = `import { WorkerEntrypoint } from "cloudflare:workers";
${rows.map(([, [from]], index) => `import import${index} from "${from}";`).join("\n")}
export default class extends WorkerEntrypoint {
  #values = [${rows.map(([, [, expression]], index) => `((it) => ${expression})(import${index})`)}];
  fetch() { return Response.json(this.#values); }
}`;
const SETTINGS = `name = "tea"
compatibility_date = "${COMPATIBILITY.date}"
rules = [{ type = "Data", globs = ["**/fonts/*.ttf"], fallthrough = true }, { type = "Text", globs = ["**/*.md"], fallthrough = true }]
alias = { aliased = "./own-shim.js" }
define = { SHOP = '"tea"' }
tsconfig = "paths.json"
jsx_factory = "h"`;

const folder = realpathSync(mkdtempSync(join(tmpdir(), "meridian-imports-")));
afterAll(() => rmSync(folder, { recursive: true }));

async function byWrangler(): Promise<unknown[]> {
  const words = "deploy --config plain.toml --dry-run --outdir built".split(" ");
  const env = { ...process.env, NODE_ENV: undefined, WRANGLER_SEND_METRICS: "false", WRANGLER_WRITE_LOGS: "false" };
  await promisify(execFile)(process.execPath, [fileURLToPath(import.meta.resolve("wrangler")), ...words], {
    cwd: folder,
    env,
  });
  const TYPES = { js: "ESModule", wasm: "CompiledWasm", bin: "Data", ttf: "Data" };
  const names = readdirSync(join(folder, "built")).filter((name) => /^[\da-f]{40}-/.test(name));
  const modules = ["meridian.worker.js", ...names].map((name) => ({
    type: TYPES[/(\w+)(?:\?.*)?$/.exec(name)?.[1]] ?? "Text",
    path: join(folder, "built", name),
  }));
  const options = { modules, modulesRoot: join(folder, "built"), compatibilityDate: COMPATIBILITY.date, cf: false };
  const runtime = new Miniflare(convertV4MiniflareOptions({ ...options, host: "127.0.0.1" }));
  try {
    return await (await runtime.dispatchFetch("http://localhost/")).json();
  } finally {
    await runtime.dispose();
  }
}

async function byMeridian(): Promise<unknown[]> {
  await using cdn = await startCdn({ config: join(folder, "cdn.json") });
  return await (await cdn.fetch("/")).json();
}

let results: unknown[][];
beforeAll(async () => {
  const config = {
    origins: { site: { url: "http://127.0.0.1:1" } },
    regions: { weur: {} },
    routes: [{ name: "all", origin: "site" }],
  };
  const project = {
    "meridian.worker.ts": WORKER,
    "cdn.json": JSON.stringify(config),
    "plain.toml": `main = "meridian.worker.ts"\n${SETTINGS}`,
    "wrangler.toml": `main = ".meridian/script/worker.js"\n${SETTINGS}`,
  };
  for (const [name, content] of Object.entries({ ...FILES, ...project })) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), content);
  }
  results = await Promise.all([byWrangler(), byMeridian()]);
});

test.for(rows.map(([what, [, , value]], index) => [what, value, index]))("both agree on %s", ([, value, index]) => {
  expect(results.map((values) => values[index])).toEqual([value, value]);
});
