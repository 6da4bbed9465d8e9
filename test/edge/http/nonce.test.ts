// A page and the nonce in its policy stay together, whoever responds with 304.

import { expect, test } from "vitest";
import { TwoTiers } from "../../fixtures/two-tiers.ts";

const POLICY = "content-security-policy";
const BROWSER = { "user-agent": "Mozilla/5.0", accept: "text/html" };
const RELOAD = { ...BROWSER, "if-none-match": '"1"' };

/** Each page is its nonce. `confirming`: the policy in the origin's 304s. */
function site(route: object, confirming: (nonce: string) => string) {
  const cdn: TwoTiers = new TwoTiers(route, (seen) => {
    const body = `${cdn.seen.length}`;
    const headers = { "content-type": "text/html", "cache-control": "max-age=60", etag: '"1"' };
    return seen.headers.has("if-none-match")
      ? { status: 304, headers: { ...headers, [POLICY]: confirming(body) } }
      : { headers: { ...headers, [POLICY]: policyWith(body) }, body };
  });
  return cdn;
}
const policyWith = (nonce: string) => `script-src 'nonce-${nonce}'`;

test.each([
  ["another nonce", policyWith],
  ["a policy without a nonce", () => "default-src 'none'"],
])("a stored page keeps its policy after a 304 with %s", async (_, confirming) => {
  const cdn = site({}, confirming);
  for (const _ of [1, 2, 3]) await cdn.get("/", BROWSER);
  await cdn.pass(61_000);
  const { text, response, cache } = await cdn.get("/", BROWSER);
  expect(cache).toContain("fwd-status=304");
  expect(response.headers.get(POLICY)).toBe(policyWith(text));
});

test.each([
  ["the cache", {}],
  ["the origin", { mode: "bypass" }],
])("a browser's 304 from %s has no nonce", async (_, route) => {
  const cdn = site(route, policyWith);
  for (const _ of [1, 2, 3]) await cdn.get("/", BROWSER);
  const { status, response } = await cdn.get("/", RELOAD);
  expect([status, response.headers.get(POLICY)]).toEqual([304, undefined]);
});

test("a 304 still updates a policy without a nonce", async () => {
  let policy = "script-src 'self'";
  const cdn = new TwoTiers({}, ({ headers }) => ({
    status: headers.has("if-none-match") ? 304 : 200,
    headers: { "cache-control": "max-age=60", etag: '"1"', [POLICY]: policy },
  }));
  for (const _ of [1, 2, 3]) await cdn.get("/", BROWSER);
  policy = "script-src 'none'";
  await cdn.pass(61_000);
  expect((await cdn.get("/", RELOAD)).response.headers.get(POLICY)).toBe(policy);
});
