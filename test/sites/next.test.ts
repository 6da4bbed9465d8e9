// Real Next.js with middleware, behind the configuration that `init` writes. Its cache handler is the packed
// `meridian-client`, with the files that its README prints. They import it by that name, as the README says to.

import { randomUUID } from "node:crypto";
import { cp, mkdir, readFile, writeFile } from "node:fs/promises";
import type { Page } from "playwright-core";
import { afterAll, beforeAll, expect, test, vi } from "vitest";
import { ROOT } from "../tidy/source-tree.ts";
import { APPS, follow, open, submit, workingCopy } from "./app.node.ts";
import { expectHitsOnReturn } from "./hits.node.ts";
import { freePorts, type Meridian, meridianBefore } from "./meridian.node.ts";
import { type Program, run, serve } from "./program.node.ts";
import { bothWays, openBrowser, travel, type Ways } from "./visitors.node.ts";

const NEXT = `${APPS}/node_modules/next/dist/bin/next`;
const CLIENT = `${ROOT}control-plane/client`;
const OFFLINE = { NEXT_TELEMETRY_DISABLED: "1" };

const ports = await freePorts();
const [direct, through] = [`http://127.0.0.1:${ports.site}`, `http://127.0.0.1:${ports.cdn}`];
let cwd: string;
let site: Program | undefined;
let cdn: Meridian;
let ways: Ways;

async function installHandler(): Promise<void> {
  const tarball = (await run("npm", ["pack", "--silent", CLIENT], { cwd })).trim();
  await run("npm", ["install", "--offline", "--no-audit", "--no-package-lock", `./${tarball}`], { cwd });
  const readme = await readFile(`${CLIENT}/README.md`, "utf8");
  for (const [, name, code = ""] of readme.matchAll(/```js\n\/\/ (\S+\.m?js)\n([\s\S]*?)```/g)) {
    const own = code.replace("https://www.example.com", through).replace('"meridian/client"', '"meridian-client"');
    await writeFile(`${cwd}/${name}`, own);
  }
}

const build = (release: string, env = {}): Promise<string> =>
  run(process.execPath, [NEXT, "build"], { cwd, env: { ...OFFLINE, ...env, NEXT_PUBLIC_RELEASE: release } });

async function restart(env = {}): Promise<void> {
  await site?.stop();
  const parameters = [NEXT, "start", "--hostname", "127.0.0.1", "--port", String(ports.site)];
  site = await serve(ports.site, process.execPath, parameters, { cwd, env: { ...OFFLINE, ...env } });
}

/** The states of all purges so far. */
async function purges(): Promise<string[]> {
  const headers = { authorization: `Bearer ${cdn.env.MERIDIAN_TOKEN}` };
  const response = await fetch(`${cdn.env.MERIDIAN_API}/v1/purges?limit=100`, { headers });
  return ((await response.json()) as { purges: { state: string }[] }).purges.map(({ state }) => state);
}

/** Makes a change, and waits until the one purge that the site sends for it is complete. */
async function purging(change: () => Promise<unknown>): Promise<void> {
  const before = await purges();
  await change();
  const expected = Array(before.length + 1).fill("complete");
  await vi.waitFor(async () => expect(await purges()).toEqual(expected), { timeout: 60_000, interval: 200 });
}

beforeAll(async () => {
  cwd = await workingCopy("next");
  await mkdir(`${cwd}/content`);
  await cp(`${ROOT}control-plane/dashboard/overview.png`, `${cwd}/public/photo.png`);
  await installHandler();
  await build("first");
  await restart();
  cdn = await meridianBefore(direct, ports.cdn);
  await purging(() => restart(cdn.env));
  ways = { browser: await openBrowser(), direct, through };
});
afterAll(() => Promise.all([ways?.browser.close(), cdn?.stop(), site?.stop()]));

/** Ends with a load of the first page, which a visitor without a guest cookie gets from the origin. */
const browse = async (page: Page): Promise<string[]> => [
  await open(page, "/"),
  await follow(page, "News"),
  await follow(page, "Welcome"),
  await open(page, "/"),
];

/** Calls a Server Action of the welcome page, and returns the heading of the account to which it redirects. */
async function act(page: Page, button: string, values: Readonly<Record<string, string>>): Promise<string> {
  await open(page, "/welcome");
  await submit(page, button, values);
  return page.getByRole("heading", { name: "Account" }).innerText();
}

test("visitors follow links without further page loads, and get an optimized image", async () => {
  const seen = await bothWays(ways, async (newVisitor) => {
    const visit = async (page: Page) => {
      let loads = 0;
      page.on("load", () => loads++);
      const image = page.waitForResponse(/_next\/image/);
      const headings = await browse(page);
      const width = await page.evaluate("document.images[0].naturalWidth");
      const plain = await page.request.get((await image).url(), { headers: { accept: "image/png" } });
      return { headings, loads, width, types: [await image, plain].map((each) => each.headers()["content-type"]) };
    };
    return [await visit(await newVisitor()), await visit(await newVisitor())];
  });
  const headings = ["Home: nothing", "News: nothing", "Welcome", "Home: nothing"];
  expect(seen).toEqual(Array(2).fill({ headings, loads: 2, width: 64, types: ["image/webp", "image/png"] }));
});

test("a returning visitor gets pages, prefetches, scripts and images from the cache", async () => {
  const paths = (await expectHitsOnReturn(ways, browse)).join("\n");
  for (const kind of [/^\/$/m, /_rsc=/, /_next\/static/, /_next\/image/]) expect(paths).toMatch(kind);
});

