// RFC 9111 section 4.1 and RFC 9110 section 12: the requests that may share a variant, and no others.

import * as fc from "fast-check";
import { describe, expect, it, test } from "vitest";
import { candidateNames, normalizeSelecting, variantKey, varyOf } from "../../../edge/http/vary.ts";
import { headersOf, routeOf } from "./exchange.ts";

describe("RFC 9110 section 12.5.5: Vary", () => {
  test.each<[string | string[], string[] | "any"]>([
    ["Foo", ["foo"]],
    ["Foo, Bar , foo", ["bar", "foo"]],
    [
      ["Foo", "Bar"],
      ["bar", "foo"],
    ],
    [",,Foo,", ["foo"]],
    ["", []],
    ["*", "any"],
    ["*, *", "any"],
    [["*", "*"], "any"],
    [", *", "any"],
    [["", "*"], "any"],
    ["*, Foo", "any"],
    ["Foo, *", "any"],
    ["Accept User-Agent", "any"],
    ['"Accept"', "any"],
  ])("%j", (value, expected) => {
    expect(varyOf(headersOf({ vary: value }))).toEqual(
      expected === "any" ? { kind: "any" } : { kind: "headers", names: expected },
    );
  });

  it("is empty if the header is absent", () => {
    expect(varyOf(headersOf({}))).toEqual({ kind: "headers", names: [] });
  });
});

test.each<[string, string, (string | undefined)[]]>([
  ["order", "accept", ["text/markdown, text/html", "text/html, text/markdown"]],
  ["order", "accept-language", ["fr-FR,en-US", "en-US,fr-FR"]],
  ["case", "accept-language", ["pt-BR", "pt-br"]],
  ["weights", "accept-language", ["de", "de;q=1", "de;q=1.0"]],
  ["white space", "x-inertia-partial-data", ["users,teams", "users, teams", "users,,teams"]],
  ["a wish for anything", "accept", ["*/*", "", undefined]],
  ["a malformed value", "accept-language", ["pt_BR", "*; q=.2", undefined]],
  ["a long value", "accept", [`text/html;a=${"x".repeat(300)}`, undefined]],
])(
  "an origin may vary its response by %s in %s, so each value is a variant and stays as it is",
  (_what, name, values) => {
    const keys = values.map((value) => variantKey([name], headersOf(value === undefined ? {} : { [name]: value })));
    expect(new Set(keys).size).toBe(values.length);
    for (const value of values) if (value !== undefined) expect(normalizeSelecting(name, value)).toBe(value);
  },
);

describe("RFC 9111 section 4.1: a variant's key", () => {
  const key = (headers: Record<string, string | string[]>, names = ["bar", "foo"]): string =>
    variantKey(names, headersOf(headers));

  test.each<[string, Record<string, string | string[]>, Record<string, string | string[]>, boolean]>([
    ["the same values", { foo: "1", bar: "2" }, { bar: "2", foo: "1" }, true],
    ["other headers", { foo: "1", other: "2" }, { foo: "1", other: "3" }, true],
    ["another value", { foo: "1" }, { foo: "2" }, false],
    ["another case of an unknown header", { foo: "a" }, { foo: "A" }, false],
    ["a header that is missing", { foo: "1" }, {}, false],
    ["a header that is empty is not one that is missing", { foo: "" }, {}, false],
    ["both missing", {}, {}, true],
    ["a value under another name", { foo: "1" }, { bar: "1" }, false],
    ["several lines are a list", { foo: ["1", "2"] }, { foo: "1, 2" }, true],
    ["whitespace in a quoted string", { foo: '"1,2"' }, { foo: '"1, 2"' }, false],
    ["whitespace within a member", { foo: "1 2" }, { foo: "12" }, false],
  ])("%s", (_name, left, right, same) => {
    expect(key(left) === key(right)).toBe(same);
  });

  it("treats an absent Accept-Encoding as an empty one", () => {
    expect(key({}, ["accept-encoding"])).toBe(key({ "accept-encoding": "" }, ["accept-encoding"]));
  });

  it("is empty without selecting headers", () => {
    expect(key({ foo: "1" }, [])).toBe("");
  });
});

it("every fill sends the route's own headers and Accept-Encoding; if the route forwards everything, more headers separate fills", () => {
  const own = ["X-Device", "Accept"];
  expect(candidateNames(routeOf({ variantHeaders: own }))).toEqual(["accept", "accept-encoding", "x-device"]);
  expect(candidateNames(routeOf({ variantHeaders: own, forward: "all" }))).toEqual([
    "accept",
    "accept-encoding",
    "accept-language",
    "x-device",
  ]);
});

describe("properties", () => {
  const name = fc.constantFrom("accept", "accept-encoding", "accept-language", "x-device");
  const value = fc.oneof(
    fc.string({ unit: "binary-ascii", maxLength: 40 }),
    fc
      .array(
        fc.constantFrom(
          "en",
          "de",
          ",",
          ";",
          "q=",
          "0.5",
          "=",
          " ",
          '"',
          "\\",
          "br",
          "gzip",
          "*",
          "/",
          "0",
          "text/html",
        ),
        { maxLength: 14 },
      )
      .map((parts) => parts.join("")),
  );

  it("normalizing is idempotent and never throws", async () => {
    await fc.assert(
      fc.property(name, value, (header, text) => {
        const once = normalizeSelecting(header, text);
        expect(normalizeSelecting(header, once)).toBe(once);
      }),
      { numRuns: 2000 },
    );
  });

  it("no two assignments of values to names share a key", async () => {
    const plain = fc.string({ unit: fc.constantFrom("a", "b", ":", "=", "x"), maxLength: 4 });
    const headers = fc.dictionary(fc.constantFrom("a", "b", "x"), plain);
    await fc.assert(
      fc.property(headers, headers, (left, right) => {
        const same = variantKey(["a", "b", "x"], headersOf(left)) === variantKey(["a", "b", "x"], headersOf(right));
        const equal = ["a", "b", "x"].every((each) => left[each] === right[each]);
        expect(same).toBe(equal);
      }),
    );
  });
});
