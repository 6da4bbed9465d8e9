// The purges of a soak: publishes new versions, purges them at some region's control API, and follows each purge until
// it is complete. At the end, every hub must have every accepted purge and list it, and each must be complete.

import { setTimeout as sleep } from "node:timers/promises";
import type { RegionId } from "../../../config/runtime/geo/regions.ts";
import { covers, type Dot, parseDot, type Vector } from "../../../control-plane/purge/vector.ts";
import type { Running } from "../../fixtures/cluster.node.ts";
import type { Chance } from "../../sim/chance.ts";
import type { Book, Purge } from "./book.ts";
import { HOT, PAGES, type Page, pagesOf, type Scope, type ScopeKind, scopeAbout } from "./pages.ts";

interface ReceiptResponse {
  readonly id?: string;
  readonly state?: string;
  readonly code?: string;
}

interface RegionResponse {
  readonly id: string;
  readonly hub?: { readonly vector: Vector };
}

/** The scope and severity of a purge. */
export interface Wish {
  readonly scope: Scope;
  readonly severity: Purge["severity"];
}

/** The kinds of scopes, with cumulative shares. */
const KINDS: readonly (readonly [ScopeKind, number])[] = [
  ["url", 0.4],
  ["tag", 0.7],
  ["prefix", 0.86],
  ["host", 0.96],
  ["everything", 1],
];

export class Purger {
  readonly #cdn: Running;
  readonly #book: Book;
  readonly accepted = new Map<string, Purge>();
  /** Purges that no hub accepted, by reason. */
  readonly refused = new Map<string, number>();
  requested = 0;
  /** Requests repeated with the same key that became a second purge, which may happen while hubs are cut off. */
  twice = 0;
  #isOver = false;
  #all: Promise<unknown> = Promise.resolve();

  constructor(cdn: Running, book: Book) {
    this.#cdn = cdn;
    this.#book = book;
  }

  get purges(): readonly Purge[] {
    return [...this.accepted.values()];
  }

  /** The most recent accepted hard purges. */
  readonly lately = (): readonly Purge[] => this.purges.slice(-8).filter(({ severity }) => severity === "hard");

