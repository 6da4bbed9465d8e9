// The route that the advisor prints for the paths where editors save.

import { expect, test } from "vitest";
import { validate } from "../../../config/schema/validate.ts";
import { wordPressRoutes } from "../../../control-plane/init/wordpress.ts";
import { CONFIG } from "../../fixtures/shard-world.ts";
import { TwoTiers } from "../../fixtures/two-tiers.ts";
import { adviceOn, followed, printed, topsOf } from "./owner.ts";

const ALL = { name: "all", origin: "shop" };
const MEMBER = { cookie: "sessionid=ann" };
const HTML = { headers: { "content-type": "text/html" } };
const JSON_TYPE = { headers: { "content-type": "application/json" } };
const DRUPAL = { status: 303, headers: { location: "/", "x-generator": "Drupal 10" } };
const to = (location: string) => ({ status: 303, headers: { location } });

/** Each write is a request's line, its headers, and the origin's response. */
async function site(writes, routes = [ALL], page = HTML) {
  let writeResponse = {};
  const cdn = new TwoTiers(routes, ({ method, path }) =>
    method !== "GET" ? writeResponse : path.startsWith("/api") ? JSON_TYPE : page,
  );
  for (const [line, headers, said] of writes) {
    writeResponse = said;
    await cdn.get(line.split(" ")[1], headers, line.split(" ")[0]);
  }
  for (const _ of [1, 2, 3]) await cdn.get("/", { "user-agent": "Mozilla/5.0", accept: "text/html" });
  return cdn;
}
const routesAfter = (cdn) => followed([ALL], printed(adviceOn(cdn)));
const purgingPaths = (routes) =>
  routes.find(({ invalidation }) => invalidation === "site")?.match?.paths ?? (routes.at(-1).invalidation && "all");
const from = (path: string) => ({ referer: `http://site.test${path}` });

test.each([
  ["POST /Tea", MEMBER, to("/Tea"), "all"],
  ["POST /index.php?title=Tea", MEMBER, to("/index.php"), "all"],
  ["POST /wikiedit", { cookie: "fossil-4f1c=ann" }, to("/wiki"), "all"],
  ["POST /wiki/Tea/edit", MEMBER, to("/wiki/Tea"), ["/wiki/*"]],
  ["POST /panel/pages/tea/changeTitle", MEMBER, JSON_TYPE, ["/panel/*"]],
  ["POST /api/pages/tea", { ...MEMBER, ...from("/panel/pages") }, JSON_TYPE, ["/api/*"]],
  ["POST /textpattern/index.php", MEMBER, HTML, ["/textpattern/*"]],
  ["POST /admin/new", { cookie: "CMS-KEY=1" }, { ...to("/admin/content"), status: 301 }, ["/admin/*"]],
  ["PUT /api/pages/tea", { authorization: "Bearer 1" }, {}, ["/api/*"]],
  ["POST /node/1/edit", MEMBER, DRUPAL, ["/node/*"]],
  ["POST /contact", MEMBER, DRUPAL, undefined],
  ["POST /contextual/render", MEMBER, { ...DRUPAL, status: 200 }, undefined],
  ["POST /history/1/read", MEMBER, JSON_TYPE, undefined],
  ["POST /suche", MEMBER, HTML, undefined],
  ["POST /graphql", MEMBER, JSON_TYPE, undefined],
  ["POST /login", MEMBER, to("/"), undefined],
  ["POST /cart/7", MEMBER, to("/cart"), undefined],
  ["POST /account/address", MEMBER, to("/account"), undefined],
  ["POST /Tea", {}, to("/Tea"), undefined],
  ["PUT /admin/posts/7", MEMBER, { headers: { "x-cache-invalidate": "/*" } }, undefined],
])("after %s with %j and the response %j, saves purge at %j", async (line, headers, said, paths) => {
  expect(purgingPaths(routesAfter(await site([[line, headers, said]])))).toEqual(paths);
});

const CHAT = ["POST /api/chat", MEMBER, { headers: { "content-type": "text/event-stream" } }];

test("a URL that responds with an event stream takes no saves, even if it also responds with JSON", async () => {
  expect(purgingPaths(routesAfter(await site([CHAT, ["POST /api/chat", MEMBER, JSON_TYPE]])))).toBeUndefined();
});

test("the advice is a condition, and exempts an event stream in the editors' folder", async () => {
  const cdn = await site([CHAT, ["PUT /api/pages/tea", MEMBER, JSON_TYPE]]);
  expect(adviceOn(cdn).map(({ finding }) => finding)).toContainEqual(expect.stringMatching(/^if editors save here/));
  expect(routesAfter(cdn).find(({ name }) => name === "no-edits").match.paths).toEqual(["/api/chat"]);
});

test.each([
  ["POST /index.php?action=add", {}, undefined],
  ["POST /korb/neu", from("/tea"), undefined],
  ["POST /verwaltung/seiten/7", from("/verwaltung/seiten"), ["/verwaltung/*"]],
])("where every guest gets a session, after %s with %j, saves purge at %j", async (line, headers, paths) => {
  const page = { headers: { ...HTML.headers, "set-cookie": "sessionid=new" }, body: "Tea" };
  const cdn = await site([[line, { ...MEMBER, ...headers }, to("/weiter")]], [ALL], page);
  expect(adviceOn(cdn).length).toBeGreaterThan(0);
  expect(purgingPaths(routesAfter(cdn))).toEqual(paths);
});

test.each([
  ["/korb", "/korb"],
  ["/korb/neu", "/korb/menge"],
])("a guest's write to %s shows that %s is no editor's", async (first, next) => {
  const writes = [
    [`POST ${first}`, from("/tea"), to("/korb")],
    [`POST ${next}`, MEMBER, to("/korb")],
  ];
  expect(purgingPaths(routesAfter(await site(writes)))).toBeUndefined();
});

