// Own code with real libraries from npm, in a project with the installed package: its types, its tests, and wrangler's
// own run. The libraries are installed one folder above, because the project shares the files of its node_modules.

import { once } from "node:events";
import { cpSync, existsSync, readFileSync, rmSync } from "node:fs";
import { createServer } from "node:http";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { afterAll, beforeAll, expect, inject, test } from "vitest";
import { freeFrontDoor } from "../fixtures/free-ports.node.ts";
import { ROOT } from "../tidy/source-tree.ts";
import { makeScratch, Project, withoutNpx } from "./project.node.ts";

const LIBRARIES =
  "itty-router@5.0.24 @microlabs/otel-cf-workers@0.9.1 @opentelemetry/api@1.9.1 @sentry/cloudflare@11.27.0";
/** A module with the function add(a, b). */
const ADD = "0061736d0100000001070160027f7f017f030201000707010361646400000a09010700200020016a0b";

const WORKER = `import { DurableObject } from "cloudflare:workers";
import { instrument } from "@microlabs/otel-cf-workers";
import { Router } from "itty-router";
import meridian, { type Environment, type FetchOrigin, type MeridianHandler } from "meridian/worker";
import wasm from "./add.wasm";

export class Visits extends DurableObject {
  count(): number { return 7; }
}

/** An environment as the manuals of earlier releases wrote it. */
export interface ByHand extends Environment { ORIGIN_KEY: string }
export const toShop = (env: Environment): unknown => env.ORIGIN_SHOP?.fetch;

const { add } = new WebAssembly.Instance(wasm).exports as { add(a: number, b: number): number };
const router = Router<Request, [Env, ExecutionContext]>()
  .get("/sum", () => Response.json(add(1, 2)))
  .get("/greeting", (_request, env) => new Response(env.GREETING))
  .all("*", (request, env, ctx) => meridian.fetch(new URL(request.url), env, ctx));

const fetchOrigin: FetchOrigin<Env> = async (request, next, { env }) => {
  const response = await next(request);
  const visits = env.VISITS?.getByName("all");
  // @ts-expect-error: the object's methods have their types
  visits satisfies { count(): Promise<string> } | undefined;
  response.headers.set("Visits", String(await visits?.count()));
  return response;
};

const handler = { fetch: router.fetch, fetchOrigin } satisfies MeridianHandler<Env>;
export default instrument(handler, { exporter: { url: "SITE/v1/traces" }, service: { name: "tea" } });`;

const scratch = makeScratch();
const [project, shop] = [new Project(join(scratch, "my site")), new Project(join(scratch, "my shop"))];
const port = await freeFrontDoor();
const DEV = withoutNpx(`npx meridian wrangler dev --ip 127.0.0.1 --port ${port} --inspector-port ${port + 31}`);
const UP = withoutNpx(`npx meridian up --port ${port} --no-delay --regions weur`);
const get = (path: string) => fetch(`http://127.0.0.1:${port}${path}`, { redirect: "manual" });

const posted: string[] = [];
const site = createServer(async (request, response) => {
  if (request.method === "POST") posted.push(`${request.url} ${await text(request)}`);
  response.writeHead(200, { "cache-control": "max-age=600" }).end(request.method === "POST" ? "{}" : "the page");
});
let address: string;

beforeAll(async () => {
  await once(site.listen(0, "127.0.0.1"), "listening");
  address = `127.0.0.1:${site.address().port}`;
  await new Project(scratch).run(`npm install --prefix . --ignore-scripts ${LIBRARIES}`);
  for (const each of [project, shop]) await each.copyFrom(inject("installation"));
  cpSync(`${shop.folder}/node_modules/meridian/config/examples/shop`, shop.folder, { recursive: true });

  const config = {
    origins: { site: { url: `http://${address}` } },
    regions: { weur: {} },
    routes: [{ name: "all", origin: "site" }],
  };
  project.write("meridian.config.json", JSON.stringify(config));
  project.write("meridian.worker.ts", WORKER.replace("SITE", `http://${address}`));
  project.write("add.wasm", Buffer.from(ADD, "hex"));
  project.write(".env", "GREETING=hello\n");
  await project.run("npx meridian wrangler -- --version");
  const settings = project
    .read("wrangler.toml")
    .replace('"API_TOKENS"]', '"API_TOKENS", "GREETING"]')
    .replace("bindings = [", 'bindings = [{ name = "VISITS", class_name = "Visits" },')
    .replace('"Meter"] }', '"Meter", "Visits"] }');
  project.write("wrangler.toml", settings);
});
afterAll(() => {
  site.close();
  rmSync(scratch, { recursive: true, force: true });
});

test("the project compiles under strict, with the types that wrangler writes", async () => {
  await project.run("npx meridian wrangler types");
  const compilerOptions = {
    strict: true,
    noEmit: true,
    skipLibCheck: true,
    module: "preserve",
    lib: ["es2024"],
    types: [],
  };
  project.write("tsconfig.json", JSON.stringify({ compilerOptions, include: ["*.ts"] }));
  project.write("wasm.d.ts", 'declare module "*.wasm" { const module: WebAssembly.Module; export default module; }');
  expect(await project.run("node", `${ROOT}node_modules/typescript/bin/tsc`)).toBe("");
});

test.for([DEV, UP])("the router, the traces, WebAssembly, an object and .env work in %s", async (command) => {
  posted.length = 0;
  await project.serving(command, async () => {
    const [sum, greeting, page] = await Promise.all(["/sum", "/greeting", "/tea"].map(get));
    expect([await sum.text(), await greeting.text(), await page.text()]).toEqual(["3", "hello", "the page"]);
    expect(page.headers.get("visits")).toBe("7");
    await expect.poll(() => posted.join()).toMatch(/\/v1\/traces .*fetchHandler/);
  });
  expect(existsSync(join(project.folder, ".dev.vars"))).toBe(false);
});

test("beside the user's own .dev.vars, wrangler dev has Meridian's secrets too, and the file stays as it is", async () => {
  project.write(".dev.vars", "GREETING=servus\n");
  await project.serving(DEV, async () => {
    expect(await (await get("/greeting")).text()).toBe("servus");
    await project.run(`npx meridian token list --api http://control.localhost:${port}`);
  });
  expect(project.read(".dev.vars")).toBe("GREETING=servus\n");
});

test("the manual's handler gives the hook's exception to Sentry", async () => {
  const [, recipe] = /^```js\n(.*?)^```/ms.exec(readFileSync(`${ROOT}docs/reference/own-code.md`, "utf8"));
  project.write("meridian.worker.ts", recipe);
  project.write("my-hook.js", 'export function myHook() { throw new Error("no tea today"); }');
  project.write("wrangler.toml", `main = ".meridian/script/worker.js"\nvars.SENTRY_DSN = "http://key@${address}/1"`);
  await project.serving(UP, async () => {
    expect((await (await get("/coffee")).json()).code).toBe("origin-hook-failed");
    await expect.poll(() => posted.join()).toMatch(/\/envelope\/.*no tea today/s);
  });
});

test("the shop's redirect, which the command of its README stores, works in up and in wrangler dev", async () => {
  await shop.run(/^npx meridian wrangler kv .*/m.exec(shop.read("README.md"))[0]);
  for (const command of [`${UP} --origin http://${address}`, DEV]) {
    await shop.serving(command, async () => {
      expect((await get("/green-tea")).headers.get("location")).toBe(`http://127.0.0.1:${port}/sencha`);
    });
  }
});
