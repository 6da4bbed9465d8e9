// A cache between Meridian and the origin, as Cloudflare documents its own with a rule that makes everything eligible:
// it stores by URL for as long as the origin allows, ignores `Vary`, evaluates conditions against what it stored, and
// reports all that in `CF-Cache-Status` and `Age`. The platform's cache of a Worker's own zone is left out of a fetch
// with `no-store`; another zone's, or the origin's own CDN, is not. No purge of Meridian reaches either. Visitors'
// whole requests pass it, so that it shares nothing that is private.

import { HeadersList } from "../../edge/http/headers-list.ts";
import type { Fetch, OriginResponse } from "./origin.ts";
import type { Scheduler } from "./scheduler.ts";

/** Reads what a fetch gets when its request arrives. */
export type Read = (fetch: Fetch, request: HeadersList) => OriginResponse;

interface Stored {
  readonly response: OriginResponse;
  readonly fetch: Fetch;
  readonly request: HeadersList;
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

  read(fetch: Fetch, request: HeadersList): OriginResponse {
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
    const unconditional = HeadersList.from(request);
    for (const name of CONDITIONS) unconditional.delete(name);
    const response = this.#next(fetch, unconditional);
    if (
      response.status === 200 &&
      !response.breaks &&
      !response.headers.has("set-cookie") &&
      lifetimeOf(response) > 0
    ) {
      this.#stored.set(fetch.object, { response, fetch, request, at: now });
    }
    return conditionalResponse(response, request, { "cf-cache-status": "MISS" });
  }
}

const CONDITIONS = ["if-none-match", "if-modified-since"];

function isSameVariant({ response, request }: Stored, other: HeadersList): boolean {
  const name = response.headers.get("vary")?.toLowerCase();
  return name === undefined || request.get(name) === other.get(name);
}

/** In milliseconds. */
function lifetimeOf({ headers }: OriginResponse): number {
  return 1_000 * Number(/^max-age=(\d+)/.exec(headers.get("cache-control") ?? "")?.[1] ?? 0);
}

function conditionalResponse(
  response: OriginResponse,
  request: HeadersList,
  more: Readonly<Record<string, string>>,
): OriginResponse {
  const headers = HeadersList.from(response.headers);
  for (const [name, value] of Object.entries(more)) headers.set(name, value);
  const [etag, modified] = [headers.get("etag"), headers.get("last-modified")];
  const isConfirmed =
    (etag !== undefined && request.get("if-none-match")?.includes(etag) === true) ||
    (modified !== undefined && request.get("if-modified-since") === modified);
  if (response.status !== 200 || !isConfirmed) return { ...response, headers };
  headers.delete("content-length");
  return { status: 304, headers, pieces: [], breaks: false };
}
