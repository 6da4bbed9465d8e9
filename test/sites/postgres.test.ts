// A wiki on real PostgreSQL, in Chromium. Its server in America uses the primary, and its replicas in Europe and Asia
// use a streaming standby that is held back. Each test also shows that the standby still has the old data.

import { readFile } from "node:fs/promises";
import type { Browser, Page, Response } from "playwright-core";
import { beforeAll, beforeEach, expect, onTestFinished, test } from "vitest";
import { type Cdn, startCdn } from "../../control-plane/testing/cdn.node.ts";
import { freeFrontDoor } from "../fixtures/free-ports.node.ts";
import { APPS, submit } from "./app.node.ts";
import { requirePackages } from "./debian.node.ts";
import { POSTGRES_PACKAGES, type Postgres, startPostgres } from "./postgres.node.ts";
import { serve } from "./program.node.ts";
import { openBrowser } from "./visitors.node.ts";

/** A country for each region. The primary's comes last, so that it cannot fill the cache for the others. */
const COUNTRIES = ["JP", "DE", "US"];
/** Longer than the minute for which only the primary serves requests after a purge. */
const QUIET_SECONDS = 120;

const first = await freeFrontDoor();
const ports = { us: first, eu: first + 1, ap: first + 2, postgres: first + 3 };
let postgres: Postgres;
let cdn: Cdn;
let browser: Browser;

beforeAll(async () => {
  await requirePackages(POSTGRES_PACKAGES);
  postgres = await startPostgres(ports.postgres, await readFile(`${APPS}/wiki/schema.sql`, "utf8"));
  return postgres.stop;
});
for (const name of ["us", "eu", "ap"] as const) {
  beforeAll(async () => {
    const env = { ...postgres[name === "us" ? "primary" : "standby"].env, PORT: String(ports[name]) };
    return (await serve(ports[name], process.execPath, [`${APPS}/wiki/server.js`], { env })).stop;
  });
}
beforeAll(async () => {
  cdn = await startCdn({
    config: {
      regions: { enam: {}, weur: {}, apac: {} },
      origins: {
        us: { url: `http://127.0.0.1:${ports.us}`, place: "enam", replicas: ["eu", "ap"] },
        eu: { url: `http://127.0.0.1:${ports.eu}`, place: "weur" },
        ap: { url: `http://127.0.0.1:${ports.ap}`, place: "apac" },
      },
      routes: [{ name: "wiki", origin: "us" }],
    },
  });
  return () => cdn.stop();
});
beforeAll(async () => {
  browser = await openBrowser();
  return () => browser.close();
});
beforeEach(async () => {
  await cdn.advance(QUIET_SECONDS);
});

async function visitorIn(country: string): Promise<Page> {
  const page = await browser.newPage({ baseURL: cdn.url, extraHTTPHeaders: { "meridian-from": country } });
  page.setDefaultTimeout(60_000);
  onTestFinished(() => page.close());
  return page;
}

/** A page's heading, and the database that it came from. */
const shown = async (page: Page, response: Response | null): Promise<string> =>
  `${await page.innerText("h1")} (${response?.headers().database})`;

const read = async (page: Page, path: string): Promise<string> => shown(page, await page.goto(path));

/** Submits the form of the open page, and returns what is shown after the redirect. */
async function write(page: Page, text: string): Promise<string> {
  const responded = page.waitForResponse((response) => response.status() !== 303);
  await Promise.all([responded, page.waitForEvent("load"), submit(page, "Send", { text })]);
  return shown(page, await responded);
}

/** Drops the cookie that sends a writer to the primary, as the browser does after ten seconds. */
const forgetWrite = (page: Page): Promise<void> => page.context().clearCookies({ name: "meridian-wrote" });

/** What each region has cached for a page, once it is a hit there. */
async function cachedEverywhere(name: string): Promise<string[]> {
  const pages: string[] = [];
  for (const from of COUNTRIES) {
    const hit = await cdn.cached(`/${name}`, { from, status: 200 });
    pages.push(`${hit.cache.region}: ${/<h1>(.*)<\/h1>/.exec(await hit.text())?.[1]} (${hit.headers.get("database")})`);
  }
  return pages;
}

/** Adds a page to both databases, and expects each region to cache it from its nearest server. */
async function publish(name: string): Promise<void> {
  await postgres.primary.query(`insert into pages values ('${name}', 'old')`);
  await postgres.catchUp();
  expect(await cachedEverywhere(name)).toEqual(["apac: old (standby)", "weur: old (standby)", "enam: old (primary)"]);
}

const atStandby = (name: string): Promise<string> =>
  postgres.standby.query(`select text from pages where name = '${name}'`);

const NEW_EVERYWHERE = ["apac: new (primary)", "weur: new (primary)", "enam: new (primary)"];

test("a member reads her login and her note before the standby has them, and from the standby later", async () => {
  const ada = await visitorIn("DE");
  expect(await read(ada, "/account")).toBe("Log in (standby)");
  expect(await write(ada, "ada")).toBe("ada: no note (primary)");
  expect(await postgres.standby.query("select count(*) from sessions where member = 'ada'")).toBe("0");

  await postgres.catchUp();
  await forgetWrite(ada);
  await cdn.advance(QUIET_SECONDS);
  expect(await read(ada, "/account")).toBe("ada: no note (standby)");
  expect(await write(ada, "buy tea")).toBe("ada: buy tea (primary)");
  expect(await postgres.standby.query("select note from sessions where member = 'ada'")).toBe("no note");
});

test("an edit of a cached page shows to its author and to the region's other visitors", async () => {
  await publish("edited");
  const [author, guest] = [await visitorIn("JP"), await visitorIn("JP")];
  expect(await read(author, "/edited")).toBe("old (standby)");
  expect(await write(author, "new")).toBe("new (primary)");
  expect(await read(guest, "/edited")).toBe("new (primary)");
  expect(await atStandby("edited")).toBe("old");
});

test.each([
  { name: "url", purge: { urls: "/url" } },
  { name: "tag", purge: { tags: "tag" } },
])("after a purge by $name, no region serves or caches the standby's old page", async ({ name, purge }) => {
  await publish(name);
  const member = await visitorIn("DE");
  await member.goto("/login");
  await write(member, "bob");
  await forgetWrite(member);
  const guests = await Promise.all(COUNTRIES.map(visitorIn));

  await postgres.primary.query(`update pages set text = 'new' where name = '${name}'`);
  expect(await cdn.purge(purge)).toMatchObject({ state: "complete" });
  for (const visitor of [...guests, member]) expect(await read(visitor, `/${name}`)).toBe("new (primary)");
  expect(await cachedEverywhere(name)).toEqual(NEW_EVERYWHERE);
  expect(await atStandby(name)).toBe("old");

  // Other pages still come from the standby.
  await publish(`beside-${name}`);
});

test("a page that the standby lacks is not cached as missing", async () => {
  await postgres.primary.query("insert into pages values ('added', 'new')");
  expect(await read(await visitorIn("JP"), "/added")).toBe("new (primary)");
  expect(await cachedEverywhere("added")).toEqual(NEW_EVERYWHERE);
  expect(await atStandby("added")).toBe("");
});
