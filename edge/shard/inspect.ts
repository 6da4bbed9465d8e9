// A shard's part of `meridian explain`: what is stored for a request, and how the request would be served. An
// inspection fetches nothing, returns no bodies, and affects neither eviction nor what is written to disk.

import type { LearnedTraits, StoredVariant } from "../../config/runtime/explain/explanation-schema.ts";
import type { ImageReason } from "../../config/runtime/explain/image-reasons.ts";
import type { RegionId } from "../../config/runtime/geo/regions.ts";
import { toSeconds } from "../../config/runtime/units.ts";
import { regionPlace } from "../../config/schema/places.ts";
import type { Config } from "../../config/schema/schema.ts";
import { matchingPurges } from "../../control-plane/purge/matching-purges.ts";
import type { CopyList } from "../changes/copy-list.ts";
import { HeadersList } from "../http/headers-list.ts";
import { ageAt, ttlOf } from "../http/stored-response.ts";
import { tagsOf } from "../http/tags.ts";
import { variantKey } from "../http/vary.ts";
import { reasonIn } from "../images/stand-in.ts";
import { keyOf, routeOfRequest } from "../request/cache-key.ts";
import { isForAllAgents } from "../request/withheld.ts";
import { learnedFrom } from "../sharing/comparisons.ts";
import { lastReason } from "../sharing/hit-for-pass.ts";
import type { Entry } from "../store/entry.ts";
import type { TierRequest } from "../tier/tier.ts";
import type { Doubt } from "../upstream/replicas.ts";
import { whyMemoryOnly } from "./disk-cache/disk-cache.ts";
import { siblingOf } from "./encoding/siblings.ts";
import { restoreFirstVisit } from "./fetch/first-visits.ts";
import type { Trust } from "./purges/cut-off.ts";
import type { ReplicaLag } from "./purges/replica-lag.ts";
import type { ShardRequest } from "./request/shard-request.ts";
import { fitsEdge } from "./response/copy-grant.ts";
import type { ReuseCheck, ReusePorts } from "./reuse-check.ts";
import type { HeldVariant } from "./store/shard-store.ts";
import { whyNotWarmed } from "./warming.ts";

/**
 * The result of a lookup:
 * - `fresh`, `stale`: the stored response is served at once.
 * - `expired`, `soft-purged`, `unproven` (the shard has no lease), `insisted` (the request or the response demands it):
 *   the stored response must be revalidated first.
 * - `purged`: the stored response is unusable.
 * - `other-variant`: responses are stored only for other request headers.
 * - `unshared`: the request is private.
 * - `absent`: nothing is stored.
 */
export type Lookup =
  | "fresh"
  | "stale"
  | "expired"
  | "soft-purged"
  | "unproven"
  | "insisted"
  | "purged"
  | "other-variant"
  | "unshared"
  | "absent";

export interface Inspection {
  readonly v: 1;
  readonly trust: Trust;
  readonly drained: readonly RegionId[];
  /** The stored variants of the key. The variant for this request comes first. */
  readonly stored: readonly StoredVariant[];
  readonly lookup: Lookup;
  /** Why the request would be sent whole, as a scout or a private request. Uses the term from `Cache-Status`. */
  readonly wholeBy?: string | undefined;
  readonly learned?: LearnedTraits | undefined;
  /**
   * Whether a fresh response is stored in any encoding. The tier that contacts the origin builds other encodings from
   * it.
   */
  readonly isInAnyCoding: boolean;
  /** Why edges get no copy, if the reason is the fresh entry's size or a recent change by an unsafe method. */
  readonly notCopied?: "large" | "changed" | undefined;
  /** Why a fetch would go to the primary origin instead of one of its replicas. */
  readonly doubt?: Doubt | undefined;
  /** Why the image lacks the requested rendition, if a note with the reason is stored. */
  readonly whyOriginal?: ImageReason | undefined;
}

