// Four bugs that users of other caches have reported in public, as tests of two tiers of production code: a shard in
// Western Europe, its shield in North America, and an origin that the test controls.
// - A soft purge has no effect, because a shield refreshes in the background and its stale response is stored below as
//   fresh.
// - A purge must be sent twice, because the edge applies it first and then refetches the old page from its shield.
// - A 304 that confirms the date of a purged page revives the page.
// - A page that is being fetched during a purge is stored afterwards, and served for a day.

import { expect, test } from "vitest";
import type { ConfigInput } from "../../../config/schema/schema.ts";
import { ShieldClient } from "../../../edge/shard/upstream/shield-client.ts";
import type { ShardReply, UpstreamRequest } from "../../../edge/tier/tier.ts";
import { type PendingRequest, ShardWorld, statusOf, streamed, textOf } from "../../fixtures/shard-world.ts";

const CONFIG: ConfigInput = {
  origins: { shop: { url: "http://origin.test", shield: "enam" } },
  regions: { weur: {}, enam: {} },
  routes: [{ name: "pages", origin: "shop" }],
};
const TAG = { kind: "tag", tag: "news" } as const;
const FRESH = { "cache-control": "max-age=86400", "cache-tag": "news" };

/** A shard and its shield. Each has its own hub, which learns only the purges that the test sends to it. */
class TwoTiers {
  readonly shard = new ShardWorld(CONFIG);
  readonly shield = new ShardWorld(CONFIG);

  constructor() {
    const { shard, shield } = this;
    const shieldClient = new ShieldClient({
      config: shard.config,
      region: "weur",
      now: () => shard.now,
      deltaSince: (vector) => shard.purgeState.purges.deltaSince(vector),
      isAlive: async () => true,
      request: (_to, request) => this.#fetchFromShield(request),
      apply: async (_to, delta) => (shield.purgeState.apply(delta) === "whole" ? "applied" : "failed"),
      origin: () => Promise.reject(new Error("only the shield asks the origin")),
    });
    shard.upstream = (request) => shieldClient.fetch(request);
  }

  /** A purge accepted by the shard's hub and applied by the shard. The shield's hub does not know it. */
  purgeAtShard(...[scope, severity]: Parameters<ShardWorld["purge"]>): void {
    this.shard.purge(scope, severity);
    this.shard.push();
  }

  /** The shield's hub learns all purges, and so does the shield. */
  tellShield(): void {
    const { shard, shield } = this;
    shield.hub.merge(shard.hub.deltaSince(shield.hub.vector), shield.now);
    shield.push();
  }

  /** The only origin request since the last call. */
  async origin(): Promise<PendingRequest> {
    await this.settle();
    return this.shield.only();
  }

  async settle(): Promise<void> {
    for (let round = 0; round < 3; round += 1) {
      await this.shard.settle();
      await this.shield.settle();
    }
  }

  async pass(duration: number): Promise<void> {
    await this.shard.pass(duration);
    await this.shield.pass(duration);
    await this.settle();
  }

  /** Stores a page in both tiers. */
  async store(headers: Record<string, string>, body: string): Promise<void> {
    const first = this.shard.send("/a");
    (await this.origin()).respond(200, headers, body);
    expect(await textOf(await first)).toBe(body);
    await this.settle();
  }

  /** The body that a client gets from the store. Fails the test if the origin gets a request. */
  async read(): Promise<string> {
    const response = await this.shard.send("/a");
    expect(this.shield.requests).toHaveLength(0);
    return textOf(response);
  }

  async #fetchFromShield(request: UpstreamRequest): Promise<ShardReply> {
    const requestAt = this.shard.now;
    const response = await this.shield.shard.handle(request);
    if (!("status" in response)) return { kind: "behind", vector: response.vector };
    const arrival = { requestAt, responseAt: this.shard.now, body: streamed(response.body), timings: {} };
    return { kind: "response", response: { kind: "response", ...response, ...arrival } };
  }
}

