// Under `pageSeconds`, a cached page may name a script that a deployment has removed. Its visitors still get that script.

import { expect, test } from "vitest";
import { EVERYTHING } from "../../../../control-plane/purge/scope.ts";
import { type Said, TwoTiers } from "../../../fixtures/two-tiers.ts";

const PAGES = { ttl: { pageSeconds: 300, pageStaleSeconds: 3600 } };
const PAGES_MILLIS = 3_900_000;
const SCRIPT = {
  "content-type": "text/javascript",
  "cache-control": "public, max-age=0, must-revalidate",
  etag: '"a"',
};
const NOT_FOUND: Said = { status: 404, body: "missing" };

/** A file that was last requested hours before the deployment. A page may have been refreshed since. */
async function deployed({ pages = {}, ttl = {}, headers = {}, missing = NOT_FOUND } = {}) {
  const routes = [
    { name: "files", match: { paths: ["*.js"] }, origin: "shop", ttl },
    { name: "pages", origin: "shop", ...PAGES, ...pages },
  ];
  const origin = { said: { headers: { ...SCRIPT, ...headers }, body: "code" } as Said };
  const cdn = new TwoTiers(routes, () => origin.said);
  const get = async (sent = {}) => (await cdn.get("/app.js", { "user-agent": "Firefox", ...sent })).text;
  for (const _ of [1, 2]) await get();
  await cdn.pass(2 * PAGES_MILLIS);
  origin.said = missing;
  return { cdn, origin, get };
}

test.each([
  {},
  { ttl: { edgeSeconds: 300 }, headers: { age: "7200" } },
  { ttl: { fileSeconds: 300 }, headers: { "cache-control": "public" } },
  { headers: { "content-type": "text/css", "cache-control": "no-cache" } },
  { missing: { status: 404, headers: { "cache-control": "max-age=600" }, body: "missing" } },
  { missing: { headers: { "content-type": "text/html" }, body: "missing" } },
  { missing: { status: 403, headers: { "x-amz-request-id": "1" }, body: "missing" } },
])("with %j, a script lasts as long as the pages, in every region and after a restart", async (site) => {
  const { cdn, get } = await deployed(site);
  expect([await get(), await get({ cookie: "session=ann" })]).toEqual(["code", "code"]);
  await cdn.pass(PAGES_MILLIS - 2_000);
  cdn.restartShield();
  cdn.moveToColdRegion();
  expect(await get()).toBe("code");
  await cdn.pass(2_000);
  expect(await get()).toBe("missing");
});

test("a region does not begin the time anew when its shield's has ended", async () => {
  const { cdn, get } = await deployed();
  await get();
  await cdn.pass(PAGES_MILLIS);
  expect(await get()).toBe("missing");
});

test("a script that a rollback has brought back gets the whole time at the next deployment", async () => {
  const { cdn, origin, get } = await deployed();
  for (const said of [NOT_FOUND, { status: 304, headers: SCRIPT }, NOT_FOUND]) {
    origin.said = said;
    expect(await get()).toBe("code");
    await cdn.pass(PAGES_MILLIS);
  }
});

test.each(["hard", "soft"] as const)("a %s purge removes it", async (severity) => {
  const { cdn, get } = await deployed();
  await get();
  cdn.purge(EVERYTHING, severity);
  expect(await get()).toBe("missing");
});

test.each([
  { pages: { ttl: {} } },
  { pages: { match: { hosts: ["other.test"] } } },
  { headers: { "content-type": "image/png" } },
  ...[401, 403, 410].map((status) => ({ missing: { status, body: "missing" } })),
])("with %j, a file goes at once", async (site) => {
  expect(await (await deployed(site)).get()).toBe("missing");
});

test("an expired script is found on the disk of a shield that has been idle", async () => {
  const { cdn, get } = await deployed({ ttl: { edgeSeconds: 300 } });
  cdn.restartShield();
  cdn.moveToColdRegion();
  expect(await get()).toBe("code");
});

test("a script whose retention ends just after a release lasts for the cached pages, and no longer", async () => {
  const { cdn, get } = await deployed({ headers: { "cache-control": "max-age=31536000, immutable" } });
  await cdn.pass(7 * 86_400_000 - 2 * PAGES_MILLIS + 600_000);
  expect(await get()).toBe("code");
  await cdn.pass(PAGES_MILLIS - 602_000);
  expect(await get()).toBe("code");
  await cdn.pass(2_000);
  expect(await get()).toBe("missing");
});
