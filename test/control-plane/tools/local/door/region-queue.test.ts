// A region with more requests than it can process, in virtual time. Its process works in rounds, as the runtime does:
// it takes all that has arrived, processes it whether or not the clients are still there, and only then looks again.

import { describe, expect, test } from "vitest";
import { type EpochMillis, epochMillis } from "../../../../../config/runtime/units.ts";
import {
  CROWD_PARKED_REQUESTS,
  PROBE_PAUSE_MILLIS,
  PROBE_PAUSES,
  type QueueSlot,
  REGION_OVERLOAD_MILLIS,
  REGION_QUEUE_MILLIS,
  REGION_REQUESTS,
  RegionQueue,
  type Turn,
} from "../../../../../control-plane/tools/local/door/region-queue.ts";

const COST_MILLIS = 20;
const CAPACITY = 1_000 / COST_MILLIS;
const PATIENCE_MILLIS = 2_000;
const STEP_MILLIS = PROBE_PAUSE_MILLIS;

const noPause = async (): Promise<void> => undefined;

class World {
  now: EpochMillis = epochMillis(0);
  #freeAt = 0;
  #arrived: (() => void)[] = [];
  #round: (() => void)[] = [];
  #probes: (() => void)[] = [];
  readonly #pauses: (() => void)[] = [];
  readonly queue = new RegionQueue(
    () => this.now,
    () => new Promise((resolve) => this.#probes.push(() => resolve(true))),
    () => new Promise((resolve) => this.#pauses.push(resolve)),
  );

  /** Sends a request to the process. Resolves when it is processed. */
  process = (): Promise<void> => new Promise((resolve) => this.#arrived.push(resolve));

  /** Lets time pass. `each` is called at each step. */
  async pass(millis: number, each: () => void = () => undefined): Promise<void> {
    for (const end = this.now + millis; this.now < end; this.now = epochMillis(this.now + STEP_MILLIS)) {
      each();
      for (const end of this.#pauses.splice(0)) end();
      if (this.now >= this.#freeAt) {
        for (const done of [...this.#round, ...this.#probes.splice(0)]) done();
        this.#round = this.#arrived.splice(0);
        this.#freeAt = this.now + this.#round.length * COST_MILLIS;
      }
      await new Promise(setImmediate);
    }
  }
}

type Outcome = Turn | "answered" | "waiting";

/** A client that requests something, and leaves after its patience. */
class Client {
  outcome: Outcome = "waiting";
  readonly #since: EpochMillis;
  readonly #slot: QueueSlot | undefined;

  constructor(world: World, { queued }: { readonly queued: boolean }) {
    this.#since = world.now;
    this.#slot = queued ? world.queue.enter("/page") : undefined;
    void this.#ask(world);
  }

  async #ask(world: World): Promise<void> {
    const turn = (await this.#slot?.turn) ?? "send";
    if (turn !== "send") {
      this.outcome = turn;
      return;
    }
    await world.process();
    this.#slot?.answered();
    if (this.outcome === "waiting") this.outcome = "answered";
  }

  leaveIfLate(now: EpochMillis): void {
    if (this.outcome !== "waiting" || now - this.#since < PATIENCE_MILLIS) return;
    this.outcome = "left";
    this.#slot?.leave();
  }
}

/** Ten seconds of load, and one more client right after the last one of them has left. */
async function overload(times: number, options: { readonly queued: boolean }) {
  const world = new World();
  const clients: Client[] = [];
  const leave = () => {
    for (const client of clients) client.leaveIfLate(world.now);
  };
  let due = 0;
  await world.pass(10_000, () => {
    for (due += (CAPACITY * times * STEP_MILLIS) / 1_000; due >= 1; due -= 1) clients.push(new Client(world, options));
    leave();
  });
  const count = (outcome: Outcome) => clients.filter((client) => client.outcome === outcome).length;
  const goodput = count("answered") / 10;
  await world.pass(PATIENCE_MILLIS, leave);
  const next = new Client(world, options);
  await world.pass(PATIENCE_MILLIS, () => next.leaveIfLate(world.now));
  return { goodput, refused: count("overloaded"), next: next.outcome };
}

describe("a region of the local run", () => {
  test.each([1, 2, 4])(
    "at %s times its capacity answers nine tenths of what it can process, and recovers at once",
    async (times) => {
      const { goodput, refused, next } = await overload(times, { queued: true });
      expect(goodput).toBeGreaterThan(0.9 * CAPACITY);
      expect(refused > 0).toBe(times > 1);
      expect(next).toBe("answered");
    },
  );

  test("would work for clients that have left if it got every request at once", async () => {
    const { goodput, next } = await overload(4, { queued: false });
    expect(goodput).toBeLessThan(0.2 * CAPACITY);
    expect(next).not.toBe("answered");
  });

  test("answers a burst of any size completely, beside its usual clients", async () => {
    const world = new World();
    const clients = Array.from({ length: 20 * CAPACITY }, () => new Client(world, { queued: true }));
    await world.pass(50_000, () => {
      if (world.now % (2 * COST_MILLIS) === 0) clients.push(new Client(world, { queued: true }));
    });
    await world.pass(1_000);
    expect(new Set(clients.map(({ outcome }) => outcome))).toEqual(new Set(["answered"]));
  });

  test("refuses nobody because it stalls after a quiet time", async () => {
    const world = new World();
    // They wait for an origin.
    for (let sent = 0; sent < REGION_REQUESTS; sent += 1) world.queue.enter("/page");
    await world.pass(10_000);
    for (let work = 0; work < 800; work += COST_MILLIS) void world.process();
    await world.pass(2 * STEP_MILLIS);
    const first = new Client(world, { queued: true });
    await world.pass(REGION_QUEUE_MILLIS + 2 * STEP_MILLIS);
    const second = new Client(world, { queued: true });
    await world.pass(1_000);
    expect([first.outcome, second.outcome]).toEqual(["answered", "answered"]);
  });
});

describe("a crowd", () => {
  /** Requests for one cold page arrive at twice the process's capacity, and wait until the fill ends. */
  async function crowd(urlOf: (index: number) => string): Promise<Set<Outcome>> {
    const world = new World();
    const fill = Promise.withResolvers<void>();
    const outcomes: Outcome[] = [];
    const visit = async (index: number): Promise<void> => {
      outcomes[index] = "waiting";
      const slot = world.queue.enter(urlOf(index));
      outcomes[index] = await slot.turn;
      if (outcomes[index] !== "send") return;
      await world.process();
      await fill.promise;
      slot.answered();
      outcomes[index] = "answered";
    };
    const arrive = () => void (world.now % (COST_MILLIS / 2) === 0 && visit(outcomes.length));
    await world.pass(2_500, arrive);
    fill.resolve();
    await world.pass(5_000, arrive);
    await world.pass(15_000);
    return new Set(outcomes);
  }

  test("is no overload, although as many requests for different pages are", async () => {
    expect(await crowd(() => "/cold")).toEqual(new Set(["answered"]));
    expect(await crowd((index) => `/page-${index}`)).toContain("overloaded");
  });

  test("is recognized by its first requests, even if the door is too busy to send more", async () => {
    let now = epochMillis(0);
    let probes = 0;
    const probe = () => (probes++ === 0 ? Promise.resolve(true) : new Promise<boolean>(() => undefined));
    const queue = new RegionQueue(() => now, probe, noPause);
    const turns = new Set<Turn>();
    for (; now < 2 * REGION_OVERLOAD_MILLIS; now = epochMillis(now + 500)) {
      for (let count = 0; count < 1_000; count += 1) void queue.enter("/cold").turn.then((turn) => turns.add(turn));
      await new Promise(setImmediate);
    }
    expect(turns).toEqual(new Set(["send"]));
  });

  test("waits at the door once the region has enough of it, and holds up no other page", async () => {
    const queue = new RegionQueue(
      () => epochMillis(0),
      async () => true,
      noPause,
    );
    const sent: QueueSlot[] = [];
    const enter = (url: string): void => {
      const slot = queue.enter(url);
      void slot.turn.then(() => sent.push(slot));
    };
    for (let count = 0; count < 2 * CROWD_PARKED_REQUESTS; count += 1) enter("/cold");
    await new Promise(setImmediate);
    const before = sent.length;
    expect(before).toBeLessThanOrEqual(CROWD_PARKED_REQUESTS + 2 * REGION_REQUESTS);
    expect(await queue.enter("/other").turn).toBe("send");
    for (const slot of sent.slice(0, 1_000)) slot.answered();
    for (const slot of sent.slice(1_000, 2_000)) slot.leave();
    await new Promise(setImmediate);
    expect(sent.length - before).toBeGreaterThan(2_000 - 2 * REGION_REQUESTS);
  });
});

describe("a slot at the region", () => {
  /** A queue whose region answers only probes, and these when told to. */
  function fill(requests: number) {
    const probes: ((isAlive: boolean) => void)[] = [];
    const pauses: (() => void)[] = [];
    const queue = new RegionQueue(
      () => epochMillis(0),
      () => new Promise((resolve) => probes.push(resolve)),
      () => new Promise((resolve) => pauses.push(resolve)),
    );
    const turns: Turn[] = [];
    const slots = Array.from({ length: requests }, () => {
      const slot = queue.enter("/page");
      void slot.turn.then((turn) => turns.push(turn));
      return slot;
    });
    const probed = async (isAlive: boolean) => {
      probes.shift()?.(isAlive);
      await new Promise(setImmediate);
    };
    const paused = async () => {
      pauses.shift()?.();
      await new Promise(setImmediate);
    };
    return { slots, turns, probes, probed, paused };
  }

  /** A queue after a probe during which one request was answered. `answer` answers the newest one at the region. */
  async function moving() {
    const filled = fill(10 * REGION_REQUESTS);
    const answer = async () => {
      await new Promise(setImmediate);
      filled.slots[filled.turns.length - 1]?.answered();
    };
    await answer();
    await filled.probed(true);
    return { ...filled, answer };
  }

  test("is not probed for while answers free slots, but after one pause without an answer", async () => {
    const { probes, paused, answer } = await moving();
    await answer();
    await paused();
    expect(probes).toHaveLength(0);
    await paused();
    expect(probes).toHaveLength(1);
  });

  test("is probed for in the end, even if answers keep freeing another one", async () => {
    const { probes, paused, answer } = await moving();
    for (let count = 0; count < PROBE_PAUSES; count += 1) {
      expect(probes).toHaveLength(0);
      await answer();
      await paused();
    }
    expect(probes).toHaveLength(1);
  });

  test("is free again once the process has done what it could, however long the origin takes", async () => {
    const { turns, probed } = fill(3 * REGION_REQUESTS);
    await probed(true);
    expect(turns).toHaveLength(2 * REGION_REQUESTS);
    await probed(true);
    expect(turns).toHaveLength(3 * REGION_REQUESTS);
  });

  test("is not free because its client has left", async () => {
    const { slots, turns, probed } = fill(REGION_REQUESTS + 1);
    for (const slot of slots.slice(0, REGION_REQUESTS)) slot.leave();
    await new Promise(setImmediate);
    expect(turns).toHaveLength(REGION_REQUESTS);
    await probed(true);
    expect(turns).toHaveLength(REGION_REQUESTS + 1);
  });

  test("is not waited for if the process does not answer", async () => {
    const { turns, probed } = fill(REGION_REQUESTS + 1);
    await probed(false);
    expect(turns.at(-1)).toBe("silent");
  });
});
