// Which requests the edge admits, and how it handles them. Each line is one request.

import { expect, test } from "vitest";
import { validate } from "../../../config/schema/validate.ts";
import { Fields } from "../../../edge/http/fields.ts";
import { EDGE_LIMITS } from "../../../edge/limits.ts";
import { admit } from "../../../edge/request/admit.ts";

const checked = validate({
  origins: { shop: { url: "http://origin.test" } },
  regions: { weur: {} },
  routes: [
    { name: "own", match: { paths: ["/own/*"] }, origin: "shop", mode: "bypass" },
    { name: "all", origin: "shop" },
  ],
});
if (checked.kind === "invalid") throw new Error("the test's configuration is invalid");

const arrive = (
  method: string,
  fields: Record<string, string> = {},
  path = "/a",
  { config = checked.config, host = "site.test" } = {},
): string => {
  const admitted = admit({
    method,
    url: `http://${host}${path}`,
    fields: Fields.from(Object.entries(fields)),
    cf: undefined,
    assertedAddress: undefined,
    local: true,
    region: "weur",
    countryOf: () => undefined,
    config,
  });
  return admitted.kind === "admitted" ? admitted.passage : `${admitted.status} ${admitted.code}`;
};

const LONGEST = "v".repeat(EDGE_LIMITS.selectingCharacters);

test.each([
  ["a variant field", "x-brand", LONGEST, "cached"],
  ["a variant field", "x-brand", `${LONGEST}v`, "direct"],
  ["a field of GraphQL", "x-apollo-operation-name", `${LONGEST}v`, "direct"],
  ["a key field", "x-tenant", `${LONGEST}v`, "direct"],
  ["key cookies", "cookie", `lang=${"v".repeat(EDGE_LIMITS.selectingCharacters - 5)}`, "cached"],
  ["key cookies", "cookie", `lang=${LONGEST}; other=1`, "direct"],
  ["cookies that no route lists", "cookie", `theme=${LONGEST}`, "cached"],
  ["a field that selects nothing", "referer", `https://site.test/${LONGEST}`, "cached"],
])("%s of this length: no cache takes part if it is too long to select by (%s)", (_what, name, value, expected) => {
  const selecting = validate({
    origins: { shop: { url: "http://origin.test" } },
    regions: { weur: {} },
    routes: [
      {
        name: "all",
        origin: "shop",
        key: { headers: ["X-Tenant"], cookies: ["lang"] },
        variantHeaders: ["X-Brand"],
        safePost: "graphql",
      },
    ],
  });
  if (selecting.kind === "invalid") throw new Error("the test's configuration is invalid");
  expect(arrive("GET", { [name]: value }, "/a", { config: selecting.config })).toBe(expected);
});

const HANDSHAKE = { upgrade: "WebSocket", "sec-websocket-key": "dGhlIHNhbXBsZSBub25jZQ==" };

test.each([
  ["GET", {}, "cached"],
  ["HEAD", {}, "cached"],
  ["POST", {}, "direct"],
  ["GET", { accept: "text/event-stream" }, "cached"],
  ["GET", { cookie: "_ga=1; sessionid=1" }, "direct"],
  // An origin echoes a TRACE request, including the secret field that authenticates Meridian.
  ["TRACE", {}, "405 method-not-here"],
  ["CONNECT", {}, "405 method-not-here"],
  ["PURGE", {}, "405 purge-not-here"],
  ["GET", HANDSHAKE, "connection"],
  // `Upgrade` alone bypasses neither cache nor gate, and a POST keeps its method and content.
  ["GET", { upgrade: "websocket" }, "cached"],
  ["GET", { upgrade: "h2c" }, "cached"],
  ["POST", HANDSHAKE, "direct"],
  ["GET", { "x-odd": "a\u0001b" }, "400 bad-field"],
  ["GET", { "user-agent": "a\u007fb" }, "400 bad-field"],
  ["GET", { "x-odd": "a\tb\u0080\u00e9" }, "cached"],
  ["GET", { host: "site.test" }, "cached"],
  ["GET", { host: "[::1]:8080" }, "cached"],
  ["GET", { host: "site.test/x?y=" }, "400 bad-host"],
  ["GET", { host: "site.test, other.test" }, "400 bad-host"],
  ["GET", { host: "user@site.test" }, "400 bad-host"],
  ["GET", { "cdn-loop": "meridian" }, "cached"],
  ["GET", { "cdn-loop": "other, meridian, Meridian; v=1" }, "508 loop"],
  ["GET", { "meridian-min-purge": "nonsense" }, "400 bad-min-purge"],
])("%s with %j: %s", (method, fields, outcome) => {
  expect(arrive(method, fields as Record<string, string>)).toBe(outcome);
});

