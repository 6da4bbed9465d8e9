// Which values of `.dev.vars` and `.env` a deployment needs as secrets.

import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { localSecrets } from "../../../../control-plane/deploy/secrets/local-secrets.node.ts";
import { describeMissingSecrets } from "../../../../control-plane/deploy/secrets/missing-secrets.ts";
import { readSettings } from "../../../../control-plane/deploy/wrangler/read-settings.node.ts";
import { temporaryFolder } from "../../../fixtures/scoped.node.ts";

async function needed(files: Readonly<Record<string, string>>, environment?: string): Promise<string[]> {
  const folder = temporaryFolder();
  for (const [name, text] of Object.entries({ "wrangler.toml": 'name = "cdn"\n[env.staging]\n', ...files }))
    writeFileSync(join(folder, name), text);
  const settings = readSettings(environment, join(folder, "wrangler.toml"));
  return (await localSecrets(settings, join(folder, "meridian.worker.ts"), [folder])).map(({ name }) => name);
}

const workerReturning = (value: string, before = ""): Record<string, string> => ({
  "meridian.worker.ts": `${before}\nexport default { fetch: (request, env) => new Response(${value}) };`,
});
const LOCAL = { ".dev.vars": "KEY=a\nURL=b\nCLUSTER_KEY=c\n" };

test.each([
  ["env.KEY", ""],
  ["env?.KEY", ""],
  ['env["KEY"]', ""],
  ["read(env)", "function read({ KEY }) { return KEY; }"],
  ["read(env)", 'function read({ other, KEY = "" }) { return other + KEY; }'],
  ['read(env, "KEY")', "function read(all, name) { return all[name]; }"],
  ["process.env.KEY", ""],
  ["bindings.KEY", 'import { env as bindings } from "cloudflare:workers";'],
  ["read(env)", 'import { read } from "./guard.ts";'],
])("code that responds with %s after %j needs the secret", async (value, before) => {
  const guard = { "guard.ts": "export const read = (all) => all.KEY;" };
  expect(await needed({ ...LOCAL, ...guard, ...workerReturning(value, before) })).toEqual(["KEY"]);
});

test.each([
  ['"" /* env.KEY */', "/*! env.KEY */ // env.KEY"],
  ['""', "interface Secrets { KEY: string }"],
  ["env.KEY_ID + env.API_KEY", ""],
  ["new URL(request.url)", ""],
  ["KEY + KEY", "const KEY = Math.random();"],
  ['"The KEY is wrong"', ""],
  ["meridian.fetch(request, env)", 'import meridian from "meridian/worker";'],
])("code that responds with %s after %j needs none", async (value, before) => {
  const code = workerReturning(`${value} + env.OTHER`, before);
  expect(await needed({ ...LOCAL, ".env": "OTHER=1", ...code })).toEqual(["OTHER"]);
});

test.each([".dev.vars", ".dev.vars.staging", ".env", ".env.local", ".env.staging", ".env.staging.local"])(
  "a value in %s counts for every environment",
  async (file) => {
    const files = { [file]: "KEY=a", ...workerReturning("env.KEY") };
    expect([await needed(files), await needed(files, "staging")]).toEqual([["KEY"], ["KEY"]]);
  },
);

test.each(['vars.KEY = ""', 'kv_namespaces = [{ binding = "KEY", id = "1" }]'])(
  "%s provides the name, but only in its own environment",
  async (line) => {
    const files = {
      ...LOCAL,
      ...workerReturning("env.KEY"),
      "wrangler.toml": `name = "cdn"\n${line}\n[env.staging]\n`,
    };
    expect([await needed(files), await needed(files, "staging")]).toEqual([[], ["KEY"]]);
  },
);

test("the refusal has the command for the environment, and the way out for a local variable", () => {
  const settings = { environment: "staging", file: "meridian-cdn/wrangler.toml" };
  expect(describeMissingSecrets(["KEY"], settings, [{ name: "KEY", file: ".dev.vars" }]).slice(1)).toEqual([
    "Your code reads KEY, and .dev.vars is not deployed. Set it:  npx meridian wrangler secret put KEY --env staging",
    expect.stringContaining("in vars under [env.staging] in meridian-cdn/wrangler.toml"),
  ]);
});
