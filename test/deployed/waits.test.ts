// What the first screen and `logs` say while clients wait for an origin, with the deployed script on virtual time.

import { describe, expect, test } from "vitest";
import { coldPath } from "../../config/runtime/url/cold-path.ts";
import { reduce, SIGNED_OUT } from "../../control-plane/dashboard/state.ts";
import { verdictOf } from "../../control-plane/dashboard/verdict.ts";
import { fetchHeaders, navigationHeaders } from "../fixtures/browser-headers.ts";
import { hang, oneRoute, page, WholeSite } from "./whole-site.node.ts";

const CURL = { "user-agent": "curl/8.5.0", accept: "*/*" };
const PRIVATE = { "cache-control": "private" };
const PRIVATE_JSON = { ...PRIVATE, "content-type": "application/json" };
const BYPASS = { mode: "bypass" };

const slow = (millis) => (_, site) => site.wait(millis).then(() => page("<!doctype html>", PRIVATE));
const stalling = (headers) => () => {
  const start = (body) => body.enqueue(new TextEncoder().encode("<!doctype html>"));
  return page(new ReadableStream({ type: "bytes", start }), headers);
};

/** Twelve clients come two seconds apart, and leave after `leavesAfter`. Returns the site 50 seconds after the first. */
async function visited({ respond, world = "one", route = {}, pathOf = (index) => `/tea/${index % 3}`, ...visitor }) {
  let hasBegun = false;
  const site = await WholeSite.start({
    world,
    config: oneRoute(route),
    respond: (...all) => (hasBegun ? respond(...all) : page()),
  });
  hasBegun = true;
  const { leavesAfter = 8_000, ...sent } = visitor;
  for (let index = 0; index < 12; index += 1) {
    const leaving = new AbortController();
    site.time.at(leavesAfter, () => leaving.abort());
    const response = site.send(pathOf(index), { headers: navigationHeaders(), ...sent, signal: leaving.signal });
    response.then((one) => one.text()).catch(() => undefined);
    await site.pass(2_000);
  }
  await site.pass(30_000);
  return site;
}

const read = async (site, path) => JSON.parse(await site.text(`/v1/${path}`));

async function screenOf(site) {
  const [list, sample, value] = [await read(site, "regions"), await read(site, "stats"), await read(site, "traffic")];
  const events = [
    { kind: "signed-in", by: "token" },
    { kind: "responded", responses: { traffic: { kind: "value", value } } },
    { kind: "refreshed", list, sample, purges: [] },
  ];
  return verdictOf(events.reduce(reduce, SIGNED_OUT), "");
}

