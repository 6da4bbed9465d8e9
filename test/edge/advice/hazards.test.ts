// Which paths lose their advice because of what visitors did, and which keep it.

import { expect, test } from "vitest";
import { halveTops } from "../../../config/runtime/metrics/tops.ts";
import { hazardsIn } from "../../../control-plane/api/observe/top.ts";
import { adviseOnProbes } from "../../../edge/advice/probes.ts";
import { TwoTiers } from "../../fixtures/two-tiers.ts";
import { adviceOn, followed, printed, topsOf, withheldOn } from "./owner.ts";

const BROWSER = { "user-agent": "Mozilla/5.0", accept: "text/html" };
const MEMBER = { cookie: "sessionid=ann" };
const HTML = { "content-type": "text/html" };
const TOKEN = '<input type="hidden" name="_token" value="secret">';
const PAGES = ["/", "/blog/tea", "/de/tee", "/wiki/tea"];
const DATA = ["/api/articles", "/api/comments", "/notes/_changes"];

const advised = (cdn, options = {}) => adviceOn(cdn, options).flatMap(({ paths }) => paths);
async function read(cdn, paths, headers = {}) {
  for (const path of [...paths, ...paths, ...paths]) await cdn.get(path, { ...BROWSER, ...headers });
  return cdn;
}

async function afterWrite(line: string, headers = {}, said = {}) {
  const cdn = new TwoTiers({}, ({ method, path }) =>
    method === "GET" ? { headers: PAGES.includes(path) ? HTML : { "content-type": "application/json" } } : said,
  );
  const [method, target] = line.split(" ");
  await cdn.get(target, { ...BROWSER, ...headers }, method);
  return read(cdn, [...PAGES, ...DATA]);
}

test.each([
  ["POST /api/comments", {}, {}, ["/api/comments"]],
  ["POST /api/comments", {}, { status: 403 }, []],
  ["PUT /api/comments/7", { authorization: "Bearer 1" }, {}, []],
  ["POST /api/comments/gelesen", { authorization: "Bearer 1" }, {}, []],
  ["POST /api/comments/me", { authorization: "Bearer 1" }, {}, ["/api/comments"]],
  ["POST /api/subscribers", {}, { status: 201 }, []],
  ["POST /api/zaehler", { "sec-fetch-mode": "no-cors" }, {}, []],
  ["POST /api/auth/local", {}, {}, []],
  ["POST /notes/_bulk_docs", {}, { status: 201 }, ["/notes/_changes"]],
  ["PUT /notes/1", {}, {}, ["/", "/notes/_changes"]],
  ["PUT /notes/1", { referer: "http://site.test/wiki/tea?a" }, {}, ["/wiki/tea", "/notes/_changes"]],
  ["POST /wiki/mate/edit", {}, { status: 303 }, ["/wiki/tea"]],
  ["POST /blog/tea", { referer: "http://site.test/blog/tea" }, {}, []],
  ["POST /blog/tea", {}, { status: 302, headers: { location: "/blog/tea?sent" } }, []],
  [
    "POST /blog/tea/post",
    { referer: "http://site.test/blog/tea" },
    { status: 302, headers: { location: "../tea" } },
    [],
  ],
  ["POST /blog/tea/post", { referer: "http://site.test/blog/tea" }, {}, ["/blog/tea"]],
  ["POST /blog/anmelden", {}, { status: 302, headers: { "set-cookie": "sessionid=ann" } }, []],
  ["POST /blog/neu", MEMBER, {}, []],
  ["POST /blog/xmlrpc.php", {}, {}, []],
  ["POST /de/kontakt", {}, {}, []],
])("%s with %j and the response %j ends the advice for %j", async (line, headers, said, ended) => {
  const paths = advised(await afterWrite(line, headers, said));
  expect([...PAGES, ...DATA].filter((path) => !paths.includes(path))).toEqual(ended);
});

