// A real Vite build on nginx is deployed three times, while tabs stay open in Chromium. Each deployment deletes the
// files of the one before. The configuration is the recipe for static sites. nginx's line and the command are the guide's.

import { mkdir, readdir, readFile, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import type { Browser, Page } from "playwright-core";
import { afterAll, beforeAll, expect, test } from "vitest";
import { ROOT } from "../tidy/source-tree.ts";
import { freePorts, type Meridian, meridianWith } from "./meridian.node.ts";
import { type Nginx, startNginx } from "./nginx.node.ts";
import { run } from "./program.node.ts";
import { staticSiteConfiguration } from "./recipes.node.ts";
import { openBrowser, travel } from "./visitors.node.ts";

const guide = await readFile(`${ROOT}docs/guide/purging.md`, "utf8");
const lineOfGuide = (pattern: RegExp): string => pattern.exec(guide)?.[0] ?? expect.unreachable(`${pattern}`);
const DIRECTIVES = lineOfGuide(/^location .*/m);
const SHIP = lineOfGuide(/(?<=meridian )purge .*--prefetch dist.*/);

/** An application with one lazy route. Every file differs between builds. */
const sourcesOf = (build: number): Record<string, string> => ({
  "index.html": `<!doctype html><link rel="icon" href="data:,"><title>Build ${build}</title>
    <h1></h1><button>Orders</button><script type="module" src="./main.js"></script>`,
  "main.js": `document.querySelector("h1").textContent = "Home of build ${build}";
    document.querySelector("button").onclick = async () => (await import("./orders.js")).show();`,
  "orders.js": `import "./orders.css";
    export const show = () => document.body.insertAdjacentHTML("beforeend", "<h2>Orders of build ${build}</h2>");`,
  "orders.css": `h2 { order: ${build} }`,
});

let nginx: Nginx;
let cdn: Meridian;
let browser: Browser;

beforeAll(async () => {
  const ports = await freePorts();
  nginx = await startNginx(ports.site, DIRECTIVES);
  cdn = await meridianWith(staticSiteConfiguration(nginx.url), ports.cdn);
  browser = await openBrowser();
});
afterAll(() => Promise.all([browser?.close(), cdn?.stop(), nginx?.stop()]));

/** Replaces the origin's files by a build, and returns the paths of its assets. */
async function deploy(build: number): Promise<string[]> {
  const folder = join(dirname(nginx.root), "sources");
  await mkdir(folder, { recursive: true });
  for (const [name, text] of Object.entries(sourcesOf(build))) await writeFile(join(folder, name), text);
  const vite = `${ROOT}node_modules/vite/bin/vite.js`;
  await run(process.execPath, [vite, "build", "--outDir", nginx.root, "--emptyOutDir"], { cwd: folder });
  const paths = (await readdir(join(nginx.root, "assets"))).map((name) => `/assets/${name}`);
  const words = SHIP.replace("https://www.example.com", cdn.url).split(" ");
  // The command fails unless everything is cached.
  await cdn.command(...words.map((word) => (word === "dist" ? nginx.root : word)), "--refill", "200");
  return paths;
}

/** Opens the lazy route, and returns its heading and what its style sheet says. */
async function openOrders(page: Page): Promise<unknown[]> {
  await page.getByRole("button").click();
  const heading = await page.locator("h2").textContent();
  return [heading, await page.evaluate('getComputedStyle(document.querySelector("h2")).order')];
}

test("open tabs load the lazy routes of their own builds, and new visitors get the new build as hits", async () => {
  const { errors } = await travel(browser, cdn.url, async (newVisitor) => {
    const tabs: Page[] = [];
    const dropped: string[] = [];
    let files: string[] = [];
    for (const build of [0, 1, 2, 3]) {
      dropped.push(...files);
      files = await deploy(build);
      const page = await newVisitor();
      const misses: string[] = [];
      page.on("response", (response) => {
        if (!response.headers()["cache-status"]?.includes(";hit")) misses.push(new URL(response.url()).pathname);
      });
      await page.goto("/");
      expect(await page.locator("h1").textContent()).toBe(`Home of build ${build}`);
      // Nobody had requested the page before the first build, so no refill knew it.
      expect(misses, `misses of build ${build}`).toEqual(build === 0 ? ["/"] : []);
      tabs.push(page);
    }
    const atOrigin = await Promise.all(dropped.map(async (path) => (await fetch(nginx.url + path)).status));
    expect(atOrigin).toEqual(Array(9).fill(404));
    for (const [build, tab] of tabs.entries()) {
      expect(await openOrders(tab)).toEqual([`Orders of build ${build}`, `${build}`]);
    }
  });
  expect(errors).toEqual([]);
});
