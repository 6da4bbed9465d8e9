// The rate of an editor's saves, at every rhythm. owed-changes.test.ts has it in a hub, with restarts.

import { expect, test } from "vitest";
import { epochMillis } from "../../../config/runtime/units.ts";
import { afterChange, nextDueAt, type Series, takeDue } from "../../../control-plane/hub/follow-ups.ts";
import { pagesTag } from "../../../control-plane/purge/purge-target.ts";
import type { OwedChange } from "../../../control-plane/purge/wire.ts";

const scopes = [{ kind: "tag", tag: pagesTag("site.test") }] as const;
const SAVE: OwedChange = { v: 1, by: "route:editors", scopes, extent: "everywhere", missed: [] };

const spaced = (count: number, gap: number, first = 0): number[] =>
  Array.from({ length: count }, (_, index) => first + index * gap);

/** The seconds at which pages are purged, for saves at these seconds. */
function purgesFor(saves: readonly number[]): number[] {
  const purges: number[] = [];
  let list: readonly Series[] = [];
  const runUntil = (second: number): void => {
    const at = nextDueAt(list);
    if (at === undefined || at > 1000 * second) return;
    const { due, rest } = takeDue(list, at);
    if (due.length > 0) purges.push(at / 1000);
    list = rest;
  };
  for (const second of saves) {
    runUntil(second);
    const after = afterChange(list, SAVE, epochMillis(1000 * second));
    if (after.immediate.length > 0) purges.push(second);
    list = after.list;
  }
  runUntil(Number.POSITIVE_INFINITY);
  return purges;
}

test.each(spaced(29, 1, 1))("saves %i seconds apart purge ten times, then every 30 seconds until the last", (gap) => {
  const shared = spaced(Math.floor((91 * gap) / 30) + 1, 30, 9 * gap + 30);
  expect(purgesFor(spaced(101, gap))).toEqual([...spaced(10, gap), ...shared]);
});

test.each(spaced(11, 1, 30))("saves %i seconds apart all purge at once", (gap) => {
  expect(purgesFor(spaced(101, gap))).toEqual(spaced(101, gap));
});

test("saves keep their rate limit after the clock was set back by an hour", () => {
  expect(purgesFor([...spaced(11, 1, 3_600), ...spaced(10, 7)]).slice(10)).toEqual([30, 60, 90]);
});
