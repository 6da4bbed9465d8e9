// `invalidation: "site"`: which writes are edits, and what their purge removes.

import { expect, test } from "vitest";
import { wordPressRoutes } from "../../../control-plane/init/wordpress.ts";
import { TwoTiers } from "../../fixtures/two-tiers.ts";

const MEMBER = { cookie: "sessionid=ann" };
const SITE = { invalidation: "site", ttl: { defaultSeconds: 300, byStatus: { 404: 300 } } };
const typed = (type: string, status = 200) => ({ status, headers: { "content-type": type } });
const setting = (cookie: string) => ({ status: 303, headers: { location: "/", "set-cookie": cookie } });

test.each([
  ["POST /Tea", MEMBER, { status: 303 }, true],
  ["POST /Search", MEMBER, { status: 303 }, true],
  ["PUT /api/posts/1", { authorization: "Bearer 1" }, {}, true],
  ["DELETE /api/posts/1", { "x-api-key": "1" }, { status: 204 }, true],
  ["POST /wikiedit", { cookie: "fossil-4f1c=ann" }, { status: 302 }, true],
  ["POST /Tea", MEMBER, setting("sessionid=renewed"), true],
  ["POST /Tea", MEMBER, { status: 301, headers: { location: "/Tea" } }, true],
  ["POST /Tea", {}, { status: 303 }, false],
  ["POST /Tea", { cookie: "_ga=1; csrftoken=2" }, { status: 303 }, false],
  ["POST /Tea", MEMBER, { status: 403 }, false],
  ["POST /Tea", MEMBER, { status: 302, headers: { location: "/accounts/login/?next=/Tea" } }, false],
  ["GET /Tea", MEMBER, {}, false],
  ["POST /_login", MEMBER, { status: 303 }, false],
  ["POST /anmelden", { cookie: "banner=1" }, setting("sessionid=ann"), false],
  ["POST /abmelden", MEMBER, setting("sessionid=; Max-Age=0"), false],
  ["POST /cart/items/3", MEMBER, {}, false],
  ["POST /admin/search", MEMBER, {}, false],
  ["POST /admin/heartbeat", MEMBER, {}, false],
  ["POST /ajax.php?action=heartbeat", MEMBER, {}, false],
  ["POST /count", { ...MEMBER, "sec-fetch-mode": "no-cors" }, {}, false],
])("%s with %j and the response %j purges the site's pages: %s", async (line, headers, said, purges) => {
  const [method, target] = line.split(" ");
  const cdn = new TwoTiers(SITE, () => said);
  await cdn.get(target, headers, method);
  expect(cdn.purgedTags).toEqual(purges ? ["meridian-pages:site.test"] : []);
});

const from = (path: string) => ({ referer: `http://site.test${path}` });
const STRANGER = { cookie: "_ga=1; csrftoken=2" };
const redirect = (status: number, location: string) => ({ status, headers: { location } });

test.each([
  ["POST /admin/content", MEMBER, redirect(301, "/admin/content"), true],
  ["PATCH /admin/pages/signup", MEMBER, {}, true],
  ["POST /admin/sessions", MEMBER, {}, true],
  ["POST /admin/categories/baskets/12", MEMBER, {}, true],
  ["POST /admin/index.php?action=preview", MEMBER, {}, true],
  ["POST /admin/login/?next=/admin/", MEMBER, {}, false],
  ["POST /admin/login", MEMBER, redirect(303, "/admin/login?failed"), false],
  ["POST /admin/Account/SignIn", MEMBER, setting("sessionid=ann"), false],
  ["POST /admin/index.php?action=login", MEMBER, {}, false],
  ["POST /admin/logout", MEMBER, redirect(303, "/"), false],
  ["POST /admin/check", { ...MEMBER, ...from("/admin/login") }, redirect(303, "/admin/"), false],
  ["POST /admin/index.php", { ...STRANGER, ...from("/admin/index.php") }, {}, false],
  ["POST /admin/index.php", STRANGER, setting("sessionid=ann"), false],
  ["POST /admin/index.php", { ...MEMBER, ...from("/admin/index.php") }, {}, true],
  ["POST /admin/tea", MEMBER, redirect(302, "login.php"), false],
  ["PATCH /admin/pages/login", MEMBER, {}, true],
  ["POST /admin/pages/login/edit", MEMBER, {}, true],
  ["POST /admin/tea", { cookie: "consent_manager_editor=ann" }, {}, true],
  ["POST /admin/tea", { cookie: "editor=ann" }, setting("sessionid=renewed"), true],
  ["PUT /admin/tea", { authorization: "Bearer 1" }, {}, true],
  ["POST /admin/tea", {}, {}, false],
  ["POST /admin/tea", MEMBER, { status: 422 }, false],
  ["POST /admin/tea", MEMBER, redirect(308, "/admin/tea/"), false],
  ["POST /admin/tea", MEMBER, redirect(301, "/admin/login?next=/admin/tea"), false],
  ["POST /admin/heartbeat", MEMBER, {}, false],
  ["POST /admin/count", { ...MEMBER, "sec-fetch-mode": "no-cors" }, {}, false],
])("on the editors' own paths, %s with %j and the response %j purges: %s", async (line, headers, said, purges) => {
  const [method, target] = line.split(" ");
  const cdn = new TwoTiers({ match: { paths: ["/admin/*"] }, mode: "bypass", invalidation: "site" }, () => said);
  await cdn.get(target, headers, method);
  expect(cdn.purgedTags).toEqual(purges ? ["meridian-pages:site.test"] : []);
});

