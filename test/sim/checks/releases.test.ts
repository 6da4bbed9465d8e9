// Which purges a shard's release must respect. A shard whose clock is held back takes several messages in one event, so it
// may learn a purge between its release of a hit and the moment at which the check sees that hit.
// Also when a shard without a lease may give up on its shield, which few seeds reach.

import { expect, test } from "vitest";
import { epochMillis } from "../../../config/runtime/units.ts";
import type { PurgeEvent } from "../../../control-plane/purge/event.ts";
import type { Vector } from "../../../control-plane/purge/vector.ts";
import { HeadersList } from "../../../edge/http/headers-list.ts";
import type { TierRequest, TierResponse } from "../../../edge/tier/tier.ts";
import { Chance } from "../chance.ts";
import { type Check, Findings } from "../findings.ts";
import { Life } from "../links.ts";
import { Origin, urlOf } from "../origin.ts";
import { VirtualTime } from "../scheduler.ts";
import { HubChecks } from "./hubs.ts";
import type { ObservedShard } from "./observed.ts";
import { PurgeChecks } from "./purges.ts";
import { ReleaseChecks } from "./releases.ts";

const PURGE: PurgeEvent = {
  v: 1,
  dot: { hub: "weur.a", counter: 1 },
  at: epochMillis(0),
  kind: "purge",
  severity: "hard",
  scopes: [{ kind: "everything" }],
  by: "test",
  requestDigest: "",
};
const WITH_PURGE: Vector = { [PURGE.dot.hub]: 1 };

function newChecks() {
  const time = new VirtualTime();
  const findings = new Findings(time, false);
  const origin = new Origin({ objects: ["tagged"], lag: 0, broken: 0 }, new Chance(1), time);
  const purges = new PurgeChecks(findings, time, () => origin.versions());
  const site = { servesWhenCutOff: false, otherCache: false };
  const checks = new ReleaseChecks(findings, time, origin, purges, new HubChecks(findings, time, purges), site);
  return { time, findings, origin, purges, checks };
}

/** The findings for a hit from before the purge, at a shard that knows the purge when the check sees the hit. */
function findingsOf(knewBefore: Vector, knewAtRelease: Vector): readonly Check[] {
  const { time, findings, origin, purges, checks } = newChecks();
  const headers = new HeadersList();
  const { pieces } = origin.read(origin.begin("client", { url: urlOf(0), headers }, "fill"), headers);
  time.now = 100;
  purges.logged("weur", [PURGE]);
  const shard = { life: new Life("weur", "shard"), knewBefore, purgeState: { vector: WITH_PURGE } } as ObservedShard;
  const request = { context: { tier: "shard", url: urlOf(0), vector: {} } } as TierRequest;
  const meta = { cacheStatus: [], answered: { outcome: "hit", by: "shard" }, vector: knewAtRelease };
  const hit = { status: 200, headers, meta, body: { kind: "bytes", bytes: pieces[0] } } as unknown as TierResponse;
  checks.released(checks.arrived(shard, request), hit);
  return findings.found.map(({ check }) => check);
}

test("a hit need not respect a purge that its shard learns later in the same event", () => {
  expect(findingsOf({}, {})).toEqual([]);
});

test("a hit must respect a purge that its shard has learned earlier in the same event", () => {
  expect(findingsOf({}, WITH_PURGE)).toEqual(["older-than-purge"]);
});

test("a hit must respect a purge from an earlier event, whatever the response says about its shard", () => {
  expect(findingsOf(WITH_PURGE, {})).toEqual(["older-than-purge"]);
});

test.each([
  ["may give up if each of its shield's responses expires on the way", [50, 50, 50], []],
  ["must not give up if one of them had time to arrive", [50, 1_000, 50], ["gave-up-for-nothing"]],
])("a shard without a lease %s", (_, validities, expected) => {
  const { time, findings, checks } = newChecks();
  const purgeState = { vector: {}, leaseLeft: 0, purges: { heard: {}, verdict: () => "alive" } };
  const shard = { life: new Life("weur", "shard"), knewBefore: {}, purgeState } as unknown as ObservedShard;
  const arrive = (tier: string) =>
    checks.arrived(shard, { context: { tier, url: urlOf(0), vector: {}, requestId: "client" } } as TierRequest);
  const response = (meta: object) => ({ meta, body: { kind: "none" } }) as TierResponse;
  const arrival = arrive("shard");
  for (const validFor of validities) {
    time.now += 100;
    checks.released(arrive("shield"), response({ cacheStatus: [], answered: { outcome: "miss" }, validFor }));
  }
  checks.released(arrival, response({ cacheStatus: ["purged-while-filling"], answered: { outcome: "error" } }));
  expect(findings.found.map(({ check }) => check)).toEqual(expected);
});
