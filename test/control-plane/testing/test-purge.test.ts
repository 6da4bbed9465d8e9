// What tests may give to `cdn.purge`, also from plain JavaScript.

import { expect, test } from "vitest";
import { requestOf, type TestPurge } from "../../../control-plane/testing/test-purge.ts";

const BASE = "http://cdn.test";
const SITES = new Set([BASE, "https://secure.test", "http://secure.test"]);

test.each<[TestPurge, unknown]>([
  [
    { urls: ["/a", "//b.test/", "https://b.test/"] },
    { urls: [`${BASE}/a`, "//secure.test/a", "//b.test/", "//b.test/"] },
  ],
  [{ urls: ["http://b.test/", "HTTP://Secure.test/"] }, { urls: ["http://b.test/", "//Secure.test/"] }],
  [{ urls: "/a,b" }, { urls: [`${BASE}/a,b`, "//secure.test/a,b"] }],
  [{ prefixes: new URL("https://b.test/a") }, { prefixes: ["//b.test/a"] }],
  [
    { tags: "/a", hosts: "b.test", soft: true },
    { tags: ["/a"], hosts: ["b.test"], soft: true },
  ],
  [{ everything: true, urls: undefined }, { everything: true }],
])("%j is sent as %j", (purge, request) => {
  expect(requestOf(purge, SITES)).toStrictEqual(request);
});

test.each([
  ["/a", 'takes an object such as { urls: ["/a"] }, not "/a"'],
  [["/a"], 'not ["/a"]'],
  [undefined, "not undefined"],
  [{ urls: ["/a", undefined] }, "in urls, but it has undefined"],
  [{ urls: "/a", dryRun: true }, "has no option dryRun"],
  [{ tags: 7 }, "in tags, but it has 7"],
  [{ prefixes: new Set(["/a"]) }, "in prefixes, but it has [object Set]"],
])("%j is refused with what is wrong", (purge, message) => {
  expect(() => requestOf(purge as never, SITES)).toThrow(message);
});
