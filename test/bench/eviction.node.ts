// `npm run bench -- eviction`: the default eviction beside `eviction: "lru"`, in one shard with the default memory and disk.
// The same generated requests (test/fixtures/trace-sites.ts) are replayed as they are, with changing URLs, and with a
// purge of everything at each change. A quiet site has its own requests and disk (quiet-shard.node.ts). Hits and rows do
// not depend on the machine. A second table has the processor time of a write that a full disk refuses, in Node's SQLite.
// Only the default refuses writes.

import process from "node:process";
import { parseArgs } from "node:util";
import Table from "cli-table3";
import { bytes, epochMillis, KiB, MiB } from "../../config/runtime/units.ts";
import { PurgeSet } from "../../control-plane/purge/purge-set.ts";
import { HeadersList } from "../../edge/http/headers-list.ts";
import { Eviction } from "../../edge/shard/disk-cache/eviction.ts";
import { byFrequency } from "../../edge/shard/disk-cache/eviction-policy.ts";
import { Frequencies } from "../../edge/shard/disk-cache/frequencies.ts";
import { rowOf } from "../../edge/shard/disk-cache/row.ts";
import {
  entryOf,
  POLICY,
  purge,
  type ReplayedTrace,
  replayTiers,
  rowsInMemory,
} from "../fixtures/replay-tiers.node.ts";
import { steadySite, withNewUrls } from "../fixtures/trace-sites.ts";
import { readOptions, wholeNumber } from "./options.node.ts";
import { replayQuietSite } from "./quiet-shard.node.ts";
import { spreadOf } from "./ratios.ts";

const HELP = `Usage: npm run bench -- eviction [options]

  --requests N  of each busy site (default 100000); URLs change after each fifth of them
  --shelf MIB   the disk of a busy site's shard (default 1024)
  --seed N      of the generated requests (default 1)
  --json        print the numbers as JSON
  --help        show this`;

const POLICIES = ["frequency", "lru"] as const;
const PERIODS = 5;
const MEMORY = bytes(40 * MiB);
/** The rows of the full disk. They are so many that the search for purged rows outlasts the measurement. */
const FULL_ROWS = 20_000;
const ROUNDS = 9;
const REFUSED_WRITES = 30;
const NOW = epochMillis(0);

const options = readOptions(HELP, () => {
  const { values } = parseArgs({
    options: {
      requests: { type: "string", default: "100000" },
      shelf: { type: "string", default: "1024" },
      seed: { type: "string", default: "1" },
      json: { type: "boolean" },
      help: { type: "boolean", short: "h" },
    },
  });
  return {
    ...values,
    requests: wholeNumber("requests", values.requests, PERIODS),
    shelf: wholeNumber("shelf", values.shelf, 0),
    seed: wholeNumber("seed", values.seed, 0),
  };
});

/** Hits are shares from 0 to 1. Billed rows are those written or deleted. */
function compareSites() {
  const period = Math.ceil(options.requests / PERIODS);
  const steady = steadySite(options.requests, options.seed);
  const changing = { ...withNewUrls(steady, period), name: "changing" };
  const sites: ReplayedTrace[] = [steady, changing, { ...changing, name: "changing, with purges", purgeEvery: period }];
  const shard = { regions: 1, shards: 1, memory: MEMORY, diskCache: bytes(options.shelf * MiB) };
  const busy = sites.flatMap((site) =>
    POLICIES.map((eviction) => {
      const { origin, originBytes, rows, deletedRows, readRows } = replayTiers(site, { ...shard, eviction });
      return {
        site: site.name,
        eviction,
        requestHits: 1 - origin,
        byteHits: 1 - originBytes,
        billedRows: Math.round((rows + deletedRows) * options.requests),
        readRows: Math.round(readRows * options.requests),
      };
    }),
  );
  const quiet = POLICIES.map((eviction) => ({ site: "quiet", eviction, ...replayQuietSite(eviction, options.seed) }));
  return [...busy, ...quiet];
}

/** Milliseconds of processor time for each segment that a disk full of pages refuses. No purge matches a page. */
function timeRefusals(tags: number) {
  const rows = rowsInMemory();
  for (let page = 0; page < FULL_ROWS; page += 1) {
    const url = `http://site.test/${page}`;
    const entry = entryOf({ key: url, url, size: 16 * KiB }, NOW);
    const names = Array.from({ length: tags }, (_, tag) => `product-${page + tag}`);
    const response = { ...entry.response, headers: HeadersList.from([["cache-tag", names.join()]]) };
    rows.write([rowOf({ key: url, url, vary: [], variant: "" }, { ...entry, response }, POLICY)]);
  }
  const eviction = new Eviction(rows, rows.size, byFrequency(new Frequencies()), NOW);
  const purges = new PurgeSet();
  const round = (): number => {
    const before = process.cpuUsage();
    for (let id = 0; id < REFUSED_WRITES; id += 1) {
      if (eviction.makeRoomFor({ id, size: MiB }, MiB, { now: NOW, purges })) throw new Error("The disk had room.");
    }
    const { user, system } = process.cpuUsage(before);
    return (user + system) / 1_000 / REFUSED_WRITES;
  };
  const measure = (): number => spreadOf(Array.from({ length: ROUNDS }, round)).median;
  // The first rounds only let the compiler optimise the code.
  measure();
  const withoutPurgeMillis = measure();
  purge(purges, { kind: "tag", tag: "unused" }, NOW);
  return { tags, withoutPurgeMillis, afterPurgeMillis: measure() };
}

function printTable(head: string[], rows: readonly string[][]): void {
  const table = new Table({ head, style: { head: [], border: [] } });
  table.push(...rows);
  console.log(table.toString());
}

if (options.help) console.log(HELP);
else {
  // The timing comes first, because collecting the replays' garbage would count as its processor time.
  const refusals = [3, 60].map(timeRefusals);
  const sites = compareSites();
  if (options.json) console.log(JSON.stringify({ sites, refusals }, undefined, 2));
  else {
    const percent = (share: number): string => `${(100 * share).toFixed(1)} %`;
    printTable(
      ["site", "eviction", "request hits", "byte hits", "rows written or deleted", "rows read"],
      sites.map(({ site, eviction, requestHits, byteHits, billedRows, readRows }) => [
        site,
        eviction,
        ...[requestHits, byteHits].map(percent),
        ...[billedRows, readRows].map((count) => count.toLocaleString("en-US")),
      ]),
    );
    printTable(
      ["processor time of a refused write", "without a purge", "after a purge"],
      refusals.map(({ tags, withoutPurgeMillis, afterPurgeMillis }) => [
        `${tags} tags a row`,
        ...[withoutPurgeMillis, afterPurgeMillis].map((time) => `${time.toFixed(2)} ms`),
      ]),
    );
  }
}
