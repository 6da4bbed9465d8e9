// A cache between Meridian and the origin, as Cloudflare documents its own with a rule that makes everything eligible:
// it stores by URL for as long as the origin allows, ignores `Vary`, evaluates conditions against what it stored, and
// reports all that in `CF-Cache-Status` and `Age`. The platform's cache of a Worker's own zone is left out of a fetch
// with `no-store`; another zone's, or the origin's own CDN, is not. No purge of Meridian reaches either. Visitors'
// whole requests pass it, so that it shares nothing that is private.

import { Fields } from "../../edge/http/fields.ts";
import type { Fetch, OriginResponse } from "./origin.ts";
import type { Scheduler } from "./scheduler.ts";

/** Reads what a fetch gets when its request arrives. */
export type Read = (fetch: Fetch, request: Fields) => OriginResponse;

interface Stored {
  readonly response: OriginResponse;
  readonly fetch: Fetch;
  readonly request: Fields;
  readonly at: number;
}

export class OriginCache {
  readonly #next: Read;
  readonly #scheduler: Scheduler;
  readonly #stored = new Map<number, Stored>();

  constructor(next: Read, scheduler: Scheduler) {
    this.#next = next;
    this.#scheduler = scheduler;
  }

  read(fetch: Fetch, request: Fields): OriginResponse {
    if (fetch.sentAs !== "fill") return this.#next(fetch, request);
    const { now } = this.#scheduler;
    const stored = this.#stored.get(fetch.object);
    if (stored !== undefined && now - stored.at < lifetimeOf(stored.response) && isSameVariant(stored, request)) {
      // If a purge matches it, only the requests that already wait may have it.
      fetch.recipients = "those-waiting";
      stored.fetch.repeatedAt = fetch.startedAt;
      return conditionalResponse(stored.response, request, {
        "cf-cache-status": "HIT",
        age: `${Math.floor((now - stored.at) / 1_000)}`,
      });
    }
    const unconditional = Fields.from(request);
    for (const name of CONDITIONS) unconditional.delete(name);
    const response = this.#next(fetch, unconditional);
    if (response.status === 200 && !response.breaks && !response.fields.has("set-cookie") && lifetimeOf(response) > 0) {
      this.#stored.set(fetch.object, { response, fetch, request, at: now });
    }
    return conditionalResponse(response, request, { "cf-cache-status": "MISS" });
  }
}

const CONDITIONS = ["if-none-match", "if-modified-since"];

function isSameVariant({ response, request }: Stored, other: Fields): boolean {
  const name = response.fields.get("vary")?.toLowerCase();
  return name === undefined || request.get(name) === other.get(name);
}

/** In milliseconds. */
function lifetimeOf({ fields }: OriginResponse): number {
  return 1_000 * Number(/^max-age=(\d+)/.exec(fields.get("cache-control") ?? "")?.[1] ?? 0);
}

function conditionalResponse(
  response: OriginResponse,
  request: Fields,
  more: Readonly<Record<string, string>>,
): OriginResponse {
  const fields = Fields.from(response.fields);
  for (const [name, value] of Object.entries(more)) fields.set(name, value);
  const [etag, modified] = [fields.get("etag"), fields.get("last-modified")];
  const isConfirmed =
    (etag !== undefined && request.get("if-none-match")?.includes(etag) === true) ||
    (modified !== undefined && request.get("if-modified-since") === modified);
  if (response.status !== 200 || !isConfirmed) return { ...response, fields };
  fields.delete("content-length");
  return { status: 304, fields, pieces: [], breaks: false };
}
