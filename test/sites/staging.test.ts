// The guide's password for staging, with Chromium and the tools. Chromium finds names below `localhost` by itself.

import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { beforeAll, expect, onTestFinished, test } from "vitest";
import { type Cdn, startCdn } from "../../control-plane/testing/cdn.node.ts";
import { readPage } from "../manual/whole-configurations.ts";
import { ROOT } from "../tidy/source-tree.ts";
import { run } from "./program.node.ts";
import { openBrowser } from "./visitors.node.ts";

const STAGING_PASSWORD = "grüner:tee";
const guide = readPage("docs/guide/site-rules.md").split("## Put a password on staging")[1];

const credentials = new Set<string | undefined>();
const site = createServer(({ headers }, response) => {
  credentials.add(headers.authorization);
  response.writeHead(200, { "content-type": "text/html", "cache-control": "s-maxage=600" }).end("<h1>Draft</h1>");
});

let cdn: Cdn;
let config: string;
let staging: string;
beforeAll(async () => {
  await once(site.listen(0, "127.0.0.1").unref(), "listening");
  const folder = mkdtempSync(join(tmpdir(), "meridian-staging-"));
  config = join(folder, "meridian.config.mts");
  const code = guide
    .split("default defineConfig")[1]
    .split("```")[0]
    .replace("staging.example.com", "staging.localhost");
  writeFileSync(config, `export default ${code.replace(/https:[^"]+/, `http://127.0.0.1:${site.address().port}`)}`);
  cdn = await startCdn({ config, regions: ["weur"], env: { STAGING_PASSWORD } });
  staging = `http://staging.localhost:${new URL(cdn.url).port}`;
  return () => cdn.stop().finally(() => rmSync(folder, { recursive: true }));
});

/** The output of a command, also if it fails. */
const meridian = (parameters: string[], variables = {}): Promise<string> =>
  run(process.execPath, [`${ROOT}control-plane/cli/meridian.mjs`, ...parameters], {
    env: { MERIDIAN_API: cdn.control.api, MERIDIAN_TOKEN: cdn.control.token, ...variables },
  }).catch(String);

test("Chromium gets hits with the password, also of prefetched pages, and nothing with another", async () => {
  const browser = await openBrowser();
  onTestFinished(() => browser.close());
  const member = await browser.newPage();
  const visit = async (path: string) => (await member.goto(staging + path)).headers()["cache-status"];
  // With Playwright's httpCredentials, every request would say no-cache.
  await member.goto(Object.assign(new URL(staging), { username: "ada", password: STAGING_PASSWORD }).href);
  for (const path of ["/about", "/", "/about"]) await visit(path);
  await meridian(["prefetch", `${staging}/news`]);
  for (const path of ["/", "/news"]) expect(await visit(path)).toContain(";hit");
  expect(await member.innerText("h1")).toBe("Draft");
  const stranger = await browser.newPage({ httpCredentials: { username: "ada", password: "coffee" } });
  expect((await stranger.goto(staging)).status()).toBe(401);
  expect([...credentials]).toEqual([undefined]);
});

test("doctor names the variable that it needs, and compares the site with it", async () => {
  const doctor = ["doctor", "--verbose", "--config", config, "--url", staging];
  expect(await meridian(doctor)).toMatch(/Set\s+STAGING_PASSWORD/);
  expect(await meridian(doctor, { STAGING_PASSWORD })).toMatch(/no\s+difference/);
  expect([...credentials]).toEqual([undefined]);
});
