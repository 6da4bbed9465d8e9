// Real React Router in framework mode, with its default server entry and its own server, behind the configuration that
// `init` writes. Its pages have a lifetime, and its cookies have names that Meridian does not know.

import { randomUUID } from "node:crypto";
import { cp } from "node:fs/promises";
import type { Page } from "playwright-core";
import { beforeAll, expect, test } from "vitest";
import { navigationHeaders } from "../fixtures/browser-headers.ts";
import { APPS, follow, load, submit, workingCopy } from "./app.node.ts";
import { expectHitsOnReturn } from "./hits.node.ts";
import { freePorts, meridianBefore } from "./meridian.node.ts";
import { run, serve } from "./program.node.ts";
import { bothWays, openBrowser, type Ways } from "./visitors.node.ts";

/** The server entry takes a headless browser for a robot. */
const userAgent =
  "Mozilla/5.0 (X11; Linux x86_64) AppleWebKit/537.36 (KHTML, like Gecko) Chrome/156.0.0.0 Safari/537.36";

const ports = await freePorts();
const direct = `http://127.0.0.1:${ports.site}`;
let ways: Ways;

beforeAll(async () => {
  const cwd = await workingCopy("react-router");
  // The build chooses its default server entry by the dependencies.
  await cp(`${APPS}/package.json`, `${cwd}/package.json`);
  await run(process.execPath, [`${APPS}/node_modules/.bin/react-router`, "build"], { cwd });
  const server = [`${APPS}/node_modules/.bin/react-router-serve`, "build/server/index.js"];
  const env = { HOST: "127.0.0.1", PORT: String(ports.site), NODE_ENV: "production" };
  return (await serve(ports.site, process.execPath, server, { cwd, env })).stop;
});
beforeAll(async () => {
  const browser = await openBrowser();
  const cdn = await meridianBefore(direct, ports.cdn);
  ways = { browser, direct, through: cdn.url };
  return () => browser.close().finally(cdn.stop);
});

const browse = async (page: Page): Promise<string[]> => [
  await load(page, "/posts/1"),
  await follow(page, "Home"),
  await follow(page, "Account"),
  await follow(page, "Settings"),
  await follow(page, "Post"),
];

/** Submits the form of a page, and returns its heading once the router has loaded the page's data again. */
async function save(page: Page, path: string, text: string): Promise<string> {
  await load(page, path);
  const reloaded = page.waitForResponse(
    (response) => response.request().method() === "GET" && /\.data/.test(response.url()),
  );
  await submit(page, "Save", { text });
  await reloaded;
  await page.waitForSelector("nav[data-state=idle]");
  return page.innerText("h1");
}

/** The headings of a page as a document, and after a link from another page, which loads only its data. */
async function bothForms(page: Page, path: string, link: string): Promise<string[]> {
  const asDocument = await load(page, path);
  await follow(page, link === "Home" ? "Post" : "Home");
  return [asDocument, await follow(page, link)];
}

test("a returning visitor gets pages, their data and scripts from the cache", async () => {
  const paths = (await expectHitsOnReturn(ways, browse)).join("\n");
  for (const kind of [/^\/posts\/1$/m, /^\/_\.data/m, /^\/account\.data/m, /^\/assets\//m]) expect(paths).toMatch(kind);
});

test.each([
  { path: "/", link: "Home" },
  { path: "/posts/1", link: "Post" },
])("an action on the cached page $path renews it for the author and for readers", async ({ path, link }) => {
  const seen = await bothWays(ways, async (newVisitor) => {
    const [author, reader] = [await newVisitor({ userAgent }), await newVisitor({ userAgent })];
    for (const page of [author, reader]) await bothForms(page, path, link);
    const text = randomUUID();
    const headings = [
      await save(author, path, text),
      await load(author, path),
      ...(await bothForms(reader, path, link)),
    ];
    return headings.map((heading) => heading.replace(text, "the new text"));
  });
  expect(seen).toEqual(Array(4).fill(`${link}: the new text`));
});

test.each([
  { cookie: "session", path: "/account", link: "Account", usual: "a guest", own: ["Ada", "Bob"] },
  { cookie: "preference", path: "/settings", link: "Settings", usual: "light", own: ["night", "sepia"] },
])("visitors with a $cookie cookie get their own page, and guests get theirs", async ({ path, link, usual, own }) => {
  const seen = await bothWays(ways, async (newVisitor) => {
    const guest = await newVisitor({ userAgent });
    const headings = await bothForms(guest, path, link);
    const owners: Page[] = [];
    for (const text of own) {
      const owner = await newVisitor({ userAgent });
      owners.push(owner);
      headings.push(await save(owner, path, text));
    }
    // The forms have invalidated the page, so the guest comes first and stores it again.
    for (const page of [guest, guest, ...owners, ...owners, guest])
      headings.push(...(await bothForms(page, path, link)));
    return headings;
  });
  const later = [usual, usual, ...own, ...own, usual].flatMap((text) => [text, text]);
  expect(seen).toEqual([usual, usual, ...own, ...later].map((text) => `${link}: ${text}`));
});

test("a member who logs out is a guest again", async () => {
  const seen = await bothWays(ways, async (newVisitor) => {
    const page = await newVisitor({ userAgent });
    return [await save(page, "/account", "Ada"), await save(page, "/account", ""), await load(page, "/account")];
  });
  expect(seen).toEqual(["Account: Ada", "Account: a guest", "Account: a guest"]);
});

/** Requests a page and reads it up to its fallback. The returned function reads the rest. */
async function upToFallback(url: string, visitor: number): Promise<() => Promise<string>> {
  const { body } = await fetch(url, { headers: { ...navigationHeaders(visitor), "user-agent": userAgent } });
  const reader = (body ?? expect.unreachable()).pipeThrough(new TextDecoderStream()).getReader();
  const readUntil = async (end: string): Promise<string> => {
    let text = "";
    while (!text.includes(end)) {
      const { done, value } = await reader.read();
      if (done) throw new Error(`the page ends without ${end}: ${text}`);
      text += value;
    }
    return text;
  };
  await readUntil("<p>Loading</p>");
  return async () => /<h1>(.*?)<\/h1>/.exec(await readUntil("</h1>"))?.[1] ?? "";
}

// The server entry gives up on deferred data after five seconds, which browsers on a busy machine could take.
test("a crowd gets a page before its deferred data exist, and then the data", async () => {
  const seen = await bothWays(ways, async (newVisitor, base) => {
    const path = `/forecast/${randomUUID()}`;
    const crowd = await Promise.all([1, 2, 3].map((visitor) => upToFallback(base + path, visitor)));
    await (await fetch(direct + path, { method: "POST", body: "Sunny" })).text();
    const headings = await Promise.all(crowd.map((readRest) => readRest()));
    return [...headings, await load(await newVisitor({ userAgent }), path)];
  });
  expect(seen).toEqual(Array(4).fill("Sunny"));
});