test.each([
  ["a route with residency needs a shard of its regions", { residency: ["weur"] }, "POST", "passed"],
  ["a response to a POST may be stored by a shard", { storePost: "explicit" }, "POST", "passed"],
  ["a response to a PUT may not", { storePost: "explicit" }, "PUT", "direct"],
  ["a QUERY may be cached by its content", {}, "QUERY", "by-content"],
  ["so may a POST that its route declares safe", { safePost: "always" }, "POST", "by-content"],
  ["so may a GraphQL query", { safePost: "graphql" }, "POST", "by-content"],
  ["any other POST may change something", {}, "POST", "direct"],
  ["a route that bypasses the cache reads no content", { mode: "bypass" }, "QUERY", "direct"],
])("%s", (_case, rules, method, passage) => {
  const { origins, regions } = checked.config;
  const bound = validate({ origins, regions, routes: [{ name: "pages", origin: "shop", ...rules }] });
  if (bound.kind === "invalid") throw new Error("the test's configuration is invalid");
  expect(arrive(method, {}, "/a", { config: bound.config })).toBe(passage);
});

test("a bypass route forwards everything", () => {
  expect(arrive("GET", {}, "/own/page")).toBe("direct");
});

test.each([{ websocket: false }, { residency: ["weur"] }])("with %j, a handshake is an ordinary request", (rules) => {
  const { origins, regions } = checked.config;
  const closed = validate({ origins, regions, routes: [{ name: "pages", origin: "shop", ...rules }] });
  if (closed.kind === "invalid") throw new Error("the test's configuration is invalid");
  expect(arrive("GET", HANDSHAKE, "/a", { config: closed.config })).toBe("cached");
});

test("a WebSocket is opened only on a route that allows it, and only by a handshake", () => {
  const talk = validate({
    origins: { shop: { url: "http://shop.test" } },
    regions: { weur: {} },
    routes: [{ name: "talk", origin: "shop", websocket: true }],
  });
  if (talk.kind === "invalid") throw new Error("the test's configuration is invalid");
  const options = { config: talk.config };
  expect(arrive("GET", HANDSHAKE, "/a", options)).toBe("connection");
  expect(arrive("GET", { upgrade: "websocket" }, "/a", options)).toBe("cached");
  expect(arrive("GET", { ...HANDSHAKE, upgrade: "h2c" }, "/a", options)).toBe("cached");
  expect(arrive("POST", HANDSHAKE, "/a", options)).toBe("direct");
});

test("a route with residency may not allow WebSockets", () => {
  const bound = validate({
    origins: { shop: { url: "http://shop.test" } },
    regions: { weur: {} },
    routes: [{ name: "bound", origin: "shop", websocket: true, residency: ["weur"] }],
  });
  expect(bound.kind).toBe("invalid");
});

const NAMES = ["constructor", "__proto__", "toString", "hasOwnProperty", "valueOf", "__defineGetter__"];

test.each(NAMES)("the name %s has no special meaning as a host, a path, a parameter, a field or a place", (name) => {
  expect(arrive("GET", { host: name }, "/a", { host: name })).toBe("cached");
  expect(arrive("GET", { [`x-${name}`]: name, accept: name, "cdn-loop": name }, `/${name}?${name}=${name}`)).toBe(
    "cached",
  );
  expect(arrive("GET", { "meridian-from": name })).toBe("400 bad-meridian-from");
  expect(arrive("GET", { "meridian-min-purge": `${name}.1` })).toBe("400 bad-min-purge");
  expect(arrive(name)).toBe("direct");
});

test.each([
  ["/files?path=C:\\dir", "cached"],
  ["/a|b", "cached"],
  ["/x\\..\\own/a", "direct"],
  ["/x/..%2Fown/a", "direct"],
  ["//own/a", "direct"],
  ["/OWN/a", "direct"],
  ["/a%2Fb;c=1", "cached"],
])("the path %s is %s, whichever spelling of it an origin reads", (path, outcome) => {
  expect(arrive("GET", {}, path)).toBe(outcome);
});

test("a path is used as written if the configuration says so", () => {
  const config = { ...checked.config, strictPaths: false };
  expect(arrive("GET", {}, "//own/a", { config })).toBe("cached");
  expect(arrive("GET", {}, "/own/a", { config })).toBe("direct");
});

test.each(["site.test..", "a..b", "a,b", "*.site.test"])("the host %s is refused", (host) => {
  expect(arrive("GET", {}, "/a", { host })).toBe("400 bad-url");
});

test.each([
  ["site.test", undefined],
  ["WWW.Other.test", "www.other.test"],
])("a request to %s has the site's host, and the alias %s", (host, alias) => {
  const admitted = admit({
    method: "GET",
    url: `http://${host}/a`,
    fields: new Fields(),
    cf: undefined,
    assertedAddress: undefined,
    local: false,
    region: "weur",
    countryOf: () => undefined,
    config: { ...checked.config, aliases: { "www.other.test": "site.test" } },
  });
  expect(admitted).toMatchObject({ host: "site.test", alias });
});
