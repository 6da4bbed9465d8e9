// The package `meridian-client` as its users get it: packed, installed into an empty folder, imported from JavaScript,
// TypeScript and a Worker. The JavaScript is the README's example.

import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { cpSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { convertV4MiniflareOptions, Miniflare } from "miniflare";
import { beforeAll, expect, onTestFinished, test } from "vitest";
import { FakeApi, RECEIPT, REGION_LIST } from "../control-plane/cli/fake-api.ts";
import { temporaryFolder } from "../fixtures/scoped.node.ts";

const run = promisify(execFile);
const ROOT = fileURLToPath(new URL("../../", import.meta.url));
const PACKAGE = `${ROOT}control-plane/client`;

const folder = temporaryFolder();
beforeAll(async () => {
  const options = { cwd: folder };
  await run("npm", ["pack", PACKAGE, "--pack-destination", folder], options);
  const tarball = readdirSync(folder).find((name) => name.endsWith(".tgz")) as string;
  writeFileSync(join(folder, "package.json"), '{ "private": true, "type": "module" }');
  await run("npm", ["install", "--offline", "--no-audit", "--no-fund", `./${tarball}`], options);
});

const LINES = [
  { kind: "began", urls: 1, regions: 2, visits: 2 },
  { kind: "ended", warm: 2, unstored: 0, passedOver: 0, failed: 0, bytes: 9, left: [], omitted: 0 },
];

test("the README's example purges and prefetches, with nothing else installed", async () => {
  expect(readdirSync(join(folder, "node_modules")).filter((name) => !name.startsWith("."))).toEqual([
    "meridian-client",
  ]);
  const [, example = ""] = /```js\n([\s\S]*?)```/.exec(readFileSync(`${PACKAGE}/README.md`, "utf8")) ?? [];
  writeFileSync(join(folder, "example.js"), example.replace('"meridian/client"', '"meridian-client"'));
  const api = new FakeApi();
  const address = await api.start(({ url }) =>
    url === "/v1/purges"
      ? { status: 200, body: { ...RECEIPT, state: "complete" } }
      : { status: 200, body: LINES.map((line) => `${JSON.stringify(line)}\n`).join("") },
  );
  const env = { ...process.env, MERIDIAN_API: address, MERIDIAN_TOKEN: "secret" };
  const { stdout } = await run("node", ["example.js"], { cwd: folder, env });
  api.stop();
  expect(stdout).toBe(`${RECEIPT.id} complete 2\n`);
  expect(api.requests).toMatchObject([
    { token: "Bearer secret", body: { tags: ["product-7"], wait: "complete" } },
    { body: { after: RECEIPT.id } },
  ]);
});

test("its command relays a PURGE, and stops at SIGTERM", async () => {
  const api = new FakeApi();
  const address = await api.start(() => ({ status: 200, body: RECEIPT }));
  const env = { ...process.env, MERIDIAN_API: address, MERIDIAN_TOKEN: "secret" };
  const options = ["--listen", "0", "--site", "https://shop.example", "--state", "state", "--json"];
  const relay = spawn(join(folder, "node_modules/.bin/meridian-relay"), options, { cwd: folder, env });
  onTestFinished(() => {
    relay.kill("SIGKILL");
    api.stop();
  });
  const [line] = await once(createInterface(relay.stdout), "line");
  expect((await fetch(`http://${JSON.parse(line).address}/a`, { method: "PURGE" })).status).toBe(200);
  relay.kill("SIGTERM");
  expect(await once(relay, "exit")).toEqual([0, null]);
  expect(api.requests).toMatchObject([
    { token: "Bearer secret", body: { dryRun: true } },
    { token: "Bearer secret", body: { urls: ["//shop.example/a"] } },
  ]);
});

test("its types are those of the API's schemas, and need no others", async () => {
  // A type that the build printed wrongly, or not at all, fails to be mutually assignable.
  const program = `
    import type * as Printed from "meridian-client";
    import { MeridianClient, MeridianError } from "meridian-client";
    import type * as Source from "${PACKAGE}/messages.ts";
    type Both<A, B> = [A] extends [B] ? ([B] extends [A] ? true : "narrower") : "wider";
    export const same: {
      purge: Both<Printed.PurgeRequest, Source.PurgeRequest>;
      prefetch: Both<Printed.PrefetchRequest, Source.PrefetchRequest>;
      explain: Both<Printed.ExplainRequest, Source.ExplainRequest>;
      code: Both<Printed.Problem["code"], Source.Problem["code"]>;
      state: Both<Printed.Receipt["state"], Source.Receipt["state"]>;
    } = { purge: true, prefetch: true, explain: true, code: true, state: true };
    export const answers = (all: {
      receipt: Source.Receipt; dryRun: Source.DryRun; result: Source.PrefetchResult;
      regions: Source.RegionList; explanation: Source.Explanation; problem: Source.Problem;
    }): {
      receipt: Printed.Receipt; dryRun: Printed.DryRun; result: Printed.PrefetchResult;
      regions: Printed.RegionList; explanation: Printed.Explanation; problem: Printed.Problem;
    } => all;
    const cdn = new MeridianClient({ api: "https://cdn.example", token: "t" });
    export const completedAt: Promise<string | undefined> = cdn.purge({ tags: ["a"], wait: "complete" }).then((r) => r.completeAt);
    // @ts-expect-error there is no such state
    void cdn.purge({ tags: ["a"], wait: "done" });
    export const isConflict = (error: unknown) => error instanceof MeridianError && error.code === "idempotency-conflict";`;
  writeFileSync(join(folder, "program.ts"), program);
  // The source, with which the types are compared, needs the two newer libraries.
  const lib = ["es2024", "dom", "esnext.collection", "esnext.typedarrays"];
  const compilerOptions = {
    ...{ strict: true, noEmit: true, target: "es2022", lib, types: [] },
    ...{ module: "nodenext", allowImportingTsExtensions: true, skipLibCheck: false },
  };
  writeFileSync(join(folder, "tsconfig.json"), JSON.stringify({ compilerOptions, files: ["program.ts"] }));
  const { stdout } = await run(`${ROOT}node_modules/.bin/tsc`, ["-p", "."], { cwd: folder }).catch(
    (failure: { stdout: string }) => failure,
  );
  expect(stdout).toBe("");
});

test("a Worker calls the API through a service binding", async () => {
  cpSync(join(folder, "node_modules/meridian-client/dist/client.web.js"), join(folder, "client.js"));
  const script = `
    import { MeridianClient } from "./client.js";
    export default {
      async fetch(request, env) {
        const cdn = new MeridianClient({ api: "http://cdn", token: "t", fetch: (url, init) => env.CDN.fetch(url, init) });
        return Response.json((await cdn.status()).answeredBy);
      },
    };`;
  const worker = new Miniflare(
    convertV4MiniflareOptions({
      modules: [
        { type: "ESModule", path: "worker.js", contents: script },
        { type: "ESModule", path: "client.js", contents: readFileSync(join(folder, "client.js"), "utf8") },
      ],
      compatibilityDate: "2026-10-01",
      serviceBindings: { CDN: () => Response.json(REGION_LIST) as never },
      cf: false,
    }),
  );
  const response = await worker.dispatchFetch("http://site.test/");
  expect(await response.json()).toBe("weur");
  await worker.dispose();
});
