// The contract of a hub's log, as checks that throw: a unit test runs them on the log in memory, a scenario on the one
// in SQLite inside workerd. `fresh` returns an empty log, `reopen` the same log as a restarted hub reads it.

import { epochMillis } from "../../../config/runtime/units.ts";
import { readAudit } from "../../../control-plane/hub/audit/entry.ts";
import type { EventLog, LogBase } from "../../../control-plane/hub/log/log.ts";
import { purgeTimes } from "../../../control-plane/hub/receipts/purge-list.ts";
import type { ControlEvent, JoinEvent, PurgeEvent } from "../../../control-plane/purge/event.ts";
import { HASH_BYTES } from "../../../control-plane/purge/hash-counters.ts";
import { PURGE_LIMITS } from "../../../control-plane/purge/limits.ts";
import type { Vector } from "../../../control-plane/purge/vector.ts";
import { purgeEvent } from "../purge/purge-event.ts";

export interface LogCase {
  readonly name: string;
  run(log: EventLog, reopen: () => EventLog): void;
}

const purge = (hub: string, counter: number, at: number, more: Partial<PurgeEvent> = {}): PurgeEvent =>
  purgeEvent(hub, counter, [{ kind: "tag", tag: `é'"${counter}` }], {
    at: epochMillis(at),
    requestDigest: "d",
    ...more,
  });
const joinEvent = (hub: string): ControlEvent => ({
  v: 1,
  kind: "join",
  dot: { hub, counter: 1 },
  at: epochMillis(1),
  region: "oc",
  replaces: [],
});

/** A base with this many records. With many records, it takes several rows of a database. */
const baseOf = (vector: Vector, records: number): LogBase => ({
  v: 1,
  vector,
  at: epochMillis(70),
  standing: { events: [joinEvent("oc.aaaa") as JoinEvent], replaced: ["me.aaaa"] },
  emptied: { at: epochMillis(60), by: "me" },
  records: Array.from({ length: records }, (_, index) => ({
    scope: { kind: "tag", tag: `é'"${index}` },
    soft: {},
    hard: { "oc.aaaa": 1 + (index % 2) },
  })),
});

/** More than workerd allows in a row, with characters of two to four bytes wherever it is cut. */
const LONG = "ж€😀".repeat(500_000);

function equal(actual: unknown, expected: unknown, what: string): void {
  const [one, other] = [JSON.stringify(actual), JSON.stringify(expected)];
  if (one !== other) throw new Error(`${what}: ${one} instead of ${other}`);
}
function throws(act: () => void, what: string): void {
  try {
    act();
  } catch {
    return;
  }
  throw new Error(`${what} did not throw`);
}
const ids = (events: readonly ControlEvent[]): string[] => events.map(({ dot }) => `${dot.hub}.${dot.counter}`);

