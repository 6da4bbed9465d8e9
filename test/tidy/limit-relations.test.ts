// Limits that depend on each other, although neither follows from the other. They stand in different files, often in
// areas that may not import each other, so their relations are asserted here.

import { expect, test } from "vitest";
import { LIMITS } from "../../config/limits.ts";
import { SETTINGS_BYTES } from "../../config/version/size.ts";
import { API_SCOPE_BURST } from "../../control-plane/api/access/purge-quota.ts";
import { PREFETCH_MILLIS } from "../../control-plane/api/prefetch/prefetch.ts";
import { REFILL_VARIANTS } from "../../control-plane/api/refill/choice.ts";
import { API_SETTINGS_BODY_BYTES } from "../../control-plane/api/rollout/rollout.worker.ts";
import { CLIENT_LIMITS } from "../../control-plane/client/limits.ts";
import { HUB_LIMITS } from "../../control-plane/hub/limits.ts";
import { DOOR_REQUEST_HEAD_BYTES } from "../../control-plane/local/door/door.node.ts";
import { LOCAL_LIMITS } from "../../control-plane/local/limits.ts";
import { PURGE_LIMITS } from "../../control-plane/purge/limits.ts";
import { PURGE_RECORDS } from "../../control-plane/purge/room.ts";
import { CHANGED_UNSTORED_MILLIS } from "../../edge/copies/edge-cache.ts";
import { SLOT_LAPSES_MILLIS } from "../../edge/crowds/waiting-list.ts";
import { EDGE_LIMITS, SHARD_LIMITS } from "../../edge/limits.ts";
import { REQUEST_HEADER_BYTES } from "../../edge/request/admit.ts";
import { VERY_SLOW_FROM_MILLIS } from "../../edge/route/region-health.ts";
import { SEGMENTS_AHEAD } from "../../edge/segments/assemble.ts";
import { STORE_SEGMENTS } from "../../edge/segments/near-segments.ts";
import { SEGMENT_BYTES, WHOLE_BYTES } from "../../edge/segments/segments.ts";
import { SILENT_INSTANCE_MILLIS } from "../../edge/shard/instances.ts";
import { LEASE_SHORT_MILLIS } from "../../edge/shard/purges/purge-state.ts";
import { JUST_READ_MILLIS } from "../../edge/shard/shard.ts";
import { VERSION_LATE_MILLIS } from "../../edge/shard/shard-versions.ts";
import { STORE_CALLS } from "../../edge/store/cache-api-store.worker.ts";
import { STORE_RECORD_BYTES } from "../../edge/store/data-centre-store.ts";
import { ENTRY_HEAD_BYTES, MAX_VARIANTS } from "../../edge/store/entries.ts";
import { ORIGIN_HEADER_BYTES } from "../../origin/failure.ts";
import { ORIGIN_LIMITS } from "../../origin/limits.ts";