test("pages that guests write are excluded from the lifetime for all pages, and the owner is told why", async () => {
  const cdn = await afterWrite("POST /wiki/mate/edit", {}, { status: 303 });
  const routes = followed([{ name: "pages", origin: "shop" }], printed(adviceOn(cdn)));
  expect(routes.slice(-2)).toMatchObject([
    { name: "uncached", match: { paths: ["/wiki", "/wiki/*"] } },
    { name: "pages", ttl: { pageSeconds: 300 } },
  ]);
  expect(routes.at(-2).ttl).toBeUndefined();
  expect(withheldOn(cdn)).toMatchObject([{ reason: "written", paths: ["/wiki/tea"] }]);
});

test("pages with a token are named, with a hook that can cache them, and not the recipe that skips them", async () => {
  const cdn = await read(new TwoTiers({}, () => ({ headers: HTML, body: TOKEN })), ["/thread"]);
  expect(withheldOn(cdn)).toMatchObject([
    { paths: ["/thread"], share: 1, text: expect.stringContaining("fetchOrigin") },
  ]);
  expect(withheldOn(cdn)[0]?.text).not.toContain("#cache-a-program-that-you-cannot-edit");
});

test("a write is still known hours later, and to the doctor", async () => {
  const cdn = await afterWrite("POST /wiki/save");
  const hazards = hazardsIn(Array.from({ length: 24 }).reduce(halveTops, topsOf(cdn)));
  const [request, response] = [BROWSER, HTML].map(Object.entries);
  const probes = [{ url: "http://site.test/wiki/tea", request, status: 200, response, cause: "new", at: 0 }];
  const site = { routes: cdn.shard.config.routes, isPurged: false };
  expect(adviseOnProbes(probes, site)).toHaveLength(1);
  expect(adviseOnProbes(probes, { ...site, traffic: { hazards } })).toEqual([]);
});

test.each([
  [403, {}, []],
  [302, { cookie: "kunde=ann" }, []],
  [302, {}, []],
])("a path that has sent %i, and its page to a visitor with %j, leaves advice for %j", async (status, sent, paths) => {
  const cdn = new TwoTiers({}, ({ headers }) => (headers.has("x-stranger") ? { status } : { headers: HTML }));
  await read(cdn, ["/a"], { "x-stranger": "1" });
  expect(advised(await read(cdn, ["/a"], sent))).toEqual(paths);
});

test.each([
  ["/?add-to-cart=7", ["/"]],
  ["/", []],
])("a redirect of %s that is only remembered leaves the doctor's advice for %j", async (target, paths) => {
  const cdn = await read(new TwoTiers({}, () => ({ status: 302 })), [target]);
  const [request, response] = [BROWSER, HTML].map(Object.entries);
  const probes = [{ url: "http://site.test/", request, status: 200, response, cause: "new", at: 0 }];
  const site = { routes: cdn.shard.config.routes, isPurged: false, traffic: { hazards: hazardsIn(topsOf(cdn)) } };
  expect(adviseOnProbes(probes, site).flatMap((advice) => advice.paths)).toEqual(paths);
});

test("a guests' token ends the advice, a members' token does not, and neither reaches the meter", async () => {
  const cdn = new TwoTiers({}, ({ path, headers }) => ({
    headers: { ...HTML, "cache-control": "private", "set-cookie": "sessionid=secret" },
    body: path === "/kontakt" || headers.has("cookie") ? TOKEN : "Tea",
  }));
  for (const headers of [MEMBER, MEMBER, {}]) await read(cdn, ["/", "/kontakt"], headers);
  expect(adviceOn(cdn)).toMatchObject([{ paths: ["/"], isUpperBound: true }]);
  expect(JSON.stringify(topsOf(cdn))).not.toContain("secret");
  expect(advised(cdn, { tops: topsOf({ ...cdn, pages: {} }) }), "before a page was read").toEqual([]);
});

test("a page that guests get from the cache, and others in private, gets no lifetime", async () => {
  const cdn = new TwoTiers({ unknownCookies: "origin" }, ({ headers }) => ({
    headers: { ...HTML, "cache-control": headers.has("cookie") ? "private" : "max-age=60" },
  }));
  for (const headers of [{}, {}, { cookie: "kunde=ann" }]) await read(cdn, ["/a"], headers);
  expect(adviceOn(cdn)).toEqual([]);
});
