// A line that is one URL always yields that URL, for purges and for prefetches.

import * as fc from "fast-check";
import { expect, test } from "vitest";
import { type ReadList, readList, readUrls } from "../../../control-plane/lists/read-list.ts";
import { parseUrlScope } from "../../../control-plane/purge/scope.ts";

const H = "https://h.test";

function outcomeOf(list: ReadList): { readonly values: string[]; readonly warned: string } {
  if (list.kind === "invalid") throw new Error(list.detail);
  return { values: list.scopes.map(({ value }) => value), warned: list.warnings.map(({ detail }) => detail).join() };
}

test("every line that is one URL is purged and prefetched, whatever it seems to contain", async () => {
  const words = `a Tea 12 tag: host: prefix: url: prefix www.b.test h.test/ ${H}/ &amp; %20 é Ã© [a](/b) ,/ ,tag:x`;
  const piece = fc.oneof(fc.constantFrom(...words.split(" ")), fc.constantFrom(...",,,;;|//?=&:.!'()[]{}$+@-"));
  const path = fc.array(piece, { maxLength: 7 }).map((pieces) => `/p${pieces.join("")}`);
  const [paths, before] = [fc.array(path, { minLength: 1, maxLength: 3 }), fc.constantFrom("", "URL\n", "# new\n")];
  const property = fc.property(paths, fc.constantFrom(H, ""), before, (all, site, start) => {
    const text = start + all.map((one) => site + one).join("\n");
    const meant = all.map((one) => (parseUrlScope(H + one) as { scope: { url: string } }).scope.url);
    for (const read of [readList, readUrls]) {
      expect(outcomeOf(read(text, { site: H })).values).toEqual(expect.arrayContaining(meant));
    }
  });
  await fc.assert(property, { numRuns: 1_000, seed: 1 });
}, 60_000);

test("of a list that cannot be a table, only the lines are requested", () => {
  const values = ["/about", "/film/tea,12345", "/iiif/200,/0/a.jpg", "/color:red,tag:sale"].map((path) => H + path);
  expect(outcomeOf(readUrls(values.join("\n")))).toEqual({ values, warned: "" });
});

test("of a list that may be a table, both readings are requested, until it has a heading", () => {
  expect(outcomeOf(readUrls(`${H}/a,12`))).toEqual({
    values: [`${H}/a`, `${H}/a,12`],
    warned: expect.stringMatching(/^line 1 .*both are requested/),
  });
  expect(outcomeOf(readUrls(`Seite,Klicks\n${H}/a,12`))).toEqual({ values: [`${H}/a`], warned: "" });
});

test("a URL that seems to end in a mistyped one gets a warning", () => {
  expect(outcomeOf(readList(`${H}/a\n${H}/b,h.test/c`)).warned).toMatch(/^line 2 .*read as one URL/);
});