test("a guest who is sent to the login does not hide the editors' path", async () => {
  const writes = [
    ["POST /Tea", {}, to("/_login?destination=/Tea")],
    ["POST /Tea", MEMBER, to("/Tea")],
  ];
  expect(purgingPaths(routesAfter(await site(writes)))).toBe("all");
});

test.each([
  ["/api/posts/7", ["/api/login", "/api/cart/7"], ["no-edits", "edits", "all"]],
  ["/Tea", ["/login", "/cart/7"], ["all"]],
  ["/Tea", ["/account/address"], ["no-edits", "all"]],
])("beside saves at %s, %j purge nothing, and the advice ends once followed", async (saved, others, names) => {
  const writes = (id: string) => [saved, ...others].map((path) => [`POST ${path.replace("7", id)}`, MEMBER, to("/")]);
  const before = await site(writes("7"));
  const routes = routesAfter(before);
  expect(routes.map(({ name }) => name)).toEqual(names);
  expect(validate({ ...CONFIG, routes }).kind).toBe("valid");
  const after = await site(writes("8"), routes);
  expect(after.purgedTags).toHaveLength(1);
  expect(adviceOn(after, { tops: topsOf(before, after) })).toEqual([]);
});

test("the owner's route for the back office gets the setting, and no copy", async () => {
  const routes = [{ name: "admin", match: { paths: ["/admin/*"] }, origin: "shop", mode: "bypass" }, ALL];
  const [advice] = adviceOn(await site([["POST /admin/posts/7", MEMBER, JSON_TYPE]], routes));
  expect(advice.steps).toEqual([{ text: "Set on the route admin:", lines: ['invalidation: "site",'] }]);
});

const WORDPRESS = wordPressRoutes([""]).map(({ route }) => route);
const PANEL = { name: "panel", match: { paths: ["/panel/*"] }, mode: "bypass", invalidation: "site" };
const IN_APP = { when: { fields: { "X-App": ["1"] } } };
const APP = { ...PANEL, match: { paths: ["/api/*"], ...IN_APP } };

test.each([
  ["POST /wp-admin/admin-ajax.php", from("/wp-admin/edit.php"), [], WORDPRESS],
  ["POST /wp-admin/admin-ajax.php", { accept: "application/json" }, [], WORDPRESS],
  ["POST /wp-admin/admin-ajax.php", from("/tea"), [], WORDPRESS],
  ["POST /wp-json/shop/add", from("/tea"), [], WORDPRESS],
  ["POST /api/pages/tea", from("/panel/pages"), [], [PANEL]],
  ["POST /api/pages/tea", {}, ["all"], [PANEL]],
  ["POST /api/pages/tea", { "x-app": "1" }, [], [APP]],
  ["POST /api/pages/tea", {}, ["all"], [APP]],
  ["POST /api/pages/tea", { "x-app": "1" }, ["app"], [{ name: "app", match: IN_APP, mode: "bypass" }]],
  ["PUT /panel/tea", {}, ["all"], [{ ...PANEL, match: { ...PANEL.match, methods: ["POST"] } }]],
])("the route that took %s with %j decides that %j need a purge", async (line, headers, names, routes) => {
  const all = [...routes.map((route) => ({ ...route, origin: "shop" })), ALL];
  const cdn = await site([[line, { ...MEMBER, ...headers }, JSON_TYPE]], all);
  expect(adviceOn(cdn).flatMap(({ renewsPages, route }) => (renewsPages ? route : []))).toEqual(names);
});

/** Lists with one request for each of these URLs. */
const counted = (causes: Record<string, string>) =>
  Object.fromEntries(
    Object.entries(causes).map(([url, kind]) => [url, { requests: 1, causes: { [kind]: 1 }, before: 0 }]),
  );

test("saves that the last release has counted show the back office, and its doubts exclude nothing from it", async () => {
  const cdn = await site([]);
  const saves = counted({ "http://site.test/panel/tea": "item-save", "http://site.test/panel/title": "no-save" });
  const routes = followed([ALL], printed(adviceOn(cdn, { tops: { ...topsOf(cdn), saves } })));
  expect(routes).toMatchObject([{ name: "edits", match: { paths: ["/panel/*"] } }, { name: "all" }]);
});

test("a save on one site purges no other site that has its own route", async () => {
  const cdn = await site([["POST /Tea", MEMBER, to("/Tea")]], [{ ...ALL, match: { hosts: ["site.test"] } }]);
  const urls = { "http://other.test/": { requests: 1, causes: {}, before: 0 } };
  expect(printed(adviceOn(cdn, { tops: { ...topsOf(cdn), urls } }))).toMatch(
    /^(?!.*other\.test).*invalidation: "site"/s,
  );
});

test("saves on another host purge the hosts with pages, and nothing is promised for a host that they leave out", async () => {
  const more = {
    saves: counted({ "http://cms.site.test/admin/7": "save" }),
    urls: { "http://de.site.test/": { requests: 1, causes: {}, before: 0 } },
  };
  const adviceUnder = async (routes) => {
    const cdn = await site([], routes);
    return printed(adviceOn(cdn, { tops: { ...topsOf(cdn), ...more } }));
  };
  const [edits] = followed([ALL], await adviceUnder([ALL]));
  expect(edits.invalidationHosts).toEqual(["de.site.test", "site.test"]);
  expect(await adviceUnder([{ ...edits, invalidationHosts: ["site.test"] }, ALL])).toMatch(
    /save renews those of site\.test\. .*purge --host de\.site\.test`.*--tags meridian-pages:de\.site\.test`/,
  );
});
