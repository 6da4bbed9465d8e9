// How one hub exchanges events with others: what it sends to which hub, when an event counts as stored there, and what
// happens on failures.

import { describe, expect, test } from "vitest";
import type { RegionId } from "../../../../config/runtime/geo/regions.ts";
import { type EpochMillis, epochMillis } from "../../../../config/runtime/units.ts";
import { Ledger } from "../../../../control-plane/hub/log/ledger.ts";
import { Peers } from "../../../../control-plane/hub/peers/peers.ts";
import type { HubPorts } from "../../../../control-plane/hub/ports.ts";
import { regionSet } from "../../../../control-plane/membership/majority.ts";
import type { JoinEvent, PurgeEvent } from "../../../../control-plane/purge/event.ts";
import type { Dot, Vector } from "../../../../control-plane/purge/vector.ts";
import type { ExchangeRequest, ExchangeResponse } from "../../../../control-plane/purge/wire.ts";
import { newPurge } from "../../purge/purge-event.ts";
import { MemoryLog } from "../memory-log.ts";

const REGIONS: readonly RegionId[] = ["weur", "enam", "apac"];
const SET = regionSet(REGIONS);

/** The hub of `weur`. The test responds to its messages to other hubs. */
class World {
  readonly log = new MemoryLog();
  readonly sent: { readonly region: RegionId; readonly request: ExchangeRequest }[] = [];
  readonly received: string[] = [];
  respond: (region: RegionId, request: ExchangeRequest) => ExchangeResponse | undefined = () => undefined;
  now: EpochMillis = epochMillis(1_000_000);
  alarmAt: EpochMillis | undefined;
  #draws = 0;
  readonly ledger: Ledger;
  readonly peers: Peers;

  constructor() {
    const now = () => this.now;
    this.ledger = new Ledger({ log: this.log, now, random: () => this.#random() }, "weur");
    const ports: HubPorts = {
      log: this.log,
      memory: {},
      peers: {
        exchange: async (region, request) => {
          this.sent.push({ region, request });
          const response = this.respond(region, request);
          if (response === undefined) throw new Error("unreachable");
          return response;
        },
        await: () => Promise.reject(new Error("not asked here")),
      },
      shards: { apply: () => Promise.reject(new Error("none")), dryRun: () => Promise.reject(new Error("none")) },
      now,
      random: () => this.#random(),
      timer: () => ({ done: new Promise<void>(() => undefined), cancel: () => undefined }),
      setAlarm: (at) => {
        this.alarmAt = at;
      },
      note: () => undefined,
      sha256: async (text) => text,
    };
    this.peers = new Peers(
      { region: "weur", regions: REGIONS, shards: 1 },
      ports,
      this.ledger,
      {
        received: (events) => void this.received.push(...events.map(({ kind }) => kind)),
        emptied: () => undefined,
        restarted: () => undefined,
        changed: () => undefined,
      },
      { isInUse: false, inherit: () => undefined },
    );
  }

  /** A different number each time, because incarnations are created from it. */
  #random(): number {
    this.#draws += 1;
    return (this.#draws * 0.37) % 1;
  }

  purge(): PurgeEvent {
    return this.ledger.append<PurgeEvent>(newPurge([{ kind: "everything" }], "t"));
  }

  /** A message from `region`'s hub: its state, and the events that it sends along. */
  says(region: RegionId, hub: string, vector: Vector, events: ExchangeRequest["events"] = []): ExchangeResponse {
    return this.peers.receive({ v: 1, from: hub, region, regions: SET, vector, events });
  }

  joinEvent(region: RegionId, hub: string, replaces: readonly string[] = []): JoinEvent {
    return { v: 1, kind: "join", dot: { hub, counter: 1 }, at: this.now, region, replaces };
  }
}

/** The response of a hub that stores every event, and has none of its own. */
const acceptAll: World["respond"] = (region, request) => ({
  v: 1,
  hub: `${region}.one`,
  region,
  regions: SET,
  vector: request.vector,
  events: [],
  more: false,
});

const vectorOf = ({ hub, counter }: Dot): Vector => ({ [hub]: counter });
const settle = async (): Promise<void> => {
  for (let turn = 0; turn < 20; turn += 1) await Promise.resolve();
};

describe("an event", () => {
  test("is durable only once another region's hub reports that it has it", () => {
    const world = new World();
    const { dot } = world.purge();
    expect(world.peers.isDurable(dot)).toBe(false);
    world.says("enam", "enam.one", vectorOf(dot));
    expect(world.peers.isDurable(dot)).toBe(true);
    expect(world.peers.holds("enam", dot)).toBe(true);
    expect(world.peers.holds("apac", dot)).toBe(false);
  });

  test("does not count as stored at a replaced incarnation, whose log is lost", () => {
    const world = new World();
    const { dot } = world.purge();
    world.says("enam", "enam.one", { "enam.one": 1 }, [world.joinEvent("enam", "enam.one")]);
    world.says("enam", "enam.one", { ...vectorOf(dot), "enam.one": 1 });
    expect(world.peers.holds("enam", dot)).toBe(true);
    // Another hub reports the new incarnation first.
    const join = world.joinEvent("enam", "enam.two", ["enam.one"]);
    world.says("apac", "apac.one", { "apac.one": 0, "enam.two": 1 }, [join]);
    expect(world.ledger.replaced.has("enam.one")).toBe(true);
    expect(world.peers.holds("enam", dot)).toBe(false);
    expect(world.peers.isDurable(dot)).toBe(false);
  });
});

describe("a push", () => {
  test("sends each other hub the new event, and sends it once", async () => {
    const world = new World();
    world.respond = acceptAll;
    world.purge();
    world.peers.push();
    await settle();
    // The hub joins with the first responses, and sends that as well.
    const withPurge = world.sent.filter(({ request }) => request.events.some(({ kind }) => kind === "purge"));
    expect(withPurge.map(({ region }) => region).sort()).toEqual(["apac", "enam"]);
    world.sent.length = 0;
    world.peers.push();
    await settle();
    expect(world.sent).toEqual([]);
  });

  test("that fails is repaired by the alarm, which sends the event again", async () => {
    const world = new World();
    const { dot } = world.purge();
    world.peers.push();
    await settle();
    expect(world.peers.isSilent("enam")).toBe(true);
    expect(world.alarmAt).toBeGreaterThan(world.now);
    world.now = epochMillis(world.alarmAt ?? 0);
    world.respond = acceptAll;
    await world.peers.alarm(1);
    expect(world.peers.holds("enam", dot) && world.peers.holds("apac", dot)).toBe(true);
    expect(world.peers.isSilent("enam")).toBe(false);
  });
});

describe("a message from another hub", () => {
  test("gets a response with what the sender lacks, and its events are logged before", () => {
    const world = new World();
    const { dot } = world.purge();
    const event = {
      v: 1,
      kind: "drain",
      dot: { hub: "enam.one", counter: 1 },
      at: world.now,
      region: "oc",
      by: "t",
    } as const;
    const response = world.says("enam", "enam.one", { "enam.one": 1 }, [event]);
    expect(world.received).toEqual(["drain"]);
    expect(world.ledger.vector["enam.one"]).toBe(1);
    expect(response.events.map((sent) => sent.dot)).toContainEqual(dot);
  });

  test("with more of this hub's events than its own log reveals an old copy: the hub begins a new log", () => {
    const world = new World();
    const { hub } = world.ledger;
    world.purge();
    world.says("enam", "enam.one", { [hub]: 99 });
    expect(world.ledger.hub).not.toBe(hub);
  });
});
