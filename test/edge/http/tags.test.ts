// Tags from the headers of other CDNs and of RFC 9875: their number is bounded, they are exact, and none is dropped
// silently.

import * as fc from "fast-check";
import { describe, expect, it, test } from "vitest";
import { LIMITS } from "../../../config/limits.ts";
import { hasTooManyTags, isControlHeader, MAX_TAGS, tagsOf } from "../../../edge/http/tags.ts";
import { headersOf } from "./exchange.ts";

describe("tags", () => {
  test.each<[string, Record<string, string | string[]>, string[]]>([
    ["none", {}, []],
    ["Cache-Tag, by commas", { "cache-tag": "a, b,c" }, ["a", "b", "c"]],
    ["Cache-Tag on several lines", { "cache-tag": ["a", "b"] }, ["a", "b"]],
    ["Surrogate-Key, by spaces", { "surrogate-key": "a b  c" }, ["a", "b", "c"]],
    ["Surrogate-Key on several lines", { "surrogate-key": ["a b", "c"] }, ["a", "b", "c"]],
    ["Edge-Cache-Tag", { "edge-cache-tag": "a,b" }, ["a", "b"]],
    ["Cache-Groups, as strings", { "cache-groups": '"a", "b";x=1' }, ["a", "b"]],
    ["Cache-Groups, but no other members", { "cache-groups": '"a", b, 3, ("c")' }, ["a"]],
    ["Cache-Groups that do not parse, not at all", { "cache-groups": '"a", "b' }, []],
    [
      "all of them, each once",
      { "cache-tag": "a,b", "surrogate-key": "b c", "cache-groups": '"c", "d"' },
      ["a", "b", "c", "d"],
    ],
    ["case as it is", { "cache-tag": "A,a" }, ["A", "a"]],
    ["no empty tag", { "cache-tag": ",, ,", "surrogate-key": "  ", "cache-groups": '""' }, []],
    ["no tag with a space, which no purge can name", { "cache-tag": "a b, c", "cache-groups": '"d e"' }, ["c"]],
    ["no tag beyond ASCII", { "cache-tag": "ä, b" }, ["b"]],
  ])("are read: %s", (_name, headers, expected) => {
    expect(tagsOf(headersOf(headers))).toEqual(expected);
  });

  it("are as long as a purge may name, and not longer", () => {
    const longest = "x".repeat(LIMITS.tagCharacters);
    expect(tagsOf(headersOf({ "cache-tag": `${longest},${longest}x` }))).toEqual([longest]);
  });

  it("are counted without duplicates, and more than the limit are reported", () => {
    const tags = Array.from({ length: MAX_TAGS }, (_, index) => `t${index}`);
    expect(hasTooManyTags(headersOf({ "cache-tag": [...tags, ...tags].join(",") }))).toBe(false);
    const more = headersOf({ "cache-tag": [...tags, "one-more"].join(",") });
    expect(hasTooManyTags(more)).toBe(true);
    expect(tagsOf(more)).toHaveLength(MAX_TAGS);
  });

  it("never make the parser throw, and each can be purged", async () => {
    const name = fc.constantFrom("cache-tag", "surrogate-key", "edge-cache-tag", "cache-groups");
    await fc.assert(
      fc.property(fc.dictionary(name, fc.string()), (headers) => {
        for (const tag of tagsOf(headersOf(headers))) expect(tag).toMatch(/^[!-+\--~]{1,1024}$/);
      }),
    );
  });
});

it("clients get no header that is meant only for this cache", () => {
  const headers = headersOf({
    "cache-tag": "a",
    "edge-cache-tag": "a",
    "surrogate-key": "a",
    "surrogate-control": "max-age=1",
    "meridian-cdn-cache-control": "max-age=1",
    "cloudflare-cdn-cache-control": "max-age=1",
    "cdn-cache-control": "max-age=1",
    "cache-groups": '"a"',
    "cache-control": "max-age=1",
  });
  expect([...headers].map(([name]) => name).filter((name) => !isControlHeader(name))).toEqual([
    "cdn-cache-control",
    "cache-groups",
    "cache-control",
  ]);
});
