// When a command can ask for consent. test/package/trial.test.ts has real terminals and pipes.

import { expect, test } from "vitest";
import { canConsent } from "../../../control-plane/input/attended.ts";

const SCRIPT = { stdin: {}, stdout: {}, stderr: {}, env: {} };

test.each(["stdin", "stdout", "stderr"])("a terminal at %s alone is enough, except in CI", (stream) => {
  const surroundings = { ...SCRIPT, [stream]: { isTTY: true } };
  expect(canConsent(surroundings)).toBe(true);
  expect(canConsent({ ...surroundings, env: { CI: "1" } })).toBe(false);
});

test("a script without any terminal is not asked", () => {
  expect(canConsent(SCRIPT)).toBe(false);
});