describe("the first screen", () => {
  test.each([
    ["browsers leave a hang", { respond: hang }, "12 clients gave up."],
    ["every isolate is new", { respond: hang, world: "new" }, "12 clients gave up."],
    ["an uncached route hangs", { respond: hang, route: BYPASS }, "12 clients gave up."],
    ["programs wait for a hang", { respond: hang, headers: CURL, leavesAfter: 70_000 }, "wait was over 30 s."],
    ["calls without a body hang", { respond: hang, headers: CURL, method: "DELETE" }, "12 clients gave up."],
    ["pages are slow from the start", { respond: slow(5_000), route: BYPASS }, "site.test/tea/0 (4)"],
    ["an uncached body stalls", { respond: stalling(PRIVATE), route: BYPASS }, "12 clients gave up."],
    ["JSON without a length stalls", { respond: stalling(PRIVATE_JSON), headers: CURL, route: BYPASS }, "12 clients"],
    ["a cacheable body stalls", { respond: stalling(), pathOf: (index) => `/${index}` }, "12 clients gave up."],
  ])("warns within a minute if %s, and recovers", async (_, story, said) => {
    const site = await visited(story);
    const { others, ...first } = await screenOf(site);
    const { detail } = [first, ...others].find((one) => /^Requests are waiting/.test(one.sentence ?? one.title));
    expect(detail).toContain("In the last minute, 12 of 12 requests to the origin site waited over 3 s.");
    expect(detail).toContain(said);
    await site.pass(150_000);
    expect((await read(site, "stats")).awaitedOrigins).toBeUndefined();
  });

  const polls = { respond: slow(25_000), headers: fetchHeaders(), leavesAfter: 60_000, route: BYPASS };
  test.each([
    ["clients who leave within three seconds", { respond: hang, leavesAfter: 2_500 }],
    ["cancelled pictures", { respond: hang, pathOf: (index) => `/${index}.png` }],
    ["event streams", { respond: stalling({ "content-type": "text/event-stream" }), headers: CURL, route: BYPASS }],
    ["downloads", { respond: stalling({ ...PRIVATE, "content-length": "2000000" }), route: BYPASS }],
    ["files without a length", { respond: stalling({ ...PRIVATE, "content-type": "text/csv" }), route: BYPASS }],
    ["uploads", { respond: hang, method: "POST", headers: { "content-length": "70000" }, body: "a".repeat(70_000) }],
    ["a route with expectWaits", { ...polls, route: { ...BYPASS, expectWaits: true } }],
  ])("counts no wait for %s", async (_, story) => {
    const { originWaits = [] } = await read(await visited(story), "stats");
    expect(originWaits.filter(({ waited }) => waited > 0)).toEqual([]);
  });

  test("states one URL's long polls without a warning, and names their setting", async () => {
    const pathOf = (index) => (index % 3 === 0 ? "/poll" : `/poll?after=${index}`);
    const screen = await screenOf(await visited({ ...polls, pathOf }));
    expect(screen).toMatchObject({ tone: "unknown", sentence: "Most requests wait for the origin site" });
    expect(screen.action).toContain("expectWaits");
  });

  test("does not warn of one path's long polls whose queries begin with many names", async () => {
    const site = await visited({ ...polls, pathOf: (index) => `/poll?room${index}=1` });
    expect((await read(site, "stats")).awaitedOrigins).toBeUndefined();
  });

  test("first advises to check the origin if curl waits for one URL", async () => {
    const screen = await screenOf(await visited({ respond: hang, headers: CURL, pathOf: () => "/tea" }));
    expect(screen.action).toMatch(/^Check whether the origin "site" hangs/);
    expect(screen.detail).not.toContain("no origin is down");
  });

  test.each([
    [coldPath("/", ""), "/?…"],
    ["/?", "/?…"],
    ["/?flag&page=", "/?…"],
  ])("names the waits for %sN as %s, and not as the home page", async (start, named) => {
    const site = await visited({ respond: hang, headers: CURL, pathOf: (index) => start + index });
    expect((await screenOf(site)).detail).toContain(`Most awaited: https://www.site.test${named} (12).`);
  });

  test("says how many requests had no wait", async () => {
    const screen = await screenOf(await visited({ respond: slow(100), route: BYPASS }));
    expect(screen).toMatchObject({ sentence: "Your site is up", detail: expect.stringContaining("0 of 12 requests") });
  });

  test("shows no secret that stands in place of a parameter's name", async () => {
    const queries = ["YWxpY2U=", "YWxpY2U=&page=2", "YW5uYQ=="];
    const site = await visited({ respond: hang, pathOf: (index) => `/invite?${queries[index % 3]}` });
    const [{ urls }] = (await read(site, "stats")).originWaits;
    expect(urls).toEqual([{ url: "https://www.site.test/invite?…", requests: 12, isPage: true }]);
  });

  test("masks a secret in an awaited URL", async () => {
    const site = await visited({ respond: hang, pathOf: () => "/reset/9f8e7d6c5b4a39281706f5e4d3c2b1a0?mail=ann" });
    const [{ urls }] = (await read(site, "stats")).originWaits;
    expect(urls).toEqual([{ url: "https://www.site.test/reset/…?…", requests: 12, isPage: true }]);
  });
});

describe("a client that leaves after a wait", () => {
  const statusesOf = async (site, query = "") =>
    (await read(site, `requests?path=/tea&groupBy=status${query}`)).groups.map(({ values, requests }) => [
      values.status,
      requests,
    ]);

  test.each([
    ["a cached route", {}],
    ["an uncached route", BYPASS],
  ])("is stored once, as 499, and is no error on %s", async (_, route) => {
    const site = await visited({ respond: slow(20_000), route, pathOf: (index) => `/tea/${index}` });
    await site.pass(30_000);
    expect(await statusesOf(site)).toEqual([["499", 12]]);
    expect(await statusesOf(site, "&status=499")).toEqual([["499", 12]]);
    expect((await read(site, "stats")).total).toMatchObject({ clientErrors: 0 });
  });

  test("has no 502 among its details, which no client got", async () => {
    const site = await visited({ respond: slow(20_000), pathOf: (index) => `/tea/${index}` });
    await site.pass(30_000);
    const [{ requestId }] = (await read(site, "requests?status=499")).requests;
    const { responses } = await read(site, `requests/${requestId}`);
    expect(responses.map(({ tier, status }) => [tier, status])).toEqual([["edge", 499]]);
  });

  test("leaves its write's result in the log too", async () => {
    const site = await visited({ respond: slow(12_000), method: "DELETE" });
    await site.pass(30_000);
    expect(Object.fromEntries(await statusesOf(site))).toEqual({ 200: 12, 499: 12 });
  });
});
