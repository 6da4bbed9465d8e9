// The clients of a soak. Each sends requests for one page after another from one place, without pause. Every response
// is checked against the purges that were complete at the time of the request. Some requests name a recent purge in
// Meridian-Min-Purge.

import { setTimeout as sleep } from "node:timers/promises";
import { REGIONS, type RegionId } from "../../../config/runtime/geo/regions.ts";
import type { Running } from "../../fixtures/cluster.node.ts";
import type { Chance } from "../../sim/chance.ts";
import type { Book, Purge } from "./book.ts";
import { HOT, PAGES, type Page, versionIn } from "./pages.ts";

/** A client's timeout: long, but finite, because a lost request must not end the client's load. */
const TIMEOUT_MILLIS = 15_000;

export interface Load {
  /** The number of requests; and of those without a page, by what the client got instead. */
  readonly sent: number;
  readonly without: ReadonlyMap<string, number>;
}

export class Clients implements Load {
  readonly #cdn: Running;
  readonly #book: Book;
  readonly #lately: () => readonly Purge[];
  readonly without = new Map<string, number>();
  sent = 0;
  #isOver = false;
  #all: Promise<unknown> = Promise.resolve();

  /** `lately` returns accepted purges that a client may name in Meridian-Min-Purge. */
  constructor(cdn: Running, book: Book, lately: () => readonly Purge[]) {
    this.#cdn = cdn;
    this.#book = book;
    this.#lately = lately;
  }

  /** Starts the load, with this many clients at each region's place. */
  start(regions: readonly RegionId[], each: number, chanceOf: (name: string) => Chance): void {
    const clients = regions.flatMap((region) =>
      Array.from({ length: each }, (_, number) => this.#run(region, chanceOf(`client ${region} ${number}`))),
    );
    this.#all = Promise.all(clients);
  }

  /** Ends the load. Resolves when every request has ended. */
  async stop(): Promise<void> {
    this.#isOver = true;
    await this.#all;
  }

  async #run(near: RegionId, chance: Chance): Promise<void> {
    while (!this.#isOver) {
      const purge = this.#demandedBy(chance);
      const page = purge === undefined ? this.#anyPage(chance) : chance.pick([...purge.versions.keys()]);
      const status = await this.visit(
        near,
        page,
        purge,
        page.kind === "large" && chance.is(0.5) ? "bytes=1100000-1100200" : undefined,
      );
      // If no region responds, requests without a pause would only slow down the machine's recovery.
      if (status === undefined) await sleep(50);
    }
  }

  #demandedBy(chance: Chance): Purge | undefined {
    const lately = this.#lately();
    return lately.length > 0 && chance.is(0.1) ? chance.pick(lately) : undefined;
  }

  /** Large pages are expensive, so they are rare. */
  #anyPage(chance: Chance): Page {
    const page = chance.pick(chance.is(0.5) ? HOT : PAGES);
    return page.kind === "large" && !chance.is(0.1) ? this.#anyPage(chance) : page;
  }

  /** Requests one page from a place near a region. Resolves to the status; undefined without a response. */
  async visit(near: RegionId, page: Page, demanded?: Purge, range?: string): Promise<number | undefined> {
    const { latitude, longitude } = REGIONS[near].place;
    const place = `${latitude},${longitude}`;
    const bounds = this.#book.boundsOf(page, demanded);
    const startedAt = new Date().toISOString();
    this.sent += 1;
    const headers = {
      host: page.host,
      ...(demanded === undefined ? {} : { "meridian-min-purge": demanded.id }),
      ...(range === undefined ? {} : { range }),
    };
    try {
      const response = await this.#cdn.visit(page.path, place, { headers, timeoutMillis: TIMEOUT_MILLIS });
      const { status } = response;
      const isPage = status === 200 || status === 206;
      if (!isPage)
        this.#count(`status ${status} ${/(?:"code":"|<code>)([\w-]+)/.exec(response.text)?.[1] ?? ""}`.trim());
      this.#book.check(
        {
          page,
          place: near,
          region: String(response.headers["meridian-region"]),
          status,
          version: isPage ? versionIn(response.text) : undefined,
          cacheStatus: String(response.headers["cache-status"]),
          startedAt,
          respondedAt: new Date().toISOString(),
        },
        bounds,
      );
      return status;
    } catch (problem) {
      // A region was killed or a link cut. This is expected here, and counted.
      const { name, code } = problem as Error & { code?: unknown };
      this.#count(name === "TimeoutError" ? "no answer in time" : String(code ?? problem));
      return undefined;
    }
  }

  #count(what: string): void {
    this.without.set(what, (this.without.get(what) ?? 0) + 1);
  }
}
