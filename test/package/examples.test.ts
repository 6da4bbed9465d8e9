// Copies each project of config/examples out of the installed package, and runs its tests with the machine's Node.
// The examples of docs/reference/own-code.md run as they stand on the page, with the tests in own-code-page.mjs.

import { cpSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { afterAll, beforeAll, expect, inject, test } from "vitest";
import { ROOT } from "../tidy/source-tree.ts";
import { makeScratch, Project } from "./project.node.ts";

const EXAMPLES = readdirSync(`${ROOT}config/examples`);
const page = readFileSync(`${ROOT}docs/reference/own-code.md`, "utf8");
const blocks = [...page.matchAll(/^```ts\n(.*?)^```/gms)].map(([, block = ""]) => block);

const scratch = makeScratch();
const projectOf = (name: string): Project => new Project(`${scratch}/my ${name}`);
const manual = projectOf("manual");

beforeAll(async () => {
  await manual.copyFrom(inject("installation"));
  manual.write("page.test.mjs", readFileSync(`${ROOT}test/package/own-code-page.mjs`, "utf8"));
  for (const [index, block] of blocks.entries()) manual.write(`example-${index + 1}.mts`, block);
  for (const name of EXAMPLES) {
    const project = projectOf(name);
    await project.copyFrom(inject("installation"));
    cpSync(`${project.folder}/node_modules/meridian/config/examples/${name}`, project.folder, { recursive: true });
  }
});
afterAll(() => rmSync(scratch, { recursive: true, force: true }));

const passedIn = (report: string): number => Number(/^\S pass (\d+)$/m.exec(report)?.[1]);

test.for(EXAMPLES)("the project %s passes all its tests", async (name) => {
  const project = projectOf(name);
  const report = await project.run("npm test");
  expect(passedIn(report)).toBe(project.read("cdn.test.mjs").match(/^test\(/gm)?.length);
  expect(report).not.toMatch(/meridian: .*meridian\.worker\.ts/);
});

test("each example of the manual does what the page says", async () => {
  expect(passedIn(await manual.run("node --test page.test.mjs"))).toBe(
    manual.read("page.test.mjs").match(/^test\(/gm)?.length,
  );
});

test("the code of all examples fits the package's types", async () => {
  cpSync(`${manual.folder}/node_modules/meridian/config/examples`, `${manual.folder}/examples`, { recursive: true });
  const compilerOptions = {
    ...{ strict: true, noEmit: true, skipLibCheck: true, allowImportingTsExtensions: true },
    ...{ module: "nodenext", lib: ["es2024"] },
    types: [`${ROOT}node_modules/@cloudflare/workers-types`, `${ROOT}node_modules/@types/node`],
  };
  manual.write("tsconfig.json", JSON.stringify({ compilerOptions, include: ["*.mts", "examples"] }));
  expect(await manual.run("node", `${ROOT}node_modules/typescript/bin/tsc`)).toBe("");
});
