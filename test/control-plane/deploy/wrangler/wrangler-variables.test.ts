// The environment and the variables that wrangler would use. test/package/first-deployment.test.ts has wrangler itself.

import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { selectionFor } from "../../../../control-plane/deploy/wrangler/wrangler-variables.node.ts";
import { temporaryFolder } from "../../../fixtures/scoped.node.ts";

type Texts = Readonly<Record<string, string>>;

function select(option: string | undefined, shell: Texts, files: Texts) {
  const folder = temporaryFolder();
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
  const own = process.env;
  process.env = { ...shell };
  try {
    return selectionFor(option, folder);
  } finally {
    process.env = own;
  }
}

test.each<[option: string | undefined, shell: Texts, files: Texts, environment: string | undefined]>([
  [undefined, {}, {}, undefined],
  [undefined, { CLOUDFLARE_ENV: "staging" }, {}, "staging"],
  [undefined, { CLOUDFLARE_ENV: "" }, {}, undefined],
  [undefined, {}, { ".env": "CLOUDFLARE_ENV=qa", ".env.local": "CLOUDFLARE_ENV=staging" }, "staging"],
  [undefined, { CLOUDFLARE_ENV: "staging" }, { ".env": "CLOUDFLARE_ENV=qa" }, "staging"],
  [undefined, { CLOUDFLARE_LOAD_DEV_VARS_FROM_DOT_ENV: "false" }, { ".env": "CLOUDFLARE_ENV=qa" }, "qa"],
  [undefined, { STAGE: "qa" }, { ".env": "CLOUDFLARE_ENV=$STAGE" }, "qa"],
  [undefined, {}, { ".dev.vars": "CLOUDFLARE_ENV=qa" }, undefined],
  ["qa", { CLOUDFLARE_ENV: "staging" }, {}, "qa"],
  ["", { CLOUDFLARE_ENV: "staging" }, {}, undefined],
])("--env %j with the variables %j and the files %j selects %s", (option, shell, files, environment) => {
  expect(select(option, shell, files).environment).toBe(environment);
});

const ACCOUNTS = { ".env": "CF_ACCOUNT_ID=main\nDATABASE=1", ".env.staging": "CF_ACCOUNT_ID=staging" };

test("an environment's file counts only with the option, the shell precedes it, and the site's variables stay out", () => {
  expect(select(undefined, {}, ACCOUNTS).variables).toEqual({ CF_ACCOUNT_ID: "main" });
  expect(select("staging", {}, ACCOUNTS).variables).toEqual({ CF_ACCOUNT_ID: "staging" });
  expect(select("staging", { CF_ACCOUNT_ID: "shell" }, ACCOUNTS).variables).toEqual({ CF_ACCOUNT_ID: "shell" });
});

test("CLOUDFLARE_ENV is ambiguous only if the option would select something else", () => {
  const shell = { CLOUDFLARE_ENV: "staging" };
  expect(select(undefined, shell, ACCOUNTS).ambiguous).toEqual(["CF_ACCOUNT_ID"]);
  expect(select("staging", shell, ACCOUNTS).ambiguous).toEqual([]);
  expect(select(undefined, shell, { ...ACCOUNTS, ".env.staging": "DATABASE=2" }).ambiguous).toEqual([]);
});

test("an environment's file can select the login, which then holds for uploads without that environment", () => {
  const files = { ".env.staging": "CLOUDFLARE_AUTH_PROFILE=work" };
  expect(select("staging", {}, files).variables).toEqual({ CLOUDFLARE_AUTH_PROFILE: "work" });
});
