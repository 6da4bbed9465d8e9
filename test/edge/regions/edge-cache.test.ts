// Copies at a busy edge, in front of a shard of production code and with a controlled clock. The simulator checks that
// no purge is complete while an edge still uses an older copy. This file is about changes by unsafe methods, and what
// copies are good for.

import { describe, expect, test } from "vitest";
import { LIMITS } from "../../../config/limits.ts";
import { epochMillis, KiB, millis } from "../../../config/runtime/units.ts";
import type { ConfigInput } from "../../../config/schema/schema.ts";
import { formatDot } from "../../../control-plane/purge/vector.ts";
import { sourceOf } from "../../../edge/body/body-parts.ts";
import type { Body } from "../../../edge/body/source.ts";
import { Fields } from "../../../edge/http/fields.ts";
import { EDGE_LIMITS, SHARD_LIMITS } from "../../../edge/limits.ts";
import { RegionAsker, type RegionsReply } from "../../../edge/regions/ask-regions.ts";
import { admit } from "../../../edge/request/admit.ts";
import { EdgeLeases, waitForEdges } from "../../../edge/shard/purges/edge-leases.ts";
import type { TierRequest } from "../../../edge/tier/tier.ts";
import type { EdgeLeaseRequest, EdgeLeaseResponse } from "../../../edge/tier/wire.ts";
import { ShardWorld, textOf } from "../../fixtures/shard-world.ts";

const CHANGE = { urls: ["http://site.test/page"], site: "http://site.test/", groups: [] };
const FRESH = { "cache-control": "max-age=600" };

/** An edge, and one shard that answers for all of its region. */
class EdgeWorld extends ShardWorld {
  /** Requests of clients that reached the shard, and requests for the edge's lease. */
  came = 0;
  leaseRequests = 0;
  /** The shards to which the edge sent them. */
  readonly lessors = new Set<number>();
  /** Bodies are truncated. */
  breaksOff = false;
  /** The shard cannot be reached. */
  isLost = false;
  /** The edge's version of the configuration. */
  version = "0";
  /** Responses wait for this on their way to the edge. */
  slow: Promise<void> | undefined;
  readonly #asker: RegionAsker;
  #visits = 0;

  /** `busyRequests`: from how many requests a second on the edge has copies. */
  constructor(route: Partial<NonNullable<ConfigInput["routes"]>[number]> = {}, busyRequests = 1) {
    super({
      origins: { shop: { url: "http://origin.test" } },
      regions: { weur: { shards: 4 } },
      routes: [{ name: "pages", origin: "shop", ...route }],
    });
    this.#asker = new RegionAsker(() => this.now, { busyRequests });
  }

  /** A client's request; returns the tier that answered, the status and the body. */
  async visit(fields: Record<string, string> = {}, method = "GET"): Promise<string> {
    const served = await this.#reply(fields, method);
    await this.settle();
    if (served.kind === "refused") return `refused: ${served.code}`;
    const { answer } = served;
    const text = answer.facts === undefined ? "" : await textOf({ ...answer, facts: answer.facts });
    return `${answer.facts?.answered.by} ${answer.status} ${text}`.trim();
  }

