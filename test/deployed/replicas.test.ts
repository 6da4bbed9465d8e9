// The rules for replicas that act on bursts, segments, validators, errors and idle shards. The deployed script runs
// on virtual time, with six connections. Visitors are in Tokyo, beside a replica that lags. Each of `RULES` fails with
// its mutant.

import { describe, expect, test } from "vitest";
import { MiB } from "../../config/runtime/units.ts";
import { mutableScript } from "../cost/isolate.node.ts";
import { fetchHeaders, subresourceHeaders } from "../fixtures/browser-headers.ts";
import { REPLICA_MUTANTS } from "../sim/mutants.ts";
import { SlowSite } from "./slow-site.node.ts";

const scriptWith = await mutableScript();

const NEWS = { kind: "tag", tag: "news" };
const TAGGED = { "surrogate-key": "news" };
const slowPage = (server) => ({ takes: 1_000, body: server, headers: TAGGED });

/** `pageOf` gets "primary" or "replica", and the request. */
const siteOf = (script, pageOf, primary = {}) =>
  SlowSite.start(script, {
    origin: { place: "enam", replicas: ["tokyo"], ...primary },
    otherOrigins: { tokyo: { url: "https://replica.test", place: "apac" } },
    pageAt: (path, request) =>
      path.startsWith("/start/") ? {} : pageOf(request.url.includes("replica") ? "replica" : "primary", request),
  });

const visit = (site, path, headers) => site.until(site.visit(path, { from: "NRT", headers }));

async function purge(site, scope, severity = "hard") {
  const command = { v: 1, scopes: [scope], severity, by: "test", wait: "complete", timeoutSeconds: 30 };
  await site.until(site.platform.command("enam", "/purges", command));
}

/** Requests 30 new images, far more than a shard has connections. Returns the different bodies, or statuses of errors. */
async function burst(site) {
  const image = (_, one) => site.visit(`/${one}.png`, { from: "NRT", headers: subresourceHeaders("image") });
  const visits = await site.until(Promise.all(Array.from({ length: 30 }, image)));
  return [...new Set(visits.map(({ status, text }) => (status === 200 ? text : status)))];
}

/** A page whose 304 repeats neither its tags nor its lifetime. */
function validatedPage(server, request) {
  const etag = `"${server}"`;
  return request.headers.get("if-none-match")?.includes(etag)
    ? { status: 304, cacheControl: "", headers: { etag } }
    : { body: server, headers: { etag, ...TAGGED } };
}

const FILE_BYTES = 20 * MiB;

/** A file of which each server has its own version and ETag. */
function largeFile(server, { headers: requestHeaders }) {
  const etag = `"${server}"`;
  const wanted = (requestHeaders.get("if-range") ?? etag) === etag ? requestHeaders.get("range") : null;
  const [range, first = 0, last] = /^bytes=(\d+)-(\d*)$/.exec(wanted ?? "") ?? [];
  const end = Math.min(last ? Number(last) + 1 : FILE_BYTES, FILE_BYTES);
  const part = range && { "content-range": `bytes ${first}-${end - 1}/${FILE_BYTES}` };
  const body = new Uint8Array(end - Number(first)).fill(server.charCodeAt(0));
  return {
    takes: 4_000,
    status: range ? 206 : 200,
    body,
    headers: { "content-type": "application/zip", etag, ...part },
  };
}

const RULES = [
  {
    rule: "a download stays whole, and is cached, if the minute after a purge ends during it",
    mutant: "segments-from-one-server",
    gives: { bytes: FILE_BYTES, laterRequests: 0 },
    async play(script) {
      const site = await siteOf(script, largeFile);
      await purge(site, { kind: "everything" });
      for (const _ of ["scout", "fill"]) await visit(site, "/a.zip", { ...fetchHeaders(), range: "bytes=0-999" });
      await site.pass(43_000);
      const { text } = await visit(site, "/a.zip", fetchHeaders()).catch(() => ({ text: "" }));
      site.requests.length = 0;
      await visit(site, "/a.zip", { ...fetchHeaders(), range: `bytes=${15 * MiB}-${15 * MiB + 999}` });
      return { bytes: /^p*/.exec(text)[0].length, laterRequests: site.requests.length };
    },
  },
  {
    rule: "a replica does not confirm a browser's copy of a purged page",
    mutant: "replica-304-unchecked",
    gives: "primary",
    async play(script) {
      const site = await siteOf(script, validatedPage);
      await purge(site, NEWS);
      return (await visit(site, "/page", { "if-none-match": '"replica"', cookie: "PHPSESSID=1" })).text;
    },
  },
  {
    rule: "a replica does not confirm a stored page after a soft purge of its tag",
    mutant: "stored-tags-unchecked",
    gives: "primary",
    async play(script) {
      const site = await siteOf(script, (...args) => ({ ...validatedPage(...args), cacheControl: "max-age=600" }));
      for (const _ of ["scout", "fill"]) await visit(site, "/page");
      await purge(site, NEWS, "soft");
      await visit(site, "/page");
      await site.pass(3_000);
      return (await visit(site, "/page")).text;
    },
  },
];

describe.each(RULES)("$rule", ({ mutant, gives, play }) => {
  test("with the production code", async () => {
    expect(await play(scriptWith())).toEqual(gives);
  });

  test(`but not with the mutant ${mutant}`, async () => {
    expect(await play(scriptWith(mutant))).not.toEqual(gives);
  });
});

