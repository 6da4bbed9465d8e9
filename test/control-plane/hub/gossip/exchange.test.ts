// The events that one hub sends to another, over every pair of vectors: batches are bounded, deliver everything in the
// end, and are never accepted over a gap.

import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { epochMillis } from "../../../../config/runtime/units.ts";
import { isSameEvent, lacking, sortEvents, withEvents } from "../../../../control-plane/hub/gossip/exchange.ts";
import type { ControlEvent } from "../../../../control-plane/purge/event.ts";
import { coversAll, type HubId, type Vector } from "../../../../control-plane/purge/vector.ts";
import { purgeEvent } from "../../purge/purge-event.ts";

const HUBS = ["enam.aaaa", "oc.bbbb", "weur.cccc"];
const eventAt = (hub: HubId, counter: number, digest = ""): ControlEvent =>
  purgeEvent(hub, counter, [{ kind: "tag", tag: "x".repeat(counter * 10) }], { requestDigest: digest });
const read = (hub: HubId, after: number, limit: number): ControlEvent[] =>
  Array.from({ length: limit }, (_, index) => eventAt(hub, after + 1 + index));
/** A log that ends where its vector does. */
const readUpTo =
  (mine: Vector) =>
  (hub: HubId, after: number, limit: number): ControlEvent[] =>
    read(hub, after, Math.min(limit, (mine[hub] ?? 0) - after));

const vectors = fc.tuple(fc.nat(9), fc.nat(9), fc.nat(9)).map((counters) => {
  const vector: Record<HubId, number> = {};
  for (const [index, counter] of counters.entries()) if (counter > 0) vector[HUBS[index] as string] = counter;
  return vector;
});

describe("a batch", () => {
  test("has the events that the other hub lacks, in log order and within its limits, and says if some are left", async () => {
    await fc.assert(
      fc.property(
        vectors,
        vectors,
        fc.integer({ min: 1, max: 12 }),
        fc.integer({ min: 1, max: 3000 }),
        (mine, theirs, events, bytes) => {
          const batch = lacking(readUpTo(mine), mine, theirs, { events, bytes });
          expect(batch.events.length).toBeLessThanOrEqual(events);
          if (batch.events.length > 1)
            expect(JSON.stringify(batch.events).length).toBeLessThan(bytes + 2 + batch.events.length);
          const after = withEvents(theirs, batch.events);
          expect(sortEvents(batch.events, theirs).fresh).toHaveLength(batch.events.length);
          expect(coversAll(after, mine)).toBe(!batch.more);
          if (!coversAll(theirs, mine)) expect(batch.events.length).toBeGreaterThan(0);
        },
      ),
    );
  });

  test("follows batch until everything is delivered, however small they are", async () => {
    await fc.assert(
      fc.property(vectors, vectors, (mine, theirs) => {
        let known: Vector = theirs;
        for (let round = 0; round < 27; round++) {
          known = withEvents(known, lacking(readUpTo(mine), mine, known, { events: 1, bytes: 1 }).events);
        }
        expect(coversAll(known, mine)).toBe(true);
      }),
    );
  });
});

describe("received events", () => {
  test("are accepted once each and never over a gap, despite loss, repetition and reordering", async () => {
    const all = HUBS.flatMap((hub) => read(hub, 0, 5));
    await fc.assert(
      fc.property(vectors, fc.array(fc.constantFrom(...all), { maxLength: 30 }), (vector, events) => {
        const { fresh, repeated } = sortEvents(events, vector);
        const counters: Record<HubId, number> = { ...vector };
        for (const { dot } of fresh) {
          expect(dot.counter).toBe((counters[dot.hub] ?? 0) + 1);
          counters[dot.hub] = dot.counter;
        }
        expect(counters).toEqual(withEvents(vector, fresh));
        for (const { dot } of repeated) expect(dot.counter).toBeLessThanOrEqual(vector[dot.hub] ?? 0);
        for (const { dot } of events) {
          const next = (counters[dot.hub] ?? 0) + 1;
          expect(dot.counter === next).toBe(false);
        }
      }),
    );
  });

  test("are recognised as different if they share a dot", () => {
    expect(isSameEvent(eventAt("oc.bbbb", 1, "a"), eventAt("oc.bbbb", 1, "a"))).toBe(true);
    expect(isSameEvent(eventAt("oc.bbbb", 1, "a"), eventAt("oc.bbbb", 1, "b"))).toBe(false);
    expect(isSameEvent(eventAt("oc.bbbb", 1, "a"), { ...eventAt("oc.bbbb", 1, "a"), at: epochMillis(1) })).toBe(false);
  });
});