/** The hosts whose pages a request purges, with a route for everything after these. */
async function purgedHosts(routes: readonly object[], line: string, headers: object, said: object): Promise<string[]> {
  const [method, target] = line.split(" ");
  const all = [...routes, { name: "all" }].map((route) => ({ ...route, origin: "shop" }));
  const cdn = new TwoTiers(all, () => said);
  await cdn.get(target, headers, method);
  return cdn.purgedTags.map((tag) => tag.replace("meridian-pages:", ""));
}

const PURGING = { invalidation: "site", invalidationHosts: ["de.test"] };
const OFFICES = [
  { name: "app", match: { when: { fields: { "X-App": ["1"] } } }, mode: "bypass" },
  { name: "api", match: { paths: ["/api/*"] }, mode: "bypass" },
  { name: "drafts", match: { paths: ["/admin/drafts"] }, mode: "bypass" },
  { name: "editors", match: { paths: ["/admin", "/admin/*"] }, mode: "bypass", ...PURGING },
  { name: "wiki", match: { paths: ["/wiki/*"] }, ...PURGING },
  { name: "counter", match: { paths: ["/count"] }, invalidation: "never" },
];
const EDITOR = { cookie: "CMS-KEY=1", ...from("/admin/posts?page=2") };
const DONE = redirect(302, "/admin/posts?done#top");

test.each([
  ["PATCH /api/pages/tea", EDITOR, {}, true],
  ["POST /upload", { ...EDITOR, ...from("/admin") }, {}, true],
  ["POST /upload", from("/admin"), {}, false],
  ["POST /upload", { ...EDITOR, ...STRANGER }, {}, false],
  ["POST /upload", EDITOR, { status: 403 }, false],
  ["POST /upload", { ...EDITOR, ...from("/administration?from=/admin/") }, {}, false],
  ["POST /upload", { ...EDITOR, referer: "http://other.test/admin/" }, {}, false],
  ["POST /upload", { ...EDITOR, referer: "http://[" }, {}, false],
  ["POST /api/auth/login", EDITOR, {}, false],
  ["POST /api/auth/ping", EDITOR, {}, false],
  ["POST /admin/drafts", EDITOR, {}, false],
  ["POST /admin/tea", { ...EDITOR, "x-app": "1" }, {}, true],
  ["POST /count", EDITOR, {}, false],
  ["POST /api/likes", { cookie: "banner=1", ...from("/wiki/Tea") }, {}, false],
  ["POST /api/pages", { ...MEMBER, ...from("/wiki/Tea") }, {}, true],
  ["GET /admin/posts?trash=7", { ...EDITOR, "sec-fetch-dest": "document", accept: "text/html" }, DONE, true],
  ["GET /admin/theme/dark", EDITOR, redirect(301, "../themes"), true],
  ["GET /trash/7", EDITOR, DONE, true],
  ["GET /api/trash/7", EDITOR, DONE, true],
  ["GET /admin/posts", EDITOR, {}, false],
  ["GET /admin/posts", EDITOR, { status: 304 }, false],
  ["GET /admin/posts?a", EDITOR, redirect(301, "/admin/posts/?a"), false],
  ["GET /admin/posts", EDITOR, redirect(302, "/Account/Login?next=/admin"), false],
  ["GET /admin/posts", EDITOR, redirect(302, "https://sso.test/"), false],
  ["GET /admin/logout", EDITOR, redirect(302, "/"), false],
  ["GET /admin/avatar", { ...EDITOR, "sec-fetch-dest": "image", accept: "image/*" }, DONE, false],
  ["GET /admin", { ...EDITOR, ...STRANGER }, DONE, false],
  ["GET /admin", { ...MEMBER, ...from("/tea") }, DONE, false],
  ["GET /admin", { ...MEMBER, ...from("/admin/login") }, DONE, false],
  ["GET /admin", MEMBER, DONE, false],
])("by the page that sends it, %s with %j and the response %j purges: %s", async (line, headers, said, purges) => {
  expect(await purgedHosts(OFFICES, line, headers, said)).toEqual(purges ? ["site.test", "de.test"] : []);
});

