// The purges that a shard knows, and the time until which it may rely on them. The test controls the hub and the clock.

import { describe, expect, test, vi } from "vitest";
import { LIMITS } from "../../../../config/limits.ts";
import { type EpochMillis, epochMillis, millis } from "../../../../config/runtime/units.ts";
import { PurgeSet } from "../../../../control-plane/purge/purge-set.ts";
import type { Vector } from "../../../../control-plane/purge/vector.ts";
import type { SyncResponse } from "../../../../control-plane/purge/wire.ts";
import { IsolatePurgeState } from "../../../../edge/shard/purges/isolate-purge-state.ts";
import {
  EXPIRED_LEASES,
  LEASE_RETRY_MILLIS,
  LEASE_SHORT_MILLIS,
  PurgeState,
} from "../../../../edge/shard/purges/purge-state.ts";

/** A hub that responds when the test says so. */
class World {
  now: EpochMillis = epochMillis(1_000_000);
  readonly wants: (Vector | undefined)[] = [];
  readonly questions: { readonly grant: (lease?: boolean) => void; readonly refuse: (cause?: Error) => void }[] = [];
  readonly purgeState = new PurgeState(
    (_, want) =>
      new Promise<SyncResponse>((resolve, reject) => {
        this.wants.push(want);
        const delta = { ...this.hub.deltaSince({}), drained: [] };
        this.questions.push({
          grant: (lease = true) => resolve({ ...delta, ...(lease ? { leaseMillis: millis(LIMITS.leaseMillis) } : {}) }),
          refuse: (cause = new Error("unreachable")) => reject(cause),
        });
      }),
    () => this.now,
    new IsolatePurgeState(new PurgeSet()),
  );
  readonly hub = new PurgeSet();

  pass(duration: number): void {
    this.now = epochMillis(this.now + duration);
  }

  /** A lease that was granted at once. */
  async leased(): Promise<void> {
    const ensured = this.purgeState.ensure({});
    this.questions.pop()?.grant();
    expect(await ensured).toEqual({ kind: "leased" });
  }
}

describe("a hub that refuses", () => {
  const callsAfter = async (cause: Error | undefined): Promise<number> => {
    const world = new World();
    const first = world.purgeState.ensure({});
    world.questions.pop()?.refuse(cause);
    expect(await first).toMatchObject({ kind: "cut-off" });
    world.pass(LEASE_RETRY_MILLIS - 1);
    for (let count = 0; count < 3; count += 1)
      expect(await world.purgeState.ensure({})).toMatchObject({ kind: "cut-off" });
    const during = world.questions.length;
    world.pass(1);
    void world.purgeState.ensure({});
    expect(world.questions).toHaveLength(1);
    return during;
  };

  test("is called again in the background, but not while it is overloaded", async () => {
    expect(await callsAfter(undefined)).toBe(1);
    expect(await callsAfter(Object.assign(new Error("too many requests"), { overloaded: true }))).toBe(0);
  });
});