test("each guest gets a cookie of their own with the first page, and so their own cart", async () => {
  const seen = await bothWays(ways, async (newVisitor) => {
    const [ada, bob] = [await newVisitor(), await newVisitor()];
    const cookies = new Set<string | null | undefined>();
    for (const [page, text] of [
      [ada, "apples"],
      [bob, "beans"],
    ] as const) {
      cookies.add(await (await page.goto("/welcome"))?.headerValue("set-cookie"));
      await act(page, "Add to cart", { text });
    }
    const names = [...cookies].map((cookie) => cookie?.split("=")[0]);
    return [...names, await open(ada, "/account"), await open(bob, "/account")];
  });
  expect(seen).toEqual(["guest", "guest", "Account: a guest with apples", "Account: a guest with beans"]);
});

test("logged-in users get their own page at a URL that is cached for guests", async () => {
  const seen = await bothWays(ways, async (newVisitor) => {
    const [ada, bob, guest] = [await newVisitor(), await newVisitor(), await newVisitor()];
    await open(guest, "/welcome");
    await act(ada, "Log in", { text: "Ada" });
    await act(bob, "Log in", { text: "Bob" });
    return [await open(ada, "/welcome"), await open(bob, "/welcome"), await open(guest, "/welcome")];
  });
  expect(seen).toEqual(["Account: Ada with nothing", "Account: Bob with nothing", "Welcome"]);
});

test("a private page behind a redirect gets its visitor's campaign, language and browser", async () => {
  const seen = await bothWays(ways, async (newVisitor) => {
    const visit = async (campaign: string, locale: string): Promise<string> => {
      const page = await newVisitor({ locale });
      await open(page, `/account/?utm_source=${campaign}`);
      return page.innerText("main p");
    };
    return [await visit("mail", "de-DE"), await visit("ad", "fr-FR")];
  });
  expect(seen).toEqual([expect.stringMatching(/^mail de-DE.*Chrome/), expect.stringMatching(/^ad fr-FR.*Chrome/)]);
});

test("only the editor in draft mode sees the draft", async () => {
  const seen = await bothWays(ways, async (newVisitor) => {
    const [editor, reader] = [await newVisitor(), await newVisitor()];
    return [await open(reader, "/news/today"), await open(editor, "/api/draft"), await open(reader, "/news/today")];
  });
  expect(seen).toEqual(["News: nothing", "News: a draft", "News: nothing"]);
});

test.each(["news", "São Paulo", "/"])("a revalidation of %j renews its pages and their prefetches", async (scope) => {
  const seen = await bothWays(ways, async (newVisitor) => {
    const [editor, reader, text] = [await newVisitor(), await newVisitor(), randomUUID()];
    await browse(reader);
    await purging(() => act(editor, "Publish", { text, scope }));
    return (await browse(reader)).map((heading) => heading.replace(text, "the new text"));
  });
  expect(seen).toEqual(["Home: the new text", "News: the new text", "Welcome", "Home: the new text"]);
});

test("a revalidation leaves pages without its tag in the cache", async () => {
  const { seen } = await travel(ways.browser, through, async (newVisitor) => {
    // Not the editor, whose cookie is compared again after a form.
    const [page, editor] = [await newVisitor(), await newVisitor()];
    // Not the form's own page, which its POST invalidates (RFC 9111 section 4.4).
    for (let visit = 0; visit < 3; visit += 1) await page.request.get("/about");
    await purging(() => act(editor, "Publish", { text: "more", scope: "news" }));
    return (await page.request.get("/about")).headers()["cache-status"];
  });
  expect(seen).toMatch(/;hit/);
});

test("res.revalidate() renews a page of the Pages Router and its data", async () => {
  const data = `/_next/data/${await readFile(`${cwd}/.next/BUILD_ID`, "utf8")}/offer.json`;
  const seen = await bothWays(ways, async (newVisitor) => {
    const [page, text] = [await newVisitor(), randomUUID()];
    const showsText = async (): Promise<boolean[]> => {
      await page.goto("/offer");
      return [await page.innerText("h1"), await (await page.request.get(data)).text()].map((all) => all.includes(text));
    };
    await showsText();
    const before = await showsText();
    await purging(() => page.request.post("/api/offer", { data: { text } }));
    return { before, after: await showsText() };
  });
  expect(seen).toEqual({ before: [false, false], after: [true, true] });
});

test("a new build purges when it starts, and returning visitors get its pages and Server Actions", async () => {
  const { seen: storageState } = await travel(ways.browser, through, async (newVisitor) => {
    const page = await newVisitor();
    await browse(page);
    await open(page, "/welcome");
    return page.context().storageState();
  });
  await site?.stop();
  const before = await purges();
  await build("second", cdn.env);
  expect(await purges()).toEqual(before);
  await purging(() => restart(cdn.env));
  const seen = await bothWays(ways, async (newVisitor) => {
    const page = await newVisitor({ storageState });
    await browse(page);
    return [await page.innerText("footer"), await act(page, "Log in", { text: "Ada" })];
  });
  expect(seen).toEqual(["second", "Account: Ada with nothing"]);
  expect(await purges()).toHaveLength(before.length + 1);
  await expectHitsOnReturn(ways, browse);
});

test("a Server Action succeeds while the control API is unreachable", async () => {
  await restart({ ...cdn.env, MERIDIAN_API: `http://127.0.0.1:${ports.site - 1}` });
  const seen = await bothWays(ways, async (newVisitor) =>
    act(await newVisitor(), "Publish", { text: "a", scope: "news" }),
  );
  expect(seen).toBe("Account: a guest with nothing");
  await expect.poll(() => site?.output()).toContain("Meridian: a purge failed");
});