test.each([
  ["GET /wp-admin/post.php?action=trash", "/wp-admin/edit.php", redirect(302, "edit.php"), 1],
  ["GET /wp-admin/admin-post.php?action=copy", "/wp-admin/edit.php", redirect(302, "edit.php"), 1],
  ["POST /wp-admin/admin-ajax.php", "/wp-admin/edit.php", {}, 0],
  ["POST /wp-json/wp/v2/posts/1/autosaves", "/wp-admin/post.php", {}, 0],
  ["POST /?wc-ajax=add", "/index.php?p=1", {}, 0],
])(
  "with the routes for WordPress, %s from %s with the response %j purges %i times",
  async (line, page, said, times) => {
    const routes = wordPressRoutes([""]).map(({ route }) => route);
    const headers = { ...MEMBER, ...from(page), accept: line.startsWith("GET") ? "text/html" : "application/json" };
    expect(await purgedHosts(routes, line, headers, said)).toHaveLength(times);
  },
);

const MIXED = { paths: ["/admin", "/admin/*", "/checkout/confirm"] };

test.each([
  [{ paths: ["/checkout/confirm"] }, "/checkout/confirm", 0],
  [{ paths: ["/checkout/confirm", "/checkout/confirm/"] }, "/checkout/confirm", 0],
  [{ paths: ["*/confirm"] }, "/checkout/confirm", 0],
  [{ paths: ["/checkout/*"], methods: ["POST"] }, "/checkout/confirm", 0],
  [MIXED, "/checkout/confirm?step=2", 0],
  [MIXED, "/admin?page=2", 1],
  [MIXED, "/admin/", 1],
  [{ paths: ["/admin*"] }, "/admin.php", 1],
])("with %j, a write to %s purges, and what that page sends elsewhere purges %i times", async (match, page, times) => {
  const routes = [{ name: "saves", match, mode: "bypass", invalidation: "site" }];
  const headers = { ...MEMBER, ...from(page) };
  expect(await purgedHosts(routes, `POST ${page}`, headers, {})).toHaveLength(1);
  expect(await purgedHosts(routes, "POST /cart/coupon", headers, {})).toHaveLength(times);
  expect(await purgedHosts(routes, "GET /cart/remove/7", headers, redirect(302, "/cart"))).toHaveLength(times);
});

test("a link purges on a route with residency too", async () => {
  const routes = OFFICES.map((route) => ({ ...route, residency: ["weur"] }));
  expect(await purgedHosts(routes, "GET /admin/trash/7", EDITOR, DONE)).toContain("site.test");
});

test("a redirect from the cache purges nothing", async () => {
  const routes = [...OFFICES, { name: "all", unknownCookies: "ignore" }].map((route) => ({ ...route, origin: "shop" }));
  const cdn = new TwoTiers(routes, () => ({
    status: 301,
    headers: { location: "/en/", "cache-control": "max-age=60" },
  }));
  for (const _ of [1, 2, 3]) await cdn.get("/");
  await cdn.get("/", EDITOR, "GET", { edge: cdn.newEdge() });
  expect(cdn.purgedTags).toEqual([]);
});

test("a route for /* covers the whole site, so a cart's write purges nothing there", async () => {
  const cdn = new TwoTiers({ ...SITE, match: { paths: ["/*"] } }, () => ({}));
  await cdn.get("/cart/items", MEMBER, "POST");
  expect(cdn.purgedTags).toEqual([]);
});

test("without the setting, a save purges nothing", async () => {
  const cdn = new TwoTiers({}, () => ({ status: 303 }));
  await cdn.get("/Tea", MEMBER, "POST");
  expect(cdn.purgedTags).toEqual([]);
});

