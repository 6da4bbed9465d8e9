// Real WordPress with the recipe's plugin, behind what `init --cache-pages` writes. A WordPress has one address,
// and journeys change its content. So there are two equal installations: one is visited directly, and the other has
// the CDN's address.

import type { Page } from "playwright-core";
import { beforeAll, expect, test } from "vitest";
import { HIT } from "../fixtures/cluster.node.ts";
import { requirePackages } from "./debian.node.ts";
import { expectHitsOnReturn } from "./hits.node.ts";
import { freePorts, type Meridian, meridianBefore } from "./meridian.node.ts";
import { bothWays, openBrowser, travel, type Ways } from "./visitors.node.ts";
import { PASSWORD, startWordpress, WORDPRESS_PACKAGES, type Wordpress } from "./wordpress.node.ts";

await requirePackages(WORDPRESS_PACKAGES);

const POST = "/hello-world/";
const ports = await freePorts();
let alone: Wordpress;
let origin: Wordpress;
let cdn: Meridian;
let ways: Ways;

beforeAll(async () => {
  alone = await startWordpress(ports.site + 1, `http://127.0.0.1:${ports.site + 1}`);
  return alone.stop;
});
beforeAll(async () => {
  origin = await startWordpress(ports.site, `http://127.0.0.1:${ports.cdn}`);
  return origin.stop;
});
beforeAll(async () => {
  cdn = await meridianBefore(origin.url, ports.cdn, ["--cache-pages"]);
  return cdn.stop;
});
beforeAll(async () => {
  await origin.configure(cdn.env);
  ways = { browser: await openBrowser(), direct: alone.url, through: cdn.url };
  return () => ways.browser.close();
});

const siteAt = (base: string): Wordpress => (base === alone.url ? alone : origin);

/** A page's text without its dates, in which the installations may differ. */
async function read(page: Page, path?: string): Promise<string> {
  if (path !== undefined) await page.goto(path);
  return (await page.innerText("body")).replaceAll(/\w+ \d+, \d{4}/g, "");
}

async function follow(page: Page, selector: string): Promise<string> {
  await Promise.all([page.waitForEvent("load"), page.locator(selector).first().click()]);
  return read(page);
}

async function logIn(page: Page, user: string): Promise<Page> {
  await page.goto("/wp-login.php?redirect_to=/");
  // The form moves the focus by a timer, which would redirect what is being typed.
  await page.waitForSelector("#user_login:focus");
  await page.fill("#user_login", user);
  await page.fill("#user_pass", PASSWORD);
  await follow(page, "#wp-submit");
  return page;
}

const browse = async (page: Page): Promise<string[]> => [
  await read(page, "/"),
  await follow(page, "a:text('Hello world!')"),
  await follow(page, "a:text('Uncategorized')"),
  await follow(page, "a:text('Sample Page')"),
  await read(page, "/?s=welcome"),
];

test("two visitors browse, search, and miss a page", async () => {
  const seen = await bothWays(ways, async (newVisitor) => {
    const [first, second] = [await newVisitor(), await newVisitor()];
    return [await browse(first), await browse(second), await read(second, "/missing/")];
  });
  const texts = ["Hello world!", "Leave a Reply", "Category: Uncategorized", "an example page", "Search results"];
  const pages = texts.map((text) => expect.stringContaining(text));
  expect(seen).toEqual([pages, pages, expect.stringContaining("could not be found")]);
});

test("a redirect keeps each visitor's campaign parameters", async () => {
  const queries = ["?utm_source=mail", "", "?gclid=1", "?utm_source=feed"];
  const seen = await bothWays(ways, async (newVisitor, base) => {
    const page = await newVisitor();
    const ends: string[] = [];
    for (const query of queries) {
      await page.goto(`/sample-page${query}`);
      ends.push(page.url().replace(base, ""));
    }
    return ends;
  });
  expect(seen).toEqual(queries.map((query) => `/sample-page/${query}`));
});

test("logged-in users get their own pages until they log out", async () => {
  const seen = await bothWays(ways, async (newVisitor) => {
    const [ada, bob] = [await logIn(await newVisitor(), "ada"), await logIn(await newVisitor(), "bob")];
    const texts = [await read(ada, POST), await read(bob, POST), await read(await newVisitor(), POST)];
    texts.push(await follow(bob, "a:text('Log out?')"));
    return texts.map((text) => /Logged in as (\w+)/.exec(text)?.[1]);
  });
  expect(seen).toEqual(["ada", "bob", undefined, undefined]);
});

