// What `doctor` says about a deployed site on plain HTTP.

import { expect, test } from "vitest";
import { checkPlainHttp } from "../../../control-plane/doctor/plain-http-checks.ts";
import { connectionError } from "../../../control-plane/site/connection-errors.ts";
import type { NoResponse, SeenResponse } from "../../../control-plane/site/response.ts";

const responseWith = (status: number, headers: SeenResponse["headers"] = {}): SeenResponse => ({
  status,
  headers: { "meridian-request-id": "1", ...headers },
  setCookies: [],
  body: "",
  isWhole: true,
});
const REDIRECT = responseWith(301, { location: "https://www.example.com/" });
const NO_TOKEN = responseWith(404, { "cache-status": "meridian-edge;fwd=bypass;fwd-status=404;detail=plain-http" });

async function said(
  page: SeenResponse | NoResponse,
  token = NO_TOKEN,
  url = "https://www.example.com/",
): Promise<string> {
  const results = await checkPlainHttp(new URL(url), async ({ server, path }) => {
    expect(server).toBe("http://www.example.com");
    return path === "/" ? page : token;
  });
  return results.map(({ severity, detail, advice }) => `${severity}: ${detail}. ${advice}`).join("\n");
}

test.each<[RegExp, SeenResponse | NoResponse]>([
  [/^ok: .* redirects to https[^\n]*$/, REDIRECT],
  [/^warning: .* responds with 200 .*unencrypted.*https: true/, responseWith(200)],
  [/^warning: .* redirects to http:\/\/www.example.com\/en /, responseWith(302, { location: "/en" })],
  [/^warning: could not be determined.*Bot Fight Mode/, responseWith(403, { "cf-mitigated": "challenge" })],
  [/^warning: could not be determined.*cannot reach/, { ...connectionError("ETIMEDOUT", ""), code: "ETIMEDOUT" }],
])("the first page gives %s", async (expected, page) => {
  expect(await said(page)).toMatch(expected);
});

test("a certificate's challenge that a route's action refuses is a warning", async () => {
  expect(await said(REDIRECT, responseWith(401))).toMatch(/\nwarning: .*401, so the server cannot renew/);
});

test.each(["http://localhost:8787/", "https://www.example.com:8443/"])("%s has no port 80 to contact", async (url) => {
  expect(await said(responseWith(200), NO_TOKEN, url)).toBe("");
});
