// What a shard's full memory and disk give up, under both policies. The stores are the real ones; bodies have only a length.

import { describe, expect, test } from "vitest";
import { KiB, MiB } from "../../../config/runtime/units.ts";
import { PurgeSet } from "../../../control-plane/purge/purge-set.ts";
import { HeadersList } from "../../../edge/http/headers-list.ts";
import { DiskCache } from "../../../edge/shard/disk-cache/disk-cache.ts";
import { ByRecency } from "../../../edge/shard/disk-cache/eviction-policy.ts";
import { Frequencies } from "../../../edge/shard/disk-cache/frequencies.ts";
import { ShardStore } from "../../../edge/shard/store/shard-store.ts";
import { EntryStore } from "../../../edge/store/entries.ts";
import { purgeTargetOf } from "../../../edge/store/entry.ts";
import { MemoryRows } from "../../fixtures/memory-rows.ts";
import { plainEntry } from "../../fixtures/plain-entry.ts";
import { Chance } from "../../sim/chance.ts";

const [MINUTE, HOUR] = [60_000, 3_600_000];
const POLICIES = ["frequency", "lru"];
const policy = { byStatus: {} };

/** `count` files of `size` bytes. A segment belongs to a file of 8 MiB. */
const files = (name, count, size, more = {}) =>
  Array.from({ length: count }, (_, index) => ({ url: `http://site.test/${name}/${index}`, size, ...more }));
const segments = (name, count, more = {}) => files(name, count, MiB, { objectBytes: 8 * MiB, ...more });

class Shard {
  rows = new MemoryRows();
  purges = new PurgeSet();
  now = 0;
  #purgeCount = 0;

  constructor(diskBytes, eviction = "frequency") {
    this.diskBytes = diskBytes;
    this.restart(eviction);
  }

  /** Keeps only the disk. Memory is so small that nearly every request reaches the disk. */
  restart(eviction = this.eviction) {
    this.eviction = eviction;
    this.disk = new DiskCache(this.rows, this.diskBytes, {
      now: () => this.now,
      hold: () => undefined,
      frequencies: new Frequencies(),
      evictionPolicy: eviction === "lru" ? new ByRecency() : undefined,
      purgeState: this,
    });
    this.store = new ShardStore("shard", new EntryStore(KiB, undefined, eviction), this, this.disk);
  }

  /** Requests each file in turn, `times` over, and returns the share of hits. */
  get(list, times = 1) {
    let hits = 0;
    for (let round = 0; round < times; round++) for (const file of list) hits += Number(this.#isHit(file));
    return hits / (times * list.length);
  }

  /** Requests each file twice from a new instance, as on a site whose visitors come 25 seconds apart. */
  getQuietly(list) {
    for (const file of list) {
      this.now += 25_000;
      this.restart();
      this.get([file], 2);
    }
  }

  /** Like `get`, but a new instance serves every five requests. */
  getInVisits(list, times = 1) {
    const requests = Array(times).fill(list).flat();
    const hits = requests.filter((file, index) => {
      if (index % 5 === 0) this.restart();
      return this.#isHit(file);
    });
    return hits.length / requests.length;
  }

  #isHit({ url, size, objectBytes, headers = {}, ttl = 1_000 * HOUR }) {
    this.now += 1_000;
    const rowKey = { key: url, url, vary: [], variant: "" };
    const body = { byteLength: size, buffer: { byteLength: size }, slice: () => body };
    const entry = plainEntry(body);
    const freshness = { ...entry.response.freshness, bornAt: this.now, freshFor: ttl, staleIfErrorFor: 1_000 * HOUR };
    const response = { status: 200, headers: HeadersList.from(Object.entries(headers)), freshness };
    const target = purgeTargetOf(url, response);
    if (this.disk.find({ ...rowKey, policy, target, headers: new HeadersList() }, this) !== undefined) return true;
    // A segment's row has none of its file's headers.
    const stored = objectBytes === undefined ? response : { ...response, headers: new HeadersList() };
    const fetched = { ...entry, response: stored, objectBytes, target, seen: this.purges.vector };
    this.store.put(rowKey, fetched, { policy, tier: "shard" });
    this.disk.write();
    return false;
  }

