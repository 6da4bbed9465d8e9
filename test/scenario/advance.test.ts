// Time passes for a whole CDN of two regions (control-plane/testing/advance.node.ts). The tests share it, so each
// begins after the advances of those before, while the clocks of the test and of its origin stay.

import { once } from "node:events";
import { exportJWK, generateKeyPair, SignJWT } from "jose";
import { afterAll, beforeAll, expect, test } from "vitest";
import { millis } from "../../config/runtime/units.ts";
import type { Receipt } from "../../control-plane/client/messages.ts";
import { advance } from "../../control-plane/testing/advance.node.ts";
import {
  cacheStatusOf,
  HIT,
  type ReceivedResponse,
  type Running,
  regionOf,
  startCdn,
} from "../fixtures/cluster.node.ts";
import { serve } from "../fixtures/scoped.node.ts";

const [HOUR, DAY, YEAR] = [3_600, 86_400, 365 * 86_400];
/** A visitor of each region. The shield is in enam. */
const [GERMANY, NEW_YORK] = ["DE", "40.7,-74.0"];

const { publicKey, privateKey } = await generateKeyPair("ES256", { extractable: true });
const keySet = JSON.stringify({ keys: [{ ...(await exportJWK(publicKey)), alg: "ES256" }] });

/** What the origin's pages say. */
let edition = "";
/** The query of a path lists its response's headers. */
const origin = await serve((request, response) => {
  const { pathname, searchParams } = new URL(request.url ?? "", "http://origin");
  if (pathname === "/keys") return void response.end(keySet);
  if (pathname === "/held") return void origin.server.emit("held", response);
  response.sendDate = pathname !== "/undated";
  response.writeHead(200, { "content-type": "text/html", ...Object.fromEntries(searchParams) }).end(edition);
});
const page = (path: string, headers: Record<string, string>): string => `${path}?${new URLSearchParams(headers)}`;
const lasting = (path: string, control: string): string => page(path, { "cache-control": control });
const dateIn = (seconds: number): string => new Date(Date.now() + seconds * 1_000).toUTCString();

let cdn: Running;
let passed = 0;
async function pass(seconds: number): Promise<void> {
  await advance(cdn.cluster, seconds);
  passed += seconds;
}

beforeAll(async () => {
  const url = origin.url;
  const jwt = { issuer: "https://login.example", audience: "site", keys: `${url}/keys` };
  const rateLimit = { requests: 1, perSeconds: HOUR };
  cdn = await startCdn({
    input: {
      origins: { site: { url, shield: "enam", breakerFailures: 1, breakerOpenSeconds: HOUR } },
      regions: { weur: {}, enam: {} },
      routes: [
        { name: "members", match: { paths: ["/members"] }, origin: "site", actions: { jwt } },
        { name: "limited", match: { paths: ["/limited"] }, origin: "site", actions: { rateLimit } },
        // A region that took itself for cut off would return 503.
        { name: "pages", origin: "site", whenCutOff: "refuse" },
      ],
    },
  });
});
afterAll(() => cdn?.end());

/** Has both regions store the edition "old", and then publishes "new". */
async function store(path: string): Promise<void> {
  edition = "old";
  for (const from of [GERMANY, NEW_YORK]) {
    for (let sent = 0; sent < 3; sent += 1) await cdn.prime(path, from);
    expect(cacheStatusOf(await cdn.visit(path, from))).toMatch(HIT);
  }
  edition = "new";
}

const textsOf = async (path: string): Promise<string[]> => [
  (await cdn.prime(path, GERMANY)).text,
  (await cdn.prime(path, NEW_YORK)).text,
];

async function purge(path: string, more: object): Promise<Receipt> {
  const { json } = await cdn.api("/v1/purges", { urls: [cdn.cluster.frontDoor + path], ...more });
  return json as Receipt;
}

/** How many hours a region's clock is ahead of `passed`, by the date of a response that it makes itself. */
const hoursAhead = ({ headers }: ReceivedResponse): number =>
  Math.round(((Date.parse(String(headers.date)) - Date.now()) / 1_000 - passed) / HOUR) + 0;

test.each([
  ["max-age", () => lasting("/max-age", "max-age=3600")],
  ["Expires", () => page("/expires", { expires: dateIn(HOUR) })],
  ["Expires without Date", () => page("/undated", { expires: dateIn(HOUR) })],
  ["max-age less its Age", () => page("/aged", { "cache-control": "max-age=7200", age: "3600" })],
])("a page that is fetched after a year is fresh for its %s, and no longer", async (_, pathNow) => {
  await pass(YEAR);
  const path = pathNow();
  await store(path);
  await pass(HOUR - 600);
  expect(await textsOf(path)).toEqual(["old", "old"]);
  await pass(1_000);
  expect(await textsOf(path)).toEqual(["new", "new"]);
});

test("advances add up, however short they are, and also if they overlap", async () => {
  const path = lasting("/sum", "max-age=86400");
  await store(path);
  await Promise.all([HOUR, HOUR, 0, 0.5, ...Array(10).fill(1)].map(pass));
  const { headers } = await cdn.visit(path, GERMANY);
  expect(Number(headers.age)).toBeGreaterThanOrEqual(2 * HOUR + 10);
  expect(Number(headers.age)).toBeLessThan(3 * HOUR);
});

