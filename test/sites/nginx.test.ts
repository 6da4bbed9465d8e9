// A static site on real nginx, behind what `init --cache-pages` writes and behind the recipe for static sites.
// Its pages have no `Cache-Control`, and its assets only a `max-age`.

import { createHash, randomBytes } from "node:crypto";
import type { Page } from "playwright-core";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { requirePackages } from "./debian.node.ts";
import { expectHitsOnReturn } from "./hits.node.ts";
import { freePorts, type Meridian, meridianBefore, meridianWith } from "./meridian.node.ts";
import { NGINX_PACKAGES, type Nginx, startNginx } from "./nginx.node.ts";
import { staticSiteConfiguration } from "./recipes.node.ts";
import { bothWays, openBrowser, type Ways } from "./visitors.node.ts";

await requirePackages(NGINX_PACKAGES);

const DIRECTIVES = `
gzip_types text/css text/plain;
location = /favicon.ico { return 204; }
location /assets/ { expires 1y; gzip_vary on; }
location /members/ { auth_basic Members; auth_basic_user_file $document_root/passwords; ssi on; ssi_last_modified on; }
location /private/ { add_header Cache-Control private; }`;
/** Large enough to be stored in segments. */
const FILM = randomBytes(5 * 2 ** 20 + 7);
const TEXT = "The same line again.\n".repeat(2000);

function edition(number: number): Record<string, string> {
  const page = (title: string): string => `<!doctype html><link rel="stylesheet" href="/assets/style-${number}.css">
    <h1>${title} ${number}</h1><a href="/docs">Docs</a> <a href="/about.html">About</a> <img src="/logo.svg">
    <script src="/assets/app-${number}.js"></script>`;
  return {
    "index.html": page("Home"),
    "docs/index.html": page("Docs"),
    "about.html": page("About"),
    "logo.svg": '<svg xmlns="http://www.w3.org/2000/svg" width="9" height="9"/>',
    [`assets/style-${number}.css`]: "h1 { text-transform: uppercase }",
    [`assets/app-${number}.js`]: `document.querySelector("h1").append(", script ${number}")`,
  };
}

const titlesOf = (number: number): string[] =>
  ["HOME", "DOCS", "ABOUT"].map((title) => `${title} ${number}, SCRIPT ${number}`);

async function browse(page: Page): Promise<string[]> {
  await page.goto("/");
  const titles = [await page.innerText("h1")];
  for (const name of ["Docs", "About"]) {
    await Promise.all([page.waitForEvent("load"), page.getByRole("link", { name }).click()]);
    titles.push(await page.innerText("h1"));
  }
  return titles;
}

const digestOf = (content: string | Uint8Array): string => createHash("sha256").update(content).digest("hex");

/** Fetches a file in a page, and returns its status, its digest and the values of the headers `shown`. */
const download = (
  page: Page,
  path: string,
  headers: Record<string, string>,
  shown: readonly string[],
): Promise<unknown[]> =>
  page.evaluate(
    async (wanted) => {
      const response = await fetch(wanted.path, { headers: wanted.headers });
      const digest = new Uint8Array(await crypto.subtle.digest("SHA-256", await response.arrayBuffer()));
      const hex = Array.from(digest, (byte) => byte.toString(16).padStart(2, "0")).join("");
      return [response.status, hex, ...wanted.shown.map((name) => response.headers.get(name))];
    },
    { path, headers, shown },
  );

