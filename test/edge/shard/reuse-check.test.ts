// Whether a stored or fetched response may serve a request now: purges, variants, leases.

import { describe, expect, test } from "vitest";
import { LIMITS } from "../../../config/limits.ts";
import type { Scope, Severity } from "../../../control-plane/purge/event.ts";
import { purgeTarget } from "../../../control-plane/purge/purge-target.ts";
import { HeadersList } from "../../../edge/http/headers-list.ts";
import { SHARD_LIMITS } from "../../../edge/limits.ts";
import type { FetchResult } from "../../../edge/shard/fetch/flight.ts";
import { type ShardRequest, shardRequestOf } from "../../../edge/shard/request/shard-request.ts";
import { ReuseCheck } from "../../../edge/shard/reuse-check.ts";
import { Predictor } from "../../../edge/sharing/predictor.ts";
import type { Entry } from "../../../edge/store/entry.ts";
import type { UpstreamResponse } from "../../../edge/tier/tier.ts";
import { ShardWorld } from "../../fixtures/shard-world.ts";
import { storedWith } from "../http/exchange.ts";
import { contextWith } from "../tier/messages.ts";

const SHARD = "shard:weur:0";
const URL_A = "http://site.test/a";

/** A request without a lease, on a route that then revalidates. */
const cutOffOn = (route: ShardRequest["route"]) =>
  ({ leaseState: { kind: "cut-off", since: undefined }, route: { ...route, whenCutOff: "revalidate" } }) as const;

function begin() {
  const world = new ShardWorld();
  const { config, entries, purgeState } = world;
  const reuseCheck = new ReuseCheck({
    predictor: new Predictor(),
    store: world.store,
    purgeState,
    now: () => world.now,
  });
  const requestFor = (headers: Record<string, string> = {}, over: Partial<ShardRequest> = {}): ShardRequest => {
    const context = contextWith({ url: URL_A });
    const request = { method: "GET", headers: HeadersList.from(Object.entries(headers)), context };
    const route = config.routes.find(({ name }) => name === "pages") ?? expect.unreachable();
    const leaseState = { kind: "leased" } as const;
    return { ...shardRequestOf(config, { request, route, leaseState, arrivedAt: world.now }), ...over };
  };
  const entry = (): Entry => ({
    kind: "entry",
    response: storedWith({}, { bornAt: world.now }),
    body: new Uint8Array(1),
    seen: purgeState.vector,
    target: purgeTarget(URL_A, ["news"]),
    storedAt: world.now,
    checkedVersion: -1,
    uses: 0,
  });
  const store = (item: Entry): void => {
    entries.put({ shard: SHARD, key: requestFor().key, url: URL_A, vary: [], variant: "" }, item);
  };
  const purge = (scope: Scope, severity: Severity = "hard"): void => {
    world.purge(scope, severity);
    world.push();
  };
  const storedResult = (over: Partial<FetchResult & { kind: "stored" }> = {}): FetchResult & { kind: "stored" } => ({
    kind: "stored",
    entry: entry(),
    vary: [],
    variant: "",
    settling: false,
    buffer: undefined,
    response: { kind: "response", status: 200, requestAt: world.now, responseAt: world.now } as UpstreamResponse,
    ...over,
  });
  return { world, reuseCheck, requestFor, entry, store, purge, storedResult };
}