export function inspect(
  ports: ReusePorts & {
    readonly config: Config;
    readonly canonicalUrls: (url: string) => readonly string[];
    readonly copyList: CopyList;
  },
  reuseCheck: ReuseCheck,
  shardRequest: ShardRequest,
): Inspection {
  const { store, purgeState, now, canonicalUrls } = ports;
  const { route } = shardRequest;
  const { headers } = shardRequest.request;
  const candidates = store.variantsOf(shardRequest);
  const matches = ({ vary, variant, entry }: HeldVariant): boolean =>
    variantKey(vary, headers) === variant && !isForAllAgents(route, entry.response.headers, vary);
  const stored = candidates.map((candidate): StoredVariant => {
    const { response, body, segments, target, seen } = candidate.entry;
    const { status, freshness } = response;
    const length = segments?.total ?? body?.byteLength ?? response.headers.get("content-length");
    return {
      tiers: candidate.tiers,
      memoryOnly: candidate.tiers.includes("disk") ? undefined : whyMemoryOnly(candidate.entry, now()),
      notWarmed: route.warmRegions && matches(candidate) ? whyNotWarmed(ports, shardRequest, candidate) : undefined,
      matches: matches(candidate),
      selectedBy: selectedBy(candidate.variant),
      status,
      bytes: length === undefined ? undefined : Number(length),
      ageSeconds: Math.floor(toSeconds(ageAt(now(), freshness.bornAt))),
      freshSeconds: Math.floor(toSeconds(ttlOf(freshness, now()))),
      tags: tagsOf(response.headers),
      purges: matchingPurges(purgeState.purges, canonicalUrls, target, seen),
    };
  });
  const own = candidates.find(matches);
  if (own === undefined && shardRequest.request.method === "GET") restoreFirstVisit(ports, shardRequest);
  const whole = whyWhole(ports, reuseCheck, shardRequest, own?.entry);
  const lookup = whole?.isPrivate ? "unshared" : own && lookupOf(reuseCheck, shardRequest, own.entry);
  // Only an entry in memory can be too large for an edge's copy: every body on disk is small enough.
  const isLarge = own !== undefined && lookup === "fresh" && own.tiers.includes("memory") && !fitsEdge(own.entry);
  return {
    v: 1,
    trust: reuseCheck.trust(shardRequest),
    drained: purgeState.isolate.drained,
    stored: stored.sort((a, b) => Number(b.matches) - Number(a.matches)),
    lookup: lookup ?? (stored.length > 0 ? "other-variant" : "absent"),
    wholeBy: whole?.cause,
    whyOriginal: own && lookup === "fresh" ? reasonIn(own.entry.response.headers) : undefined,
    learned: learnedFrom(reuseCheck.knownOf(shardRequest).known.comparisons, now()),
    isInAnyCoding: siblingOf(ports, { ...shardRequest, encoding: undefined }) !== undefined,
    notCopied: isLarge ? "large" : ports.copyList.isJustChanged(shardRequest.url, now()) ? "changed" : undefined,
  };
}

/**
 * Adds to an `explain` result why a fetch would avoid the origin's replicas. Nothing is fetched, so purges are matched
 * against the stored response's tags.
 */
export async function withDoubt(
  inspection: Inspection,
  request: TierRequest,
  { config, lag, region }: { readonly config: Config; readonly lag: ReplicaLag; readonly region: RegionId },
): Promise<Inspection> {
  const route = routeOfRequest(config, request.context);
  if (route === undefined || config.origins[route.origin]?.replicas === undefined) return inspection;
  const stored = HeadersList.from([["cache-tag", inspection.stored[0]?.tags.join(",") ?? ""]]);
  const fetch = { ...request, keyed: keyOf(request, route), vector: request.context.vector, stored };
  return { ...inspection, doubt: await lag.readerFor(fetch, route, regionPlace(config, region)).doubt() };
}

/** Why a request would be sent whole, if so. Makes the same decisions as phases/miss.ts, in the same order. */
function whyWhole(
  ports: ReusePorts,
  reuseCheck: ReuseCheck,
  shardRequest: ShardRequest,
  own: Entry | undefined,
): { readonly cause: string; readonly isPrivate: boolean } | undefined {
  const usable = own !== undefined && reuseCheck.entryVerdict(own) !== "hard" ? own : undefined;
  const { sharing, vary } = reuseCheck.planWith(shardRequest, usable);
  if (sharing.kind === "private") return { cause: sharing.reason, isPrivate: true };
  if (sharing.kind !== "stored" && reuseCheck.hasUnlistedHeader(shardRequest, vary))
    return { cause: "vary-withheld", isPrivate: true };
  if (sharing.kind !== "scout" && sharing.kind !== "compare") return undefined;
  // Scouts continue after one private response. Report its reason, which is likely to apply again.
  const last = lastReason(reuseCheck.knownOf(shardRequest).known.markers, shardRequest.visitor, ports.now());
  return { cause: last ?? (sharing.kind === "compare" ? sharing.cause : "scout"), isPrivate: false };
}

function lookupOf(reuseCheck: ReuseCheck, shardRequest: ShardRequest, entry: Entry): Lookup {
  const verdict = reuseCheck.entryVerdict(entry);
  const reuse = reuseCheck.reuse(shardRequest, entry, verdict);
  switch (reuse.kind) {
    case "fresh":
      return "fresh";
    case "stale-while-revalidate":
      return "stale";
    case "unusable":
      return "purged";
    case "revalidate":
      if (reuseCheck.trust(shardRequest) === "ask") return "unproven";
      if (reuse.reason === "purged-soft") return "soft-purged";
      return reuse.reason === "request" || entry.response.freshness.alwaysRevalidate ? "insisted" : "expired";
  }
}

/** Parses a variant's key into header names and values. An absent header has an empty value. */
function selectedBy(variant: string): Record<string, string> {
  const lines = variant.split("\n").filter((line) => line !== "");
  return Object.fromEntries(
    lines.map((line) => {
      const end = line.indexOf(":");
      return end < 0 ? [line, ""] : [line.slice(0, end), line.slice(end + 1)];
    }),
  );
}
