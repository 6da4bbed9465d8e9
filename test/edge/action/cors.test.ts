// CORS: who gets preflight responses and permissions, their content, and the removal of the origin's own headers.

import { describe, expect, test } from "vitest";
import { actionsSchema } from "../../../config/schema/action-schema.ts";
import { addCorsHeaders, addVary, type CorsRules, isPreflight, preflightHeaders } from "../../../edge/action/cors.ts";
import { HeadersList } from "../../../edge/http/headers-list.ts";

const rules = (cors: object): CorsRules => {
  const parsed = actionsSchema.parse({ cors }).cors;
  if (parsed === undefined) throw new Error("no rules");
  return parsed;
};
const SOME = rules({
  origins: ["https://app.example", "https://*.example.com", "http://localhost:3000"],
  methods: ["GET", "PUT"],
  headers: ["X-Plan", "Content-Type"],
  expose: ["Meridian-Region"],
  credentials: true,
  maxAgeSeconds: 60,
});
const ANY = rules({ origins: "any" });
const request = (origin?: string) => HeadersList.from(origin === undefined ? [] : [["origin", origin]]);
const named = (headers: HeadersList) => Object.fromEntries(headers);

describe("a site may read", () => {
  test.each([
    ["https://app.example", true],
    ["http://app.example", false],
    ["https://app.example:444", false],
    ["https://a.example.com", true],
    ["https://a.b.example.com", true],
    ["https://example.com", false],
    ["https://.example.com", false],
    ["https://evilexample.com", false],
    ["https://evil.example/.example.com", false],
    ["https://evil.example@a.example.com", false],
    ["https://a.example.com.evil.example", false],
    ["http://localhost:3000", true],
    ["null", false],
    ["", false],
  ])("%s: %s", (origin, expected) => {
    const response = new HeadersList();
    addCorsHeaders(SOME, request(origin), response);
    expect(named(response)).toEqual({
      vary: "Origin",
      ...(expected && {
        "access-control-allow-origin": origin,
        "access-control-allow-credentials": "true",
        "access-control-expose-headers": "Meridian-Region",
      }),
    });
  });

  test("any site, with one response for all that needs no Vary", () => {
    const response = new HeadersList();
    addCorsHeaders(ANY, request("https://app.example"), response);
    expect(named(response)).toEqual({ "access-control-allow-origin": "*" });
  });
});

test("with a list, the response to a request without Origin varies by it too", () => {
  const response = HeadersList.from([["vary", "Accept-Language"]]);
  addCorsHeaders(SOME, request(), response);
  expect(named(response)).toEqual({ vary: "Accept-Language, Origin" });
});

test("the origin's own CORS headers for the request that filled the cache are removed", () => {
  const response = HeadersList.from([
    ["access-control-allow-origin", "https://other.example"],
    ["access-control-allow-credentials", "true"],
    ["content-type", "text/plain"],
  ]);
  addCorsHeaders(SOME, request("https://evil.example"), response);
  expect(named(response)).toEqual({ "content-type": "text/plain", vary: "Origin" });
});

describe("preflights", () => {
  const preflight: [string, string][] = [
    ["origin", "https://app.example"],
    ["access-control-request-method", "PUT"],
  ];
  test.each([
    ["OPTIONS", preflight, true],
    ["GET", preflight, false],
    ["OPTIONS", preflight.slice(0, 1), false],
    ["OPTIONS", preflight.slice(1), false],
  ] as const)("%s with %j is one: %s", (method, lines, expected) => {
    expect(isPreflight(method, HeadersList.from(lines))).toBe(expected);
  });

  test("get everything that the configuration allows", () => {
    expect(named(preflightHeaders(SOME, HeadersList.from(preflight)))).toEqual({
      vary: "Origin, Access-Control-Request-Method, Access-Control-Request-Headers",
      "cache-control": "no-store",
      "access-control-allow-origin": "https://app.example",
      "access-control-allow-credentials": "true",
      "access-control-allow-methods": "GET, PUT",
      "access-control-allow-headers": "X-Plan, Content-Type",
      "access-control-max-age": "60",
    });
  });

  test("from other sites get no permissions", () => {
    const headers = named(preflightHeaders(SOME, request("https://evil.example")));
    expect(Object.keys(headers).filter((name) => name.startsWith("access-control"))).toEqual([]);
  });
});

test.each([
  [undefined, "Origin"],
  ["", "Origin"],
  ["Accept", "Accept, Origin"],
  ["origin, Accept", "origin, Accept"],
  ["*", "*"],
])("Vary of %j becomes %j", (before, after) => {
  const headers = HeadersList.from(before === undefined ? [] : [["vary", before]]);
  addVary(headers, "Origin");
  expect(headers.get("vary")).toBe(after);
});
