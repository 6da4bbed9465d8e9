import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { ROOT } from "../../tidy/source-tree.ts";

const required = Number(JSON.parse(readFileSync(`${ROOT}package.json`, "utf8")).engines.node.replace(">=", ""));

/** Runs a script in a Node that claims to be of this major version. */
function runAs(major: number, script: string) {
  const claim = `data:text/javascript,Object.defineProperty(process.versions, "node", { value: "${major}.1.0" })`;
  return spawnSync(process.execPath, ["--import", claim, script], { cwd: ROOT, encoding: "utf8" });
}

test.each(["control-plane/cli/meridian.mjs", "control-plane/package/prepare.mjs", ".ci/install-if-missing.mjs"])(
  "%s refuses an older Node than package.json requires, and names both",
  (script) => {
    const { status, stdout, stderr } = runAs(required - 1, script);
    expect([status, stdout]).toEqual([1, ""]);
    expect(stderr).toContain(`needs Node ${required} or newer, but ${process.execPath} is ${required - 1}.1.0`);
  },
);

test("the Node that package.json requires is accepted", () => {
  expect(runAs(required, "control-plane/package/require-node.mjs")).toMatchObject({ status: 0, stderr: "" });
});
