// The jobs of the workflow together run all that the gates of .ci/run do. A copy of the script prints its commands,
// because a stand-in for `timeout` runs none.

import { execFileSync } from "node:child_process";
import { cpSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { temporaryFolder } from "../fixtures/scoped.node.ts";
import { filePaths, ROOT } from "../tidy/source-tree.ts";
import { slowFilesOf } from "./gates.ts";

const workflow = readFileSync(`${ROOT}.github/workflows/ci.yml`, "utf8");
const JOBS = /^ +part: \[(.*)\]$/m.exec(workflow)[1].split(", ");
const FOR_PULL_REQUESTS = JOBS.filter((job) => job !== "release");

function commandsOf(job) {
  const folder = temporaryFolder();
  for (const path of [".ci/run", "control-plane/client/action/action.yml"]) cpSync(ROOT + path, join(folder, path));
  writeFileSync(join(folder, "timeout"), '#!/bin/sh\nshift 2\necho "command: $*"\n', { mode: 0o755 });
  const env = { PATH: `${folder}:${process.env.PATH}` };
  const printed = execFileSync("bash", [join(folder, ".ci/run"), ...job.split(" ")], { env, encoding: "utf8" });
  return [...printed.matchAll(/^command: (.*)$/gm)].map(([, command]) => command.replaceAll(/\/tmp\/[^/]+/g, "TMP"));
}

/** The test files that a command runs as a gate or a part; otherwise the command itself. */
function workOf(command) {
  const [, name, gate] = /^npm run test:rest -- (\w+)(?: --gate (\w+))?$/.exec(command) ?? [];
  const paths = filePaths("test/");
  return name === undefined ? [command] : slowFilesOf(name, gate === undefined ? paths : slowFilesOf(gate, paths));
}

describe.runIf(process.platform === "linux")("the workflow's jobs for a pull request", () => {
  test("run each command and each test file of the gate for changes, and no test of the release gate", () => {
    const ofGate = commandsOf("change").flatMap(workOf);
    const ofJobs = FOR_PULL_REQUESTS.flatMap(commandsOf).flatMap(workOf);
    expect(ofGate).toEqual(expect.arrayContaining(["npm test", "test/scenario/complete.test.ts"]));
    expect(ofGate.filter((work) => !ofJobs.includes(work))).toEqual([]);
    expect(slowFilesOf("release", ofJobs)).toEqual([]);
  });
});

test("the release gate runs after a merge, and not for a pull request", () => {
  expect(JOBS).toContain("release");
  expect(workflow).toContain("exclude:\n          - { part: release, event: pull_request }\n    runs-on");
});

test("every job has micromamba", () => {
  expect(workflow).toMatch(/- name: Install micromamba.*\n +uses: mamba-org\/setup-micromamba/);
});
