// The guarantee on real processes: while clients in several places keep sending requests, pages change and are
// purged in every region, links are cut and a region is lost. A request that begins after a purge was reported as
// complete never gets an older page. Pages contain their version. The routes revalidate while they are cut off.
// Every purge must complete while the fault lasts, because only a complete one promises anything. The nodes have the
// deployed timeouts and a short hearing, so a stopped region takes that hearing and a lease. `npm run soak` does the
// same for longer, with the deployed hearing.

import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { afterAll, beforeAll, expect, test } from "vitest";
import { LIMITS } from "../../config/limits.ts";
import type { RegionId } from "../../config/runtime/geo/regions.ts";
import { type Running, startCdn } from "../fixtures/cluster.node.ts";
import { type PlainOrigin, startPlainOrigin } from "../fixtures/plain-origin.node.ts";

const REGIONS: readonly RegionId[] = ["weur", "enam", "apac", "sam"];
const PLACES = ["DE", "US", "JP", "BR"];
const PAGES = 12;
/** Clients hurry for so many requests after a purge is complete. Others only keep leases and copies alive. */
const HURRIED_REQUESTS = 10 * PAGES;
const PAUSE_MILLIS = 200;

let cdn: Running;
let origin: PlainOrigin;
beforeAll(async () => {
  origin = await startPlainOrigin();
  cdn = await startCdn({
    regions: REGIONS,
    distances: "emulated",
    waits: "as-deployed",
    workerEntry: fileURLToPath(new URL("./short-hearing/local.worker.ts", import.meta.url)),
    input: {
      origins: { site: { url: origin.url, place: "enam", shield: "enam" } },
      regions: Object.fromEntries(REGIONS.map((region) => [region, {}])),
      routes: [
        {
          name: "copied",
          match: { paths: ["/copied/*"] },
          origin: "site",
          whenCutOff: "revalidate",
        },
        { name: "all", origin: "site", whenCutOff: "revalidate", edgeCache: "never" },
      ],
    },
  });
});
afterAll(async () => {
  await cdn?.end();
  await origin?.stop();
});

/** Edges may copy every other page. */
const pathOf = (page: number): string => `/${page % 2 === 0 ? "copied" : "plain"}/${page}`;

/** The pages, and the oldest version that each complete purge permits. */
class Book {
  readonly #versions = new Map<number, number>();
  /** The oldest version that a new request may get. */
  readonly #min = new Map<number, number>();
  readonly old: string[] = [];
  checked = 0;
  #hurriesUntil = 0;
  #nextCompletion = Promise.withResolvers<void>();

  publish(page: number): number {
    const version = (this.#versions.get(page) ?? 0) + 1;
    this.#versions.set(page, version);
    const headers = { etag: `"${version}"`, "cache-control": "max-age=600", "cache-tag": `page-${page}` };
    origin.pages.set(pathOf(page), { body: Buffer.from(`version ${version}`), headers });
    return version;
  }

  complete(page: number, version: number): void {
    this.#min.set(page, Math.max(version, this.#min.get(page) ?? 0));
    this.#hurriesUntil = this.checked + HURRIED_REQUESTS;
    this.#nextCompletion.resolve();
    this.#nextCompletion = Promise.withResolvers();
  }

  async visit(page: number, place: string): Promise<void> {
    if (this.checked > this.#hurriesUntil) await Promise.race([this.#nextCompletion.promise, sleep(PAUSE_MILLIS)]);
    const min = this.#min.get(page) ?? 0;
    const response = await cdn.visit(pathOf(page), place);
    if (response.status !== 200) return;
    this.checked += 1;
    const version = Number(/\d+/.exec(response.text)?.[0]);
    if (version < min) this.old.push(`page ${page} from ${place}: ${version}, though ${min} was complete`);
  }
}

/** Purges a page at a region's own API and hub, which no cut link separates. Returns the state, or the problem. */
async function purge(region: RegionId, page: number): Promise<string> {
  const { control } = cdn.cluster.region(region).options.ports;
  const { text } = await cdn.request(`http://127.0.0.1:${control}/v1/purges?via=${region}`, {
    method: "POST",
    headers: { authorization: `Bearer ${cdn.cluster.token}`, "content-type": "application/json" },
    body: JSON.stringify({ tags: [`page-${page}`], wait: "complete", timeoutSeconds: LIMITS.purgeWaitSeconds }),
  });
  return (JSON.parse(text) as { state?: string }).state ?? text;
}

/**
 * Publishes the next version of each page, and purges it at the next of these hubs, all at once. Asserts that every
 * purge completes, and waits until clients have checked all pages several times since.
 */
async function publishAndPurge(book: Book, phase: string, hubs = REGIONS): Promise<void> {
  const states = await Promise.all(
    Array.from({ length: PAGES }, async (_, page) => {
      const version = book.publish(page);
      const state = await purge(hubs[page % hubs.length] as RegionId, page);
      if (state === "complete") book.complete(page, version);
      return state;
    }),
  );
  expect(states, phase).toEqual(Array(PAGES).fill("complete"));
  const enough = book.checked + HURRIED_REQUESTS;
  await expect.poll(() => book.checked).toBeGreaterThan(enough);
  expect(book.old, phase).toEqual([]);
}

test("no request that begins after a purge is complete gets an older page, whichever links are cut or regions lost", async () => {
  const book = new Book();
  for (let page = 0; page < PAGES; page += 1) book.publish(page);
  let isOver = false;
  const client = async (number: number): Promise<void> => {
    for (let count = number; !isOver; count += 1) {
      await book.visit((count * 7) % PAGES, PLACES[number % PLACES.length] as string);
    }
  };
  const clients = Array.from({ length: 12 }, (_, number) => client(number));

  try {
    for (let round = 0; round < 3; round += 1) await publishAndPurge(book, "without a fault");

    cdn.cluster.cables.cut("weur", "apac", "silent");
    cdn.cluster.cables.cut("apac", "weur", "silent");
    await publishAndPurge(book, "with a silent link");
    cdn.cluster.cables.heal("weur", "apac");
    cdn.cluster.cables.heal("apac", "weur");

    await cdn.cluster.stopRegion("sam");
    await publishAndPurge(book, "with a stopped region", ["weur", "enam", "apac"]);
    await cdn.cluster.startRegion("sam");
    await publishAndPurge(book, "after its return");
  } finally {
    isOver = true;
    await Promise.all(clients);
  }
  expect(book.old).toEqual([]);
}, 300_000);
