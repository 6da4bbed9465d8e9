// What an import leaves for a hub's next start.

import { expect, test } from "vitest";
import { epochMillis, millis } from "../../../../config/runtime/units.ts";
import { LOG_LIMITS } from "../../../../control-plane/hub/log/compaction.ts";
import { Ledger } from "../../../../control-plane/hub/log/ledger.ts";
import type { PurgeEvent } from "../../../../control-plane/purge/event.ts";
import { purgeTarget } from "../../../../control-plane/purge/purge-target.ts";
import { newPurge } from "../../purge/purge-event.ts";
import { MemoryLog } from "../memory-log.ts";

const RETENTION = millis(1_000);
const LIMITS = { ...LOG_LIMITS, purges: { records: 100, bytes: 1e9, hashes: 10_000 } };

test("a hub's start repeats no import, and loads its hashes only until the retention is over", () => {
  const log = new MemoryLog();
  const start = (at: number) =>
    new Ledger({ log, now: () => epochMillis(at), random: () => 0 }, "weur", LIMITS, RETENTION);
  const verdicts = ({ purges }: Ledger) =>
    ["p-1-7", "p-1-other"].map((tag) => purges.verdict(purgeTarget("https://a.test/", [tag]), {}));
  const busy = start(0);
  for (const part of [1, 2]) {
    const scopes = Array.from({ length: 2_500 }, (_, index) => ({ kind: "tag", tag: `p-${part}-${index}` }) as const);
    busy.append<PurgeEvent>(newPurge(scopes));
  }
  expect(log.checkpoint()?.vector).toEqual(busy.vector);
  expect(verdicts(start(RETENTION))).toEqual(["hard", "alive"]);
  expect(verdicts(start(RETENTION + 1))).toEqual(["hard", "hard"]);
  expect(log.checkpoint()?.records.find(({ hashed }) => hashed)?.hashed?.hard).toEqual({});
});

test("a hub's start repeats no fold, however small the purge that caused it", () => {
  const log = new MemoryLog();
  const limits = { ...LIMITS, purges: { ...LIMITS.purges, records: 3_000 } };
  const start = () => new Ledger({ log, now: () => epochMillis(0), random: () => 0 }, "weur", limits);
  const busy = start();
  for (const length of [2_500, 501]) {
    const scopes = Array.from({ length }, (_, index) => ({ kind: "url", url: `//a.test/${length}-${index}` }) as const);
    busy.append<PurgeEvent>(newPurge(scopes));
  }
  expect([busy.purges.foldWork, start().purges.foldWork]).toEqual([3_001, 0]);
});
