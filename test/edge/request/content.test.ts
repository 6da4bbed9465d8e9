// Which requests are cached by their content, and what the cache knows of them.

import { describe, expect, test } from "vitest";
import { type Route, routeSchema } from "../../../config/schema/schema.ts";
import { HeadersList } from "../../../edge/http/headers-list.ts";
import { headersWithContent, keyedBytes, onlyReads } from "../../../edge/request/content.ts";

const route = (rules: object): Route => routeSchema.parse({ name: "api", origin: "api", ...rules });
const JSON_HEADERS = { "content-type": "application/json; charset=utf-8" };
const bytes = (content: unknown): Uint8Array =>
  new TextEncoder().encode(typeof content === "string" ? content : JSON.stringify(content));

describe("with safePost: graphql", () => {
  const isQuery = (content: unknown, headers: Record<string, string> = JSON_HEADERS): boolean =>
    onlyReads("POST", route({ safePost: "graphql" }), HeadersList.from(Object.entries(headers)), bytes(content));

  test.each<[string, unknown]>([
    ["a short query", { query: "{ products { name } }" }],
    [
      "a named query with variables",
      { query: "query Q($id: ID!) { product(id: $id) { name } }", variables: { id: 7 } },
    ],
    ["a batch of queries", [{ query: "{ a }" }, { query: "{ b }" }]],
    ["a field whose name begins like a mutation", { query: "{ mutationLog { at } }" }],
    ["a variable that names a mutation", { query: "{ a }", variables: { text: "mutation" } }],
  ])("%s only reads", (_, content) => {
    expect(isQuery(content)).toBe(true);
  });

  test.each<[string, unknown, Record<string, string>?]>([
    ["a mutation", { query: "mutation { buy }" }],
    ["a mutation after a query", { query: "query A { a }\nmutation B { buy }", operationName: "B" }],
    ["a mutation in a batch", [{ query: "{ a }" }, { query: "mutation{buy}" }]],
    ["a subscription", { query: "subscription { prices }" }],
    ["a persisted operation without its document", { extensions: { persistedQuery: { sha256Hash: "a" } } }],
    ["a persisted operation with an empty document", { query: "", id: "a" }],
    ["an empty batch", []],
    ["nothing", ""],
    ["a text that is not JSON", "{ products }"],
    ["a compressed request", { query: "{ a }" }, { ...JSON_HEADERS, "content-encoding": "gzip" }],
    ["a form, which may have files", { query: "{ a }" }, { "content-type": "multipart/form-data" }],
  ])("%s may change something", (_, content, headers) => {
    expect(isQuery(content, headers)).toBe(false);
  });
});

test("the digest is of the content, its type and its encoding", () => {
  const of = (headers: Record<string, string>, content: string) =>
    new TextDecoder().decode(keyedBytes(HeadersList.from(Object.entries(headers)), bytes(content)));
  const all = [of({}, "a"), of(JSON_HEADERS, "a"), of({ "content-encoding": "br" }, "a"), of({}, "b"), of({}, "")];
  expect(new Set(all).size).toBe(5);
  expect(of({ ...JSON_HEADERS, accept: "*/*" }, "a")).toBe(of(JSON_HEADERS, "a"));
});

describe("the cache gets the headers of a request", () => {
  const sent = {
    ...{ authorization: "Bearer token", "content-type": "text/plain" },
    ...{ range: "bytes=0-1", "if-range": '"1"', "if-none-match": '"1"', "if-match": '"2"' },
  };
  const namesFor = (method: string, rules: object): string[] =>
    [...headersWithContent(method, route(rules), HeadersList.from(Object.entries(sent)))].map(([name]) => name);

  test("without ranges, and without the conditions of a POST", () => {
    expect(namesFor("POST", {})).toEqual(["authorization", "content-type"]);
    expect(namesFor("QUERY", {})).toEqual(["authorization", "content-type", "if-none-match", "if-match"]);
  });

  test.each([
    ["authorization", "Bearer token", {}, { headers: ["Authorization"] }],
    ["cookie", "id=token", { cookie: "id" }, { cookies: ["id"] }],
  ])("with a checked token in %s, if that is in the key", (name, value, where, key) => {
    const jwt = { issuer: "https://login.example", audience: "api", keys: "https://login.example/keys", ...where };
    const forwarded = (rules: object) =>
      headersWithContent("POST", route({ actions: { jwt }, ...rules }), HeadersList.from([[name, value]])).get(name);
    expect([forwarded({ key }), forwarded({})]).toEqual([value, undefined]);
  });

  test("without the token that the edge has checked", () => {
    const jwt = { issuer: "https://login.example", audience: "api", keys: "https://login.example/keys" };
    expect(namesFor("POST", { actions: { jwt } })).toEqual(["content-type"]);
  });
});