test.each([GERMANY, NEW_YORK])("stale-while-revalidate gives %s the old page once after an hour", async (from) => {
  const path = lasting(`/revalidated/${from}`, "max-age=600, stale-while-revalidate=86400");
  await store(path);
  await pass(HOUR);
  expect([(await cdn.prime(path, from)).text, (await cdn.prime(path, from)).text]).toEqual(["old", "new"]);
});

test("stale-if-error lasts for its time in an outage, and so does an open breaker", async () => {
  const path = lasting("/outage", "max-age=600, stale-if-error=86400");
  await store(path);
  const { cables } = cdn.cluster;
  for (const region of ["weur", "enam"] as const) cables.cut(region, "origin:site", "reset");
  await pass(HOUR);
  expect(await textsOf(path)).toEqual(["old", "old"]);
  await pass(DAY);
  expect((await cdn.prime(path, NEW_YORK)).status).toBeGreaterThanOrEqual(500);
  for (const region of ["weur", "enam"] as const) cables.heal(region, "origin:site");
  expect((await cdn.prime(path, NEW_YORK)).status).toBe(503);
  await pass(HOUR);
  expect((await cdn.prime(path, NEW_YORK)).text).toBe("new");
});

test("a purge completes right after an advance, and its settle time passes with the next", async () => {
  const path = lasting("/purged", "max-age=86400");
  await store(path);
  await pass(HOUR);
  expect(await purge(path, { wait: "complete", settleSeconds: 600 })).toMatchObject({ state: "complete" });
  expect(await textsOf(path)).toEqual(["new", "new"]);
  expect(cacheStatusOf(await cdn.prime(path, GERMANY))).not.toMatch(HIT);
  await pass(600);
  await store(path);
});

test("an advance waits for a fill under way, which would otherwise time out", async () => {
  const visit = cdn.visit("/held", GERMANY);
  const [held] = await once(origin.server, "held");
  const passing = pass(HOUR);
  // Each of these takes about as long as a step of the advance.
  for (let call = 0; call < 5; call += 1) await cdn.api("/v1/health");
  held.writeHead(200, { "cache-control": "private" }).end("late");
  await passing;
  expect(await visit).toMatchObject({ status: 200, text: "late" });
});

test("a rate limit knows its client, and admits it again after its time", async () => {
  const status = async (): Promise<number> => (await cdn.visit("/limited", GERMANY)).status;
  expect([await status(), await status()]).toEqual([200, 429]);
  await pass(HOUR);
  expect(await status()).toBe(200);
});

test("a JWT expires by the advanced clock", async () => {
  const token = await new SignJWT({ iss: "https://login.example", aud: "site" })
    .setProtectedHeader({ alg: "ES256" })
    .setExpirationTime(`${Math.round(passed) + HOUR}s`)
    .sign(privateKey);
  const visit = () => cdn.visit("/members", GERMANY, { headers: { authorization: `Bearer ${token}` } });
  expect((await visit()).status).toBe(200);
  await pass(2 * HOUR);
  expect((await visit()).status).toBe(401);
});

test("a cookie whose Expires has passed only for the CDN gets its Max-Age, and one that is deleted does not", async () => {
  await pass(DAY);
  const delivered = async (cookie: string): Promise<unknown> =>
    (await cdn.visit(page("/login", { "set-cookie": cookie }), GERMANY, { method: "POST" })).headers["set-cookie"];
  expect(await delivered(`id=1; Expires=${dateIn(HOUR)}`)).toMatch(/GMT; Max-Age=3\d{3}$/);
  expect(await delivered(`id=; Expires=${dateIn(-HOUR)}`)).toMatch(/GMT$/);
});

test("a wrong clock adds to the advance, which outlasts it", async () => {
  const refusal = (): Promise<ReceivedResponse> => cdn.visit("/members", GERMANY);
  await cdn.cluster.setClock("weur", millis(HOUR * 1_000));
  await pass(DAY);
  expect(hoursAhead(await refusal())).toBe(1);
  await cdn.cluster.setClock("weur", millis(0));
  expect(hoursAhead(await refusal())).toBe(0);
  // The region's notes of that hour are in the past again.
  await pass(HOUR);
});

test("a region that is down during an advance returns with the time, and takes part in purges", async () => {
  const [purged, expired] = [lasting("/lost/purged", "max-age=604800"), lasting("/lost/expired", "max-age=3600")];
  await store(purged);
  await store(expired);
  await cdn.cluster.stopRegion("weur");
  await pass(DAY);
  await cdn.cluster.startRegion("weur");
  const first = await cdn.visit(expired, GERMANY);
  expect([regionOf(first), first.text]).toEqual(["weur", "new"]);
  expect((await cdn.visit(purged, GERMANY)).text).toBe("old");
  expect(await purge(purged, { wait: "complete" })).toMatchObject({ state: "complete" });
  expect(await textsOf(purged)).toEqual(["new", "new"]);
});

test.each([-1, Number.NaN, "3600", undefined, 3_600_000_000])("advance(%o) is refused", async (seconds) => {
  await expect(advance(cdn.cluster, seconds as number)).rejects.toThrow(/takes (a number of )?seconds/);
  expect(hoursAhead(await cdn.visit("/members", GERMANY))).toBe(0);
});