test.each([
  ["/", typed("text/html"), "new"],
  ["/feed", typed("application/atom+xml"), "new"],
  ["/api/posts", typed("application/json"), "new"],
  ["/events.ics", typed("text/calendar"), "new"],
  ["/unwritten", typed("text/html", 404), "new"],
  ["/logo.svg", typed("image/svg+xml"), "old"],
  ["/avatar/7", typed("image/png"), "old"],
  ["/app.js", typed("text/javascript"), "old"],
  ["/style", typed("text/css"), "old"],
  ["/book.pdf", typed("application/pdf"), "old"],
])("after an edit, %s with %j is %s", async (path, said, expected) => {
  let body = "old";
  const cdn = new TwoTiers(SITE, () => ({ ...said, body }));
  const from = { edge: cdn.newEdge() };
  for (const _ of [1, 2, 3]) await cdn.get(path, {}, "GET", from);
  body = "new";
  cdn.purge({ kind: "tag", tag: "meridian-pages:other.test" });
  expect((await cdn.get(path)).text, "after another site's edit").toBe("old");
  cdn.purge({ kind: "tag", tag: "meridian-pages:site.test" });
  expect((await cdn.get(path)).text).toBe(expected);
});

const HOSTS = { ...SITE, invalidationHosts: ["de.site.test", "*.shops.test", "site.test"] };

test("a save also purges the pages of the hosts that its route names", async () => {
  const cdn = new TwoTiers(HOSTS, () => ({ status: 303 }));
  await cdn.get("/Tea", MEMBER, "POST");
  expect(cdn.purgedTags).toEqual(["site.test", "de.site.test", "*.shops.test"].map((host) => `meridian-pages:${host}`));
});

test.each([
  ["*.test", "/", "text/html", "new"],
  ["*.test", "/logo.png", "image/png", "old"],
  ["*.site.test", "/", "text/html", "old"],
])("after a purge of the pages of %s, site.test%s with %s is %s", async (hosts, path, type, expected) => {
  let body = "old";
  const cdn = new TwoTiers(SITE, () => ({ ...typed(type), body }));
  const from = { edge: cdn.newEdge() };
  for (const _ of [1, 2, 3]) await cdn.get(path, {}, "GET", from);
  body = "new";
  cdn.purge({ kind: "tag", tag: `meridian-pages:${hosts}` });
  await cdn.pass(2_000);
  expect((await cdn.get(path, {}, "GET", from)).text).toBe(expected);
});

const PASSWORD = { authorization: "Basic TEAM" };

test.each([
  ["/admin/posts", PASSWORD, undefined, true],
  ["/api/save", { ...PASSWORD, ...from("/admin/posts") }, undefined, true],
  ["/api/save", from("/admin/posts"), undefined, false],
  ["/contact", PASSWORD, undefined, false],
  ["/admin/posts", {}, ["staging.test"], false],
])(
  "a POST to %s with %j, where the editors' password is for the hosts %j, purges: %s",
  async (path, headers, hosts, purges) => {
    const actions = { password: { secret: "TEAM", hosts } };
    const editors = { name: "editors", match: { paths: ["/admin/*"] }, mode: "bypass", invalidation: "site", actions };
    const routes = [editors, { name: "pages" }].map((route) => ({ ...route, origin: "shop" }));
    const cdn = new TwoTiers(routes, () => ({ status: 303 }));
    await cdn.get(path, headers, "POST");
    expect(cdn.values("authorization")).toEqual(["-"]);
    expect(cdn.purgedTags).toEqual(purges ? ["meridian-pages:site.test"] : []);
  },
);

const SAVES = { name: "saves", origin: "shop", mode: "bypass", invalidation: "site" };
const RESIDENT = { name: "resident", origin: "shop", residency: ["weur"] };
const LONG = "/tea".repeat(100);

test.each([
  ["without its query", [SAVES], "/posts/7?draft=ann", "/posts/7"],
  ["without a secret", [SAVES], "/posts/0f8fad5b-d9cb-469f-a165-70867728950e/edit", "/posts/…/edit"],
  ["within 200 characters", [SAVES], LONG, `${LONG.slice(0, 178)}…`],
  ["without the path of a route with residency", [{ ...SAVES, ...RESIDENT }], "/patients/ann", "/…"],
  ["without a path whose GET has residency", [{ ...RESIDENT, match: { methods: ["GET"] } }, SAVES], "/ann", "/…"],
])("a purge names its save %s", async (_, routes, target, path) => {
  const cdn = new TwoTiers(routes, () => ({}));
  await cdn.get(target, MEMBER, "POST");
  expect(cdn.purgeReasons).toEqual([`POST http://site.test${path}`]);
});
