// What the local run gives a team's own code, and when it empties the cache. test/scenario/local/own-code.test.ts runs it.

import { appendFileSync, mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { expect, test } from "vitest";
import { buildOwnCode, hookDigest } from "../../../control-plane/local/bundle/own-build.node.ts";
import { ownDecoder } from "../../../control-plane/local/bundle/own-decoder.ts";
import { prepareCacheFor } from "../../../control-plane/local/own-code/cached-by-hook.node.ts";
import { NO_BINDINGS, readBindings } from "../../../control-plane/local/own-code/declared-bindings.node.ts";
import { givenBindings } from "../../../control-plane/local/own-code/given-bindings.ts";
import { writeDevVars } from "../../../control-plane/local/prepare/dev-vars.node.ts";
import { checkEnv } from "../../../control-plane/testing/arguments.node.ts";
import { TestStubs } from "../../../control-plane/testing/bindings.node.ts";
import { validConfig } from "../../config/schema/valid-config.ts";
import { temporaryFolder } from "../../fixtures/scoped.node.ts";

const OWN = "meridian.worker.ts";

/** The path of `name` in a new folder with these files. */
function among(files: Readonly<Record<string, string | Buffer>>, name = OWN): string {
  const folder = temporaryFolder();
  for (const [file, text] of Object.entries(files)) writeFileSync(join(folder, file), text);
  return join(folder, name);
}

const config = validConfig({
  origins: { site: { url: "https://site.example", secretHeader: { name: "X-Key", secret: "ORIGIN_KEY" } } },
  regions: { weur: {} },
  routes: [{ name: "all", origin: "site" }],
});

test("a test's secret wins over the environment's, and that over a file's", () => {
  const declared = { ...NO_BINDINGS, variables: { ORIGIN_KEY: "file" } };
  const environment = { ORIGIN_KEY: "environment", HOME: "/home" };
  expect(givenBindings(config, declared, {})).toEqual({ variables: { ORIGIN_KEY: "file" }, missing: [], notices: [] });
  expect(givenBindings(config, declared, environment).variables).toEqual({ ORIGIN_KEY: "environment" });
  expect(givenBindings(config, declared, environment, { ORIGIN_KEY: "test" }).variables.ORIGIN_KEY).toBe("test");
});

test("no variable takes a name of the local run, and what the code lacks is named", () => {
  const variables = { CLUSTER_KEY: "1", MERIDIAN_REGION: "2", ORIGIN_SITE: "3", ORIGIN_KEY: "4" };
  const types = { SHARD: "durable_object_namespace", DB: "d1" };
  const given = givenBindings(config, { variables, types, required: ["API_TOKENS", "PAY"], flags: [] }, {});
  expect(given.variables).toEqual({ ORIGIN_KEY: "4" });
  expect(given.notices.map((text) => text.split(": ")[1])).toEqual(["MERIDIAN_REGION, ORIGIN_SITE", "PAY", "DB (d1)"]);
});

test("a binding in the way of IMAGES is named only if a route has images", () => {
  const resizing = { ...config, routes: config.routes.map((route) => ({ ...route, images: {} })) };
  const noticesOf = (used, types) => `${givenBindings(used, { ...NO_BINDINGS, types }, {}).notices}`;
  const inTheWay = { IMAGES: "r2_bucket", PICTURES: "images", DB: "d1" };
  expect(noticesOf(resizing, inTheWay)).toMatch(/rename these bindings: IMAGES, PICTURES$/);
  expect(noticesOf(resizing, { IMAGES: "images" }) + noticesOf(config, inTheWay)).not.toContain("rename");
});

test("a site's own wrangler file, and a file in UTF-16, are named and not read", async () => {
  const foreign = await readBindings(among({ "wrangler.toml": 'main = "site.js"\nvars.A = "1"' }), NO_BINDINGS);
  expect([foreign.variables, foreign.unread]).toEqual([{}, expect.stringContaining("does not deploy Meridian")]);
  const wide = await readBindings(among({ ".env": Buffer.from("\ufeffA=1", "utf16le") }), NO_BINDINGS);
  expect(wide.error).toContain("save it as UTF-8");
});

test("a test's objects with methods are stubs, and its other values must be JSON", () => {
  const { methods, variables } = new TestStubs({
    A: { list: [1] },
    KV: { get: () => "" },
    AUTH: () => "",
    B: new Map(),
  });
  expect(methods).toEqual({ KV: ["get"], AUTH: ["fetch"] });
  expect(() => checkEnv(variables)).toThrow("in env.B");
});

test("a binding is not emulated if Meridian has its name, or a test has replaced it", () => {
  const options = {
    kvNamespaces: { A: {}, B: {} },
    serviceBindings: { ORIGIN_SITE: {} },
    durableObjects: { SHARD: {} },
  };
  const declared = {
    ...NO_BINDINGS,
    emulated: { name: "", folder: "", registry: "", options, classes: { Shard: true } },
  };
  const given = (ofTest) => givenBindings(config, declared, {}, ofTest, { B: ["get"] }).emulated;
  expect(given({})?.options).toEqual({ kvNamespaces: { A: {} }, serviceBindings: {}, durableObjects: {} });
  expect(given({ A: "text" })).toBeUndefined();
});

test("a .dev.vars hides .env and says so, unless it has only the secrets that a build has written", async () => {
  const file = among({ ".env": "GREETING=hello" });
  await writeDevVars(dirname(file), { CLUSTER_KEY: "a", API_TOKENS: "[]" });
  expect(await readBindings(file, NO_BINDINGS)).toMatchObject({ variables: { GREETING: "hello" }, unread: undefined });
  appendFileSync(join(dirname(file), ".dev.vars"), "OTHER=1\n");
  const edited = await readBindings(file, NO_BINDINGS);
  expect([edited.variables.GREETING, edited.unread]).toEqual([
    undefined,
    expect.stringMatching(/nothing from .*\.env,/),
  ]);
});

test("a class that refers to itself keeps its name, unless keep_names is off", async () => {
  const file = among({ [OWN]: "class Gone { static of = () => new Gone(); }\nexport default Gone.name;" });
  const nameWith = async (settings) =>
    (await import(`data:text/javascript;base64,${btoa((await buildOwnCode(file, settings)).code)}`)).default;
  expect(await nameWith({})).toBe("Gone");
  expect(await nameWith({ keepNames: false })).not.toBe("Gone");
});

test("a variable named NODE_ENV keeps its effect", async () => {
  const file = among({ [OWN]: "export default process.env.NODE_ENV;" });
  expect((await buildOwnCode(file)).code).toContain('"production"');
  expect((await buildOwnCode(file, { setsNodeEnv: true })).code).toContain("=process.env.NODE_ENV");
});

const CALLS = 'import meridian from "meridian/worker";\n';
const NO_CALL = { kind: "does-not-ask", file: OWN, line: 3 };
test.each([
  [
    "requests an encoding",
    `${CALLS}set("accept-encoding", "gzip, deflate"); ungzip("tea");`,
    { kind: "asks", encodings: ["gzip, deflate"] },
  ],
  ["requests no encoding", `${CALLS}const files = "/static/*";\nnew DecompressionStream(encoding); /* */`, NO_CALL],
  ["is warned of at its call", `${CALLS}import { gunzipSync } from "node:zlib";\ngunzipSync(bytes);`, NO_CALL],
  ["has removed the call", `${CALLS}import { gunzipSync } from "node:zlib";\n// gunzipSync(bytes);`, undefined],
  ["decodes other data", `${CALLS}new DecompressionStream("deflate-raw");`, undefined],
  ["has only a hook", 'import type { FetchOrigin } from "meridian/worker"; gunzipSync(bytes);', undefined],
])("code with a decoder that %s is recognized", (_, code, decoder) => {
  expect(ownDecoder(new Map([[OWN, code]]))).toEqual(decoder);
});

test("a hook's digest follows its imports, but not its comments or its folder", async () => {
  const code = 'import m from "meridian/worker"; import * as hooks from "./hook"; export default { ...m, ...hooks };';
  const digestOf = (result: string) =>
    hookDigest(among({ [OWN]: code, "hook.ts": `export const fetchOrigin = () => ${result}` }));
  const [one, commented, other] = await Promise.all(["1", "1 // one", "2"].map(digestOf));
  expect(commented).toBe(one);
  expect(other).not.toBe(one);
});

test("a function that is only called fetchOrigin is no hook", async () => {
  const code = "function fetchOrigin() {} export default { fetch: fetchOrigin };";
  expect(await hookDigest(among({ [OWN]: code }))).toBeUndefined();
});

test("a cache is emptied when its hook changes, goes or comes", () => {
  const region = among({}, "weur");
  const outcomes = ["a", "a", "b", undefined, undefined, "b"].map((digest) => {
    const outcome = prepareCacheFor(digest, region);
    mkdirSync(join(region, "do", "meridian-Shard"), { recursive: true });
    return outcome;
  });
  expect(outcomes).toEqual(["kept", "kept", "emptied", "emptied", "kept", "emptied"]);
});
