// When two fills at once are a finding. An edge that tries a second region can make one client's request wait at a
// shard twice: once as its shard, and once as its shield.

import { expect, test } from "vitest";
import { PurgeSet } from "../../../control-plane/purge/purge-set.ts";
import { HeadersList } from "../../../edge/http/headers-list.ts";
import type { UpstreamRequest } from "../../../edge/tier/tier.ts";
import { Chance } from "../chance.ts";
import { type Check, Findings } from "../findings.ts";
import { Life } from "../links.ts";
import { Origin, urlOf } from "../origin.ts";
import { VirtualTime } from "../scheduler.ts";
import { FetchChecks } from "./fetches.ts";
import type { ObservedShard } from "./observed.ts";
import { PurgeChecks } from "./purges.ts";

/** The checks of one shard. `fill` sends a request to the origin. */
function checkedShard(leaseLeft = 1) {
  const time = new VirtualTime();
  const findings = new Findings(time, false);
  const origin = new Origin({ objects: ["tagged"], lag: 0, broken: 0 }, new Chance(1), time);
  const checks = new FetchChecks(findings, time, origin, new PurgeChecks(findings, time, () => origin.versions()));
  const purgeState = { vector: {}, leaseLeft, purges: new PurgeSet() };
  const shard = { life: new Life("weur", "shard"), lag: 0, unleasedAt: 0, purgeState } as ObservedShard;
  const fill = (request: UpstreamRequest) => {
    const { headers, context } = request;
    checks.began(shard, request, headers, origin.begin(context.requestId, { url: urlOf(0), headers }, "fill"));
  };
  return { time, checks, shard, fill, found: () => findings.found.map(({ check }) => check) };
}

const requestOf = (requestId: string) =>
  ({ vector: {}, headers: new HeadersList(), context: { requestId } }) as UpstreamRequest;

/** The findings for a second fill, whose request arrived twice and was served so often before a private response. */
function findingsAfter(responseCount: number): readonly Check[] {
  const { checks, shard, fill, found } = checkedShard();
  const waits = [checks.waits(shard, 0, "second"), checks.waits(shard, 0, "second")];
  for (const leave of waits.slice(0, responseCount)) leave();
  checks.unshared(shard, 0);
  for (const requestId of ["first", "second"]) fill(requestOf(requestId));
  return found();
}

test("a request that still waits for a response that cannot be shared may send a fill of its own", () => {
  expect(findingsAfter(1)).toEqual([]);
});

test("a request that was served before that response may not", () => {
  expect(findingsAfter(2)).toEqual(["two-fetches-at-once"]);
});

test.each([
  ["without a lease may repeat a fill that waited longer than one", 0, 3_000, []],
  ["without a lease may not repeat a fill that waited briefly", 0, 1_000, ["two-fetches-at-once"]],
  ["with a lease may not repeat a fill, however long it waited", 1, 3_000, ["two-fetches-at-once"]],
])("a shard %s", async (_, leaseLeft, waited, expected) => {
  const { time, checks, shard, fill, found } = checkedShard(leaseLeft);
  const first = requestOf("first");
  checks.queued(shard, first);
  await time.run(waited);
  fill(first);
  fill(requestOf("second"));
  expect(found()).toEqual(expected);
});