  purge(scope, options = {}) {
    const dot = { hub: "weur.test01", counter: ++this.#purgeCount };
    this.purges.apply({ v: 1, dot, at: this.now, kind: "purge", severity: "hard", scopes: [scope], ...options });
  }

  /** How many of the files have a row. */
  holds(list) {
    const urls = new Set([...this.rows.rows.values()].map(({ head }) => JSON.parse(head).url));
    return list.filter(({ url }) => urls.has(url)).length;
  }
}

const EVERYTHING = { kind: "everything" };

describe.each(POLICIES)("a full disk under %s", (eviction) => {
  test("gives the room of purged rows to new large files, and counts no eviction", () => {
    const shard = new Shard(4 * MiB, eviction);
    shard.get(files("old", 250, 16 * KiB), 4);
    shard.purge(EVERYTHING);
    const large = files("new", 3, MiB);
    shard.get(large, 2);
    expect(shard.holds(large)).toBe(3);
    expect(shard.disk.evictions).toMatchObject({ fresh: 0, expired: 0, refused: 0 });
    expect(shard.disk.evictions.purged).toBeGreaterThan(150);
  });

  test("drops the rows of a purged tag before older and rarer ones", () => {
    const shard = new Shard(4 * MiB, eviction);
    const [live, tagged] = [
      files("live", 100, 16 * KiB),
      files("sale", 140, 16 * KiB, { headers: { "cache-tag": "sale" } }),
    ];
    shard.get(live, 2);
    shard.get(tagged, 5);
    shard.purge({ kind: "tag", tag: "sale" });
    const added = files("new", 120, 16 * KiB);
    shard.get(added, 2);
    expect([shard.holds(live), shard.holds(added)]).toEqual([100, 120]);
  });

  test.each([
    ["live", () => undefined, 128],
    // The search for purged rows finishes its sample of 32.
    ["purged", (shard) => shard.purge(EVERYTHING), 128 + 31],
  ])("of %s rows shrinks to a lowered capacity over several writes", (_, event, maxDeleted) => {
    const shard = new Shard(8 * MiB, eviction);
    shard.get(files("old", 400, 16 * KiB), 2);
    shard.diskBytes = MiB;
    shard.restart();
    event(shard);
    const added = files("new", 4, 8 * KiB);
    shard.get(added.slice(0, 1));
    const deleted = 400 - shard.rows.rows.size;
    expect(deleted).toBeGreaterThanOrEqual(128);
    expect(deleted).toBeLessThanOrEqual(maxDeleted);
    shard.get(added);
    expect(shard.rows.size).toBeLessThanOrEqual(MiB);
    expect(shard.holds(added.slice(-1))).toBe(1);
  });

  test("finds purged rows all over the disk, although each write has a new instance", () => {
    const shard = new Shard(4 * MiB, eviction);
    const live = files("live", 120, 16 * KiB);
    shard.get([...live, ...files("sale", 120, 16 * KiB, { headers: { "cache-tag": "sale" } })], 2);
    shard.purge({ kind: "tag", tag: "sale" });
    const added = files("new", 80, 16 * KiB);
    shard.getQuietly(added);
    expect([shard.holds(live), shard.holds(added)]).toEqual([120, 80]);
  });

  test("of a quiet site replaces unused files by new ones of the same size", () => {
    const shard = new Shard(4 * MiB, eviction);
    shard.getInVisits(files("old", 700, 16 * KiB));
    const added = files("new", 120, 16 * KiB);
    shard.getInVisits(added, 2);
    expect(shard.getInVisits(added, 3)).toBeGreaterThan(0.9);
  });

  test("of a quiet site serves two fifths of a loop over equal files that is half as large again", () => {
    const shard = new Shard(4 * MiB, eviction);
    const library = files("mirror", 360, 16 * KiB);
    shard.getInVisits(library, 2);
    expect(shard.getInVisits(library, 3)).toBeGreaterThan(0.4);
  });

  test("opens whole after a switch to the other policy", () => {
    const shard = new Shard(4 * MiB, eviction);
    const all = files("page", 300, 16 * KiB);
    shard.get(all, 2);
    const held = all.filter((file) => shard.holds([file]) === 1);
    shard.restart(POLICIES.find((other) => other !== eviction));
    expect([held.length > 200, shard.get(held)]).toEqual([true, 1]);
  });

  test("counts expired victims apart from fresh ones", () => {
    const shard = new Shard(MiB, eviction);
    shard.get(files("news", 10, 100 * KiB, { ttl: 2 * MINUTE }), 2);
    shard.now += HOUR;
    shard.restart();
    shard.get(files("page", 10, 100 * KiB), 2);
    expect(shard.disk.evictions).toMatchObject({ expired: 10, fresh: 0, purged: 0 });
    shard.restart();
    shard.get(files("other", 4, 100 * KiB), 2);
    expect(shard.disk.evictions).toMatchObject({ expired: 0, fresh: 4, purged: 0 });
  });

  test("evicts a damaged row like any other", () => {
    const shard = new Shard(MiB, eviction);
    for (const [id, head] of ["{", "null", '{"v":2}'].entries())
      shard.rows.write([{ id, head, body: new Uint8Array(330 * KiB) }]);
    shard.purge(EVERYTHING);
    const added = files("new", 3, 330 * KiB);
    shard.get(added, 2);
    expect(shard.holds(added)).toBe(3);
  });
});

describe("the search for purged rows", () => {
  function fullDisk() {
    const shard = new Shard(2 * MiB);
    shard.get(files("live", 500, 4 * KiB), 4);
    const heads = { read: 0 };
    const rowsIn = shard.rows.rowsIn.bind(shard.rows);
    shard.rows.rowsIn = (ids) => {
      const found = rowsIn(ids);
      heads.read += found.length;
      return found;
    };
    return { shard, heads };
  }

  test("reads each head twice at most after the first purge, and once after the next, however many writes are refused", () => {
    const { shard, heads } = fullDisk();
    shard.purge({ kind: "tag", tag: "nothing" });
    shard.get(segments("film", 1));
    expect(heads.read).toBe(32);
    shard.get(segments("films", 40));
    // An instance begins in the middle of the rows, and then makes one whole pass.
    const { size } = shard.rows.rows;
    expect(heads.read).toBeGreaterThanOrEqual(size);
    expect(heads.read).toBeLessThanOrEqual(2 * size);
    heads.read = 0;
    shard.purge({ kind: "tag", tag: "nothing-again" });
    shard.get(segments("shows", 40));
    expect([heads.read, shard.disk.evictions.refused >= 81]).toEqual([size, true]);
  });

  test("finds a row that a later purge invalidates behind it", () => {
    const { shard } = fullDisk();
    shard.purge({ kind: "tag", tag: "nothing" });
    shard.get(segments("film", 4));
    const [[, { head }]] = [...shard.rows.rows].sort(([one], [other]) => one - other);
    const { url } = JSON.parse(head);
    shard.purge({ kind: "url", url });
    shard.get(segments("films", 20));
    expect([shard.holds([{ url }]), shard.disk.evictions.purged]).toEqual([0, 1]);
  });
});

describe("by default, a full disk keeps", () => {
  const IMMUTABLE = { headers: { "cache-control": "max-age=31536000, immutable" } };

  test.each([
    ["expired rows", { ttl: 2 * MINUTE }, (shard) => (shard.now += HOUR)],
    ["softly purged rows", {}, (shard) => shard.purge(EVERYTHING, { severity: "soft" })],
    ["rows that keepImmutable has spared", IMMUTABLE, (shard) => shard.purge(EVERYTHING, { keepImmutable: true })],
  ])("%s, which may be the only copy in an outage", (_, kind, event) => {
    const shard = new Shard(8 * MiB);
    const needed = [...files("script", 20, 8 * KiB, kind), ...segments("font", 4, kind)];
    shard.get(needed, 5);
    event(shard);
    shard.get(segments("once", 24));
    expect(shard.holds(needed)).toBe(needed.length);
  });

  test("old popular files while a crawler downloads three disks of others", () => {
    const shard = new Shard(16 * MiB);
    const popular = [...files("picture", 30, 30 * KiB), ...segments("download", 8)];
    shard.get(popular, 6);
    shard.now += 72 * HOUR;
    shard.get(segments("crawled", 48));
    expect(shard.holds(popular)).toBe(popular.length);
  });

  test("small pages while large files are downloaded twice", () => {
    const shard = new Shard(8 * MiB);
    const pages = files("page", 300, 16 * KiB);
    shard.get(pages, 2);
    shard.get(segments("download", 24), 2);
    expect(shard.holds(pages)).toBe(pages.length);
  });

  test("small pages while large files remain anywhere, although each write has a new instance", () => {
    const shard = new Shard(4 * MiB);
    const pages = files("page", 200, 4 * KiB);
    shard.get([...pages, ...files("picture", 40, 80 * KiB)], 2);
    const added = files("new", 100, 16 * KiB);
    shard.getQuietly(added);
    expect([shard.holds(pages), shard.holds(added)]).toEqual([200, 100]);
  });

  test("most of a library that is read in a loop, and is a fifth larger than the disk", () => {
    const shard = new Shard(64 * MiB);
    const library = files("mirror", 50, 1.5 * MiB);
    shard.get(library, 3);
    expect(shard.get(library, 2)).toBeGreaterThan(0.4);
  });

  test("the rows of an evenly read library, instead of rewriting them for nothing", () => {
    const [shard, chance] = [new Shard(16 * MiB), new Chance(1)];
    const library = files("book", 96, 1_000 * KiB);
    const draw = () => Array.from({ length: 300 }, () => library[Math.floor(chance.number() * library.length)]);
    shard.get(draw());
    const before = shard.disk.counts.written;
    shard.get(draw());
    expect(shard.disk.counts.written - before).toBeLessThan(100);
  });

  test("no unused picture against a large file, once a restart has erased their uses", () => {
    const shard = new Shard(12 * MiB);
    shard.get(files("picture", 115, 100 * KiB), 2);
    shard.restart();
    expect(shard.get(files("large", 1, MiB), 12)).toBeGreaterThan(0.5);
  });
});

describe("under lru", () => {
  test("a full disk follows a site whose large files change, which the default refuses", () => {
    const hitsOfNewEdition = (eviction) => {
      const shard = new Shard(16 * MiB, eviction);
      shard.get(segments("monday", 15), 10);
      return shard.get(segments("tuesday", 15), 4);
    };
    expect(POLICIES.map(hitsOfNewEdition)).toEqual([0, 0.75]);
  });

  test("a disk evicts the rows that were used longest ago, however popular they were", () => {
    const shard = new Shard(MiB, "lru");
    const [popular, recent] = [files("popular", 5, 100 * KiB), files("recent", 5, 100 * KiB)];
    shard.get(recent);
    shard.get(popular, 20);
    shard.get(recent);
    shard.get(files("new", 5, 100 * KiB));
    expect([shard.holds(popular), shard.holds(recent)]).toEqual([0, 5]);
  });

  test("a segment finds room among a thousand small rows", () => {
    const shard = new Shard(2 * MiB, "lru");
    shard.get(files("icon", 1_600, KiB), 2);
    const segment = segments("film", 1);
    shard.get(segment);
    expect([shard.holds(segment), shard.disk.evictions.refused]).toEqual([1, 0]);
    expect(shard.rows.size).toBeLessThanOrEqual(2 * MiB);
  });

  test("a hit writes nothing", () => {
    const shard = new Shard(MiB, "lru");
    const pages = files("page", 5, KiB);
    shard.get(pages);
    shard.rows.isBroken = true;
    expect([shard.get(pages, 40), shard.disk.batch]).toEqual([1, "empty"]);
  });
});

describe("a full memory", () => {
  function memoryOf(eviction, lent = () => 0) {
    const memory = new EntryStore(MiB, lent, eviction);
    const put = (key, size) =>
      memory.put({ shard: "s", key, url: key, vary: [], variant: "" }, plainEntry(new Uint8Array(size)));
    return { put, get: (key) => memory.get("s", key, ""), has: (key) => memory.varyOf("s", key) !== undefined };
  }

  test.each([
    ["frequency", true],
    ["lru", false],
  ])("under %s keeps a small, popular entry that was used longest ago: %s", (eviction, isStored) => {
    const { put, get, has } = memoryOf(eviction);
    put("small", KiB);
    for (let use = 0; use < 10; use++) get("small");
    for (let index = 0; index < 12; index++) put(`large ${index}`, 100 * KiB);
    expect(has("small")).toBe(isStored);
  });

  test("under lru evicts in the order of the last use", () => {
    const { put, get, has } = memoryOf("lru");
    for (const key of ["a", "b", "c"]) put(key, 300 * KiB);
    get("a");
    put("d", 300 * KiB);
    expect(["a", "b", "c", "d"].filter(has)).toEqual(["a", "c", "d"]);
  });

  test.each(POLICIES)("under %s evicts nothing for an entry that cannot fit beside what is lent", (eviction) => {
    const { put, has } = memoryOf(eviction, () => 500 * KiB);
    put("earlier", 500 * KiB);
    for (let attempt = 0; attempt < 3; attempt++) put("too large", 600 * KiB);
    expect(["earlier", "too large"].filter(has)).toEqual(["earlier"]);
  });
});
