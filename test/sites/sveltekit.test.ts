// Real SvelteKit with its Node adapter, behind the configuration that `init` writes. The site knows nothing of
// Meridian, and its login cookie has a name that Meridian does not know. Each journey is made through the local run,
// and through the deployed script under the platform's rules.

import { randomUUID } from "node:crypto";
import type { Browser, Page } from "playwright-core";
import { afterAll, beforeAll, expect, test } from "vitest";
import { APPS, follow, open, submit, workingCopy } from "./app.node.ts";
import { expectHitsOnReturn } from "./hits.node.ts";
import { freePorts, type Meridian, meridianBefore, meridianOnPlatform } from "./meridian.node.ts";
import { type Program, run, serve } from "./program.node.ts";
import { bothWays, openBrowser, travel, type Ways } from "./visitors.node.ts";

const ports = await freePorts();
const direct = `http://127.0.0.1:${ports.site}`;
let site: Program | undefined;
let browser: Browser;

async function deploy(release: string): Promise<void> {
  await site?.stop();
  const cwd = await workingCopy("sveltekit");
  await run(process.execPath, [`${APPS}/node_modules/vite/bin/vite.js`, "build"], { cwd, env: { RELEASE: release } });
  const env = { HOST: "127.0.0.1", PORT: String(ports.site), PROTOCOL_HEADER: "x-forwarded-proto" };
  site = await serve(ports.site, process.execPath, ["build"], { cwd, env });
}

const CDNS = {
  "the local run": () => meridianBefore(direct, ports.cdn),
  "the platform": () => meridianOnPlatform(direct),
};
const NAMES = Object.keys(CDNS);
const running = new Map<string, Meridian>();
const waysBy = (name: string): Ways => ({ browser, direct, through: `${running.get(name)?.url}` });

beforeAll(async () => {
  await deploy("first");
  for (const [name, start] of Object.entries(CDNS)) running.set(name, await start());
  browser = await openBrowser();
});
afterAll(() => Promise.all([browser?.close(), ...[...running.values()].map((cdn) => cdn.stop()), site?.stop()]));

const browse = async (page: Page): Promise<string[]> => [
  await open(page, "/news"),
  await follow(page, "Home"),
  await follow(page, "Account"),
  await follow(page, "News"),
];

/** Submits the form of a page, and returns its heading afterwards. */
async function save(page: Page, path: string, button: string, text: string): Promise<string> {
  await open(page, path);
  // The adapter's CSRF check assumes HTTPS unless a proxy reports the scheme. Directly, the browser has to.
  if (page.url().startsWith(direct)) await page.setExtraHTTPHeaders({ "x-forwarded-proto": "http" });
  await submit(page, button, { text });
  await page.waitForSelector("output");
  return page.innerText("h1");
}

test.each(NAMES)("visitors follow links without further page loads (%s)", async (name) => {
  const seen = await bothWays(waysBy(name), async (newVisitor) => {
    const visit = async (page: Page) => {
      let loads = 0;
      page.on("load", () => loads++);
      return { headings: await browse(page), loads };
    };
    return [await visit(await newVisitor()), await visit(await newVisitor())];
  });
  const headings = ["News: nothing", "Home", "Account: a guest", "News: nothing"];
  expect(seen).toEqual(Array(2).fill({ headings, loads: 1 }));
});

test.each(NAMES)("a returning visitor gets pages, their data and scripts from the cache (%s)", async (name) => {
  const paths = (await expectHitsOnReturn(waysBy(name), browse)).join("\n");
  for (const kind of [/^\/news$/m, /__data\.json/, /_app\/immutable/]) expect(paths).toMatch(kind);
});

test.each(NAMES)("two users log in with a form, and each gets their own page and data (%s)", async (name) => {
  const seen = await bothWays(waysBy(name), async (newVisitor) => {
    const [ada, bob, guest] = [await newVisitor(), await newVisitor(), await newVisitor()];
    await save(ada, "/account", "Log in", "Ada");
    await save(bob, "/account", "Log in", "Bob");
    const account = async (page: Page) => [await open(page, "/account"), (await browse(page))[2]];
    return [await account(guest), await account(ada), await account(bob), await account(guest)];
  });
  expect(seen).toEqual(["a guest", "Ada", "Bob", "a guest"].map((user) => Array(2).fill(`Account: ${user}`)));
});

test.each(NAMES)("a form on another site is refused (%s)", async (name) => {
  const seen = await bothWays(waysBy(name), async (newVisitor) => {
    const forged = { form: { text: "Eve" }, headers: { origin: "http://other.example" } };
    return (await (await newVisitor()).request.post("/account", forged)).status();
  });
  expect(seen).toBe(403);
});

test.each(NAMES)("a form action on a cached page renews it for the author and for readers (%s)", async (name) => {
  const seen = await bothWays(waysBy(name), async (newVisitor) => {
    const [author, reader] = [await newVisitor(), await newVisitor()];
    const publish = async (text: string): Promise<string[]> => {
      const headings = [await save(author, "/news", "Publish", text), ...(await browse(reader))];
      return headings.map((heading) => heading.replace(text, "the new text"));
    };
    await browse(reader);
    // The author's data have a URL of their own, which only the first round stores.
    return [await publish(randomUUID()), await publish(randomUUID())];
  });
  const news = "News: the new text";
  expect(seen).toEqual(Array(2).fill([news, news, "Home", "Account: a guest", news]));
});

test("after a new build and one purge, visitors get the new pages, and then hits again", async () => {
  for (const { url } of running.values()) await travel(browser, url, async (newVisitor) => browse(await newVisitor()));
  await deploy("second");
  for (const [name, cdn] of running) {
    await cdn.command("purge", "--everything", "--wait", "complete");
    const seen = await bothWays(waysBy(name), async (newVisitor) => {
      const page = await newVisitor();
      await browse(page);
      return [await page.innerText("footer"), await save(page, "/account", "Log in", "Ada")];
    });
    expect(seen, name).toEqual(["second", "Account: Ada"]);
    await expectHitsOnReturn(waysBy(name), browse);
  }
});
