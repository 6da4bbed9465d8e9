// Allows an edge to store a copy of a fresh hit. The copy is stamped with the purges and changes that it has survived
// here, so the edge only checks later purges and changes (copies/edge-lease.ts). An edge that already has the entry
// gets the new stamp without the body. **Decided: fills are not copied**, because many objects are requested only once.

import { shortHash } from "../../../config/runtime/hash.ts";
import { memoizedFor } from "../../../config/runtime/memoized.ts";
import { join } from "../../../control-plane/purge/vector.ts";
import { NO_BODY } from "../../body/source.ts";
import type { CopyList } from "../../changes/copy-list.ts";
import { HeadersList } from "../../http/headers-list.ts";
import { isOriginError } from "../../http/store.ts";
import { versionOf } from "../../http/validate.ts";
import { EDGE_LIMITS } from "../../limits.ts";
import { wholeStatus } from "../../sharing/outline.ts";
import { type Entry, isManifest } from "../../store/entry.ts";
import type { TierResponse } from "../../tier/tier.ts";
import type { Clearance, CopyGrant } from "../../tier/wire.ts";
import type { ShardRequest } from "../request/shard-request.ts";
import type { SegmentPorts } from "../segments/wanted-segment.ts";
import { isFromEdge } from "./lease-grant.ts";

export interface CopyPorts extends Pick<SegmentPorts, "store" | "purgeState" | "now"> {
  readonly copyList: CopyList;
}

/** Whether an entry is small enough for a copy, or is the manifest of an object whose segments are small enough. */
export const fitsEdge = (entry: Entry): boolean =>
  isManifest(entry) ||
  (entry.body !== undefined && entry.part === undefined && entry.body.byteLength <= EDGE_LIMITS.copyBytes);

/** The grant with which the request's edge may store a copy of a fresh entry; undefined if the edge may not. */
export function grantCopy(
  { store, purgeState, copyList, now }: CopyPorts,
  { request, leaseState, key }: ShardRequest,
  entry: Entry,
  cleared: Clearance | undefined,
): CopyGrant | undefined {
  const { changes, vector } = purgeState.isolate;
  if (!isFromEdge(request.context) || leaseState.kind !== "leased" || changes === undefined) return undefined;
  if (!fitsEdge(entry) || !copyList.grant(entry, now())) return undefined;
  // No purge that is known here invalidates the entry, so the copy's stamp may cover all of them (stamp.ts).
  const stamp = { vector: join(entry.seen, vector), changes: { hub: changes.hub, count: changes.count } };
  return { vary: store.varyOf(key) ?? [], terms: entry.response.freshness, id: idOf(entry), stamp, cleared };
}

/**
 * Recalls edges' copies if a reload of a fresh entry has brought another version, `present`. The copies are fresh too,
 * so edges would otherwise keep serving the old version. The recall starts with the shard's next response.
 */
export function recallIfReplaced(
  { copyList, now }: Pick<CopyPorts, "copyList" | "now">,
  { response, target }: Entry,
  present: Pick<TierResponse, "status" | "headers">,
): void {
  if (isOriginError(present.status)) return;
  const isSame =
    wholeStatus(present.status) === response.status && versionOf(present.headers) === versionOf(response.headers);
  if (!isSame) copyList.change({ urls: [target.url], groups: [] }, now());
}

/** Replaces a response by a 204, which confirms that the edge's copy is current. */
export const confirmation = ({ meta }: TierResponse): TierResponse => ({
  status: 204,
  headers: new HeadersList(),
  body: NO_BODY,
  meta: { ...meta, confirmed: true },
});

/** Identifies one fetch or revalidation of a variant. The id stays the same when the entry is read back from disk. */
const idOf = memoizedFor(({ response, seen, storedAt, body, segments }: Entry): string => {
  const { status, headers, freshness } = response;
  return shortHash(
    JSON.stringify([status, [...headers], freshness, seen, storedAt, segments?.total ?? body?.byteLength]),
  );
});
