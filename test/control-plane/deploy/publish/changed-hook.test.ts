// When `deploy` asks for a purge. test/package/guide.test.ts records a hook with the real wrangler.

import { expect, test } from "vitest";
import type { Config } from "../../../../config/schema/schema.ts";
import type { Account } from "../../../../control-plane/deploy/account/account.node.ts";
import { compareHooks } from "../../../../control-plane/deploy/publish/changed-hook.node.ts";

/** Each version is named after its hook's digest. */
const call: Account["call"] = async (path, shape) => {
  const text = path.split("/").at(-1);
  if (text === "unreadable") return { kind: "failed", codes: [], detail: "" };
  const bindings = text === "plain" ? [] : [{ name: "MERIDIAN_FETCH_ORIGIN", text }];
  return { kind: "value", value: shape.parse({ resources: { bindings } }) };
};

test.each([
  ["a site without a hook hears nothing", ["plain"], undefined, /^$/, undefined],
  ["a first deployment needs no purge", [], "a", /^$/, "a"],
  ["the same hook needs none", ["a"], "a", /^$/, "a"],
  ["a new hook needs one", ["plain"], "a", /new.*purge --everything .* --api https:\/\/staging.example$/, "a"],
  ["so does another hook in one of two versions", ["a", "b"], "a", /changed/, "a"],
  ["so does a version that cannot be read", ["unreadable"], "a", /may be new/, "a"],
  ["so does a removed hook", ["a"], undefined, /removed/, "none"],
  ["a removal is reported once", ["none"], undefined, /^$/, undefined],
])("%s", async (_name, versions, hook, said, recorded) => {
  const wanted = { config: {} as Config, settings: { vars: { MERIDIAN_CONTROL_HOST: "staging.example" } }, hook };
  const { advice, options } = await compareHooks({ id: "", call }, wanted, { code: "meridian", versions });
  expect(advice.join(" ")).toMatch(said);
  expect(options[1]?.split(":")[1]).toBe(recorded);
});