test("each of these mutants has a situation", () => {
  expect(RULES.map(({ mutant }) => mutant).sort()).toEqual(REPLICA_MUTANTS.map(({ name }) => name).sort());
});

test("a burst of misses stays at the nearest server, also after a purge of another URL", async () => {
  const site = await siteOf(scriptWith(), slowPage);
  await purge(site, { kind: "url", url: "https://other.test/page" });
  expect(await burst(site)).toEqual(["replica"]);
});

test("after a purge by tag, a burst gets the primary's responses", async () => {
  const site = await siteOf(scriptWith(), slowPage);
  await purge(site, NEWS);
  expect(await burst(site)).toEqual(["primary"]);
});

test("while the primary fails, a burst gets nothing that was purged", async () => {
  const pageOf = (server) => ({ ...slowPage(server), status: server === "primary" ? 503 : 200 });
  const site = await siteOf(scriptWith(), pageOf);
  await purge(site, NEWS);
  expect(await burst(site)).toEqual([503]);
});

test("a burst that leaves its replica keeps the primary's maxConcurrent", async () => {
  const arrivals = [];
  const pageOf = (server) => {
    if (server === "primary") arrivals.push(site.time.now);
    return slowPage(server);
  };
  const site = await siteOf(scriptWith(), pageOf, { maxConcurrent: 8 });
  await purge(site, NEWS);
  expect(await burst(site)).toEqual(["primary"]);
  const atOnce = arrivals.map((at) => arrivals.filter((other) => other >= at && other < at + 800).length);
  expect(Math.max(...atOnce)).toBe(8);
});

test("a minute after a purge by tag, a burst is at its replica again", async () => {
  const site = await siteOf(scriptWith(), slowPage);
  await purge(site, NEWS);
  await site.pass(61_000);
  expect(await burst(site)).toEqual(["replica"]);
});

test("a burst goes to the primary if its replica fails", async () => {
  const site = await siteOf(scriptWith(), (server) => ({
    ...slowPage(server),
    status: server === "replica" ? 503 : 200,
  }));
  expect(await burst(site)).toEqual(["primary"]);
});

test.each([409, 410, 500])("a burst gets the primary's responses if its replica returns %i", async (status) => {
  const site = await siteOf(scriptWith(), (server) => ({
    ...slowPage(server),
    ...(server === "replica" && { status }),
  }));
  expect(await burst(site)).toEqual(["primary"]);
});

test.each([
  [500, 429, "primary"],
  [404, 500, "replica"],
])("a replica's %i and the primary's %i give the %s's error", async (replica, primary, expected) => {
  const site = await siteOf(scriptWith(), (server) => ({ body: server, status: { replica, primary }[server] }));
  expect((await visit(site, "/logout", { cookie: "PHPSESSID=1" })).text).toBe(expected);
});

/** The script, in which each new instance of a shard starts in the isolate that `where` names. */
const withMovingShards = (where) => (around) => {
  const isolates = { A: scriptWith()(around) };
  function Shard(ctx, env) {
    isolates[where()] ??= scriptWith()(around);
    return new isolates[where()].Shard(ctx, env);
  }
  return { ...isolates.A, Shard };
};

test.each([
  ["stays in its isolate", "A", "A", "replica"],
  ["moves after the form", "A", "B", "primary"],
  ["is elsewhere during the form", "B", "A", "primary"],
])("an idle shard that %s knows what a form may have changed", async (_name, during, afterwards, ofOtherPage) => {
  let isolate = "A";
  const site = await siteOf(
    withMovingShards(() => isolate),
    (server) => ({ body: server }),
  );
  await site.pass(25_000);
  isolate = during;
  await site.until(site.visit("/contact", { method: "POST" }));
  await site.pass(25_000);
  isolate = afterwards;
  expect((await visit(site, "/contact")).text).toBe("primary");
  expect((await visit(site, "/other")).text).toBe(ofOtherPage);
});

test("bursts get no old page after a purge, while the replica lags and the primary fails", async () => {
  const editedAt = [];
  let isDown = false;
  const site = await SlowSite.start(scriptWith(), {
    shards: 2,
    origin: { place: "enam", replicas: ["tokyo"], backups: ["spare"] },
    otherOrigins: { tokyo: { url: "https://replica.test", place: "apac" }, spare: { url: "https://backup.test" } },
    pageAt(_path, { url }) {
      const [server] = new URL(url).hostname.split(".");
      const version = editedAt.filter((at) => server !== "replica" || site.time.now - at >= 20_000).length;
      return { ...slowPage(`${server} ${version}`), status: isDown && server === "origin" ? 503 : 200 };
    },
  });
  const servers = new Set();
  for (const scope of [NEWS, { kind: "everything" }]) {
    editedAt.push(site.time.now);
    await purge(site, scope);
    // The last burst comes when the replica may respond again.
    for (const [pause, fails] of [
      [0, false],
      [2_000, true],
      [65_000, false],
    ]) {
      await site.pass(pause);
      isDown = fails;
      const image = (_, one) =>
        site.visit(`/${pause}/${one % 24}.png`, { from: "NRT", headers: subresourceHeaders("image") });
      for (const { status, text, cacheStatus } of await site.until(Promise.all(Array.from({ length: 36 }, image)))) {
        const [server, version] = text.split(" ");
        expect([status, Number(version)], cacheStatus).toEqual([200, editedAt.length]);
        servers.add(server);
      }
    }
  }
  expect([...servers].sort()).toEqual(["backup", "origin", "replica"]);
});
