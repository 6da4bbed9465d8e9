// `invalidation: "site"`: which writes are edits, and what their purge removes.

import { expect, test } from "vitest";
import { TwoTiers } from "../../fixtures/two-tiers.ts";

const MEMBER = { cookie: "sessionid=ann" };
const SITE = { invalidation: "site", ttl: { defaultSeconds: 300, byStatus: { 404: 300 } } };
const typed = (type: string, status = 200) => ({ status, fields: { "content-type": type } });
const setting = (cookie: string) => ({ status: 303, fields: { location: "/", "set-cookie": cookie } });

test.each([
  ["POST /Tea", MEMBER, { status: 303 }, true],
  ["POST /Search", MEMBER, { status: 303 }, true],
  ["PUT /api/posts/1", { authorization: "Bearer 1" }, {}, true],
  ["DELETE /api/posts/1", { "x-api-key": "1" }, { status: 204 }, true],
  ["POST /wikiedit", { cookie: "fossil-4f1c=ann" }, { status: 302 }, true],
  ["POST /Tea", MEMBER, setting("sessionid=renewed"), true],
  ["POST /Tea", MEMBER, { status: 301, fields: { location: "/Tea" } }, true],
  ["POST /Tea", {}, { status: 303 }, false],
  ["POST /Tea", { cookie: "_ga=1; csrftoken=2" }, { status: 303 }, false],
  ["POST /Tea", MEMBER, { status: 403 }, false],
  ["POST /Tea", MEMBER, { status: 302, fields: { location: "/accounts/login/?next=/Tea" } }, false],
  ["GET /Tea", MEMBER, {}, false],
  ["POST /_login", MEMBER, { status: 303 }, false],
  ["POST /anmelden", { cookie: "banner=1" }, setting("sessionid=ann"), false],
  ["POST /abmelden", MEMBER, setting("sessionid=; Max-Age=0"), false],
  ["POST /cart/items/3", MEMBER, {}, false],
  ["POST /admin/search", MEMBER, {}, false],
  ["POST /admin/heartbeat", MEMBER, {}, false],
  ["POST /ajax.php?action=heartbeat", MEMBER, {}, false],
  ["POST /count", { ...MEMBER, "sec-fetch-mode": "no-cors" }, {}, false],
])("%s with %j, answered with %j, purges the site's pages: %s", async (line, fields, said, purges) => {
  const [method, target] = line.split(" ");
  const cdn = new TwoTiers(SITE, () => said);
  await cdn.get(target, fields, method);
  expect(cdn.purgedTags).toEqual(purges ? ["meridian-pages:site.test"] : []);
});

const redirect = (status: number, location: string) => ({ status, fields: { location } });

test.each([
  ["POST /admin/content", MEMBER, redirect(301, "/admin/content"), true],
  ["PATCH /admin/pages/signup", MEMBER, {}, true],
  ["POST /admin/sessions", MEMBER, {}, true],
  ["POST /admin/categories/baskets/12", MEMBER, {}, true],
  ["POST /admin/index.php?action=preview", MEMBER, {}, true],
  ["POST /admin/pages/login", MEMBER, redirect(303, "http://site.test/admin/pages/login?saved"), true],
  ["POST /admin/tea", { cookie: "consent_manager_editor=ann" }, {}, true],
  ["POST /admin/tea", { cookie: "editor=ann" }, setting("sessionid=renewed"), true],
  ["PUT /admin/tea", { authorization: "Bearer 1" }, {}, true],
  ["POST /admin/tea", {}, {}, false],
  ["POST /admin/tea", MEMBER, { status: 422 }, false],
  ["POST /admin/tea", MEMBER, redirect(308, "/admin/tea/"), false],
  ["POST /admin/tea", MEMBER, redirect(301, "/admin/login?next=/admin/tea"), false],
  ["POST /admin/heartbeat", MEMBER, {}, false],
  ["POST /admin/count", { ...MEMBER, "sec-fetch-mode": "no-cors" }, {}, false],
])("on the editors' own paths, %s with %j, answered with %j, purges: %s", async (line, fields, said, purges) => {
  const [method, target] = line.split(" ");
  const cdn = new TwoTiers({ match: { paths: ["/admin/*"] }, mode: "bypass", invalidation: "site" }, () => said);
  await cdn.get(target, fields, method);
  expect(cdn.purgedTags).toEqual(purges ? ["meridian-pages:site.test"] : []);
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
