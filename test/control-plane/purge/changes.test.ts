// The list of a region's changes by unsafe methods, compared with their whole history.

import * as fc from "fast-check";
import { expect, test } from "vitest";
import {
  type Changed,
  includesChanges,
  mayHaveChanged,
  type RegionChanges,
  withChanged,
} from "../../../control-plane/purge/changes.ts";

const RUNS = { seed: 1, numRuns: 300 };
const NONE: RegionChanges = { hub: "weur.aaaa", count: 0, scopes: [] };

const scopes = fc.array(fc.nat(12), { maxLength: 4 });
const anyChange = fc.oneof({ arbitrary: scopes, weight: 8 }, { arbitrary: fc.constant("everything"), weight: 1 });

/** The list before the first change, and after each. */
function listsOf(history: readonly Changed[], listed: number): RegionChanges[] {
  const lists = [NONE];
  for (const changed of history) lists.push(withChanged(lists.at(-1) as RegionChanges, changed, listed));
  return lists;
}

const concerns = (history: readonly Changed[], response: readonly number[]): boolean =>
  history.some((changed) => changed === "everything" || changed.some((scope) => response.includes(scope)));

test("a response that has changed since its stamp is never passed, however short the list", async () => {
  await fc.assert(
    fc.property(fc.array(anyChange), fc.integer({ min: 1, max: 8 }), scopes, (history, listed, response) => {
      const lists = listsOf(history, listed);
      for (const [to, list] of lists.entries()) {
        expect(list.scopes.length).toBeLessThanOrEqual(listed);
        for (const [from, stamp] of lists.entries()) {
          if (concerns(history.slice(from, to), response)) expect(mayHaveChanged(list, stamp, response)).toBe(true);
        }
      }
    }),
    RUNS,
  );
});

test("a list with room for all changes passes every other response, also one with a later stamp", async () => {
  await fc.assert(
    fc.property(fc.array(anyChange), scopes, (history, response) => {
      const lists = listsOf(history, 1_000);
      for (const [to, list] of lists.entries()) {
        const verdicts = lists.map((stamp) => mayHaveChanged(list, stamp, response));
        expect(verdicts).toEqual(lists.map((_, from) => concerns(history.slice(from, to), response)));
      }
    }),
    RUNS,
  );
});

test("a list includes another unless a change lies between them", async () => {
  await fc.assert(
    fc.property(fc.array(anyChange), (history) => {
      const lists = listsOf(history, 2);
      for (const [to, list] of lists.entries()) {
        const included = lists.map((_, other) => history.slice(to, other).every((changed) => changed.length === 0));
        expect(lists.map((other) => includesChanges(list, other))).toEqual(included);
      }
    }),
    RUNS,
  );
});

test.each([0, 1, 2])("the count %i of another log of the hub says nothing", (count) => {
  const list = withChanged(NONE, [1]);
  const stamp = { hub: "weur.bbbb", count };
  expect([mayHaveChanged(list, stamp, [2]), includesChanges(list, stamp)]).toEqual([true, false]);
});
