// `npm run bench -- import`: what an import that purges many scopes costs a site without folders. The deployed script
// runs on virtual time (test/cost/) with one hub and one shard. The scopes are purged at the rate that a token may, and
// nobody requests the site's other pages meanwhile. Times are Node's processor time, which leaves out waiting for a core.
// A shard's start is the first request in a new isolate, with the hub's work for it. The longest fold is the longest event of
// the import, at hub or shard. The run fails if a purged page is served, and never because of a time.

import { parseArgs } from "node:util";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import Table from "cli-table3";
import { LIMITS } from "../../config/limits.ts";
import { MiB } from "../../config/runtime/units.ts";
import { API_SCOPES_PER_SECOND } from "../../control-plane/api/access/purge-quota.ts";
import type { Scope } from "../../control-plane/purge/event.ts";
import { type ObjectClass, type StartIsolate, scriptOf } from "../cost/isolate.node.ts";
import { type Edge, FREE, Platform } from "../cost/platform.node.ts";
import { Usage } from "../cost/usage.ts";
import { Chances } from "../sim/chance.ts";
import { VirtualTime } from "../sim/scheduler.ts";
import { quantile } from "./ratios.ts";

const HELP = `Usage: npm run bench -- import [options]

  --scopes N   how many scopes the import purges; may be repeated (default: 0, 20000 and 200000)
  --tags       purge tags instead of URLs
  --help       show this`;

/** Cached pages that the import does not name. */
const OTHER_PAGES = 200;
/** Cached pages that it names, spread evenly over the import. */
const PURGED_PAGES = 20;
/** Long enough for an object to lose its memory. */
const SLEEP_MILLIS = 30_000;
const WAKES = 3;

const CONFIG = {
  origins: { site: { url: "https://origin.test" } },
  regions: { weur: { shards: 1 } },
  // Node compresses in other threads, outside virtual time.
  routes: [{ name: "all", origin: "site", compress: "off", edgeCache: "never" }],
};

const { values } = parseArgs({
  options: {
    scopes: { type: "string", multiple: true, default: ["0", "20000", "200000"] },
    tags: { type: "boolean" },
    help: { type: "boolean", short: "h" },
  },
});

const numbers = (length: number): number[] => Array.from({ length }, (_, index) => index);

/** A product's path, and also its tag. */
const nameOf = (product: number): string => `green-tea-in-a-tin-box-${100_000 + product}`;

const scopeOf = (product: number): Scope =>
  values.tags
    ? { kind: "tag", tag: nameOf(product) }
    : { kind: "url", url: `https://www.site.test/${nameOf(product)}` };

function processorMillis(): number {
  const { user, system } = process.threadCpuUsage();
  return (user + system) / 1_000;
}

function liveBytes(): number {
  setFlagsFromString("--expose-gc");
  // Buffers are freed only by the second collection.
  runInNewContext("gc(); gc()");
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  return heapUsed + arrayBuffers;
}

/** A shard that has slept wakes in a new isolate, which knows no purges. */
const withColdShards =
  (start: StartIsolate): StartIsolate =>
  (around) => ({
    ...start(around),
    get Shard(): ObjectClass {
      return start(around).Shard;
    },
  });

class Shop {
  readonly #time = new VirtualTime();
  readonly #platform: Platform;
  readonly #edge: Edge;
  #originRequests = 0;