const RELATIONS: readonly (readonly [why: string, needed: number, limit: number])[] = [
  [
    "an edge stops using a version before shards stop expecting it",
    LIMITS.versionHeldMillis + LIMITS.leaseMillis + HUB_LIMITS.leaseMarginMillis,
    VERSION_LATE_MILLIS,
  ],
  [
    "the margin of a lease covers the drift of clocks",
    PURGE_LIMITS.driftMargin * LIMITS.leaseMillis,
    HUB_LIMITS.leaseMarginMillis,
  ],
  [
    "the margin of a sent response covers the drift of clocks",
    PURGE_LIMITS.driftMargin * SHARD_LIMITS.sentValidMillis,
    HUB_LIMITS.sentMarginMillis,
  ],
  ["a lease is renewed in the background before it is too short to use", LEASE_SHORT_MILLIS, LIMITS.leaseMillis / 2],
  [
    "a long lease ends before receipts stop waiting for a lost region",
    LIMITS.edgeLeaseSeconds.max * 1_000,
    LIMITS.cutOffServeMillis,
  ],
  [
    "an edge avoids the store after a change until every earlier lease has ended",
    LIMITS.edgeLeaseSeconds.max * 1_000,
    CHANGED_UNSTORED_MILLIS,
  ],
  ["a hub hears other hubs while the shard still waits", HUB_LIMITS.hearTimeoutMillis, SHARD_LIMITS.syncTimeoutMillis],
  [
    "a hub fetches missing events while the shard still waits",
    HUB_LIMITS.wantTimeoutMillis,
    SHARD_LIMITS.syncTimeoutMillis,
  ],
  [
    "a hub makes a change durable while the shard still waits",
    HUB_LIMITS.durableTimeoutMillis,
    SHARD_LIMITS.invalidationTimeoutMillis,
  ],
  [
    "a shard sends a change twice and tells its hub while the edge still waits",
    2 * SHARD_LIMITS.forgetTimeoutMillis + SHARD_LIMITS.invalidationTimeoutMillis,
    EDGE_LIMITS.changeReportMillis,
  ],
  [
    "a read by another shard counts until both have heard of a change",
    SHARD_LIMITS.forgetTimeoutMillis,
    JUST_READ_MILLIS,
  ],
  ["a leader may miss one renewal of its slot", 2 * EDGE_LIMITS.slotRenewedMillis, SLOT_LAPSES_MILLIS],
  ["a slow probe outlasts a usual one", LIMITS.aliveProbeTimeoutMillis, EDGE_LIMITS.slowProbeMillis],
  ["a region that sheds load is not left as very slow", EDGE_LIMITS.queuedMillis, VERY_SLOW_FROM_MILLIS],
  ["a shard that waits for an origin does not count as gone", LIMITS.requestBudgetMillis, SILENT_INSTANCE_MILLIS],
  [
    "segments, their head and their list fit into a response's calls of the store",
    2 * (STORE_SEGMENTS + 2),
    STORE_CALLS,
  ],
  ["a segment fits on disk", SEGMENT_BYTES, WHOLE_BYTES],
  ["an edge can copy what is too small for segments", WHOLE_BYTES, EDGE_LIMITS.copyBytes],
  ["a whole response fits the platform's row", WHOLE_BYTES + ORIGIN_HEADER_BYTES + 2 * LIMITS.urlCharacters, 2_000_000],
  ["the largest copy fits into a record", EDGE_LIMITS.copyBytes + ENTRY_HEAD_BYTES, STORE_RECORD_BYTES],
  [
    "an entry has room for an origin's headers, its key and its URL",
    ORIGIN_HEADER_BYTES + 2 * LIMITS.urlCharacters,
    ENTRY_HEAD_BYTES,
  ],
  [
    "segments ahead leave connections for the current one and a probe",
    SEGMENTS_AHEAD + 2,
    ORIGIN_LIMITS.platformConnections,
  ],
  [
    "the edge refuses a large request before the local door does",
    REQUEST_HEADER_BYTES + LIMITS.urlCharacters,
    DOOR_REQUEST_HEAD_BYTES,
  ],
  ["the local door accepts the largest headers of an origin", ORIGIN_HEADER_BYTES, LOCAL_LIMITS.doorResponseHeadBytes],
  ["the largest settings fit into a version", SETTINGS_BYTES, LIMITS.versionBytes],
  ["the largest version fits into a request to the API", LIMITS.versionBytes, API_SETTINGS_BODY_BYTES],
  ["one token's burst of scopes fits into a purge set", API_SCOPE_BURST, PURGE_RECORDS],
  ["the client cuts tags to a length that the API accepts", CLIENT_LIMITS.nextTagCharacters, LIMITS.tagCharacters],
  ["the client waits for a whole prefetch", PREFETCH_MILLIS, CLIENT_LIMITS.clientPrefetchMillis],
  ["a shard stores all variants that a refill fetches", REFILL_VARIANTS, MAX_VARIANTS],
  ["the client waits for a whole refill", LIMITS.refillMillis, CLIENT_LIMITS.clientRefillMillis],
];

test.each(RELATIONS)("%s", (_why, needed, limit) => {
  expect(needed).toBeLessThanOrEqual(limit);
});
