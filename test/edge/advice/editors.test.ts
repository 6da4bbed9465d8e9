// The route that the advisor prints for the paths where editors save.

import { expect, test } from "vitest";
import { validate } from "../../../config/schema/validate.ts";
import { CONFIG } from "../../fixtures/shard-world.ts";
import { TwoTiers } from "../../fixtures/two-tiers.ts";
import { adviceOn, followed, printed, topsOf } from "./owner.ts";

const ALL = { name: "all", origin: "shop" };
const MEMBER = { cookie: "sessionid=ann" };
const HTML = { fields: { "content-type": "text/html" } };
const JSON_TYPE = { fields: { "content-type": "application/json" } };
const to = (location: string) => ({ status: 303, fields: { location } });

/** Each write is a request's line, its headers, and the origin's response. */
async function site(writes, routes = [ALL]) {
  let answer = {};
  const cdn = new TwoTiers(routes, ({ method, path }) =>
    method !== "GET" ? answer : path.startsWith("/api") ? JSON_TYPE : HTML,
  );
  for (const [line, fields, said] of writes) {
    answer = said;
    await cdn.get(line.split(" ")[1], fields, line.split(" ")[0]);
  }
  for (const _ of [1, 2, 3]) await cdn.get("/", { "user-agent": "Mozilla/5.0", accept: "text/html" });
  return cdn;
}
const routesAfter = (cdn) => followed([ALL], printed(adviceOn(cdn)));
const pathsOf = (routes, name) => routes.find((route) => route.name === name)?.match.paths;

test.each([
  ["POST /Tea", MEMBER, to("/Tea"), ["/*"]],
  ["POST /wiki/Tea/edit", MEMBER, to("/wiki/Tea"), ["*/edit"]],
  ["POST /edit/Tea", MEMBER, to("/Tea"), ["/edit/*"]],
  ["POST /admin/posts/7/change/", MEMBER, to("/admin/posts/"), ["/admin/posts/*"]],
  ["POST /admin/api/posts/1", MEMBER, JSON_TYPE, ["/admin/api/posts/*"]],
  ["POST /admin/posts", MEMBER, { status: 201 }, ["/admin/posts", "/admin/posts/*"]],
  ["PUT /api/pages/tea", { authorization: "Bearer 1" }, {}, ["/api/pages/*"]],
  ["POST /index.php?title=Tea", MEMBER, to("/index.php"), ["/index.php"]],
  ["POST /wikiedit", { cookie: "fossil-4f1c=ann" }, to("/wiki"), ["/wikiedit", "/wikiedit/*"]],
  ["POST /admin/ajax.php", MEMBER, JSON_TYPE, undefined],
  ["POST /admin/posts/7/lock", MEMBER, JSON_TYPE, undefined],
  ["POST /suche", MEMBER, HTML, undefined],
  ["POST /login", MEMBER, to("/"), undefined],
  ["POST /cart/7", MEMBER, to("/cart"), undefined],
  ["POST /account/address", MEMBER, to("/account"), undefined],
  ["POST /Tea", {}, to("/Tea"), undefined],
  ["PUT /admin/posts/7", MEMBER, { fields: { "x-cache-invalidate": "/*" } }, undefined],
])("after %s with %j, answered with %j, the editors' route has the paths %j", async (line, fields, said, paths) => {
  expect(pathsOf(routesAfter(await site([[line, fields, said]])), "edits")).toEqual(paths);
});

test("a path where guests write too is no editor's", async () => {
  const writes = [{}, MEMBER].map((fields) => ["POST /korb", fields, to("/korb")]);
  expect(pathsOf(routesAfter(await site(writes)), "edits")).toBeUndefined();
});

test("a guest who is sent to the login does not hide the editors' path", async () => {
  const writes = [
    ["POST /Tea", {}, to("/_login?destination=/Tea")],
    ["POST /Tea", MEMBER, to("/Tea")],
  ];
  expect(pathsOf(routesAfter(await site(writes)), "edits")).toEqual(["/*"]);
});

test("a heartbeat beside the saves gets a route before theirs, and the advice ends once followed", async () => {
  const writes = [
    ["POST /admin/posts/7/lock", MEMBER, JSON_TYPE],
    ["POST /admin/posts/7", MEMBER, to("/admin")],
  ];
  const before = await site(writes);
  const routes = routesAfter(before);
  expect(routes.map(({ name }) => name)).toEqual(["no-edits", "edits", "pages", "all"]);
  expect(validate({ ...CONFIG, routes }).kind).toBe("valid");
  const after = await site(writes, routes);
  expect(after.purgedTags).toHaveLength(1);
  expect(adviceOn(after, { tops: topsOf(before, after) })).toEqual([]);
});

test("an API that an editor saves gets a lifetime, and one that nobody saves only a comment", async () => {
  const cdn = await site([["PUT /api/posts/7", { authorization: "Bearer 1" }, {}]]);
  for (const path of ["/api/posts", "/api/alerts"]) for (const _ of [1, 2, 3]) await cdn.get(path, { accept: "*/*" });
  const cached = routesAfter(cdn).filter(({ ttl }) => ttl?.defaultSeconds !== undefined);
  expect(cached).toMatchObject([{ match: { paths: ["/api/posts"] } }]);
  expect(printed(adviceOn(cdn))).toMatch(/\/\*\n[^*]*"\/api\/alerts"/);
});
