// Runs the examples of docs/reference/cache-tests.md as one file for vitest, with the installed package and outside the checkout.
// Only the shop's port, and where Playwright and its browser are, differ from the page.

import { cpSync, readFileSync, rmSync } from "node:fs";
import { afterAll, beforeAll, expect, inject, test } from "vitest";
import { findBrowser } from "../../control-plane/doctor/find-browser.node.ts";
import { run } from "../sites/program.node.ts";
import { ROOT } from "../tidy/source-tree.ts";
import { makeScratch, Project } from "./project.node.ts";
import { startShop } from "./shop.node.ts";

interface Result {
  readonly title: string;
  readonly status: string;
}

const browser = findBrowser();
const page = readFileSync(`${ROOT}docs/reference/cache-tests.md`, "utf8");
const blocks = [...page.matchAll(/^```\w*\n(.*?)^```/gms)].map(([, block = ""]) => block);
const examples = [...blocks.join("").matchAll(/^test\("(.+?)", (.*)/gm)].map(([, title = "", rest]) => ({
  title,
  rest,
}));

const scratch = makeScratch();
let results: readonly Result[] = [];

beforeAll(async () => {
  const [project, shop] = [new Project(`${scratch}/tea shop`), await startShop()];
  await project.copyFrom(inject("installation"));
  project.write("shop.ts", readFileSync(`${ROOT}test/package/shop.node.ts`, "utf8"));
  cpSync(`${ROOT}config/examples/shop`, `${project.folder}/cdn`, {
    recursive: true,
    filter: (path) => !path.endsWith(".mjs"),
  });
  const file = blocks
    .filter((block) => browser !== undefined || !block.includes("chromium"))
    .join("\n")
    .replaceAll("http://127.0.0.1:3000", shop.url)
    .replace('"playwright"', JSON.stringify(`${ROOT}node_modules/playwright-core/index.mjs`))
    .replace("chromium.launch()", `chromium.launch(${JSON.stringify({ executablePath: browser })})`);
  project.write("cache.test.ts", file);
  const options = "run --reporter=verbose --reporter=json --outputFile=results.json".split(" ");
  const vitest = [`${ROOT}node_modules/vitest/vitest.mjs`, ...options];
  // The error has vitest's report.
  console.log(await run(process.execPath, vitest, { cwd: project.folder, env: { NO_COLOR: "1" } }).finally(shop.stop));
  results = JSON.parse(project.read("results.json")).testResults[0].assertionResults;
});
afterAll(() => rmSync(scratch, { recursive: true, force: true }));

test("every example is a test, with a timeout of a minute or more", () => {
  expect(blocks.filter((block) => !/^test\(/m.test(block))).toEqual([]);
  expect(examples.filter(({ rest = "" }) => !/^\{ timeout: (?:60|120)_000 \}/.test(rest))).toEqual([]);
  expect(examples.length).toBeGreaterThan(5);
});

test.for(examples)("the example passes: $title", ({ title }, { skip }) => {
  skip(browser === undefined && title.includes("browser"), "no browser is installed");
  expect(results.find((result) => result.title === title)?.status).toBe("passed");
});