  /** Starts `count` loops of random purges. Each loop waits up to `timeoutSeconds` for a purge to be complete. */
  start(regions: readonly RegionId[], count: number, timeoutSeconds: number, chanceOf: (name: string) => Chance): void {
    const run = async (chance: Chance): Promise<void> => {
      while (!this.#isOver) await this.purge(chance.pick(regions), wishBy(chance), "complete", timeoutSeconds);
    };
    const follow = async (): Promise<void> => {
      while (!this.#isOver) {
        await this.follow(regions);
        await sleep(1_000);
      }
    };
    this.#all = Promise.all([
      follow(),
      ...Array.from({ length: count }, (_, number) => run(chanceOf(`purger ${number}`))),
    ]);
  }

  async stop(): Promise<void> {
    this.#isOver = true;
    await this.#all;
  }

  /**
   * Publishes new versions and purges them in one region. First waits until the purge is accepted, like every client
   * that wants to read its own change. Then repeats the request with the same key until the purge is complete or the
   * time is up.
   */
  async purge(
    via: RegionId,
    { scope, severity }: Wish,
    wait: "accepted" | "complete",
    timeoutSeconds: number,
  ): Promise<Purge | undefined> {
    this.requested += 1;
    const versions = this.#book.publish(pagesOf(scope).filter((page) => severity === "hard" || mayPurgeSoftly(page)));
    const startedAt = performance.now();
    const requestedAt = new Date().toISOString();
    const body = {
      ...scope,
      soft: severity === "soft",
      idempotencyKey: `soak ${this.requested} ${requestedAt}`.replaceAll(" ", "-"),
    };
    const { id, state, code } = await this.#call(via, "/v1/purges", { ...body, wait: "accepted" }, 20_000);
    if (id === undefined || state === undefined) {
      this.#count(this.refused, code ?? "no answer");
      // If no hub accepts purges, requests without a pause would only slow down the machine's recovery.
      await sleep(100);
      return undefined;
    }
    const acceptedAfterMillis = performance.now() - startedAt;
    const purge: Purge = {
      id,
      scope,
      severity,
      via,
      versions,
      requestedAt,
      acceptedAfterMillis,
      wasPartial: state === "partial",
    };
    this.accepted.set(id, purge);
    if (wait === "accepted") return purge;
    const later = await this.#call(via, "/v1/purges", { ...body, wait, timeoutSeconds }, (timeoutSeconds + 20) * 1_000);
    if (later.id !== undefined && later.id !== id) this.twice += 1;
    this.#hear(later);
    return purge;
  }

  /** Requests the receipts of incomplete purges from some region. */
  async follow(regions: readonly RegionId[]): Promise<readonly Purge[]> {
    const isOpen = ({ completeAt }: Purge): boolean => completeAt === undefined;
    const { purges } = this;
    const oldest = purges.findIndex(isOpen);
    if (oldest < 0) return [];
    const live = regions.filter((region) => this.#cdn.cluster.region(region).pid !== undefined);
    const via = live[this.requested % live.length];
    // Newest first, and one more page, because hubs' clocks determine the order of the list.
    const pages = Math.ceil((purges.length - oldest) / 100) + 1;
    if (via !== undefined) for (const receipt of await this.#list(via, pages)) this.#hear(receipt);
    return this.purges.filter(isOpen);
  }

  /** Accepted purges that some region's hub does not have, according to the vectors in one region's response. */
  async unheld(via: RegionId, regions: readonly RegionId[]): Promise<readonly string[]> {
    const ids = [...this.accepted.keys()];
    const body = (await this.#call(via, "/v1/regions", undefined, 10_000)) as { regions?: RegionResponse[] };
    return regions.flatMap((region) => {
      const vector = body.regions?.find(({ id }) => id === region)?.hub?.vector;
      if (vector === undefined) return [`${region} does not answer`];
      return ids.filter((id) => !covers(vector, parseDot(id) as Dot)).map((id) => `${region} lacks ${id}`);
    });
  }

  /** The accepted purges that a region's hub does not list. */
  async unlisted(via: RegionId): Promise<readonly string[]> {
    const listed = new Set((await this.#list(via, Number.POSITIVE_INFINITY)).map(({ id }) => id));
    return [...this.accepted.keys()].filter((id) => !listed.has(id));
  }

  /** A purge's receipt from one region. */
  receipt(via: RegionId, id: string): Promise<ReceiptResponse> {
    return this.#call(via, `/v1/purges/${id}`, undefined, 10_000);
  }

  async #list(via: RegionId, pages: number): Promise<readonly ReceiptResponse[]> {
    const found: ReceiptResponse[] = [];
    let cursor: string | undefined;
    for (let page = 0; page < pages; page += 1) {
      const more = cursor === undefined ? "" : `&cursor=${encodeURIComponent(cursor)}`;
      const body = (await this.#call(via, `/v1/purges?limit=100${more}`, undefined, 15_000)) as {
        purges?: ReceiptResponse[];
        cursor?: string;
      };
      found.push(...(body.purges ?? []));
      cursor = body.cursor;
      if (cursor === undefined) break;
    }
    return found;
  }

  #count(counts: Map<string, number>, what: string): void {
    counts.set(what, (counts.get(what) ?? 0) + 1);
  }

  #hear({ id, state }: ReceiptResponse): void {
    const purge = this.accepted.get(id ?? "");
    if (purge === undefined || purge.completeAt !== undefined) return;
    if (state === "complete") this.#complete(purge);
    if (state === "partial") purge.wasPartial = true;
  }

  #complete(purge: Purge): void {
    purge.completeAt = new Date().toISOString();
    purge.completeAfterMillis = Date.parse(purge.completeAt) - Date.parse(purge.requestedAt);
    this.#book.complete(purge);
  }

  /** Calls one region's control API. Returns an empty response if the region cannot be reached. */
  async #call(region: RegionId, path: string, body: unknown, timeoutMillis: number): Promise<ReceiptResponse> {
    const { cluster } = this.#cdn;
    try {
      const response = await this.#cdn.request(
        `http://127.0.0.1:${cluster.region(region).options.ports.control}${path}`,
        {
          method: body === undefined ? "GET" : "POST",
          headers: { authorization: `Bearer ${cluster.token}`, "content-type": "application/json" },
          ...(body === undefined ? {} : { body: JSON.stringify(body) }),
          timeoutMillis,
        },
      );
      return JSON.parse(response.text) as ReceiptResponse;
    } catch {
      // The region was killed or is down. This is expected here, and the caller counts it.
      return {};
    }
  }
}

/**
 * If all versions have the same date, the origin may confirm an old one after a soft purge. That is not a bug in the
 * CDN.
 */
const mayPurgeSoftly = (page: Page): boolean => page.kind !== "dated";

/** A random purge. Wide ones are rare, because they invalidate much content. */
export function wishBy(chance: Chance): Wish {
  const luck = chance.number();
  const [kind] = KINDS.find(([, upTo]) => luck < upTo) as (typeof KINDS)[number];
  const page = chance.pick(chance.is(0.4) ? HOT : PAGES);
  const scope = scopeAbout(page, kind, chance.is(0.8) ? "one page" : "a section");
  const isNarrow = kind === "url" || kind === "tag";
  return { scope, severity: isNarrow && chance.is(0.2) ? "soft" : "hard" };
}
