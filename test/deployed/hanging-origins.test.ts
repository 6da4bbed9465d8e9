// A site whose origin hangs, with the deployed script in short-lived isolates. The isolates of a data centre pass that
// on to each other, and it changes nothing but the order of the servers.

import { describe, expect, test } from "vitest";
import { emulatedStore } from "../cost/data-centre.ts";
import { hang, page, WholeSite } from "./whole-site.node.ts";

const ROUTES = [
  { name: "api", match: { paths: ["/api/*"] }, origin: "site", mode: "bypass" },
  { name: "all", origin: "site" },
];
const PRIMARY = { url: "https://primary.test", place: "enam" };
const WITH_BACKUP = { site: { ...PRIMARY, backups: ["other"] }, other: { url: "https://other.test", place: "enam" } };

/** A page's text names its server. `servers` says how one responds instead, and `calls` lists the calls for the record. */
async function startSite({ world = "new", origins = WITH_BACKUP, readMillis = 5 } = {}) {
  const [servers, calls] = [{}, []];
  const storeOf = (time) => {
    const store = emulatedStore(time, undefined, readMillis);
    const listed =
      (method) =>
      (name, ...more) => {
        if (name === "hanging-origins") calls.push(method);
        return store[method](name, ...more);
      };
    return { ...store, get: listed("get"), put: listed("put") };
  };
  const respond = async (request, site) => {
    const [name] = new URL(request.url).host.split(".");
    return (await servers[name]?.(request, site)) ?? page(name, { "cache-control": "private" });
  };
  const config = { origins, regions: { enam: { shards: 1 } }, routes: ROUTES };
  return Object.assign(await WholeSite.start({ world, config, respond, storeOf }), { servers, calls });
}

const from = "ORD";
const member = (site, more) => (n) =>
  site.visit(`/part${n % 5}/account`, { from, headers: { cookie: "wordpress_logged_in_1=ann" }, ...more });
const bypassed = (site, more) => (n) => site.visit(`/api/${n}`, { from, ...more });
const form = (site, more) => () => site.visit("/cart", { from, method: "POST", body: "add=tea", ...more });

const slowAt = (path, duration) => async (request, site) => {
  if (new URL(request.url).pathname === path) await site.wait(duration);
};
const texts = (visits) => [...new Set(visits.map(({ text }) => text))];
const waiting = (visits) => visits.filter(({ took }) => took > 1_000).length;

/** A site whose data centre has found the primary hanging. */
async function inOutage(visitor, options) {
  const site = await startSite(options);
  site.servers.primary = hang;
  await site.steadily(10, 2_000, visitor(site));
  return site;
}

describe.each([
  ["members' pages", member],
  ["bypassed GETs", bypassed],
  ["forms", form],
])("%s", (_, visitor) => {
  test.each(["thirty", "new"])(
    "skip a hanging origin once two isolates have waited for it (world: %s)",
    async (world) => {
      const site = await inOutage(visitor, { world });
      const later = await site.steadily(15, 2_000, visitor(site));
      expect([texts(later), waiting(later)]).toEqual([["other"], 0]);
    },
  );

  test("return to a mended origin after one further request", async () => {
    const site = await inOutage(visitor);
    site.servers.primary = undefined;
    expect(texts((await site.steadily(5, 2_000, visitor(site))).slice(1))).toEqual(["primary"]);
  });

  test("still reach a mended origin if the backup is gone", async () => {
    const site = await inOutage(visitor);
    Object.assign(site.servers, { primary: undefined, other: () => page("", {}, 521) });
    expect(await site.until(visitor(site)(0))).toMatchObject({ status: 200, text: "primary" });
  });

  test("stay at the origin if only one isolate cannot reach it", async () => {
    const site = await startSite();
    site.servers.primary = hang;
    await site.steadily(10, 2_000, visitor(site, { isolate: "badly connected" }));
    await site.pass(6_000);
    site.servers.primary = undefined;
    expect((await site.until(visitor(site)(0))).text).toBe("primary");
  });

  test("stay at the origin if it has responded between two isolates' failures", async () => {
    const site = await startSite();
    const visits = [];
    for (const primary of [hang, undefined, hang, undefined]) {
      site.servers.primary = primary;
      visits.push((await site.until(visitor(site)(0))).text);
      await site.pass(1_000);
    }
    expect(visits).toEqual(["other", "primary", "other", "primary"]);
  });

  test("of a healthy site neither write the record nor wait for it", async () => {
    const [quick, slow] = [await startSite({ readMillis: 1 }), await startSite({ readMillis: 90 })];
    const took = async (site) => (await site.steadily(3, 2_000, visitor(site))).at(-1).took;
    expect(await took(slow)).toBe(await took(quick));
    expect(new Set(slow.calls)).toEqual(new Set(["get"]));
  });

  test("never read the record if the origin has no second server", async () => {
    const site = await startSite({ origins: { site: PRIMARY } });
    await site.steadily(3, 2_000, visitor(site));
    expect(site.calls).toEqual([]);
  });
});