  #reply(fields: Record<string, string> = {}, method = "GET"): Promise<RegionsReply> {
    const config = { ...this.config, handledUnder: { region: "weur", version: this.version } } as const;
    const asked = Fields.from(Object.entries(fields));
    const where = { cf: undefined, assertedAddress: undefined, local: true, countryOf: () => undefined } as const;
    const url = "http://site.test/page";
    const admitted = admit({ method, url, fields: asked, region: "weur", config, ...where });
    if (admitted.kind === "refused") throw new Error(admitted.detail);
    this.#visits += 1;
    const requestId = `${this.#visits}`.padStart(32, "0");
    const serving = { admitted, method, fields: asked, requestId, arrivedAt: this.now };
    return this.#asker.ask(serving, {
      request: (_to, request) => this.#carry(request),
      isAlive: async () => true,
      leases: { request: (to, request) => this.#lease(to.shard, request), waitUntil: () => undefined },
    });
  }

  /** A request that the origin answers with a new version. */
  async fetched(body = "new", fields: Record<string, string> = {}): Promise<string> {
    const visit = this.visit();
    (await this.only()).answer(200, { ...FRESH, ...fields }, body);
    return visit;
  }

  /** Stores the page in the shard, and visits until the edge has a lease and a copy. */
  async copied(fields: Record<string, string> = {}, body = "old"): Promise<void> {
    await this.fetched(body, fields);
    await this.pass(EDGE_LIMITS.changeSettlesMillis);
    for (let count = 0; count < 3; count += 1) await this.visit();
  }

  async #lease(shard: number, request: EdgeLeaseRequest): Promise<EdgeLeaseResponse | undefined> {
    this.leaseRequests += 1;
    this.lessors.add(shard);
    return this.isLost ? undefined : this.shard.leaseEdge(request);
  }

  async #carry(request: TierRequest) {
    if (this.isLost) return { kind: "lost" } as const;
    this.came += 1;
    const requestAt = this.now;
    const answer = await this.shard.handle(request);
    if (!("status" in answer)) throw new Error("the shard is behind");
    await this.slow;
    const { timings } = answer.facts;
    const common = { kind: "answer", requestAt, responseAt: this.now, timings } as const;
    return { kind: "answer", answer: { ...answer, ...common, body: this.#streamed(answer.body) } } as const;
  }

  #streamed(body: Body): Body {
    if (body.kind !== "bytes") return body;
    const { bytes } = body;
    const given: Body = { kind: "bytes", bytes: this.breaksOff ? bytes.subarray(1) : bytes };
    return { kind: "stream", length: bytes.byteLength, open: () => sourceOf(given) };
  }
}

describe("an object that a busy edge requests repeatedly", () => {
  test("is answered by the edge, which requests its lease each half second, and nothing else", async () => {
    const world = new EdgeWorld();
    await world.copied();
    [world.came, world.leaseRequests] = [0, 0];
    for (let count = 0; count < 200; count += 1) {
      await world.pass(10);
      expect(await world.visit()).toBe("edge 200 old");
    }
    expect([world.came, world.leaseRequests]).toEqual([0, 4]);
  });

  test.each([
    ["the route forbids copies", { edgeCache: "never" } as const],
    ["the route has residency, since an edge may be anywhere", { residency: ["weur" as const] }],
  ])("is always answered by the shard, and costs no lease, if %s", async (_why, route) => {
    const world = new EdgeWorld(route);
    await world.copied();
    expect(await world.visit()).toBe("shard 200 old");
    expect(world.leaseRequests).toBe(0);
  });

  test("is answered by the shard after a change of the configuration's version, which may have other rules", async () => {
    const world = new EdgeWorld();
    await world.copied();
    expect(await world.visit()).toBe("edge 200 old");
    world.version = "weur.aaaa.1";
    expect(await world.visit()).toBe("shard 200 old");
  });

  test("is answered by the shard at an edge that is not busy, which requests no leases", async () => {
    const world = new EdgeWorld({}, 3);
    await world.fetched("old");
    for (let count = 0; count < 20; count += 1) {
      await world.pass(600);
      expect(await world.visit()).toBe("shard 200 old");
    }
    expect(world.leaseRequests).toBe(0);
  });

  test.each<[string, Record<string, string>, string, string]>([
    ["a part of it", { range: "bytes=1-2" }, "GET", "edge 206 ld"],
    ["its head", {}, "HEAD", "edge 200"],
    ["whether it has changed", { "if-none-match": '"1"' }, "GET", "edge 304"],
  ])("may be asked for %s", async (_what, fields, method, expected) => {
    const world = new EdgeWorld();
    await world.copied({ etag: '"1"' });
    expect(await world.visit(fields, method)).toBe(expected);
  });

  test("is answered in the requested variant, or by the shard", async () => {
    const world = new EdgeWorld();
    await world.copied({ vary: "accept-language" });
    expect(await world.visit()).toBe("edge 200 old");
    const german = world.visit({ "accept-language": "de" });
    (await world.only()).answer(200, { ...FRESH, vary: "accept-language" }, "neu");
    expect(await german).toBe("origin 200 neu");
  });
});