test("logged-in users share static files", async () => {
  const { seen } = await travel(ways.browser, cdn.url, async (newVisitor) => {
    // A file is stored by its second request.
    for (const _ of ["laptop", "phone"]) await (await logIn(await newVisitor(), "ada")).goto("/wp-admin/profile.php");
    const storageState = await (await logIn(await newVisitor(), "bob")).context().storageState();
    const bob = await newVisitor({ storageState });
    const files = new Map<string, string>();
    bob.on("response", (response) => {
      const { pathname } = new URL(response.url());
      if (/\.(?:css|js)$/.test(pathname)) files.set(pathname, response.headers()["cache-status"] ?? "");
    });
    await bob.goto("/");
    await bob.goto("/wp-admin/profile.php");
    return files;
  });
  expect([...seen.keys()]).toEqual(
    expect.arrayContaining([expect.stringContaining("admin-bar"), expect.stringContaining("/wp-admin/js/")]),
  );
  expect([...seen].filter(([, status]) => !HIT.test(status))).toEqual([]);
});

test("only its author sees a comment until it is approved", async () => {
  const seen = await bothWays(ways, async (newVisitor) => {
    const [author, reader] = [await newVisitor(), await newVisitor()];
    await author.goto(POST);
    await author.fill("#comment", "Splendid");
    await author.fill("#author", "Cy");
    await author.fill("#email", "cy@blog.test");
    await author.check("#wp-comment-cookies-consent");
    const texts = [await follow(author, "#submit"), await read(reader, POST)];
    const ada = await logIn(await newVisitor(), "ada");
    await ada.goto("/wp-admin/comment.php?action=approve&c=2");
    await follow(ada, "#submit");
    return [...texts, await read(reader, POST)];
  });
  expect(seen.map((text) => text.includes("Splendid"))).toEqual([true, false, true]);
});

test("a post that is published in the block editor is on the front page at once", async () => {
  const seen = await bothWays(ways, async (newVisitor) => {
    const [ada, reader] = [await logIn(await newVisitor(), "ada"), await newVisitor()];
    await ada.goto("/wp-admin/post-new.php");
    await ada.getByRole("dialog").getByRole("button", { name: "Close" }).click();
    await ada.getByRole("textbox", { name: "Add title" }).fill("Fresh news");
    const before = [await read(reader, "/"), await read(reader, "/")];
    await ada.click(".editor-post-publish-panel__toggle");
    await ada.click(".editor-post-publish-button");
    await ada.waitForSelector(".post-publish-panel__postpublish");
    return [...before, await read(reader, "/"), await follow(reader, "a:text('Fresh news')")];
  });
  expect(seen.map((text) => text.includes("Fresh news"))).toEqual([false, false, true, true]);
});

test("a protected post opens only for the visitor who knows its password", async () => {
  const seen = await bothWays(ways, async (newVisitor, base) => {
    await siteAt(base).php(
      "wp_insert_post(['post_title' => 'Club', 'post_content' => 'At noon', 'post_password' => 'knock', 'post_status' => 'publish'])",
    );
    const [member, stranger] = [await newVisitor(), await newVisitor()];
    const before = [await read(stranger, "/club/"), await read(member, "/club/")];
    await member.fill("[name=post_password]", "knock");
    return [...before, await follow(member, "[name=Submit]"), await read(stranger, "/club/")];
  });
  expect(seen.map((text) => text.includes("At noon"))).toEqual([false, false, true, false]);
});

test("a redeployed theme is shown after the recipe's purge", async () => {
  const seen = await bothWays(ways, async (newVisitor, base) => {
    const page = await newVisitor();
    const before = [await read(page, POST), await read(page, POST)];
    await siteAt(base).deploy({ "wp-content/themes/twentytwentythree/parts/footer.html": "<p>Second edition</p>" });
    if (base === cdn.url) await cdn.command("purge", "--host", "127.0.0.1", "--wait", "complete");
    return [...before, await read(page, POST)];
  });
  expect(seen.map((text) => text.includes("Second edition"))).toEqual([false, false, true]);
});

test("a returning visitor gets pages and files from the cache", async () => {
  const cacheable = await expectHitsOnReturn({ ...ways, direct: origin.url }, browse);
  expect(cacheable).toEqual(expect.arrayContaining(["/", POST, "/sample-page/", expect.stringContaining(".css")]));
});