describe("a lookup in the store", () => {
  test("finds nothing, a fresh response, or one of another variant", () => {
    const { world, reuseCheck, requestFor, entry, store } = begin();
    expect(reuseCheck.look(requestFor())).toEqual({ kind: "miss", reason: "uri-miss" });
    store(entry());
    expect(reuseCheck.look(requestFor())).toMatchObject({ kind: "entry", reuse: { kind: "fresh" } });
    world.entries.put({ shard: SHARD, key: requestFor().key, url: URL_A, vary: ["x"], variant: "x:1\n" }, entry());
    expect(reuseCheck.look(requestFor({ x: "2" }))).toEqual({ kind: "miss", reason: "vary-miss" });
  });

  test.each([
    ["its URL", { kind: "url", url: URL_A }],
    ["its tag", { kind: "tag", tag: "news" }],
    ["its host", { kind: "host", host: "site.test" }],
    ["a prefix", { kind: "prefix", prefix: "http://site.test/" }],
    ["everything", { kind: "everything" }],
  ] as const)("evicts what a hard purge of %s has invalidated, and says how often it was used", (_what, scope) => {
    const { world, reuseCheck, requestFor, entry, store, purge } = begin();
    store(entry());
    reuseCheck.look(requestFor());
    purge(scope);
    expect(reuseCheck.look(requestFor())).toMatchObject({ kind: "miss", uses: 1 });
    expect([...world.entries.of(SHARD)]).toEqual([]);
  });

  test("finds a response stale if a soft purge matches it, and unchanged if another purge does", () => {
    const { reuseCheck, requestFor, entry, store, purge } = begin();
    store(entry());
    purge({ kind: "tag", tag: "sport" });
    expect(reuseCheck.look(requestFor())).toMatchObject({ kind: "entry", reuse: { kind: "fresh" } });
    purge({ kind: "tag", tag: "news" }, "soft");
    expect(reuseCheck.look(requestFor())).toMatchObject({ kind: "entry", reuse: { kind: "revalidate" } });
  });

  test("trusts nothing stored if there is no lease and the route says so", () => {
    const { reuseCheck, requestFor, entry, store } = begin();
    store(entry());
    const cutOff = cutOffOn(requestFor().route);
    expect(reuseCheck.look(requestFor({}, cutOff))).toMatchObject({ kind: "entry", reuse: { kind: "revalidate" } });
  });
});

describe("the check at release", () => {
  test("releases a fill that no purge matches", () => {
    const { reuseCheck, requestFor, storedResult } = begin();
    expect(reuseCheck.mayRelease(requestFor(), storedResult())).toBe(true);
  });

  test("refuses one whose tag was purged while it was fetched", () => {
    const { reuseCheck, requestFor, storedResult, purge } = begin();
    const landed = storedResult();
    purge({ kind: "tag", tag: "news" });
    expect(reuseCheck.mayRelease(requestFor(), landed)).toBe(false);
    expect(reuseCheck.isOutdated(requestFor(), landed)).toBe(true);
  });

  test("refuses another request's variant, which remains valid for others", () => {
    const { reuseCheck, requestFor, storedResult } = begin();
    const landed = storedResult({ vary: ["x"], variant: "x:1\n" });
    expect(reuseCheck.mayRelease(requestFor({ x: "2" }), landed)).toBe(false);
    expect(reuseCheck.isOutdated(requestFor({ x: "2" }), landed)).toBe(false);
  });

  test("releases without a lease only responses fetched less than a lease ago", async () => {
    const { world, reuseCheck, requestFor, storedResult } = begin();
    const cutOff = cutOffOn(requestFor().route);
    const landed = storedResult();
    await world.pass(LIMITS.leaseMillis);
    expect(reuseCheck.mayRelease(requestFor({}, cutOff), landed)).toBe(true);
    await world.pass(1);
    expect(reuseCheck.mayRelease(requestFor({}, cutOff), landed)).toBe(false);
  });
});

test("the tier below may release a response for a moment after it was sent, and not after the lease", async () => {
  const { world, reuseCheck } = begin();
  expect(reuseCheck.validFor(world.now)).toBeUndefined();
  const arrivedAt = world.now;
  await world.purgeState.ensure({});
  await world.pass(500);
  expect(reuseCheck.validFor(arrivedAt)).toBe(500 + SHARD_LIMITS.sentValidMillis);
  await world.pass(LIMITS.leaseMillis - 500 - 300);
  expect(reuseCheck.validFor(world.now)).toBe(300);
});