describe.each<[name: string, start: typeof meridianBefore]>([
  ["what init --cache-pages writes", (site, port) => meridianBefore(site, port, ["--cache-pages"])],
  ["the recipe", (site, port) => meridianWith(staticSiteConfiguration(site), port)],
])("with %s", (_name, startMeridian) => {
  let nginx: Nginx;
  let cdn: Meridian;
  let ways: Ways;

  beforeAll(async () => {
    const ports = await freePorts();
    nginx = await startNginx(ports.site, DIRECTIVES);
    await nginx.deploy({
      ...edition(1),
      ...{ "film.mp4": FILM, "other.mp4": FILM, "private/film.mp4": FILM, "notes.txt": TEXT },
      "members/index.html": '<h1>Hello <!--# echo var="remote_user" --></h1>',
      passwords: "ada:{PLAIN}open\nbob:{PLAIN}open\n",
    });
    cdn = await startMeridian(nginx.url, ports.cdn);
    ways = { browser: await openBrowser(), direct: nginx.url, through: cdn.url };
  });
  afterAll(() => Promise.all([ways?.browser.close(), cdn?.stop(), nginx?.stop()]));

  /** Two visitors do the same, one after the other, so that the second may get what the first has stored. */
  const twice = <Seen>(act: (page: Page, base: string) => Promise<Seen>): Promise<Seen[]> =>
    bothWays(ways, async (newVisitor, base) => {
      const seen: Seen[] = [];
      for (const page of [await newVisitor(), await newVisitor()]) {
        await page.goto("/");
        seen.push(await act(page, base));
      }
      return seen;
    });

  test("two visitors get pages with their styles and scripts", async () => {
    expect(await twice(browse)).toEqual([titlesOf(1), titlesOf(1)]);
  });

  test("the redirect of a folder stays on the site and keeps its parameters", async () => {
    const seen = await twice(async (page, base) => [
      (await page.goto("/docs?utm_source=mail"))?.url().replace(base, ""),
      (await page.goto("/docs?page=2&gclid=1"))?.url().replace(base, ""),
    ]);
    const right = ["/docs/?utm_source=mail", "/docs/?page=2&gclid=1"];
    expect(seen).toEqual([right, right]);
  });

  test("members get their own page, and a stranger gets none", async () => {
    const seen = await bothWays(ways, async (newVisitor) => {
      const titles: string[] = [];
      for (const username of ["ada", "bob", "ada"]) {
        const page = await newVisitor({ httpCredentials: { username, password: "open" } });
        await page.goto("/members/");
        titles.push(await page.innerText("h1"));
      }
      return [...titles, (await (await newVisitor()).request.get("/members/")).status()];
    });
    expect(seen).toEqual(["Hello ada", "Hello bob", "Hello ada", 401]);
  });

  test("gzip without Vary reaches only clients that accept it, and its weak tag revalidates", async () => {
    const seen = await twice(async (page) => {
      const [status, digest, encoding, tag] = await download(page, "/notes.txt", {}, ["content-encoding", "etag"]);
      const [again] = await download(page, "/notes.txt", { "if-none-match": String(tag) }, []);
      const plain = await page.request.get("/notes.txt", { headers: { "accept-encoding": "identity" } });
      return [status, digest, encoding, again, plain.headers()["content-length"], digestOf(await plain.body())];
    });
    const right = [200, digestOf(TEXT), "gzip", 304, String(TEXT.length), digestOf(TEXT)];
    expect(seen).toEqual([right, right]);
  });

  test("shared and private files have their length, also for HEAD", async () => {
    const seen = await twice((page) =>
      Promise.all(
        ["/film.mp4", "/private/film.mp4"].map(async (path) => [
          (await page.request.head(path)).headers()["content-length"],
          ...(await download(page, path, {}, ["content-length"])),
        ]),
      ),
    );
    const right = [String(FILM.length), 200, digestOf(FILM), String(FILM.length)];
    expect(seen.flat()).toEqual([right, right, right, right]);
  });

  test("shared and private files are served in ranges", async () => {
    const ranges = [
      { path: "/other.mp4", range: "bytes=1048000-2098000", first: 1_048_000, last: 2_098_000 },
      { path: "/other.mp4", range: "bytes=-100", first: FILM.length - 100, last: FILM.length - 1 },
      { path: "/private/film.mp4", range: "bytes=4000000-", first: 4_000_000, last: FILM.length - 1 },
    ];
    const seen = await twice((page) =>
      Promise.all(
        ranges.map(({ path, range }) => download(page, path, { range }, ["content-range", "content-length"])),
      ),
    );
    const right = ranges.map(({ first, last }) => {
      const part = FILM.subarray(first, last + 1);
      return [206, digestOf(part), `bytes ${first}-${last}/${FILM.length}`, String(part.length)];
    });
    expect(seen).toEqual([right, right]);
  });

  test("after a deployment and its purge, visitors get the new edition", async () => {
    await nginx.deploy(edition(2));
    await cdn.command("purge", "--everything", "--wait", "complete");
    expect(await twice(browse)).toEqual([titlesOf(2), titlesOf(2)]);
  });

  test("a returning visitor gets pages and files from the cache", async () => {
    expect(await expectHitsOnReturn(ways, browse)).toEqual(expect.arrayContaining(["/", "/docs/", "/logo.svg"]));
  });
});
