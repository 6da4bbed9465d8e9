// The messages between a shard (fetcher-client.worker.ts) and its fetcher (fetcher.worker.ts).
// A response stops counting against the platform's limit when its headers have arrived. So no call to a fetcher waits:
//
//     shard ── POST /send ──> fetcher ──> origin or shield
//           <─ 202 at once; its body has a heartbeat, and ends when the response's headers have arrived
//           ── GET /take ───> fetcher
//           <─ the response
//
// Invariant: the shard gets what its own `fetch` would have given it, or can tell that the fetcher has failed.

import type { RegionId } from "../../config/runtime/geo/regions.ts";
import { millis } from "../../config/runtime/units.ts";

export const HEARTBEAT_MILLIS = millis(1_000);
/**
 * Once a fetcher has accepted an order, the shard waits this long for each heartbeat, and then for the response. The
 * fetcher holds the response as long for its shard, which may have been reset.
 */
export const LOST_MILLIS = millis(20_000);
/** Marks all that `/take` gives. Its value is a `Result`. */
export const RESULT_HEADER = "meridian-internal-fetched";
/** An object of an earlier release, as in a gradual deployment, responds with 404 instead. */
export const ACCEPTED = 202;

/** Where a request goes: to a shard, to a binding, or else to the URL's server. */
export interface Target {
  readonly url: string;
  /** The origin and the host for which the request is sent. */
  readonly site?: string;
  readonly shard?: { readonly region: RegionId; readonly shard: number };
  readonly binding?: string | undefined;
}

/** An order travels as a body, because the platform's logs would show cookies and secrets in a header of another name. */
export interface Order {
  readonly target: Target;
  readonly init: RequestInit;
  /** A query's bytes, in base 64. */
  readonly content: string | undefined;
  /** After this, the shard may give up and send the request elsewhere. A link that works once would be spent twice. */
  readonly until: number;
}

/** What a response loses between objects, or the members of the error with which the fetch has failed. */
export interface Result {
  readonly redirectedTo?: string | undefined;
  readonly thrown?: object;
}
