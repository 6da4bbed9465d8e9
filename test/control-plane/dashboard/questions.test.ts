// What the page asks before a purge or a drain.

import { expect, it } from "vitest";
import { isBroad, wordingOf } from "../../../control-plane/dashboard/questions.ts";
import { region } from "./samples.ts";

it.each([
  [{ everything: true }, "Purge everything?"],
  [{ hosts: ["a.example"] }, "Purge all of a.example?"],
  [{ urls: ["https://a.example/x"], prefixes: ["https://a.example/"] }, "Purge all of a.example?"],
  [{ prefixes: ["https://a.example/blog", "https://a.example/news"] }, "Purge 2 prefixes?"],
] as const)("asks before the purge %j", (body, title) => {
  expect(isBroad(body)).toBe(true);
  expect(wordingOf({ kind: "purge", source: "form", body }, [], []).title).toBe(title);
});

it("does not ask before a purge of URLs and tags", () => {
  expect(isBroad({ urls: ["https://a.example/"], tags: ["tea"] })).toBe(false);
});

it.each([
  [{}, /^New requests go to the next nearest region, unless their route's residency allows no other/],
  [{ drained: true }, /^No other region is left, so all drains are ignored/],
  [{ status: "unreachable" }, /^No region that is left responds \(enam\)/],
] as const)("says what a drain does if the other region is %j", (other, text) => {
  const regions = [region("weur"), region("enam", other)];
  expect(wordingOf({ kind: "drain", region: "weur" }, regions, []).text).toMatch(text);
});
