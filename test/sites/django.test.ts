// Debian's Django with its own login, CSRF check, `cache_page` and languages, behind the configuration that `init`
// writes. Django sends `Vary: Cookie`, so its owner has listed the analytics cookies.

import { randomUUID } from "node:crypto";
import { utimes } from "node:fs/promises";
import type { Page } from "playwright-core";
import { beforeAll, expect, test } from "vitest";
import { load, send, workingCopy } from "./app.node.ts";
import { requirePackages } from "./debian.node.ts";
import { expectHitsOnReturn } from "./hits.node.ts";
import { freePorts, meridianWith, settingsOf, writtenByInit } from "./meridian.node.ts";
import { serve } from "./program.node.ts";
import { bothWays, openBrowser, type Ways } from "./visitors.node.ts";

const PASSWORD = "only-for-this-test";

const ports = await freePorts();
const direct = `http://127.0.0.1:${ports.site}`;
let ways: Ways;

beforeAll(async () => {
  await requirePackages(["python3-django"]);
  const env = { PORT: String(ports.site), PASSWORD };
  const cwd = await workingCopy("django");
  // A file without a TTL is fresh for a tenth of its age, and these were just copied.
  const yesterday = Date.now() / 1000 - 86_400;
  for (const name of ["site.css", "site.js"]) await utimes(`${cwd}/static/${name}`, yesterday, yesterday);
  return (await serve(ports.site, "/usr/bin/python3", ["news.py"], { cwd, env })).stop;
});
beforeAll(async () => {
  const browser = await openBrowser();
  const written = await settingsOf(await writtenByInit(direct));
  const routes = written.routes.map((route) => ({ ...route, ignoreCookies: ["_ga", "_fbp"] }));
  const cdn = await meridianWith(`export default ${JSON.stringify({ ...written, routes })};`, ports.cdn);
  ways = { browser, direct, through: cdn.url };
  return () => browser.close().finally(cdn.stop);
});

/** Requests the account, which redirects to the login form and back. */
const logIn = (page: Page, username: string, password = PASSWORD): Promise<string> =>
  send(page, "/account/", "Log in", { username, password });

test("a returning visitor gets cached pages and files from the cache", async () => {
  const paths = await expectHitsOnReturn(ways, async (page) => [await load(page, "/"), await load(page, "/today/")]);
  expect(paths.sort()).toEqual(["/", "/static/site.css", "/static/site.js", "/today/"]);
});

test("two users log in after a wrong password, each gets their own pages, and one logs out", async () => {
  const seen = await bothWays(ways, async (newVisitor) => {
    const [ada, bob] = [await newVisitor(), await newVisitor()];
    const guest = async (): Promise<string> => load(await newVisitor(), "/");
    await logIn(ada, "ada", "wrong");
    const refusal = await ada.innerText(".errorlist");
    const headings = [await guest(), await logIn(ada, "ada"), await logIn(bob, "bob")];
    headings.push(await load(ada, "/"), await load(bob, "/"), await guest());
    headings.push(await load(ada, "/accounts/logout/"), await load(bob, "/account/"));
    await load(ada, "/account/");
    return { refusal, headings, afterwards: new URL(ada.url()).pathname };
  });
  expect(seen).toEqual({
    refusal: expect.stringContaining("correct username and password"),
    headings: [
      ...["Home: a guest", "Account: ada", "Account: bob", "Home: ada", "Home: bob"],
      ...["Home: a guest", "Home: a guest", "Account: bob"],
    ],
    afterwards: "/accounts/login/",
  });
});

test("a form without its CSRF token is refused", async () => {
  const seen = await bothWays(ways, async (newVisitor) => {
    const page = await newVisitor();
    await load(page, "/edit/");
    return (await page.request.post("/edit/", { form: { text: "forged" } })).status();
  });
  expect(seen).toBe(403);
});

test("a cached page is in the browser's language, or in the one that its visitor has chosen", async () => {
  const seen = await bothWays(ways, async (newVisitor) => {
    const today = async (locale: string): Promise<string> => load(await newVisitor({ locale }), "/today/");
    const headings: string[] = [];
    for (const locale of ["de-DE", "en-US", "de-DE"]) headings.push(await today(locale));
    for (const language of ["fr", "de"])
      headings.push(await send(await newVisitor(), "/language/", "Choose", { language }));
    return [...headings, await today("en-US")];
  });
  const days = ["Montag", "Monday", "Montag", "lundi", "Montag", "Monday"];
  expect(seen).toEqual(days.map((day) => `Today: ${day}`));
});

test("a rendered page with both validators and no lifetime is new at once after a change", async () => {
  const seen = await bothWays(ways, async (newVisitor) => {
    const editor = await newVisitor();
    // These requests pass the browser's cache, which would guess a lifetime itself.
    const { request } = await newVisitor();
    const read = async (): Promise<string> =>
      /<h1>(.*)<\/h1>/.exec(await (await request.get("/story/")).text())?.[1] ?? "";
    for (let round = 0; round < 3; round++) await read();
    const text = randomUUID();
    await send(editor, "/edit/", "Save", { text });
    return (await read()).replace(text, "the new text");
  });
  expect(seen).toBe("Story: the new text");
});
