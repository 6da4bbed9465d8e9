// Real Express with express-session, csurf and express.static, behind the configuration that `init` writes. Its session
// cookie has a name that Meridian does not know, and its page with a CSRF token has a lifetime.

import { randomUUID } from "node:crypto";
import { writeFile } from "node:fs/promises";
import type { Page } from "playwright-core";
import { beforeAll, expect, test } from "vitest";
import { load, send, workingCopy } from "./app.node.ts";
import { expectHitsOnReturn } from "./hits.node.ts";
import { freePorts, meridianBefore } from "./meridian.node.ts";
import { serve } from "./program.node.ts";
import { bothWays, openBrowser, type Ways } from "./visitors.node.ts";

const cwd = await workingCopy("express");
const ports = await freePorts();
const direct = `http://127.0.0.1:${ports.site}`;
let ways: Ways;

beforeAll(async () => {
  const env = { PORT: String(ports.site), NODE_ENV: "production" };
  return (await serve(ports.site, process.execPath, ["server.js"], { cwd, env })).stop;
});
beforeAll(async () => {
  const browser = await openBrowser();
  const cdn = await meridianBefore(direct, ports.cdn);
  ways = { browser, direct, through: cdn.url };
  return () => browser.close().finally(cdn.stop);
});

/** The heading of the first page, and the name in the avatar that it shows. */
async function home(page: Page): Promise<string> {
  const heading = await load(page, "/");
  const avatar = await page.evaluate<string>('fetch("/me/avatar.svg").then((response) => response.text())');
  return `${heading}, with the avatar of ${/<title>(.*)<\/title>/.exec(avatar)?.[1]}`;
}

const GUEST = "Home: a guest, with the avatar of nobody";

test("a returning visitor gets pages and files from the cache", async () => {
  const paths = await expectHitsOnReturn(ways, async (page) => [await load(page, "/"), await load(page, "/products")]);
  expect(paths.sort()).toEqual(["/", "/assets/site.css", "/assets/site.js", "/products"]);
});

test("two users log in, each gets their own page and avatar, and one logs out", async () => {
  const seen = await bothWays(ways, async (newVisitor) => {
    const [ada, bob, guest] = [await newVisitor(), await newVisitor(), await newVisitor()];
    const homes = [await home(guest), await home(guest)];
    await send(ada, "/login", "Send", { text: "Ada" });
    await send(bob, "/login", "Send", { text: "Bob" });
    for (const page of [guest, guest, ada, bob, ada, guest]) homes.push(await home(page));
    await send(ada, "/", "Send", {});
    return [...homes, await home(ada), await home(guest), await home(bob)];
  });
  const [ada, bob] = ["Ada", "Bob"].map((user) => `Home: ${user}, with the avatar of ${user}`);
  expect(seen).toEqual([GUEST, GUEST, GUEST, GUEST, ada, bob, ada, GUEST, GUEST, GUEST, bob]);
});

test("each visitor can send a form whose page has a lifetime, also after viewing it again", async () => {
  const seen = await bothWays(ways, async (newVisitor) => {
    const visitors = [await newVisitor(), await newVisitor(), await newVisitor()];
    for (const page of [...visitors, ...visitors]) await load(page, "/contact");
    const confirmations: string[] = [];
    for (const page of [...visitors, ...visitors])
      confirmations.push(await send(page, "/contact", "Send", { text: "Hello" }));
    return confirmations;
  });
  expect(seen).toEqual(Array(6).fill("Thank you"));
});

test("a file that express.static serves without a lifetime is new at once after it is replaced", async () => {
  const seen = await bothWays(ways, async (newVisitor) => {
    const { request } = await newVisitor();
    const read = async (): Promise<string> => (await request.get("/hours.txt")).text();
    for (let round = 0; round < 3; round++) await read();
    const text = randomUUID();
    await writeFile(`${cwd}/public/hours.txt`, text);
    return (await read()).replace(text, "the new text");
  });
  expect(seen).toBe("the new text");
});
