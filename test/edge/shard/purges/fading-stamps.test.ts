// A response in use outlives more purges than the table of hashes holds, because its stamp and its row are renewed.

import { expect, test } from "vitest";
import { bytes, epochMillis, MiB, millis } from "../../../../config/runtime/units.ts";
import type { Severity } from "../../../../control-plane/purge/event.ts";
import { PurgeSet } from "../../../../control-plane/purge/purge-set.ts";
import { HeadersList } from "../../../../edge/http/headers-list.ts";
import { policyOf } from "../../../../edge/http/stored-response.ts";
import { variantKey } from "../../../../edge/http/vary.ts";
import { DiskCache } from "../../../../edge/shard/disk-cache/disk-cache.ts";
import { Frequencies } from "../../../../edge/shard/disk-cache/frequencies.ts";
import { ShardStore } from "../../../../edge/shard/store/shard-store.ts";
import { EntryStore } from "../../../../edge/store/entries.ts";
import { MemoryRows } from "../../../fixtures/memory-rows.ts";
import { plainEntry } from "../../../fixtures/plain-entry.ts";
import { ShardWorld } from "../../../fixtures/shard-world.ts";

const PAGE = { key: "a", url: "http://site.test/a" };
const PURGE = { v: 1, kind: "purge", at: epochMillis(0), by: "test", requestDigest: "" } as const;
const policy = policyOf(new ShardWorld().config.routes[0] ?? expect.unreachable(), 3_600);
const headers = new HeadersList();

/** A shard with one page, and with room for 100 hashes. */
function shardWithPage() {
  const purges = new PurgeSet(undefined, { records: 8, bytes: 1e9, hashes: 100 });
  const ports = { now: () => epochMillis(0), hold: () => undefined, frequencies: new Frequencies(2 ** 10) };
  const disk = new DiskCache(new MemoryRows(), bytes(MiB), ports);
  const start = () => new ShardStore("shard", new EntryStore(bytes(MiB)), { purges }, disk);
  let store = start();
  let counter = 0;
  const plain = plainEntry(new Uint8Array(1));
  const response = { ...plain.response, freshness: { ...plain.response.freshness, freshFor: millis(3_600_000) } };
  store.put({ ...PAGE, vary: [], variant: variantKey([], headers) }, { ...plain, response }, { policy, tier: "shard" });
  disk.write();
  const purge = (url: string, severity: Severity): void =>
    purges.apply({ ...PURGE, dot: { hub: "weur.aaaa", counter: ++counter }, severity, scopes: [{ kind: "url", url }] });
  return {
    disk,
    purge,
    purgeOthers(count: number): void {
      for (let left = count; left > 0; left--) purge(`http://site.test/${counter}`, "hard");
    },
    hit(from: "memory" | "disk"): string {
      if (from === "disk") store = start();
      const found = store.lookUp({ ...PAGE, policy, request: { headers, context: { requestId: `${counter}` } } });
      disk.write();
      return found.kind === "entry" ? found.verdict : "miss";
    },
  };
}

const SOURCES = ["memory", "disk"] as const;

test.each(SOURCES)("hits from %s keep a page through any number of purges, and seldom write its row", (from) => {
  const shard = shardWithPage();
  for (let round = 0; round < 30; round++) {
    shard.purgeOthers(10);
    expect(shard.hit(from)).toBe("alive");
  }
  expect(shard.hit("disk")).toBe("alive");
  expect(shard.disk.counts.written).toBeLessThan(8);
  shard.purgeOthers(120);
  expect(shard.hit(from)).toBe("miss");
});

test.each(SOURCES)("hits from %s leave a page stale after a soft purge, also when its stamp is old", (from) => {
  const shard = shardWithPage();
  shard.purge(PAGE.url, "soft");
  shard.purgeOthers(80);
  expect([shard.hit(from), shard.hit(from)]).toEqual(["soft", "soft"]);
});
