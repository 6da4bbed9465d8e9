// What the local run gives a team's own code, and when it empties the cache. test/scenario/local/own-code.test.ts runs it.

import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { validate } from "../../../config/schema/validate.ts";
import { prepareCacheFor } from "../../../control-plane/local/own-code/cached-by-hook.node.ts";
import { NO_BINDINGS, readBindings } from "../../../control-plane/local/own-code/declared-bindings.node.ts";
import { givenBindings } from "../../../control-plane/local/own-code/given-bindings.ts";
import { hookDigest } from "../../../control-plane/local/own-code/own-build.node.ts";
import { checkEnv } from "../../../control-plane/testing/arguments.node.ts";

const OWN = "meridian.worker.ts";

/** The path of `name` in a new folder with these files. */
function among(files: Readonly<Record<string, string | Buffer>>, name = OWN): string {
  const folder = mkdtempSync(join(tmpdir(), "meridian-own-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  for (const [file, text] of Object.entries(files)) writeFileSync(join(folder, file), text);
  return join(folder, name);
}

const checked = validate({
  origins: { site: { url: "https://site.example", secretHeader: { name: "X-Key", secret: "ORIGIN_KEY" } } },
  regions: { weur: {} },
  routes: [{ name: "all", origin: "site" }],
});
const config = checked.kind === "valid" ? checked.config : expect.unreachable();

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

test("a site's own wrangler file, and a file in UTF-16, are named and not read", async () => {
  const foreign = await readBindings(among({ "wrangler.toml": 'main = "site.js"\nvars.A = "1"' }), NO_BINDINGS);
  expect([foreign.variables, foreign.unread]).toEqual([{}, expect.stringContaining("does not deploy Meridian")]);
  const wide = await readBindings(among({ ".env": Buffer.from("\ufeffA=1", "utf16le") }), NO_BINDINGS);
  expect(wide.fault).toContain("save it as UTF-8");
});

test("a test cannot give an object with methods as a binding", () => {
  expect(() => checkEnv({ A: { list: [1] }, KV: { get: () => "" } })).toThrow("a JSON value in env.KV");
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
