// Which origins a shard's referred guests find late. Guests of a popular uncached page go from their edge straight to
// the origin (limited.ts), so neither the shard nor the origin's limiter sees how long they wait.
//
// 1. The referral names the time after which the page's response is late. The origin's limiter has stated that time.
// 2. An edge that has no response by then reports it. So a healthy origin causes no further call.
// 3. Once most referrals are late, guests wait at the limiter instead.
// 4. They skip it again after one of them gets a response with which the limiter says that the origin keeps up.
//
// Step 3 is a CUSUM test: score = max(0, score + late reports - referrals / 2). A few slow pages do not move it.

import { setLatest } from "../../config/runtime/set-latest.ts";
import type { RequestContext } from "../tier/wire.ts";

/** The score at which an origin counts as late. In an overload, about ten guests in a row reach it. */
const LATE_SCORE = 5;
/** How many pairs of an origin and a host a shard remembers. Only those with late guests need an entry. */
const MAX_SITES = 1_024;

type Site = Pick<RequestContext, "origin" | "client">;

/** Hosts count apart, because one host of a shared server may be slow by itself. */
const nameOf = ({ origin, client }: Site): string => `${origin} ${client.host}`;

export class LateOrigins {
  readonly #scores = new Map<string, number>();

  has(site: Site): boolean {
    return (this.#scores.get(nameOf(site)) ?? 0) >= LATE_SCORE;
  }

  noteReferral(site: Site): void {
    this.#add(site, -1 / 2);
  }

  noteLateGuest(site: Site): void {
    this.#add(site, 1);
  }

  noteRecovery(site: Site): void {
    this.#scores.delete(nameOf(site));
  }

  #add(site: Site, change: number): void {
    const score = (this.#scores.get(nameOf(site)) ?? 0) + change;
    if (score > 0) setLatest(this.#scores, nameOf(site), score, MAX_SITES);
    else this.noteRecovery(site);
  }
}
