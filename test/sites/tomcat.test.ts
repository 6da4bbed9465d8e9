// A shop on Tomcat, behind the hook and the route of docs/reference/own-code.md. Only the cookies' names are replaced.
// By default, Tomcat writes a new session's id into the links of a client without cookies, and every fill is such a
// client. If that page were cached, all guests would have one cart.

import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { runInNewContext } from "node:vm";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { type Cdn, startCdn } from "../../control-plane/testing/cdn.node.ts";
import { freeFrontDoor } from "../fixtures/free-ports.node.ts";
import { ROOT } from "../tidy/source-tree.ts";
import { requirePackages } from "./debian.node.ts";
import { COOKIE_SHOP, DEFAULT_SHOP, startTomcat, TOMCAT_PACKAGES } from "./tomcat.node.ts";

const PAGE = "docs/reference/own-code.md";
const COOKIES_OF_EXAMPLE = '["OCSESSID", "currency", "language"]';
const LINKS = [
  ["relative", "/index.jsp"],
  ["absolute", "/absolute.jsp"],
];

const port = await freeFrontDoor();
let cdn: Cdn;

/** The page's hook and its configuration, with the name of Tomcat's cookie. */
async function printedCode(): Promise<string[]> {
  const page = await readFile(ROOT + PAGE, "utf8");
  const blocks = [...page.matchAll(/^```ts\n(.*?)^```/gms)].map(([, block = ""]) => block);
  const ofShop = blocks.filter((block) => block.includes(COOKIES_OF_EXAMPLE));
  if (ofShop.length !== 2) throw new Error(`${PAGE} should name ${COOKIES_OF_EXAMPLE} in one hook and one route`);
  return ofShop.map((block) => block.replace(COOKIES_OF_EXAMPLE, '["JSESSIONID"]'));
}

beforeAll(async () => {
  await requirePackages(TOMCAT_PACKAGES);
  return (await startTomcat(port)).stop;
});
beforeAll(async () => {
  const [hook, configuration] = await printedCode();
  const folder = await mkdtemp(join(tmpdir(), "meridian-site-"));
  const config = join(folder, "meridian.config.json");
  // The folder has no package from which to import `defineConfig`.
  const asJson = configuration.replace(/^import .*\n/m, "").replace("export default defineConfig", "JSON.stringify");
  await writeFile(config, runInNewContext(asJson));
  await writeFile(join(folder, "meridian.worker.ts"), hook);
  cdn = await startCdn({ config, origin: `http://127.0.0.1:${port}` });
  return () => rm(folder, { recursive: true, force: true });
});
afterAll(() => cdn?.stop());

/** The first group of the pattern in a page. Throws if the page has none. */
async function partOf(response: Response, pattern: RegExp): Promise<string> {
  const html = await response.text();
  const part = pattern.exec(html)?.[1];
  if (part === undefined) throw new Error(`a page with status ${response.status} lacks ${pattern}:\n${html}`);
  return part;
}

/** A new guest opens a page. The guest reaches the cart by that page's link, and orders with the cart's form. */
async function arriveAt(page: string) {
  const visitor = cdn.visitor();
  // An absolute link names the origin's host. Its path is requested from the CDN all the same.
  const pathOf = (link: string): string => new URL(link, cdn.url + page).pathname;
  const arrival = await visitor.fetch(page);
  const link = await partOf(arrival, /href="(.*?)"/);
  return {
    link,
    outcome: arrival.cache.outcome,
    cart: async () => partOf(await visitor.fetch(pathOf(link)), /<output>(.*?)<\/output>/),
    async order(tea: string) {
      const action = await partOf(await visitor.fetch(pathOf(link)), /action="(.*?)"/);
      const response = await visitor.fetch(pathOf(action), { method: "POST", body: new URLSearchParams({ tea }) });
      expect(await partOf(response, /<output>(.*?)<\/output>/)).toContain(tea);
    },
  };
}

/** Two guests arrive at a page that an earlier guest has had the chance to cache. Each must have a cart of their own. */
async function shopFrom(page: string) {
  await arriveAt(page);
  // This waits for the anonymous request that decides whether the page is shared.
  await cdn.originRequests(page);
  const ada = await arriveAt(page);
  await ada.order("Assam");
  const bob = await arriveAt(page);
  expect(await bob.cart(), "the second guest's cart").toBe("");
  await bob.order("Sencha");
  expect([await ada.cart(), await bob.cart()]).toEqual(["Assam", "Sencha"]);
  return [ada, bob];
}

describe.for(LINKS)("a page with %s links", ([, page]) => {
  test("gives each guest a session and a cart of their own under Tomcat's defaults", async () => {
    const [ada, bob] = await shopFrom(DEFAULT_SHOP + page);
    for (const { link } of [ada, bob]) expect(link).toContain(";jsessionid=");
    expect(ada.link).not.toBe(bob.link);
  });

  test("is a hit with tracking-mode COOKIE, and the guests' carts stay apart", async () => {
    const guests = await shopFrom(COOKIE_SHOP + page);
    expect(guests.map(({ outcome }) => outcome)).toEqual(["hit", "hit"]);
  });
});
