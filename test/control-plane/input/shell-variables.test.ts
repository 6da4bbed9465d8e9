// The commands that set and remove variables. bash runs its own; those for Windows are only compared.

import { execFileSync } from "node:child_process";
import { expect, it } from "vitest";
import { setVariables, unsetVariables } from "../../../control-plane/input/shell-variables.node.ts";
import { needs } from "../../fixtures/systems.ts";

const MAC = { platform: "darwin", env: {} } as const;
const WINDOWS = { platform: "win32", env: {} } as const;

it("bash sets and removes variables by the printed lines", (context) => {
  needs("sh", context);
  const lines = [...setVariables({ A: "it's $a & b", B: "b" }, MAC), ...unsetVariables(["B"], MAC), 'echo "$A|$B"'];
  expect(execFileSync("bash", ["-c", lines.join("\n")], { encoding: "utf8" })).toBe("it's $a & b|\n");
});

it("Windows gets the commands of PowerShell and of cmd", () => {
  const printed = (powerShell: string, cmd: string) => [
    "  In PowerShell:",
    `    ${powerShell}`,
    "  In cmd:",
    `    ${cmd}`,
  ];
  expect(setVariables({ A: "it's" }, WINDOWS)).toEqual(printed("$env:A = 'it''s'", `set "A=it's"`));
  expect(unsetVariables(["A"], WINDOWS)).toEqual(printed("$env:A = $null", 'set "A="'));
});

it("Git Bash on Windows gets the commands of bash", () => {
  expect(setVariables({ A: "a" }, { ...WINDOWS, env: { MSYSTEM: "MINGW64" } })).toEqual(["  export A=a"]);
});
