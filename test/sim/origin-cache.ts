// A cache between Meridian and the origin, as Cloudflare documents its own with a rule that makes everything eligible:
// it stores by URL for as long as the origin allows, ignores `Vary`, evaluates conditions against what it stored, and
// reports all that in `CF-Cache-Status` and `Age`. The platform's cache of a Worker's own zone is left out of a fetch
// with `no-store`; another zone's, or the origin's own CDN, is not. No purge of Meridian reaches either. Visitors'
// whole requests pass it, so that it shares nothing that is private.

import { Fields } from "../../edge/http/fields.ts";
import type { Fetch, OriginAnswer } from "./origin.ts";
import type { Scheduler } from "./scheduler.ts";

/** Reads what a fetch gets when its request arrives. */
export type Read = (fetch: Fetch, request: Fields) => OriginAnswer;

interface Stored {
  readonly answer: OriginAnswer;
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

  read(fetch: Fetch, request: Fields): OriginAnswer {
    if (fetch.sentAs !== "fill") return this.#next(fetch, request);
    const { now } = this.#scheduler;
    const stored = this.#stored.get(fetch.object);
    if (stored !== undefined && now - stored.at < lifetimeOf(stored.answer) && isSameVariant(stored, request)) {
      // If a purge matches it, only the requests that already wait may have it.
      fetch.recipients = "those-waiting";
      stored.fetch.repeatedAt = fetch.startedAt;
      return answered(stored.answer, request, {
        "cf-cache-status": "HIT",
        age: `${Math.floor((now - stored.at) / 1_000)}`,
      });
    }
    const unconditional = Fields.from(request);
    for (const name of CONDITIONS) unconditional.delete(name);
    const answer = this.#next(fetch, unconditional);
    if (answer.status === 200 && !answer.breaks && !answer.fields.has("set-cookie") && lifetimeOf(answer) > 0) {
      this.#stored.set(fetch.object, { answer, fetch, request, at: now });
    }
    return answered(answer, request, { "cf-cache-status": "MISS" });
  }
}

const CONDITIONS = ["if-none-match", "if-modified-since"];

function isSameVariant({ answer, request }: Stored, other: Fields): boolean {
  const name = answer.fields.get("vary")?.toLowerCase();
  return name === undefined || request.get(name) === other.get(name);
}

/** In milliseconds. */
function lifetimeOf({ fields }: OriginAnswer): number {
  return 1_000 * Number(/^max-age=(\d+)/.exec(fields.get("cache-control") ?? "")?.[1] ?? 0);
}

function answered(answer: OriginAnswer, request: Fields, more: Readonly<Record<string, string>>): OriginAnswer {
  const fields = Fields.from(answer.fields);
  for (const [name, value] of Object.entries(more)) fields.set(name, value);
  const [etag, modified] = [fields.get("etag"), fields.get("last-modified")];
  const isConfirmed =
    (etag !== undefined && request.get("if-none-match")?.includes(etag) === true) ||
    (modified !== undefined && request.get("if-modified-since") === modified);
  if (answer.status !== 200 || !isConfirmed) return { ...answer, fields };
  fields.delete("content-length");
  return { status: 304, fields, pieces: [], breaks: false };
}