describe("a copy", () => {
  test("is used while the region is lost, until the lease expires", async () => {
    const world = new EdgeWorld();
    await world.copied();
    await world.pass(500);
    await world.visit();
    world.isLost = true;
    await world.pass(SHARD_LIMITS.sentValidMillis - 1);
    expect(await world.visit()).toBe("edge 200 old");
    await world.pass(1);
    expect(await world.visit()).toBe("refused: regions-lost");
  });

  test("has its lease renewed by the same shard, until that one grants none", async () => {
    const world = new EdgeWorld();
    await world.copied();
    const renewals = async (): Promise<number> => {
      for (let count = 0; count < 10; count += 1) {
        await world.pass(500);
        await world.visit();
      }
      return world.lessors.size;
    };
    expect(await renewals()).toBe(1);
    world.isLost = true;
    expect(await renewals()).toBe(4);
  });

  test("is not used by a clock that was set back to before the lease", async () => {
    const world = new EdgeWorld();
    await world.copied();
    world.isLost = true;
    world.now = epochMillis(world.now - 10_000);
    expect(await world.visit()).toBe("refused: regions-lost");
  });

  test("does not answer a client again that has reloaded the page and got a newer one", async () => {
    const world = new EdgeWorld();
    await world.copied();
    const reload = world.visit({ "cache-control": "no-cache" });
    (await world.only()).answer(200, FRESH, "new");
    expect(await reload).toBe("origin 200 new");
    expect(await world.visit()).toBe("shard 200 new");
  });

  test("is invalidated by a purge with the next renewal, for which the shard's acknowledgement waits", async () => {
    const world = new EdgeWorld();
    await world.copied({ "cache-tag": "shoes" });
    world.purge({ kind: "tag", tag: "shoes" });
    world.push();
    expect(world.knowledge.appliesIn).toBe(SHARD_LIMITS.sentValidMillis);
    await world.pass(500);
    expect(await world.visit()).toBe("edge 200 old");
    expect(await world.fetched()).toBe("origin 200 new");
  });

  test("does not answer a client that demands a purge which the edge does not know", async () => {
    const world = new EdgeWorld();
    await world.copied();
    const [[hub, counter] = ["", 0]] = Object.entries(world.purge({ kind: "everything" }));
    const demanding = world.visit({ "meridian-min-purge": formatDot({ hub, counter }) });
    (await world.only()).answer(200, FRESH, "new");
    expect(await demanding).toBe("origin 200 new");
  });

  test("is renewed after a minute by one request a second, while others still get it", async () => {
    const world = new EdgeWorld();
    await world.copied();
    const renewed: number[] = [];
    for (let time = 0; time < 1.5 * EDGE_LIMITS.copyRenewedMillis; time += 250) {
      await world.pass(250);
      if ((await world.visit()) === "shard 200 old") renewed.push(time);
    }
    expect(renewed).toEqual([EDGE_LIMITS.copyRenewedMillis - 250]);
  });

  test("is not made of a body that failed, and the client does not get one either", async () => {
    const world = new EdgeWorld();
    await world.fetched("old");
    await world.pass(EDGE_LIMITS.changeSettlesMillis);
    await world.visit();
    world.breaksOff = true;
    expect(await world.visit()).toBe("refused: region-broke-off");
    world.breaksOff = false;
    expect(await world.visit()).toBe("shard 200 old");
  });

  test("is not made of a body larger than an edge reads whole", async () => {
    const world = new EdgeWorld();
    await world.copied({}, "x".repeat(EDGE_LIMITS.copyBytes + 1));
    expect(await world.visit()).toMatch(/^shard 200 x/);
  });

  test("is not made if the shard has no lease", async () => {
    const world = new EdgeWorld();
    await world.fetched("old");
    world.leases = false;
    await world.pass(LIMITS.leaseMillis + EDGE_LIMITS.changeSettlesMillis);
    for (let count = 0; count < 5; count += 1) expect(await world.visit()).toBe("shard 200 old");
  });
});

