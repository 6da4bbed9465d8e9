// Validation finds hidden routes through an index, which must agree with a comparison of all pairs.

import * as fc from "fast-check";
import { expect, test } from "vitest";
import { allCovered, methodsCovered } from "../../../config/schema/covering.ts";
import { coveringPositions } from "../../../config/schema/covering-routes.ts";
import type { Route } from "../../../config/schema/schema.ts";

type Match = Route["match"];

const someOf = (...items: string[]) => fc.subarray(items, { minLength: 1, maxLength: 2 });

test("the index finds the same first covering route as a comparison of all pairs", async () => {
  const match = fc.record(
    {
      paths: someOf("/*", "/a", "/a/*", "/a/b/*", "/a/b.jpg", "*.jpg", "*.tiny.jpg", "/b/*"),
      hosts: someOf("*", "a.example", "*.a.example", "www.a.example", "b.example"),
      methods: someOf("GET", "HEAD", "POST"),
      when: fc.constant({ countries: ["DE"] }),
    },
    { requiredKeys: [] },
  ) as unknown as fc.Arbitrary<Match>;
  await fc.assert(
    fc.property(fc.array(match), (matches) => {
      const byPairs = matches.map((narrow, position) =>
        matches
          .slice(0, position)
          .findIndex(
            (wide) =>
              wide.when === undefined &&
              allCovered(wide.paths, narrow.paths) &&
              allCovered(wide.hosts, narrow.hosts) &&
              methodsCovered(wide.methods, narrow.methods),
          ),
      );
      expect(coveringPositions(matches).map((position) => position ?? -1)).toEqual(byPairs);
    }),
    { seed: 1, numRuns: 1_000 },
  );
});

test.each([
  ["paths", (n: number) => ({ paths: [`/${n}/*`] })],
  ["hosts", (n: number) => ({ hosts: [`${n}.example`] })],
])("a route is not read more often among 250 routes with other %s than among 25", (_, matchOf) => {
  const readsAmong = (length: number): number => {
    let reads = 0;
    const get = (match: object, name: string | symbol): unknown => {
      reads++;
      return Reflect.get(match, name);
    };
    coveringPositions(Array.from({ length }, (_, n) => new Proxy(matchOf(n), { get }) as Match));
    return reads / length;
  };
  expect(readsAmong(250)).toBe(readsAmong(25));
});
