// Which requests match a listener's filter.

import { expect, test } from "vitest";
import type { TailFilter } from "../../../../config/runtime/metrics/tail.ts";
import { matchesFilter } from "../../../../config/runtime/metrics/tail.ts";

const LINE = { method: "GET", host: "www.shop.example:8787", path: "/products/7?a=b", status: 404, outcome: "miss" };

test.each<[string, TailFilter, boolean]>([
  ["no condition", {}, true],
  ["its status", { status: ["200", "404"] }, true],
  ["the class of its status", { status: ["4xx"] }, true],
  ["another class", { status: ["5xx"] }, false],
  ["its method", { method: ["GET"] }, true],
  ["another method", { method: ["POST"] }, false],
  ["its outcome", { outcome: ["hit", "miss"] }, true],
  ["another outcome", { outcome: ["hit"] }, false],
  ["its host", { host: ["www.shop.example"] }, true],
  ["its host with the port", { host: ["www.shop.example:8787"] }, true],
  ["its host with another port", { host: ["www.shop.example:80"] }, false],
  ["a parent domain's subdomains", { host: ["*.shop.example"] }, true],
  ["a host that only ends alike", { host: ["*.op.example"] }, false],
  ["the beginning of its path", { path: "/products/" }, true],
  ["another path", { path: "/images" }, false],
  ["one condition that holds and one that does not", { status: ["404"], outcome: ["hit"] }, false],
])("a request with %s matches: %#", (_, filter, matches) => {
  expect(matchesFilter(filter, LINE)).toBe(matches);
});