test("a finding ends after 45 seconds", async () => {
  const site = await inOutage(member);
  await site.pass(45_000);
  site.servers.primary = undefined;
  expect((await site.until(member(site)(0))).text).toBe("primary");
});

test("a form skips a hanging origin although the record arrives after the region's reply", async () => {
  const site = await inOutage(form, { readMillis: 90 });
  expect(waiting(await site.steadily(5, 2_000, form(site)))).toBe(0);
});

test("a slow start page moves forms to the backup, but no pages", async () => {
  const site = await startSite();
  site.servers.primary = slowAt("/", 6_000);
  expect(texts(await site.steadily(10, 2_000, form(site)))).toEqual(["other"]);
  expect(texts(await site.steadily(5, 2_000, member(site)))).toEqual(["primary"]);
});

test.each([
  ["shows a maintenance page", () => page("maintenance", {}, 503)],
  ["refuses connections", () => page("", {}, 521)],
  ["hangs", hang],
])("a slow start page moves no form to a backup that %s", async (_, other) => {
  const site = await startSite();
  Object.assign(site.servers, { primary: slowAt("/", 6_000), other });
  expect(texts(await site.steadily(15, 2_000, form(site, { body: "a".repeat(70_000) })))).toEqual(["primary"]);
});

test("a form stays at a mended origin that passes its check sooner than the backup", async () => {
  const site = await inOutage(form);
  Object.assign(site.servers, { primary: slowAt("/", 200), other: slowAt("/", 400) });
  expect((await site.until(form(site)())).text).toBe("primary");
});

test("a slow start page does not keep pages at the backup after an outage", async () => {
  const site = await inOutage(member);
  site.servers.primary = slowAt("/", 6_000);
  expect(texts((await site.steadily(30, 2_000, member(site))).slice(23))).toEqual(["primary"]);
});

test("long polls that time out make no finding", async () => {
  const site = await startSite();
  site.servers.primary = (request) => (request.url.includes("/api/") ? hang(request) : undefined);
  await site.steadily(5, 2_000, bypassed(site));
  expect(site.calls).not.toContain("put");
});

test("a slow backup keeps its whole timeout although it comes first", async () => {
  const site = await inOutage(member);
  site.servers.other = (_, { wait }) => wait.call(site, 12_000);
  expect(await site.until(member(site)(0))).toMatchObject({ status: 200, text: "other" });
});

test("a hanging origin delays the backup's maintenance page no longer although it comes last", async () => {
  const site = await inOutage(member);
  site.servers.other = () => page("maintenance", {}, 503);
  const { text, took } = await site.until(member(site)(0));
  expect(text).toBe("maintenance");
  expect(took).toBeLessThan(11_000);
});

test("a finding never moves a program's read from the primary to a replica", async () => {
  const origins = { site: { ...PRIMARY, replicas: ["other"] }, other: { url: "https://other.test", place: "weur" } };
  const program = (site) => bypassed(site, { headers: { "sec-fetch-mode": "cors", authorization: "Bearer ann" } });
  const site = await inOutage(program, { origins });
  site.servers.primary = undefined;
  expect((await site.until(program(site)(0))).text).toBe("primary");
});

test("a busy isolate reads the record once a second, and checks a hanging origin once", async () => {
  const site = await inOutage(bypassed);
  await site.pass(6_000);
  site.calls.length = site.fetched.length = 0;
  await site.until(bypassed(site, { isolate: "busy" })(0));
  const visits = await site.steadily(100, 5, bypassed(site, { isolate: "busy" }));
  expect(texts(visits)).toEqual(["other"]);
  expect(site.calls).toEqual(["get"]);
  expect(site.fetched.filter(({ url }) => url.startsWith(PRIMARY.url))).toHaveLength(1);
});
