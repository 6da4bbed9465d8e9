// Real WordPress without the plugin, which does nothing until it has a token. Its owner runs `init --cache-pages`, and
// nothing else. The editor works in Chromium, because the routes tell saves from other writes by a browser's headers.

import type { Browser, Page } from "playwright-core";
import { beforeAll, expect, test } from "vitest";
import { HIT } from "../fixtures/cluster.node.ts";
import { requirePackages } from "./debian.node.ts";
import { freePorts, type Meridian, meridianBefore } from "./meridian.node.ts";
import { openBrowser } from "./visitors.node.ts";
import { PASSWORD, startWordpress, WORDPRESS_PACKAGES, type Wordpress } from "./wordpress.node.ts";

await requirePackages(WORDPRESS_PACKAGES);

const SHOP = `<?php add_action('wp_ajax_nopriv_add', fn() => wp_send_json_success());
add_action('rest_api_init', fn() => register_rest_route('shop', '/add',
  ['methods' => 'POST', 'callback' => fn() => 1, 'permission_callback' => '__return_true']));`;

/** What Akismet adds to each comment form. Here a comment is refused without it. */
const NONCE = `<?php add_action('comment_form', fn($post) => wp_nonce_field("comment_$post", 'akismet_comment_nonce', false));
add_action('pre_comment_on_post', fn($post) => check_admin_referer("comment_$post", 'akismet_comment_nonce'));`;

const ports = await freePorts();
let site: Wordpress;
let cdn: Meridian;
let browser: Browser;
let ada: Page;

beforeAll(async () => {
  site = await startWordpress(ports.site, `http://127.0.0.1:${ports.cdn}`);
  return site.stop;
});
beforeAll(async () => {
  await site.deploy({ "wp-content/mu-plugins/shop.php": SHOP, "wp-content/mu-plugins/nonce.php": NONCE });
  cdn = await meridianBefore(site.url, ports.cdn, ["--cache-pages"]);
  return cdn.stop;
});
beforeAll(async () => {
  browser = await openBrowser();
  return () => browser.close();
});
beforeAll(async () => {
  ada = await browser.newPage({ baseURL: cdn.url });
  ada.setDefaultTimeout(60_000);
  await ada.goto("/wp-login.php?redirect_to=/");
  // The form moves the focus by a timer, which would redirect what is being typed.
  await ada.waitForSelector("#user_login:focus");
  await ada.fill("#user_login", "ada");
  await ada.fill("#user_pass", PASSWORD);
  await Promise.all([ada.waitForEvent("load"), ada.click("#wp-submit")]);
});

async function read(path: string): Promise<{ readonly isHit: boolean; readonly text: string }> {
  const response = await fetch(cdn.url + path);
  return { isHit: HIT.test(response.headers.get("cache-status") ?? ""), text: await response.text() };
}

const cached = (path: string) => expect.poll(async () => (await read(path)).isHit, { timeout: 30_000 }).toBe(true);

const purgeIds = async (): Promise<string[]> => [
  ...new Set((await cdn.command("purge", "list", "--json")).match(/\bweur\.\w+\.\d+/g)),
];

const follow = (selector: string) =>
  Promise.all([ada.waitForEvent("load"), ada.locator(selector).dispatchEvent("click")]);

/** The page is a hit before `save`, and has `text` long before its five minutes have passed. */
async function expectNewAfter(path: string, text: string, save: () => Promise<unknown>): Promise<void> {
  await cached(path);
  expect((await read(path)).text).not.toContain(text);
  await save();
  // From the eleventh save, a purge may wait for 30 seconds.
  await expect.poll(async () => (await read(path)).text, { timeout: 40_000 }).toContain(text);
}

/** Opens the block editor, and returns the function that saves another title. */
async function blockEditor(post: number, title: string): Promise<() => Promise<unknown>> {
  await ada.goto(`/wp-admin/post.php?post=${post}&action=edit`);
  await ada.getByRole("textbox", { name: "Add title", includeHidden: true }).waitFor();
  await ada.evaluate(`wp.data.dispatch("core/editor").editPost({ title: "${title}" })`);
  return () => ada.evaluate('wp.data.dispatch("core/editor").savePost()');
}

test("guests get hits, and the editor gets pages of their own", async () => {
  for (const path of ["/", "/hello-world/", "/sample-page/", "/category/uncategorized/"]) await cached(path);
  await ada.goto("/hello-world/");
  expect(await ada.innerText("body")).toContain("Logged in as ada");
  expect((await read("/hello-world/")).text).not.toContain("Logged in as");
});

