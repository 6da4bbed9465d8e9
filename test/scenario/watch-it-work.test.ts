// Follows docs/guide/watch-it-work.md behind `npm start`, in a copy of the checkout and on other ports. Each command must
// print the lines below it, in their order. There, "..." stands for any text. The tests run in order.

import { cpSync, readFileSync, rmSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { freeFrontDoor } from "../fixtures/free-ports.node.ts";
import { makeScratch, Project } from "../package/project.node.ts";
import type { Program } from "../sites/program.node.ts";
import { filePaths, ROOT } from "../tidy/source-tree.ts";

const port = await freeFrontDoor();
const page = readFileSync(`${ROOT}docs/guide/watch-it-work.md`, "utf8")
  .replaceAll(":8787", `:${port}`)
  .replaceAll(":8799", `:${port + 12}`);
const experiments = page
  .split(/^## /m)
  .slice(1)
  .map((section) => ({
    title: section.split("\n")[0],
    steps: (/^```console\n(.*?)^```/ms.exec(section)?.[1] ?? "")
      .split(/^\$ /m)
      .slice(1)
      .map((step) => step.trim().split("\n")),
  }));

const scratch = makeScratch();
const clone = new Project(join(scratch, "meridian"));
let localRun: Program | undefined;

beforeAll(async () => {
  for (const path of filePaths()) cpSync(ROOT + path, join(clone.folder, path));
  symlinkSync(`${ROOT}node_modules`, join(clone.folder, "node_modules"));
  // npx records each clone in npm's cache.
  clone.variables = { npm_config_cache: join(scratch, "npm") };
  const started = clone.start(`npm start -- --port ${port}`);
  localRun = started;
  await started.until(() => started.output().includes("Meridian is ready"));
});
afterAll(async () => {
  await localRun?.stop();
  rmSync(scratch, { recursive: true, force: true });
});

/** These report what the CDN learns a moment later, so the page sleeps before them. */
const IS_LATE = /^npx meridian (?:status|purge show)/;
/** Their figures depend on the machine and on the port. */
const HAS_OTHER_FIGURES = /^npx meridian (?:status|purge show)|grep -c/;

/** Matches an output that has these lines. With `anyFigures`, a figure stands for any but zero. */
function patternOf(lines: readonly string[], anyFigures: boolean): RegExp {
  const tokenOf = (token: string): string => {
    if (token === "...") return ".*";
    if (/^\s+$/.test(token)) return " +";
    if (anyFigures && /^m?s$/.test(token)) return "m?s";
    return anyFigures && /^[\d.]+$/.test(token) ? "(?:[1-9][\\d.,]*|0\\.\\d*[1-9])" : RegExp.escape(token);
  };
  const lineOf = (line: string): string =>
    `^${line
      .split(/(\.\.\.|\s+)/)
      .filter(Boolean)
      .map(tokenOf)
      .join("")}\\r?$`;
  return new RegExp(
    lines
      .filter((line) => line !== "...")
      .map(lineOf)
      .join("[^]*"),
    "m",
  );
}

test("the page has six experiments, and each shows a result", () => {
  const showsResult = ({ steps }) => steps.some(([, ...lines]) => lines.some((line) => line !== "..."));
  expect(experiments.filter(showsResult)).toHaveLength(6);
});

describe.each(experiments)("$title", ({ steps }) => {
  test.each(steps.filter(([command]) => !command.startsWith("sleep ")))("%s", async (command, ...lines) => {
    const pattern = patternOf(lines, HAS_OTHER_FIGURES.test(command));
    const output = () => clone.run("bash -ec", command);
    if (IS_LATE.test(command)) await expect.poll(output, { interval: 1_000 }).toMatch(pattern);
    else expect(await output()).toMatch(pattern);
  });
});