test("stale from a shield stored as fresh: a soft purge is a no-op for as long as the page may be stored", async () => {
  const tiers = new TwoTiers();
  await tiers.store({ ...FRESH, "cache-control": "max-age=86400, stale-while-revalidate=86400", etag: '"1"' }, "old");
  tiers.purgeAtShard(TAG, "soft");
  tiers.tellShield();
  const stale = await tiers.shard.send("/a");
  expect(statusOf(stale)).toContain("detail=refreshing");
  expect(await textOf(stale)).toBe("old");
  // The refresh reaches the origin. The shield also has the old page, but does not respond with it.
  (await tiers.origin()).respond(200, { ...FRESH, etag: '"2"' }, "new");
  await tiers.settle();
  expect(await tiers.read()).toBe("new");
});

test("purge reaching the edge before the shield: the edge fills itself with the old page, and needs a second purge", async () => {
  const tiers = new TwoTiers();
  await tiers.store(FRESH, "old");
  tiers.purgeAtShard(TAG);
  const again = tiers.shard.send("/a");
  (await tiers.origin()).respond(200, FRESH, "new");
  expect(await textOf(await again)).toBe("new");
  await tiers.settle();
  // The purge reaches the shield, which has already applied it: nothing is fetched again.
  tiers.tellShield();
  await tiers.pass(1_000);
  expect(await tiers.read()).toBe("new");
});

test("304 merging with a purged body: a date that two versions share brings the old page back", async () => {
  const tiers = new TwoTiers();
  const dated = { "cache-tag": "news", "last-modified": "Wed, 31 Dec 2025 00:00:00 GMT" };
  await tiers.store({ ...dated, "cache-control": "max-age=1" }, "old");
  await tiers.pass(1_500);
  const again = tiers.shard.send("/a");
  const question = await tiers.origin();
  expect(question.request.headers.has("if-modified-since")).toBe(true);
  tiers.purgeAtShard(TAG);
  tiers.tellShield();
  question.respond(304, dated);
  // The first fetch has the vector from the beginning of the request. The purge then causes a second one.
  await respondToAll(tiers, "new", { ...dated, "cache-control": "max-age=86400" });
  expect(await textOf(await again)).toBe("new");
  expect(await tiers.read()).toBe("new");
});

test("late fill after purge: a page fetched during a purge is stored afterwards and never checked again", async () => {
  const tiers = new TwoTiers();
  const waiting = tiers.shard.send("/a");
  const late = await tiers.origin();
  tiers.purgeAtShard(TAG);
  tiers.tellShield();
  late.respond(200, FRESH, "old");
  await respondToAll(tiers, "new", FRESH);
  expect(await textOf(await waiting)).toBe("new");
  expect(await tiers.read()).toBe("new");
});

test("three hundred unrelated purges during three hundred cold requests for one object make one origin request", async () => {
  const tiers = new TwoTiers();
  const all = [];
  for (let count = 0; count < 300; count += 1) {
    all.push(tiers.shard.send("/a"));
    await tiers.shard.settle();
    const scopes = [
      { kind: "tag", tag: `other-${count}` },
      { kind: "url", url: `http://site.test/other/${count}` },
    ] as const;
    tiers.purgeAtShard(scopes[count % 2] as (typeof scopes)[number]);
    if (count % 3 === 0) tiers.tellShield();
  }
  (await tiers.origin()).respond(200, FRESH, "once");
  for (const response of await Promise.all(all)) expect(await textOf(response)).toBe("once");
  expect(tiers.shield.requests).toHaveLength(0);
});

/** Responds to all origin requests until there are no more. At least one is expected. */
async function respondToAll(tiers: TwoTiers, body: string, headers: Record<string, string>): Promise<void> {
  await tiers.settle();
  expect(tiers.shield.requests).not.toHaveLength(0);
  for (let round = 0; round < 4 && tiers.shield.requests.length > 0; round += 1) {
    for (const call of tiers.shield.requests.splice(0)) call.respond(200, headers, body);
    await tiers.settle();
  }
}
