// Tokens of an identity provider: which are accepted, and when its keys are fetched.

import { exportJWK, generateKeyPair, type JSONWebKeySet, type JWTPayload, SignJWT, UnsecuredJWT } from "jose";
import { beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { TOKEN_LIMITS, TokenChecker } from "../../../../config/runtime/http/json-web-token.worker.ts";

const ISSUER = { issuer: "https://login.example", audience: "shop", keys: "https://login.example/jwks.json" };
const NOW = 1_800_000_000;

type Key = Awaited<ReturnType<typeof generateKeyPair>>;
let first: Key;
let second: Key;
beforeAll(async () => {
  [first, second] = await Promise.all([
    generateKeyPair("ES256", { extractable: true }),
    generateKeyPair("ES256", { extractable: true }),
  ]);
});

const keySet = async (keys: Readonly<Record<string, Key>>): Promise<JSONWebKeySet> => ({
  keys: await Promise.all(
    Object.entries(keys).map(async ([kid, { publicKey }]) => ({ ...(await exportJWK(publicKey)), kid, alg: "ES256" })),
  ),
});

const CLAIMS = { iss: ISSUER.issuer, aud: "shop", exp: NOW + 60, sub: "ann" };
const sign = (claims: JWTPayload, key = first, kid = "1"): Promise<string> =>
  new SignJWT(claims).setProtectedHeader({ alg: "ES256", ...(kid !== "" && { kid }) }).sign(key.privateKey);

/** An issuer whose keys can change or be unreachable, and a checker on virtual time. */
async function world() {
  const issuer = { keys: { 1: first } as Record<string, Key> | "down", fetches: 0, now: NOW * 1000 };
  const checker = new TokenChecker(
    async () => {
      issuer.fetches += 1;
      if (issuer.keys === "down") throw new Error("unreachable");
      return keySet(issuer.keys);
    },
    () => issuer.now,
  );
  const check = async (token: string) => {
    const checked = await checker.check(token, ISSUER);
    return checked.kind === "invalid" ? checked.detail : checked.kind;
  };
  return { issuer, check };
}

test("a token is accepted only for this issuer, audience and time", async () => {
  const { check } = await world();
  const outcomes = await Promise.all(
    [
      CLAIMS,
      { ...CLAIMS, aud: ["other", "shop"] },
      { ...CLAIMS, iss: "https://login.example.evil" },
      { ...CLAIMS, aud: "shop2" },
      { ...CLAIMS, exp: NOW - 11 },
      { ...CLAIMS, nbf: NOW + 60 },
      { iss: ISSUER.issuer, aud: "shop" },
    ].map(async (claims) => check(await sign(claims))),
  );
  expect(outcomes).toEqual([
    "valid",
    "valid",
    'The token\'s claim "iss" is not right here.',
    'The token\'s claim "aud" is not right here.',
    "The token has expired.",
    'The token\'s claim "nbf" is not right here.',
    'The token\'s claim "exp" is not right here.',
  ]);
});

test("a token without a signature, or signed with anything but a published key, is refused", async () => {
  const { check } = await world();
  const published = new TextEncoder().encode(JSON.stringify(await exportJWK(first.publicKey)));
  const symmetric = await new SignJWT(CLAIMS).setProtectedHeader({ alg: "HS256", kid: "1" }).sign(published);
  const right = await sign(CLAIMS);
  const changed = right.replace(/\.[^.]+\./, `.${btoa(JSON.stringify({ ...CLAIMS, sub: "bob" })).replace(/=+$/, "")}.`);
  const refused = [
    await sign(CLAIMS, second),
    symmetric,
    new UnsecuredJWT(CLAIMS).encode(),
    changed,
    "a.b.c",
    "",
    "x".repeat(TOKEN_LIMITS.characters + 1),
  ];
  for (const token of refused) expect(await check(token)).not.toBe("valid");
  expect(await check(right)).toBe("valid");
});

test("a new key is accepted at once, and made-up key ids cause only a few fetches", async () => {
  const { issuer, check } = await world();
  expect(await check(await sign(CLAIMS))).toBe("valid");
  issuer.keys = { 2: second };
  expect(await check(await sign(CLAIMS, second, "2"))).toBe("valid");
  expect(issuer.fetches).toBe(2);
  for (let count = 0; count < 5; count += 1) {
    expect(await check(await sign(CLAIMS, second, `made-up-${count}`))).toBe(
      "The token's key is none of the issuer's.",
    );
  }
  expect(issuer.fetches).toBe(1 + TOKEN_LIMITS.unknownKeyFetches.burst);
});

test("requests that come while a new key is fetched wait for that fetch", async () => {
  const { issuer, check } = await world();
  await check(await sign(CLAIMS));
  issuer.keys = { 2: second };
  issuer.now += TOKEN_LIMITS.keysPauseMillis;
  const token = await sign(CLAIMS, second, "2");
  expect(await Promise.all([check(token), check(token), check(token)])).toEqual(["valid", "valid", "valid"]);
  expect(await check(token)).toBe("valid");
  expect(issuer.fetches).toBe(2);
});

test("a token without a key id is checked with each key, so that an issuer can replace its key", async () => {
  const { issuer, check } = await world();
  issuer.keys = { 1: first, 2: second };
  expect(await check(await sign(CLAIMS, first, ""))).toBe("valid");
  expect(await check(await sign(CLAIMS, second, ""))).toBe("valid");
  expect(await check(await sign({ ...CLAIMS, exp: NOW - 60 }, second, ""))).toBe("The token has expired.");
  const stranger = await generateKeyPair("ES256");
  expect(await check(await sign(CLAIMS, stranger, ""))).toContain("signature is wrong");
});

test("known keys outlive an unreachable issuer for a day, and a withdrawn key for ten minutes", async () => {
  const { issuer, check } = await world();
  const token = await sign({ ...CLAIMS, exp: NOW + 1_000_000 });
  expect(await check(token)).toBe("valid");
  issuer.keys = "down";
  issuer.now += TOKEN_LIMITS.keysUsedMillis - 1;
  expect(await check(token)).toBe("valid");
  issuer.now += 1;
  expect(await check(token)).toBe("no-keys");
  issuer.keys = { 2: second };
  expect(await check(token)).toBe("The token's key is none of the issuer's.");
});

test("a token with an unknown key is not called invalid while its issuer cannot be reached", async () => {
  const { issuer, check } = await world();
  await check(await sign(CLAIMS));
  issuer.keys = "down";
  expect(await check(await sign(CLAIMS, second, "2"))).toBe("no-keys");
  expect(await check(await sign(CLAIMS))).toBe("valid");
});

test("a token that lists 200 groups is accepted", async () => {
  const { check } = await world();
  const groups = Array.from({ length: 200 }, () => crypto.randomUUID());
  expect(await check(await sign({ ...CLAIMS, groups }))).toBe("valid");
});

test("a token needs no audience if its issuer is named without one, and keys are fetched with a User-Agent", async () => {
  const agents: (string | null)[] = [];
  vi.stubGlobal("fetch", async (_url: string, { headers }: RequestInit) => {
    agents.push(new Headers(headers).get("user-agent"));
    return Response.json(await keySet({ 1: first }));
  });
  onTestFinished(() => void vi.unstubAllGlobals());
  const checker = new TokenChecker(undefined, () => NOW * 1000);
  const token = await sign({ iss: ISSUER.issuer, exp: NOW + 60, client_id: "shop" });
  expect(await checker.check(token, { ...ISSUER, audience: undefined })).toMatchObject({ kind: "valid" });
  expect(await checker.check(token, ISSUER)).toMatchObject({ kind: "invalid" });
  expect(agents).toEqual(["Meridian"]);
});
