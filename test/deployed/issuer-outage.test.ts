// A route with `jwt` while its issuer fails, with the deployed script in short-lived isolates.

import { generateKeyPairSync, sign } from "node:crypto";
import { expect, test } from "vitest";
import { emulatedStore } from "../cost/data-centre.ts";
import { hang, page, WholeSite, WORLDS } from "./whole-site.node.ts";

const jwt = { issuer: "https://login.test", audience: "shop", keys: "https://login.test/keys.json" };
const [MINUTE, DAY] = [60_000, 86_400_000];

/** A key of the issuer, and a visitor with a token that it has signed. */
function keyNamed(kid, exp = 2e9) {
  const { publicKey, privateKey } = generateKeyPairSync("ed25519");
  const part = (value) => Buffer.from(JSON.stringify(value)).toString("base64url");
  const text = `${part({ alg: "EdDSA", kid })}.${part({ iss: jwt.issuer, aud: jwt.audience, exp })}`;
  const authorization = `Bearer ${text}.${sign(null, Buffer.from(text), privateKey).toString("base64url")}`;
  return { jwk: { ...publicKey.export({ format: "jwk" }), kid }, visitor: { headers: { authorization } } };
}

const [old, next, expired] = [keyNamed("old"), keyNamed("next"), keyNamed("expired", 1)];
const offering =
  (...keys) =>
  () =>
    Response.json({ keys: keys.map(({ jwk }) => jwk) });
const failing = (status) => () => page("", {}, status);

/** A site whose data centre has admitted one token, and whose keys are due again. `issuer` responds to requests for the keys. */
async function startSite(world = "new") {
  const routes = [
    { name: "members", match: { paths: ["/members"] }, origin: "site", actions: { jwt } },
    { name: "all", origin: "site" },
  ];
  const site = await WholeSite.start({
    world,
    config: { regions: { enam: { shards: 1 } }, routes },
    respond: (request, { issuer }) => (request.url === jwt.keys ? issuer(request) : page()),
    storeOf: (time) => emulatedStore(time, 2 * DAY),
  });
  site.issuer = offering(old, expired);
  site.statusFor = async ({ visitor }, more) => (await site.get("/members", { ...visitor, ...more })).status;
  expect(await site.statusFor(old)).toBe(200);
  await site.pass(6 * MINUTE);
  return site;
}

const OUTAGES = [
  ["responds with 503", failing(503)],
  ["responds with 429", failing(429)],
  ["shows a maintenance page", () => page("back soon")],
  ["hangs", hang],
];

test.each(WORLDS.flatMap((world) => OUTAGES.map((outage) => [world, ...outage])))(
  "a valid token is admitted in the world %s while its issuer %s",
  async (world, _, issuer) => {
    const site = Object.assign(await startSite(world), { issuer });
    expect(await site.statusFor(old)).toBe(200);
  },
);

test.each([
  ["has expired", expired],
  ["has a key that they lack", next],
  ["has a new key under an old name", keyNamed("old")],
])("stored keys neither admit nor log out a member whose token %s", async (_, member) => {
  const site = Object.assign(await startSite(), { issuer: failing(503) });
  expect(await site.statusFor(member)).toBe(503);
});

test.each(WORLDS.flatMap((world) => [403, 404, 503].map((status) => [world, status])))(
  "in the world %s, a key counts for ten minutes after it was last sent, while the issuer responds with %i",
  async (world, status) => {
    const site = Object.assign(await startSite(world), { issuer: failing(status) });
    await site.pass(3 * MINUTE);
    expect(await site.statusFor(old)).toBe(200);
    await site.pass(2 * MINUTE);
    expect(await site.statusFor(old)).toBe(503);
  },
);

test("an empty key set withdraws all keys, also for a later outage", async () => {
  const site = Object.assign(await startSite(), { issuer: offering() });
  expect(await site.statusFor(old)).toBe(401);
  site.issuer = failing(404);
  await site.pass(1_000);
  expect(await site.statusFor(old)).toBe(503);
});

test("a withdrawn key ends at once in a new isolate, and stays ended in a later outage", async () => {
  const site = Object.assign(await startSite(), { issuer: offering(next) });
  expect(await site.statusFor(old)).toBe(401);
  site.issuer = failing(503);
  await site.pass(1_000);
  expect([await site.statusFor(old), await site.statusFor(next)]).toEqual([503, 200]);
});

test("an isolate that has used stored keys refuses a withdrawn one as soon as the issuer is back", async () => {
  const site = Object.assign(await startSite(), { issuer: failing(503) });
  expect(await site.statusFor(old, { isolate: "lasting" })).toBe(200);
  site.issuer = offering(next);
  expect(await site.statusFor(old, { isolate: "lasting" })).toBe(401);
});

test("an isolate with older keys admits a token whose key another isolate has fetched", async () => {
  const site = await startSite("one");
  site.issuer = offering(old, next);
  expect(await site.statusFor(next, { isolate: "another" })).toBe(200);
  site.issuer = failing(503);
  await site.pass(1_000);
  expect(await site.statusFor(next)).toBe(200);
});
