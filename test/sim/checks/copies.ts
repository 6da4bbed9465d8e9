// What edges put into their data centre's store: only what an origin made for everybody from nobody's input, under a
// name that has none either, and nothing under residency. Also counts what the tier serves, since the other checks say
// nothing about it in a run without its hits.

import { COLLAPSED_AT_EDGE } from "../../../edge/http/cache-status.ts";
import type { StoreRecord } from "../../../edge/store/data-centre-store.ts";
import type { UpstreamResponse } from "../../../edge/tier/tier.ts";
import type { Findings } from "../findings.ts";
import type { Origin } from "../origin.ts";

/** Responses whose bodies the checks have seen, by how the edge got them. */
export type EdgeCounts = Record<"memory" | "store" | "confirmed" | "coalesced", number>;

/** The counts of two sets of runs together. */
export function addCounts(one: Partial<EdgeCounts>, other: Partial<EdgeCounts>): Partial<EdgeCounts> {
  const kinds = Object.keys({ ...one, ...other }) as (keyof EdgeCounts)[];
  return Object.fromEntries(kinds.map((kind) => [kind, (one[kind] ?? 0) + (other[kind] ?? 0)]));
}

const CREDENTIALS = /guest=|PHPSESSID|Bearer|set-cookie/i;

export class CopyChecks {
  readonly counts: EdgeCounts = { memory: 0, store: 0, confirmed: 0, coalesced: 0 };
  readonly #findings: Findings;
  readonly #origin: Origin;
  readonly #hasResidency: boolean;

  constructor(findings: Findings, origin: Origin, { residency }: { readonly residency?: unknown }) {
    this.#findings = findings;
    this.#origin = origin;
    this.#hasResidency = residency !== undefined;
  }

  /** An edge puts a record. */
  written(name: string, { head, body }: StoreRecord): void {
    const fetch = this.#origin.contentOf(body)?.fetch;
    const what = `fetch ${fetch?.id} as ${JSON.stringify(name)}`;
    this.#findings.trace(() => `an edge stores ${what}`);
    if (this.#hasResidency) this.#findings.report("residency-in-store", what);
    const isPersonal = fetch !== undefined && (fetch.recipients === "one" || fetch.input !== "");
    if (isPersonal || CREDENTIALS.test(name + head)) this.#findings.report("personal-in-store", what);
  }

  /** A client gets the first bytes of a response. */
  delivered(client: string, { meta }: Pick<UpstreamResponse, "meta">): void {
    const said = meta?.cacheStatus.at(-1) ?? "";
    const fromCopy = said.includes("detail=store") ? "store" : "memory";
    const own = meta?.confirmed ? "confirmed" : meta?.answered.by === "edge" ? fromCopy : undefined;
    const how = said === COLLAPSED_AT_EDGE ? "coalesced" : own;
    if (how === undefined) return;
    this.counts[how] += 1;
    this.#findings.trace(() => `${client} is answered at the edge: ${how}`);
  }
}