describe("a lease", () => {
  test("counts from before the hub was called, not from its response", async () => {
    const world = new World();
    const ensured = world.purgeState.ensure({});
    world.pass(500);
    world.questions.pop()?.grant();
    await ensured;
    expect(world.purgeState.leaseLeft).toBe(LIMITS.leaseMillis - 500);
  });

  test.each([
    [EXPIRED_LEASES - 1, "leased"],
    [EXPIRED_LEASES, "cut-off"],
  ])("that expires on its way is requested again: after %i such leases, the shard is %s", async (expired, kind) => {
    const world = new World();
    const ensured = world.purgeState.ensure({});
    for (let attempt = 0; attempt <= expired; attempt += 1) {
      if (attempt < expired) world.pass(LIMITS.leaseMillis);
      world.questions.pop()?.grant();
      await new Promise(setImmediate);
    }
    expect(await ensured).toMatchObject({ kind });
  });

  test("needs no request for its first half, and is renewed in the background after that", async () => {
    const world = new World();
    await world.leased();
    world.pass(LIMITS.leaseMillis / 2 - 1);
    await world.purgeState.ensure({});
    expect(world.questions).toHaveLength(0);
    world.pass(2);
    expect(await world.purgeState.ensure({})).toEqual({ kind: "leased" });
    expect(world.questions).toHaveLength(1);
  });

  test("that is about to expire is renewed first: the response would reach the edge too late", async () => {
    const world = new World();
    await world.leased();
    world.pass(LIMITS.leaseMillis - LEASE_SHORT_MILLIS);
    const ensured = world.purgeState.ensure({});
    world.questions.pop()?.grant();
    await ensured;
    expect(world.purgeState.leaseLeft).toBe(LIMITS.leaseMillis);
  });

  test("is requested once for all waiting requests", async () => {
    const world = new World();
    const all = [world.purgeState.ensure({}), world.purgeState.ensure({}), world.purgeState.ensure({})];
    await Promise.resolve();
    expect(world.questions).toHaveLength(1);
    world.questions.pop()?.grant();
    expect(await Promise.all(all)).toEqual([{ kind: "leased" }, { kind: "leased" }, { kind: "leased" }]);
  });

  test("is void if the clock was set back to before it was requested", async () => {
    const world = new World();
    await world.leased();
    world.pass(-1);
    expect(world.purgeState.leaseLeft).toBe(0);
  });
});

test("however many purges clients demand that do not exist, the hub is called twice for all of them", async () => {
  const world = new World();
  await world.leased();
  const first = world.purgeState.ensure({ "weur.made-up": 1 });
  const others = Array.from({ length: 100 }, (_, index) => world.purgeState.ensure({ "weur.made-up": index + 2 }));
  world.questions.pop()?.grant();
  expect(await first).toEqual({ kind: "behind" });
  await vi.waitFor(() => expect(world.questions).toHaveLength(1));
  world.questions.pop()?.grant();
  expect(new Set((await Promise.all(others)).map(({ kind }) => kind))).toEqual(new Set(["behind"]));
  expect(world.wants).toEqual([undefined, { "weur.made-up": 1 }, { "weur.made-up": 101 }]);
});

describe("without a lease", () => {
  test.each([
    ["the hub cannot be reached", "refuse"],
    ["the hub grants none", "grant"],
  ] as const)("a shard is cut off when %s", async (_case, how) => {
    const world = new World();
    const ensured = world.purgeState.ensure({});
    if (how === "refuse") world.questions.pop()?.refuse();
    else world.questions.pop()?.grant(false);
    expect(await ensured).toEqual({ kind: "cut-off", since: undefined });
  });

  test("requests do not each wait for a hub that has just refused", async () => {
    const world = new World();
    const first = world.purgeState.ensure({});
    world.questions.pop()?.refuse();
    await first;
    // The hub does not respond, but the result is available at once.
    expect((await world.purgeState.ensure({})).kind).toBe("cut-off");
    expect(world.questions).toHaveLength(1);
  });

  test("a request that demands unknown purges is behind, unless the hub knows them", async () => {
    const world = new World();
    const unknown = world.purgeState.ensure({ "weur.a": 1 });
    world.questions.pop()?.grant();
    expect(await unknown).toEqual({ kind: "behind" });
    world.hub.apply({
      v: 1,
      kind: "purge",
      dot: { hub: "weur.a", counter: 1 },
      at: world.now,
      severity: "hard",
      scopes: [{ kind: "everything" }],
      by: "test",
      requestDigest: "",
    });
    const known = world.purgeState.ensure({ "weur.a": 1 });
    world.questions.pop()?.grant();
    expect(await known).toEqual({ kind: "leased" });
  });
});

test("a new fill is stamped with all known purges, including those of its request", () => {
  const { purgeState } = new World();
  purgeState.apply({ v: 1, vector: { "weur.a": 2 }, records: [] });
  expect(purgeState.joined({ "enam.b": 1 })).toEqual({ "weur.a": 2, "enam.b": 1 });
});
