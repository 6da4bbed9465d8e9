// What the advisor says about responses with a token in a header, and about HTML without a doctype.

import { describe, expect, test } from "vitest";
import { routeSchema } from "../../../config/schema/schema.ts";
import { probeOf } from "../../../control-plane/site/probe.ts";
import { adviseOnProbes } from "../../../edge/advice/probes.ts";
import { TwoTiers } from "../../fixtures/two-tiers.ts";
import { adviceOn, printed, topsOf } from "./owner.ts";

const BROWSER = { "user-agent": "Mozilla/5.0", accept: "text/html" };
const HTML = { "content-type": "text/html" };
const LASTING = { "cache-control": "max-age=600" };
const SECRET = "9f86d081884c7d659a2feaa0c55ad015";
const TOKEN = { "sw-context-token": SECRET };
const REMOVING = { actions: { response: { remove: ["SW-Context-Token"] } } };
const [BARE, WHOLE] = ["<h1>Tea</h1>", "<!doctype html><h1>Tea</h1>"];

async function visited(cdn: TwoTiers, path = "/", times = 4): Promise<TwoTiers> {
  for (let visit = 0; visit < times; visit++) await cdn.get(path, BROWSER);
  return cdn;
}

const site = (headers: object, body: string, route = {}) =>
  new TwoTiers(route, () => ({ headers: { ...HTML, ...headers }, body }));

function probed(headers: object, body: string, route = {}) {
  const response = { status: 200, headers: { ...HTML, ...headers }, setCookies: [], body, isWhole: true };
  const routes = [routeSchema.parse({ name: "all", origin: "shop", ...route })];
  return adviseOnProbes([probeOf("http://site.test/", BROWSER, response)], { routes, isPurged: false });
}

describe("a token in a header", () => {
  test.each([{}, LASTING])("beside %j is named with the way out, and gets no other advice", async (headers) => {
    const cdn = await visited(site({ ...headers, ...TOKEN }, WHOLE));
    for (const advice of [adviceOn(cdn), probed({ ...headers, ...TOKEN }, WHOLE)]) {
      expect(advice).toMatchObject([{ kind: "check", paths: ["/"] }]);
      expect(printed(advice)).toContain('add "Sw-Context-Token" to the route\'s actions.response.remove');
    }
    expect(JSON.stringify(topsOf(cdn))).not.toContain(SECRET);
  });

  test.each([{ "cache-control": "private" }, { "set-cookie": "visitor=1" }])(
    "beside %j ends the advice that would give no hit",
    async (headers) => {
      expect(adviceOn(await visited(site(headers, WHOLE)))).toHaveLength(1);
      expect(adviceOn(await visited(site({ ...headers, ...TOKEN }, WHOLE)))).toEqual([]);
    },
  );

  test("is named although its URL is rare", async () => {
    const cdn = new TwoTiers({}, ({ path }) => ({ headers: { ...HTML, ...LASTING, ...(path === "/a" && TOKEN) } }));
    await visited(await visited(cdn, "/", 120), "/a", 2);
    expect(adviceOn(cdn)).toMatchObject([{ paths: ["/a"] }]);
  });

  test("is no longer named once the route removes it, and a TTL is advised again", async () => {
    const tops = topsOf(await visited(site(TOKEN, WHOLE)));
    expect(adviceOn(site(TOKEN, WHOLE, REMOVING), { tops })).toEqual([]);
    expect(printed(probed(TOKEN, WHOLE, REMOVING))).toContain("pageSeconds: 300");
  });

  test("with a name that is too long for a miss is not recorded", async () => {
    const cdn = await visited(site({ [`${"x".repeat(2_000)}-token`]: SECRET }, WHOLE));
    expect(topsOf(cdn).misses).toBeUndefined();
  });
});

describe("HTML without a doctype", () => {
  test.each([{}, { ttl: { pageSeconds: 300 } }])("on a route with %j is promised no hits", async (route) => {
    for (const advice of [adviceOn(await visited(site({}, BARE, route))), probed({}, BARE, route)]) {
      expect(advice).toMatchObject([{ kind: "check", paths: ["/"] }]);
      expect(printed(advice)).toMatch(/<!doctype html>.*TTL/);
    }
  });

  test("does not count towards the gain of pageSeconds for other pages", async () => {
    const cdn = new TwoTiers({}, ({ path }) => ({ headers: HTML, body: path === "/" ? WHOLE : BARE }));
    expect(adviceOn(await visited(await visited(cdn), "/part"))).toMatchObject([
      { kind: "setting", paths: ["/"] },
      { kind: "check", paths: ["/part"] },
    ]);
  });

  test("is no longer named once the page has one", async () => {
    let body = BARE;
    const cdn = await visited(new TwoTiers({}, () => ({ headers: HTML, body })));
    body = WHOLE;
    expect(adviceOn(await visited(cdn, "/", 2))).toMatchObject([{ kind: "setting" }]);
  });

  test("is no longer named once the page has hits", async () => {
    let body = BARE;
    const cdn = await visited(new TwoTiers({ ttl: { pageSeconds: 300 } }, () => ({ headers: HTML, body })));
    body = WHOLE;
    expect(adviceOn(await visited(cdn, "/", 8))).toEqual([]);
  });

  test("is not named for a file server's file, or if the origin gives it a TTL", () => {
    const onDisk = { "accept-ranges": "bytes", "last-modified": new Date(0).toUTCString() };
    expect(probed({ ...onDisk, "cache-control": "max-age=0" }, BARE)).toMatchObject([{ kind: "setting" }]);
    expect(probed(LASTING, BARE)).toEqual([]);
  });
});
