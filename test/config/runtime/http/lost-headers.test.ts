// What an origin says only in headers that Cloudflare keeps for its own cache.

import { expect, it, test } from "vitest";
import { type HeaderLoss, lossText, lostHeaders } from "../../../../config/runtime/http/lost-headers.ts";

const lossesIn = (...responses: Record<string, string>[]): readonly HeaderLoss[] =>
  lostHeaders(responses.map((headers) => ({ get: (name) => headers[name] })));

test.each<[string, Record<string, string>, string | undefined]>([
  ["is lost if no other header has it", { "cache-tag": "a,b" }, "a"],
  ["is lost if other headers have only other tags", { "cache-tag": "a,b", "surrogate-key": "a c" }, "b"],
  ["is lost if Edge-Cache-Tag has spaces in place of commas", { "cache-tag": "a,b", "edge-cache-tag": "a b" }, "a"],
  ["is lost if Cache-Groups lacks the quotes", { "cache-tag": "a", "cache-groups": "a" }, "a"],
  ["survives in Surrogate-Key", { "cache-tag": "a, b", "surrogate-key": "b a" }, undefined],
  ["survives in any header", { "cache-tag": "a,b", "edge-cache-tag": "a", "cache-groups": '"b"' }, undefined],
  ["survives in another case", { "cache-tag": "Shop", "surrogate-key": "sHOP" }, undefined],
  ["is no loss if no purge can name it", { "cache-tag": " , a b" }, undefined],
])("a tag in Cache-Tag %s", (_name, headers, example) => {
  expect(lossesIn(headers)).toEqual(example === undefined ? [] : [{ kind: "tags", example }]);
});

test.each<[string, Record<string, string>, boolean]>([
  ["matters if it stands alone", {}, true],
  ["matters if Cache-Control differs", { "cache-control": "max-age=3600" }, true],
  ["matters if the next header differs", { "cdn-cache-control": "max-age=9", "cache-control": "no-store" }, true],
  ["does not matter if the next header says the same", { "cdn-cache-control": "no-store" }, false],
  ["does not matter beside Meridian's own header", { "meridian-cdn-cache-control": "max-age=9" }, false],
])("Cloudflare-CDN-Cache-Control %s", (_name, others, isLost) => {
  const losses = lossesIn({ "cloudflare-cdn-cache-control": "no-store", ...others });
  expect(losses).toEqual(isLost ? [{ kind: "lifetime", example: "no-store" }] : []);
});

it("one response's other header does not save the tag of another response, and a loss is reported once", () => {
  const losses = lossesIn({ "surrogate-key": "a" }, { "cache-tag": "a" }, { "cache-tag": "b" });
  expect(losses).toEqual([{ kind: "tags", example: "a" }]);
});

it("an origin's text is shortened, and cannot control a terminal", () => {
  const { finding } = lossText({ kind: "lifetime", example: `\u009b2J${"x".repeat(5000)}` });
  expect(finding).toContain(`: ?2J${"x".repeat(57)}.... `);
});