  constructor(start: StartIsolate) {
    const [time, chances] = [this.#time, new Chances(1)];
    const origin = ({ url }: Request): Response => {
      this.#originRequests += 1;
      const tag = new URL(url).pathname.slice(1);
      return new Response("tea", { headers: { "cache-control": "max-age=86400", "surrogate-key": tag } });
    };
    const parts = { time, chances, origin, usage: new Usage(), config: CONFIG };
    this.#platform = new Platform({ ...parts, start: withColdShards(start) });
    const script = start({ time, chance: chances.of("edge"), fetch: this.#platform.fetching(FREE), timers: FREE });
    this.#edge = { colo: "AMS", script };
  }

  /** Requests each product's page, and returns how many were hits. */
  async hits(products: readonly number[]): Promise<number> {
    let hits = 0;
    for (const product of products) {
      const before = this.#originRequests;
      await this.#pass(500, async () => {
        const response = await this.#platform.serve(this.#edge, nameOf(product));
        if ((await response.text()) !== "tea") throw new Error(`a page got a ${response.status}`);
      });
      if (this.#originRequests === before) hits += 1;
    }
    return hits;
  }

  /** Purges the first `count` products, and returns the time of the longest event. */
  async purge(count: number): Promise<number> {
    let longest = 0;
    for (let first = 0; first < count; first += LIMITS.purgeScopes) {
      const scopes = numbers(Math.min(LIMITS.purgeScopes, count - first)).map((index) => scopeOf(first + index));
      const command = { v: 1, scopes, severity: "hard", by: "import", wait: "accepted", timeoutSeconds: 30 };
      const pause = (1_000 * LIMITS.purgeScopes) / API_SCOPES_PER_SECOND;
      longest = Math.max(longest, await this.#pass(pause, () => this.#platform.command("weur", "/purges", command)));
    }
    return longest;
  }

  /** Lets hub and shard sleep. Returns the times for waking the hub, and then the shard with a request for `product`. */
  async wake(product: number): Promise<{ readonly hub: number; readonly shard: number }> {
    const byAlarm = await this.#pass(SLEEP_MILLIS);
    const byRequest = await this.#pass(100, () => this.#platform.beginLook("hub:weur", "/state"));
    const before = processorMillis();
    await this.hits([product]);
    return { hub: Math.max(byAlarm, byRequest), shard: processorMillis() - before };
  }

  /** Lets virtual time pass, in which `work` must end. Returns the processor time of the longest event. */
  async #pass(millis: number, work?: () => Promise<unknown>): Promise<number> {
    let [longest, last] = [0, processorMillis()];
    const noteEvent = (): void => {
      const now = processorMillis();
      [longest, last] = [Math.max(longest, now - last), now];
    };
    await Promise.all([work?.(), this.#time.run(this.#time.now + millis, noteEvent)]);
    return longest;
  }
}

/** The table's row for an import of `count` scopes. */
async function measure(start: StartIsolate, count: number): Promise<string[]> {
  const shop = new Shop(start);
  const others = numbers(OTHER_PAGES).map((index) => count + index);
  const sampled = Math.min(PURGED_PAGES, count);
  const purged = numbers(sampled).map((index) => Math.floor((index * count) / sampled));
  const all = [...others, ...purged];
  for (const _ of ["scout", "fill"]) await shop.hits(all);
  if ((await shop.hits(all)) < all.length) throw new Error("not every page was cached before the import");

  const bytesBefore = liveBytes();
  const longest = await shop.purge(count);
  const grown = Math.max(0, liveBytes() - bytesBefore);
  const [hubs, shards]: [number[], number[]] = [[], []];
  for (const _ of numbers(WAKES)) {
    const { hub, shard } = await shop.wake(count + OTHER_PAGES);
    hubs.push(hub);
    shards.push(shard);
  }
  if ((await shop.hits(purged)) > 0) throw new Error("a purged page was served");
  const stillCached = await shop.hits(others);
  const times = [hubs[0] ?? 0, quantile(hubs, 0.5), quantile(shards, 0.5), longest].map(
    (time) => `${time.toFixed(0)} ms`,
  );
  return [count.toLocaleString("en"), `${stillCached} of ${OTHER_PAGES}`, ...times, `${(grown / MiB).toFixed(1)} MiB`];
}

async function report(counts: readonly number[]): Promise<void> {
  const start = await scriptOf();
  const table = new Table({
    head: [
      values.tags ? "tags" : "URLs",
      "hits kept",
      "hub's first wake",
      "hub's wake",
      "shard's start",
      "longest fold",
      "memory",
    ],
    style: { head: [], border: [] },
  });
  for (const count of counts) table.push(await measure(start, count));
  console.log(table.toString());
  console.log(`Simulated. Wake and start are medians of ${WAKES}. Memory is what hub and shard have gained together.`);
}

const invalid = values.scopes.find((text) => !/^\d{1,7}$/.test(text));
if (values.help) console.log(HELP);
else if (invalid === undefined) await report(values.scopes.map(Number));
else {
  console.error(`"${invalid}" is not a whole number below ten million.\n${HELP}`);
  process.exitCode = 2;
}