test("the heartbeat, an autosave and guests' writes purge nothing", async () => {
  await blockEditor(1, "Not saved");
  await ada.waitForLoadState("networkidle");
  const guest = await browser.newPage({ baseURL: cdn.url });
  await guest.context().addCookies([{ url: cdn.url, name: "wp_woocommerce_session_1", value: "1" }]);
  await guest.goto("/");
  // Purges are rate-limited, so one that the editor's start has caused may still be due.
  await cdn.command("purge", "--everything", "--wait", "complete");
  await cached("/sample-page/");
  const before = await purgeIds();
  const statusOf = async (url: RegExp, page: Page, script: string): Promise<number> => {
    const responded = page.waitForResponse((one) => url.test(one.url()) && one.request().method() === "POST");
    await page.evaluate(script);
    return (await responded).status();
  };
  const add = (url: string) => `fetch("${url}", { method: "POST", body: new URLSearchParams({ action: "add" }) })`;
  expect([
    await statusOf(/admin-ajax/, ada, "wp.heartbeat.connectNow()"),
    await statusOf(/autosaves/, ada, 'wp.data.dispatch("core/editor").autosave()'),
    await statusOf(/admin-ajax/, guest, add("/wp-admin/admin-ajax.php")),
    await statusOf(/shop/, guest, add("/wp-json/shop/add")),
    await statusOf(/shop/, guest, add("/index.php?rest_route=/shop/add")),
  ]).toEqual([200, 200, 200, 200, 200]);
  expect(await purgeIds()).toEqual(before);
  expect((await read("/sample-page/")).isHit).toBe(true);
});

test("browsing five screens purges nothing", async () => {
  await ada.goto("/wp-admin/tools.php");
  const before = await purgeIds();
  for (const menu of ["posts", "pages", "comments", "users", "settings"]) await follow(`#menu-${menu} > a`);
  expect(ada.url()).toContain("options-general.php");
  expect(await purgeIds()).toEqual(before);
});

test("Trash withdraws a post, and a bulk action brings it back", async () => {
  const republish = "<?php add_filter('wp_untrash_post_status', fn() => 'publish');";
  await site.deploy({ "wp-content/mu-plugins/republish.php": republish });
  await ada.goto("/wp-admin/edit.php");
  await cached("/");
  await expectNewAfter("/hello-world/", "could not be found", () => follow("#post-1 .submitdelete"));
  await follow(".subsubsub .trash a");
  await ada.check("#cb-select-1");
  await ada.selectOption("#bulk-action-selector-top", "untrash");
  await expectNewAfter("/", "Hello world!", () => follow("#doaction"));
});

test.each([
  ["post", 1],
  ["page", 2],
])("a %s that the block editor saves is new on the front page", async (kind, id) => {
  await expectNewAfter("/", `Better ${kind}`, await blockEditor(id, `Better ${kind}`));
});

test("Quick Edit makes the pages new", async () => {
  await ada.goto("/wp-admin/edit.php");
  await ada.locator("#post-1 .editinline").dispatchEvent("click");
  await ada.fill("#edit-1 [name=post_title]", "Quickly");
  await expectNewAfter("/", "Quickly", () => ada.click("#edit-1 .save"));
});

test("a setting makes the pages new", async () => {
  await ada.goto("/wp-admin/options-general.php");
  await ada.fill("#blogname", "Teatime");
  await expectNewAfter("/hello-world/", "Teatime", () => ada.click("#submit"));
});

test("a guest's comment is accepted with the nonce of a cached page", async () => {
  const guest = await browser.newPage({ baseURL: cdn.url });
  const opened = async () => (await guest.goto("/hello-world/"))?.headerValue("cache-status");
  await expect.poll(opened, { timeout: 30_000 }).toMatch(HIT);
  expect(await guest.inputValue("[name=akismet_comment_nonce]")).toHaveLength(10);
  await guest.fill("#comment", "Lovely tea");
  await guest.fill("#author", "Eve");
  await guest.fill("#email", "eve@blog.test");
  await Promise.all([guest.waitForEvent("load"), guest.click("#submit")]);
  expect(await guest.innerText(".wp-block-comment-template")).toContain("Lovely tea");
});

test("the block editor's save makes them new with plain permalinks too", async () => {
  await site.php("update_option('permalink_structure', '')");
  await expectNewAfter("/", "Plainly", await blockEditor(1, "Plainly"));
});

test("the classic editor makes the pages new", async () => {
  const classic = "<?php add_filter('use_block_editor_for_post', '__return_false');";
  await site.deploy({ "wp-content/mu-plugins/classic.php": classic });
  await ada.goto("/wp-admin/post.php?post=1&action=edit");
  await ada.fill("#title", "Classically");
  await expectNewAfter("/", "Classically", () => ada.click("#publish"));
});