export const LOG_SUITE: readonly LogCase[] = [
  {
    name: "a large purge is listed by its first scopes of each kind, without being read",
    run(log, reopen) {
      const tags = Array.from({ length: 100 }, (_, index) => ({ kind: "tag", tag: `t${index}` }) as const);
      const host = { kind: "host", host: "a.example" } as const;
      const [small, large] = [
        purge("oc.aaaa", 1, 1, { scopes: tags }),
        purge("oc.aaaa", 2, 2, { scopes: [...tags, host] }),
      ];
      log.append([small, large]);
      const restarted = reopen();
      equal([restarted.find(large.dot), restarted.newestPurges(1, large)], [large, [small]], "whole purges");
      restarted.find = () => undefined;
      const omittedScopes = { urls: 0, prefixes: 0, tags: 90, hosts: 0 };
      equal(restarted.newestPurges(1), [{ ...large, scopes: [...tags.slice(0, 10), host], omittedScopes }], "summary");
      equal(
        readAudit(restarted, 1, {}).entries.map(({ about, of }) => [about.length, of]),
        [[10, 101]],
        "audit",
      );
    },
  },
  {
    name: "a version that is longer than a row is read back whole",
    run(log, reopen) {
      const dot = { hub: "weur.aaaa", counter: 1 };
      const content = { settings: LONG, kept: {}, replaces: "0", by: "test" };
      log.append([{ v: 1, kind: "version", dot, at: epochMillis(1), ...content }]);
      const [read] = reopen().read(dot.hub, 0, 1);
      equal(read?.kind === "version" && read.settings === LONG, true, "its settings are the same");
    },
  },
  {
    name: "an empty log has no identity and knows nothing",
    run(log) {
      equal(log.identity(), undefined, "identity");
      equal(log.vector(), {}, "vector");
      equal([log.length(), log.peers(), log.newestPurges(5)], [0, [], []], "content");
    },
  },
  {
    name: "what was appended is there after a restart, whole and in order",
    run(log, reopen) {
      log.begin("oc.aaaa");
      log.append([joinEvent("oc.aaaa"), purge("oc.aaaa", 2, 20), purge("me.bbbb", 1, 10)]);
      log.append([purge("oc.aaaa", 3, 5, { reason: "r", settleSeconds: 1.5 })]);
      log.remember("joined", "oc.aaaa");
      const peer = { region: "me", hub: "me.bbbb", regions: "me,oc", since: epochMillis(6) } as const;
      log.savePeer({ ...peer, vector: { "oc.aaaa": 2 }, heardAt: epochMillis(7) });
      log.savePeer({ ...peer, vector: { "oc.aaaa": 3 }, heardAt: epochMillis(8) });
      const again = reopen();
      equal(again.identity(), "oc.aaaa", "identity");
      equal(
        Object.entries(again.vector()).sort(),
        [
          ["me.bbbb", 1],
          ["oc.aaaa", 3],
        ],
        "vector",
      );
      equal(again.length(), 4, "length");
      equal(
        again.find({ hub: "oc.aaaa", counter: 3 }),
        purge("oc.aaaa", 3, 5, { reason: "r", settleSeconds: 1.5 }),
        "event",
      );
      equal(again.find({ hub: "oc.aaaa", counter: 4 }), undefined, "no event");
      equal(ids(again.read("oc.aaaa", 1, 1)), ["oc.aaaa.2"], "read one");
      equal(ids(again.read("oc.aaaa", 1, 9)), ["oc.aaaa.2", "oc.aaaa.3"], "read on");
      equal(ids(again.read("oc.aaaa", 3, 9)), [], "read the end");
      equal([again.remembered("joined"), again.remembered("repairs")], ["oc.aaaa", undefined], "facts");
      equal(again.peers(), [{ ...peer, vector: { "oc.aaaa": 3 } }], "peers");
    },
  },
  {
    name: "a gap or a repetition is refused, and nothing of that append is kept",
    run(log, reopen) {
      log.begin("oc.aaaa");
      log.append([joinEvent("oc.aaaa")]);
      throws(() => log.append([purge("oc.aaaa", 2, 1), purge("oc.aaaa", 4, 1)]), "a gap");
      throws(() => log.append([purge("oc.aaaa", 2, 1), purge("oc.aaaa", 2, 1)]), "a repetition");
      throws(() => log.append([purge("me.bbbb", 2, 1)]), "a gap at the beginning");
      equal([log.length(), log.vector()], [1, { "oc.aaaa": 1 }], "content");
      equal([reopen().length(), reopen().vector()], [1, { "oc.aaaa": 1 }], "content after a restart");
    },
  },
  {
    name: "beginning a new log deletes everything",
    run(log, reopen) {
      log.begin("oc.aaaa");
      log.append([joinEvent("oc.aaaa"), purge("oc.aaaa", 2, 1, { idempotencyKey: "k" })]);
      log.savePeer({ region: "me", hub: "me.bbbb", vector: {}, regions: "me,oc", since: epochMillis(1) });
      log.remember("joined", "oc.aaaa");
      log.begin("oc.cccc");
      for (const now of [log, reopen()]) {
        equal([now.identity(), now.length(), now.vector(), now.peers()], ["oc.cccc", 0, {}, []], "content");
        equal([now.remembered("joined"), now.findByKey("test", "k")], [undefined, undefined], "facts and keys");
      }
      log.append([joinEvent("oc.cccc")]);
    },
  },
  {
    name: "a key finds the first purge under it by the list's order, whichever came in first",
    run(log) {
      log.begin("oc.aaaa");
      log.append([
        joinEvent("oc.aaaa"),
        purge("oc.aaaa", 2, 20, { idempotencyKey: "k" }),
        purge("me.bbbb", 1, 10, { idempotencyKey: "k" }),
        purge("me.bbbb", 2, 5, { idempotencyKey: "k", by: "another" }),
        purge("afr.cccc", 1, 10, { idempotencyKey: "k" }),
      ]);
      equal(log.findByKey("test", "k")?.dot, { hub: "afr.cccc", counter: 1 }, "found");
      equal(log.findByKey("another", "k")?.dot, { hub: "me.bbbb", counter: 2 }, "another token's");
      equal(log.findByKey("test", "x"), undefined, "another key");
    },
  },
  {
    name: "purges are listed newest first, and on from any position",
    run(log) {
      log.begin("oc.aaaa");
      log.append([joinEvent("oc.aaaa"), purge("oc.aaaa", 2, 20), purge("oc.aaaa", 3, 30), purge("oc.aaaa", 4, 20)]);
      log.append([purge("me.bbbb", 1, 20), purge("me.bbbb", 2, 40)]);
      const order = ["me.bbbb.2", "oc.aaaa.3", "oc.aaaa.4", "oc.aaaa.2", "me.bbbb.1"];
      equal(ids(log.newestPurges(9)), order, "all");
      const all = log.newestPurges(9);
      for (const [index, position] of all.entries()) {
        equal(ids(log.newestPurges(2, position)), order.slice(index + 1, index + 3), `after ${index}`);
      }
      const timesFrom = (from: number) => purgeTimes(log, { from: epochMillis(from), spanMillis: 20 });
      equal(timesFrom(0), [40, 30], "the last of each span");
      equal([timesFrom(40), timesFrom(41)], [[40], []], "from a time on");
    },
  },
  {
    name: "a purge is marked as applied once, and keeps its instant",
    run(log, reopen) {
      log.begin("oc.aaaa");
      const dot = { hub: "oc.aaaa", counter: 2 };
      log.append([joinEvent("oc.aaaa"), purge("oc.aaaa", 2, 20)]);
      equal(log.appliedAt(dot), undefined, "before");
      log.markApplied([dot, { hub: "oc.aaaa", counter: 9 }], epochMillis(50));
      log.markApplied([dot], epochMillis(60));
      equal([log.appliedAt(dot), reopen().appliedAt(dot)], [50, 50], "after");
      equal(log.appliedAt({ hub: "oc.aaaa", counter: 9 }), undefined, "an unknown one");
    },
  },
  {
    name: "a purge is marked as complete once, and keeps its instant until it is dropped",
    run(log, reopen) {
      log.begin("oc.aaaa");
      const dot = { hub: "oc.aaaa", counter: 2 };
      log.append([joinEvent("oc.aaaa"), purge("oc.aaaa", 2, 20)]);
      equal(log.completeAt(dot), undefined, "before");
      log.markComplete(dot, epochMillis(50));
      log.markComplete(dot, epochMillis(60));
      log.markComplete({ hub: "oc.aaaa", counter: 9 }, epochMillis(50));
      equal([log.completeAt(dot), reopen().completeAt(dot)], [50, 50], "after");
      equal(log.completeAt({ hub: "oc.aaaa", counter: 9 }), undefined, "an unknown one");
      log.compact(baseOf({ "oc.aaaa": 2 }, 1));
      equal([log.completeAt(dot), reopen().completeAt(dot)], [undefined, undefined], "dropped");
    },
  },
  {
    name: "a base takes the place of the events that it covers, also after a restart",
    run(log, reopen) {
      log.begin("oc.aaaa");
      log.append([
        joinEvent("oc.aaaa"),
        purge("oc.aaaa", 2, 20, { idempotencyKey: "k" }),
        purge("oc.aaaa", 3, 30),
        purge("me.bbbb", 1, 10),
        purge("me.bbbb", 2, 40),
      ]);
      log.markApplied([{ hub: "oc.aaaa", counter: 2 }], epochMillis(50));
      equal(log.base(), undefined, "no base");
      const before = log.bytes();
      const base = baseOf({ "oc.aaaa": 2, "me.bbbb": 1 }, 5_000);
      log.compact(base);
      for (const now of [log, reopen()]) {
        equal(JSON.stringify(now.base()) === JSON.stringify(base), true, "base");
        equal([now.vector()["oc.aaaa"], now.vector()["me.bbbb"], now.length()], [3, 2, 2], "vector and length");
        equal(now.bytes() > 0 && now.bytes() < before, true, "bytes");
        equal(now.find({ hub: "oc.aaaa", counter: 2 }), undefined, "a dropped event");
        for (let counter = 1; counter <= 12; counter++) {
          const dot = { hub: "oc.aaaa", counter };
          equal(now.has(dot), now.find(dot) !== undefined, `whether it has ${counter}`);
        }
        equal(
          [ids(now.read("oc.aaaa", 0, 9)), ids(now.newestPurges(9))],
          [["oc.aaaa.3"], ["me.bbbb.2", "oc.aaaa.3"]],
          "rest",
        );
        equal(
          [now.findByKey("test", "k"), now.appliedAt({ hub: "oc.aaaa", counter: 2 })],
          [undefined, undefined],
          "key",
        );
      }
      throws(() => log.append([purge("oc.aaaa", 5, 1)]), "a gap behind a base");
      log.append([purge("oc.aaaa", 4, 60)]);
      equal(ids(reopen().read("oc.aaaa", 0, 9)), ["oc.aaaa.3", "oc.aaaa.4"], "what came later");
    },
  },
  {
    name: "a base may cover all events of a hub, or more; a later base replaces it, and a new log deletes it",
    run(log, reopen) {
      log.begin("oc.aaaa");
      log.append([joinEvent("oc.aaaa")]);
      log.compact(baseOf({ "oc.aaaa": 1, "me.bbbb": 7 }, 3));
      equal([reopen().length(), reopen().bytes(), reopen().vector()["me.bbbb"]], [0, 0, 7], "content");
      log.append([purge("me.bbbb", 8, 1), purge("oc.aaaa", 2, 1)]);
      const later = baseOf({ "oc.aaaa": 1, "me.bbbb": 8 }, 0);
      log.compact(later);
      equal([reopen().base(), reopen().length()], [later, 1], "later base");
      log.begin("oc.cccc");
      for (const now of [log, reopen()]) equal([now.base(), now.vector(), now.bytes()], [undefined, {}, 0], "anew");
      log.append([joinEvent("oc.cccc")]);
    },
  },
  {
    name: "a purge and a base that are longer than a row are read whole",
    run(log, reopen) {
      const isSame = (one: unknown, other: unknown): boolean => JSON.stringify(one) === JSON.stringify(other);
      const long = purge("oc.aaaa", 2, 20, { scopes: [{ kind: "tag", tag: LONG }], idempotencyKey: "k" });
      log.begin("oc.aaaa");
      log.append([joinEvent("oc.aaaa"), long, purge("oc.aaaa", 3, 10)]);
      const base: LogBase = {
        ...baseOf({ "oc.aaaa": 1 }, 0),
        standing: { events: [], replaced: [LONG] },
        records: [{ scope: { kind: "tag", tag: LONG }, soft: {}, hard: { "oc.aaaa": 2 } }],
      };
      log.compact(base);
      for (const now of [log, reopen()]) {
        const found = [now.find(long.dot), now.findByKey("test", "k"), now.read("oc.aaaa", 1, 1)[0]];
        equal(isSame([...found, now.newestPurges(1)[0]], [long, long, long, long]), true, "the purge");
        equal([isSame(now.base(), base), now.bytes() > LONG.length], [true, true], "the base, and the size");
      }
      log.compact(baseOf({ "oc.aaaa": 2 }, 1));
      equal([reopen().bytes() < 1_000, reopen().base()], [true, baseOf({ "oc.aaaa": 2 }, 1)], "after it is dropped");
    },
  },
  {
    name: "a base and a checkpoint hold a full table of hashes, which is longer than a row",
    run(log, reopen) {
      const table = "AAAA".repeat(Math.ceil((PURGE_LIMITS.foldedHashes * HASH_BYTES) / 3));
      const hashed = { spelling: 1, hard: { "oc.aaaa": table }, soft: {}, floor: {}, marks: [] };
      const base = baseOf({ "oc.aaaa": 1 }, 1);
      const records = base.records.map((record) => ({ ...record, hashed }));
      log.begin("oc.aaaa");
      log.append([joinEvent("oc.aaaa")]);
      log.compact({ ...base, records });
      log.saveCheckpoint({ vector: log.vector(), standing: base.standing, records });
      for (const stored of [reopen().base(), reopen().checkpoint()]) {
        equal(stored?.records[0]?.hashed?.hard["oc.aaaa"] === table, true, "the table");
      }
    },
  },
  {
    name: "a checkpoint changes nothing else, and lasts until events are dropped or a new log begins",
    run(log, reopen) {
      const { standing: membership, records } = baseOf({}, 5_000);
      const save = () => {
        const checkpoint = { vector: log.vector(), standing: membership, records };
        log.saveCheckpoint(checkpoint);
        return checkpoint;
      };
      log.begin("oc.aaaa");
      log.append([joinEvent("oc.aaaa"), purge("oc.aaaa", 2, 20)]);
      save();
      log.append([purge("oc.aaaa", 3, 30)]);
      const checkpoint = save();
      log.append([purge("oc.aaaa", 4, 40), purge("me.bbbb", 1, 10)]);
      const again = reopen();
      equal(again.checkpoint(), checkpoint, "the last checkpoint");
      equal([again.vector(), again.length(), again.bytes()], [log.vector(), 5, log.bytes()], "the counts");
      equal(again.read("oc.aaaa", 0, 9).length, 4, "the events");
      log.compact(baseOf({ "oc.aaaa": 1 }, 0));
      equal([log.checkpoint(), reopen().checkpoint(), reopen().length()], [undefined, undefined, 4], "after a base");
      save();
      log.begin("oc.cccc");
      equal([log.checkpoint(), reopen().checkpoint(), reopen().length()], [undefined, undefined, 0], "in a new log");
    },
  },
  {
    name: "the trail lists requested events other than purges, newest first, and outlasts a base and a new log",
    run(log, reopen) {
      const by = { by: "test", client: "é" };
      const drain = (counter: number, at: number): ControlEvent => ({
        ...{ v: 1, dot: { hub: "oc.aaaa", counter }, at: epochMillis(at) },
        ...{ kind: "drain", region: "oc", ...by },
      });
      const refusal: ControlEvent = {
        ...{ v: 1, dot: { hub: "oc.aaaa", counter: 4 }, at: epochMillis(7) },
        ...{ kind: "request", action: "GET /", outcome: "scope-missing", count: 1, ...by },
      };
      log.begin("oc.aaaa");
      const events = [joinEvent("oc.aaaa"), drain(2, 8), purge("oc.aaaa", 3, 9), refusal, drain(5, 7)];
      log.append(events);
      log.compact(baseOf({ "oc.aaaa": 4 }, 0));
      log.begin("oc.bbbb");
      // Other hubs send the events again.
      log.append(events);
      for (const now of [log, reopen()]) {
        equal(ids(now.trail(9)), ["oc.aaaa.2", "oc.aaaa.5", "oc.aaaa.4"], "the trail");
        equal(now.trail(1, drain(2, 8)), [drain(5, 7)], "from a position on");
        equal(ids(now.trail(9, refusal)), [], "its end");
      }
    },
  },
];
