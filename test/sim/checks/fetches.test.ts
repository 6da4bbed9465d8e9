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

/** The findings for a second fill, whose request arrived twice and was served so often before a private response. */
function findingsAfter(responseCount: number): readonly Check[] {
  const time = new VirtualTime();
  const findings = new Findings(time, false);
  const origin = new Origin({ objects: ["tagged"], lag: 0, broken: 0 }, new Chance(1), time);
  const checks = new FetchChecks(findings, time, origin, new PurgeChecks(findings, time, () => origin.versions()));
  const purgeState = { vector: {}, leaseLeft: 1, purges: new PurgeSet() };
  const shard = { life: new Life("weur", "shard"), lag: 0, unleasedAt: 0, purgeState } as ObservedShard;
  const waits = [checks.waits(shard, 0, "second"), checks.waits(shard, 0, "second")];
  for (const leave of waits.slice(0, responseCount)) leave();
  checks.unshared(shard, 0);
  const headers = new HeadersList();
  for (const requestId of ["first", "second"]) {
    const request = { vector: {}, headers, context: { requestId } } as UpstreamRequest;
    checks.began(shard, request, headers, origin.begin(requestId, { url: urlOf(0), headers }, "fill"));
  }
  return findings.found.map(({ check }) => check);
}

test("a request that still waits for a response that cannot be shared may send a fill of its own", () => {
  expect(findingsAfter(1)).toEqual([]);
});

test("a request that was served before that response may not", () => {
  expect(findingsAfter(2)).toEqual(["two-fetches-at-once"]);
});
