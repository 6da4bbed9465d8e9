// Headers that are set or added for the origin, and headers that are removed before the request is evaluated.

import { expect, test } from "vitest";
import { HeadersList } from "../../../edge/http/headers-list.ts";
import { type ClientInfo, toOrigin, withoutRemoved } from "../../../edge/request/header-rules.ts";
import { headersOf } from "../http/exchange.ts";

const INFO: ClientInfo = { scheme: "https", host: "h.example", country: "DE", device: "bot", address: "192.0.2.1" };
const send = (rules: Parameters<typeof toOrigin>[1], info: ClientInfo = INFO) => {
  const headers = headersOf({ "x-a": "old", accept: "*/*" });
  toOrigin(headers, rules, info);
  return [...headers].map((line) => line.join(": "));
};

test.each([
  ["set replaces", { set: { "X-A": "new" } }, ["accept: */*", "x-a: new"]],
  ["add stands beside", { add: { "X-A": "new" } }, ["x-a: old", "accept: */*", "x-a: new"]],
  ["set comes before add", { add: { "X-A": "2" }, set: { "X-A": "1" } }, ["accept: */*", "x-a: 1", "x-a: 2"]],
  ["an empty value is a value", { set: { "X-A": "" } }, ["accept: */*", "x-a: "]],
  ["the country", { set: { "X-C": { client: "country" } } }, ["x-a: old", "accept: */*", "x-c: DE"]],
  ["the device", { set: { "X-C": { client: "device" } } }, ["x-a: old", "accept: */*", "x-c: bot"]],
  ["the address", { set: { "X-C": { client: "address" } } }, ["x-a: old", "accept: */*", "x-c: 192.0.2.1"]],
  ["scheme", { add: { "X-C": { client: "scheme" } } }, ["x-a: old", "accept: */*", "x-c: https"]],
  ["host", { add: { "X-C": { client: "host" } } }, ["x-a: old", "accept: */*", "x-c: h.example"]],
] as [string, Parameters<typeof toOrigin>[1], string[]][])("%s", (_, rules, expected) => {
  expect(send(rules)).toEqual(expected);
});

test("unknown client information sets nothing, and removes the client's header of that name", () => {
  const nobody: ClientInfo = { scheme: "https", host: "h.example" };
  expect(send({ set: { "X-A": { client: "country" } } }, nobody)).toEqual(["accept: */*"]);
  expect(send({ add: { "X-A": { client: "country" } } }, nobody)).toEqual(["x-a: old", "accept: */*"]);
});

test("removed headers lose all their lines, and the others stay unchanged", () => {
  const headers = HeadersList.from([
    ["cookie", "a=1"],
    ["accept", "x"],
    ["cookie", "b=2"],
    ["accept", "y"],
  ]);
  expect([...withoutRemoved(headers, ["cookie"])]).toEqual([
    ["accept", "x"],
    ["accept", "y"],
  ]);
});

test("a removed header also goes in the spellings that a gateway reads as that header", () => {
  const headers = HeadersList.from(["x-market", "x_market", "x.market"].map((name) => [name, "EU"] as const));
  expect([...withoutRemoved(headers, ["x-market"])]).toEqual([]);
  expect(withoutRemoved(headers, ["x_market"]).has("x-market")).toBe(true);
});
