// How the hosts of one origin share a gate. A host's *load* is the number of its requests that wait or run, so a slow
// host has a high one, like a busy host. A host with far less load than others is *light*, and goes first.
// Invariants: an only host is never light, and may take every slot. A host has a row only while it has a request.

import type { EpochMillis } from "../../config/runtime/units.ts";
import type { Host } from "../host-table.ts";
import type { Share } from "./gate.ts";
import type { Slots } from "./slots.ts";

/** For this long after requests for different hosts, some slots are reserved. */
const SHARED_MILLIS = 60_000;
/** A host is light if others have this many times its load. Chance alone often gives them twice as much. */
const LIGHT_TIMES = 4;
/** More than the rank that a page gets from its popularity. */
const LIGHT_RANK = 2 ** 32;

/** The last `reserved` of `most` slots, of which `taken` are in use. */
interface Reserve {
  readonly most: number;
  readonly reserved: number;
  readonly taken: () => number;
}

export class HostLoads {
  readonly #slots: Slots;
  readonly #now: () => EpochMillis;
  readonly #loads = new Map<Host, number>();
  #sum = 0;
  #sumOfSquares = 0;
  #latest: Host;
  #latestAt = Number.NEGATIVE_INFINITY;
  #sharedUntil = 0;

  constructor(slots: Slots, now: () => EpochMillis) {
    this.#slots = slots;
    this.#now = now;
  }

  /** Counts a request. Call the result once, when it is refused or has ended. */
  add(host: Host): () => void {
    if (host !== this.#latest) this.#sharedUntil = this.#latestAt + SHARED_MILLIS;
    this.#latest = host;
    this.#latestAt = this.#now();
    this.#change(host, 1);
    return () => this.#change(host, -1);
  }

  /** How many times this host's load the host of an average request has. */
  lightness(host: Host): number {
    const load = this.#loads.get(host);
    return load === undefined ? 1 : this.#sumOfSquares / this.#sum / load;
  }

  isLight(host: Host): boolean {
    return this.lightness(host) >= LIGHT_TIMES;
  }

  /** What a visitor's request adds to its rank. It grows in steps, so popularity still decides among similar hosts. */
  rankOf(host: Host): number {
    return this.isLight(host) ? LIGHT_RANK * Math.floor(Math.log2(this.lightness(host)) / Math.log2(LIGHT_TIMES)) : 0;
  }

  /** A host's share, which leaves the reserve to hosts with fewer slots than that. Rank alone frees no slow host's slot. */
  shareOf(name: string, { most, reserved, taken }: Reserve): Share {
    const hasRoom = (): boolean =>
      taken() < most - reserved || this.#slots.held(share) < reserved || this.#now() >= this.#sharedUntil;
    const share = { name: `host ${name}`, most, mostWaiting: Number.POSITIVE_INFINITY, hasRoom };
    return share;
  }

  #change(host: Host, by: 1 | -1): void {
    const before = this.#loads.get(host) ?? 0;
    const load = before + by;
    this.#sum += by;
    this.#sumOfSquares += load ** 2 - before ** 2;
    if (load === 0) this.#loads.delete(host);
    else this.#loads.set(host, load);
  }
}
