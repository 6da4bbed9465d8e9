// The quiet site of `npm run bench -- eviction`. Its visits are so far apart that each finds a new instance of the
// shard in a new isolate, which has only the disk. The site has 5,000 files of 4 to 80 KiB with Zipf popularity, and the
// disk has room for a fifth of them. The stores are the production code. Bodies have only a length, and nothing expires.

import { addMillis, bytes, type EpochMillis, epochMillis, KiB, MiB, millis } from "../../config/runtime/units.ts";
import type { Config } from "../../config/schema/schema.ts";
import { PurgeSet } from "../../control-plane/purge/purge-set.ts";
import { HeadersList } from "../../edge/http/headers-list.ts";
import { DiskCache } from "../../edge/shard/disk-cache/disk-cache.ts";
import { ByRecency } from "../../edge/shard/disk-cache/eviction-policy.ts";
import { Frequencies } from "../../edge/shard/disk-cache/frequencies.ts";
import type { DiskCacheRows } from "../../edge/shard/disk-cache/row.ts";
import { ShardStore } from "../../edge/shard/store/shard-store.ts";
import { EntryStore } from "../../edge/store/entries.ts";
import { entryOf, POLICY, rowsInMemory } from "../fixtures/replay-tiers.node.ts";
import { Chance } from "../sim/chance.ts";

const FILES = 5_000;
const DISK = bytes(25 * MiB);
const MEMORY = bytes(40 * MiB);
const VISITS = 2_000;
const REQUESTS_PER_VISIT = 5;
const BETWEEN_VISITS = millis(30_000);

interface SiteFile {
  readonly url: string;
  readonly size: number;
}

/** Hits are shares from 0 to 1. Billed rows are those written or deleted. */
export interface SiteResult {
  readonly requestHits: number;
  readonly byteHits: number;
  readonly billedRows: number;
  readonly readRows: number;
}

/** Serves one visit with a new instance of the shard, and returns the files that missed. */
function serveVisit(
  files: readonly SiteFile[],
  rows: DiskCacheRows,
  eviction: Config["eviction"],
  now: EpochMillis,
): SiteFile[] {
  const purgeState = { purges: new PurgeSet() };
  const disk = new DiskCache(rows, DISK, {
    now: () => now,
    hold: () => undefined,
    frequencies: new Frequencies(),
    evictionPolicy: eviction === "lru" ? new ByRecency() : undefined,
    purgeState,
  });
  const store = new ShardStore("0", new EntryStore(MEMORY, undefined, eviction), purgeState, disk);
  const missed: SiteFile[] = [];
  for (const file of files) {
    const key = { key: file.url, url: file.url };
    const lookup = { ...key, policy: POLICY, headers: new HeadersList() };
    if (store.lookUp({ ...lookup, request: lookup }).kind === "entry") continue;
    missed.push(file);
    store.put({ ...key, vary: [], variant: "" }, entryOf({ ...key, ...file }, now), { policy: POLICY, tier: "shard" });
    disk.write();
  }
  return missed;
}

/** Replays all visits, beginning with an empty disk. */
export function replayQuietSite(eviction: Config["eviction"], seed: number): SiteResult {
  const chance = new Chance(seed);
  const site = Array.from({ length: FILES }, (_, index) => ({
    url: `http://site.test/${index}`,
    size: Math.round(4 * KiB * 20 ** chance.number()),
  }));
  const draw = (): SiteFile => site[Math.floor((FILES + 1) ** chance.number()) - 1] as SiteFile;
  const visits = Array.from({ length: VISITS }, () => Array.from({ length: REQUESTS_PER_VISIT }, draw));
  const rows = rowsInMemory();
  let now = epochMillis(0);
  const missed = visits.flatMap((files) => {
    now = addMillis(now, BETWEEN_VISITS);
    return serveVisit(files, rows, eviction, now);
  });
  const requested = visits.flat();
  const bytesOf = (files: readonly SiteFile[]): number => files.reduce((sum, { size }) => sum + size, 0);
  return {
    requestHits: 1 - missed.length / requested.length,
    byteHits: 1 - bytesOf(missed) / bytesOf(requested),
    billedRows: rows.counts.written + rows.counts.deleted,
    readRows: rows.counts.read,
  };
}