describe("a change by an unsafe method", () => {
  test("through the same edge deletes its copies at once", async () => {
    const world = new EdgeWorld();
    await world.copied();
    const changing = world.visit({}, "POST");
    (await world.only()).answer(204, {});
    await changing;
    expect(await world.fetched()).toBe("origin 200 new");
  });

  test("elsewhere waits until no edge can use a copy, if there may be copies", async () => {
    const world = new EdgeWorld();
    await world.copied();
    const edges = world.shard.forget(CHANGE);
    expect(edges).toEqual({ copied: true, leasedFor: SHARD_LIMITS.sentValidMillis });
    expect(waitForEdges([{ copied: false, leasedFor: millis(700) }, edges])).toBe(SHARD_LIMITS.sentValidMillis);
    await world.pass(edges.leasedFor);
    expect(await world.fetched()).toBe("origin 200 new");
  });

  test("need not wait again within a minute, because its resource is not copied meanwhile", async () => {
    const world = new EdgeWorld();
    await world.copied();
    world.shard.forget(CHANGE);
    await world.pass(SHARD_LIMITS.sentValidMillis);
    await world.fetched();
    await world.pass(SHARD_LIMITS.copiedSeconds * 1_000 - 40_000);
    for (let count = 0; count < 4; count += 1) expect(await world.visit()).toBe("shard 200 new");
  });

  test("of a resource without copies does not wait", async () => {
    const world = new EdgeWorld();
    await world.copied();
    expect(waitForEdges([world.shard.forget({ ...CHANGE, urls: ["http://site.test/other"] })])).toBe(0);
  });

  test("by a group deletes the copies of its members", async () => {
    const world = new EdgeWorld();
    await world.copied({ "cache-groups": '"shoes"' });
    expect(world.shard.forget({ ...CHANGE, urls: [], groups: ["shoes"] }).copied).toBe(true);
    await world.pass(SHARD_LIMITS.sentValidMillis);
    expect(await world.fetched()).toBe("origin 200 new");
  });

  test.each([
    ["arrives after it", 0],
    ["arrives so late that the edge has forgotten the change", EDGE_LIMITS.changeSettlesMillis],
  ])("is not undone by a response that was sent before it and %s", async (_when, delay) => {
    const world = new EdgeWorld();
    await world.fetched("old");
    await world.pass(EDGE_LIMITS.changeSettlesMillis);
    await world.visit();
    const { promise, resolve } = Promise.withResolvers<void>();
    world.slow = promise;
    const late = world.visit();
    await world.settle();
    world.slow = undefined;
    world.shard.forget(CHANGE);
    await world.pass(500);
    // This request renews the edge's lease, which brings the change.
    expect(await world.fetched()).toBe("origin 200 new");
    await world.pass(delay);
    await world.visit();
    resolve();
    expect(await late).toBe(delay === 0 ? "shard 200 old" : "shard 200 new");
    expect(await world.visit()).toBe("shard 200 new");
  });

  test("that an edge can no longer learn of deletes all its copies", () => {
    const edges = new EdgeLeases("one");
    const { knowledge, now } = new EdgeWorld();
    const at = { arrivedAt: now, now };
    const asks = { v: 1, vector: {}, changes: edges.grant({ v: 1 }, knowledge, at).changes } as const;
    edges.change(CHANGE, now);
    expect(edges.grant(asks, knowledge, at).changed).toEqual([CHANGE]);
    expect(new EdgeLeases("another").grant(asks, knowledge, at).changed).toBeUndefined();
    for (let count = 0; count < SHARD_LIMITS.edgeChanges; count += 1) edges.change(CHANGE, now);
    expect(edges.grant(asks, knowledge, at).changed).toBeUndefined();
  });

  test("wait for edges while copies may exist that a shard permitted in another isolate", () => {
    const { now } = new EdgeWorld();
    const edges = new EdgeLeases("one");
    expect(edges.change(CHANGE, now).copied).toBe(false);
    edges.assumeCopies(now);
    const isCopiedAfter = (seconds: number) => edges.change(CHANGE, epochMillis(now + seconds * 1_000)).copied;
    expect(isCopiedAfter(SHARD_LIMITS.copiedSeconds)).toBe(true);
    expect(isCopiedAfter(SHARD_LIMITS.copiedSeconds + 1)).toBe(false);
  });

  test("are forgotten sooner if their URLs are long, because a client chooses that", () => {
    const edges = new EdgeLeases("one");
    const { knowledge, now } = new EdgeWorld();
    const at = { arrivedAt: now, now };
    const asks = { v: 1, vector: {}, changes: edges.grant({ v: 1 }, knowledge, at).changes } as const;
    const long = { ...CHANGE, urls: [`${CHANGE.urls[0]}?${"a".repeat(8 * KiB)}`] };
    edges.change(long, now);
    expect(edges.grant(asks, knowledge, at).changed).toEqual([long]);
    for (let sent = 0; sent < SHARD_LIMITS.edgeChangesCharacters; sent += 8 * KiB) edges.change(long, now);
    expect(edges.grant(asks, knowledge, at).changed).toBeUndefined();
  });
});
