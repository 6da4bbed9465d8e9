// Turns changes into purges: changes by unsafe methods that a region has missed, those on routes with `invalidation:
// "everywhere"` or `"site"`, those that an origin announces, and calls of webhooks. The purges are rate-limited: after
// the first ten, one a second, and a widened one a minute. Meanwhile changes wait in a queue on the hub's disk, merged
// and if necessary widened (purge/widen.ts). Invariant: a change leaves a queue only as part of a purge that covers it.
// **Decided**: changes that only unreachable regions have missed wait in a slower queue, `held`. It yields one purge a
// minute and a widened one an hour, and is flushed when a region returns. Such a region cannot get the purge yet, and a
// widened one would only empty the healthy regions. The changes are not held back entirely, because only this hub's
// disk has them.

import type { RegionId } from "../../config/runtime/geo/regions.ts";
import { describeStorageError } from "../../config/runtime/platform/storage-error.ts";
import { type Bucket, takeFrom } from "../../config/runtime/time/token-bucket.ts";
import { addMillis, type EpochMillis, millis } from "../../config/runtime/units.ts";
import type { PurgeEvent, Scope } from "../purge/event.ts";
import { bytesOf, isWide, widened } from "../purge/widen.ts";
import type { OwedChange, OwedResponse } from "../purge/wire.ts";
import type { AcceptanceParts } from "./acceptance.ts";
import { afterChange, nextDueAt, type Series, takeDue } from "./follow-ups.ts";
import { HUB_LIMITS } from "./limits.ts";
import { awaitPeers } from "./peers/peer-wait.ts";

/**
 * The rate limit for purges made from changes: this burst, then `OWED_PER_SECOND`. Further changes share a later purge.
 */
export const OWED_BURST = 10;
export const OWED_PER_SECOND = 1;
/** For the rate limit, a purge whose scopes exceed this many bytes counts as several, in proportion to its size. */
export const OWED_PURGE_BYTES = 4_096;
/** The pause between purges with widened scopes, which invalidate pages that nobody has changed. */
const WIDENED_PURGE_MILLIS = 60_000;
/**
 * Changes that only unreachable regions have missed become purges this many times more slowly than other changes. At
 * one purge a minute, a day's outage logs at most 1,440 events and 6 MB.
 */
const HELD_SLOWDOWN = 60;
/**
 * The minimum interval at which the hub checks whether a region that missed a change is reachable again. The actual
 * interval grows with the age of the last change.
 */
export const AWAY_PROBE_MILLIS = 2_000;
const AWAY_PROBE_MAX_MILLIS = 30_000;

interface Queue {
  readonly scopes: readonly Scope[];
  /** The name to log as the requester when the queued scopes are purged. */
  readonly by: string;
  /** Names the latest save among the queued changes. */
  readonly reason?: string | undefined;
  /** The rate limit's token bucket. A large purge can overdraw it. */
  readonly bucket?: Bucket;
  /**
   * When widened scopes were last purged, to rate-limit such purges. The queue for unreachable regions starts with the
   * time when a region first missed a change.
   */
  readonly wideAt?: EpochMillis;
  /**
   * Set if an origin or a webhook explicitly requested some of the queued purges. Prefixes and hosts are then purged
   * without waiting for `WIDENED_PURGE_MILLIS`.
   */
  readonly isAnnounced?: true | undefined;
}

/** The changes that wait to become purges, as the hub stores them. */
interface Owed {
  readonly prompt: Queue;
  readonly held: Queue;
  /** Regions that have missed a change, and whose hubs have not responded since. */
  readonly away: readonly RegionId[];
  readonly changedAt?: EpochMillis;
  /** The schedules of delayed purges, one for each recently active webhook or host (follow-ups.ts). */
  readonly repeats?: readonly Series[] | undefined;
}

type QueueName = "prompt" | "held";

const EMPTY: Queue = { scopes: [], by: "" };
const SLOWDOWN = { prompt: 1, held: HELD_SLOWDOWN } as const;
/**
 * The requester's name for a purge that merges several routes' changes. If a webhook has contributed, it is
 * `SEVERAL_REQUESTERS`.
 */
const SEVERAL_ROUTES = "route:*";
const SEVERAL_REQUESTERS = "*";

export class OwedChanges {
  readonly #parts: AcceptanceParts;
  readonly #logged: (event: PurgeEvent) => void;
  #owed: Owed;

  /** `logged` is called as soon as a purge is in the log. */
  constructor(parts: AcceptanceParts, logged: (event: PurgeEvent) => void) {
    this.#parts = parts;
    this.#logged = logged;
    const stored = parts.ports.log.remembered("owed");
    this.#owed = stored === undefined ? { prompt: EMPTY, held: EMPTY, away: [] } : (JSON.parse(stored) as Owed);
    this.#plan();
  }

  /**
   * Queues a change on the hub's disk, and turns it into a purge at once unless purges are too frequent. Rejects if the
   * disk fails.
   */
  async take(change: OwedChange): Promise<OwedResponse> {
    const { by, extent, missed, isAnnounced, reason } = change;
    const { ports, peers } = this.#parts;
    const before = this.#owed;
    const others = missed.filter((region) => peers.others.includes(region));
    const name = extent === "region" && others.length > 0 && others.length === missed.length ? "held" : "prompt";
    const changedAt = ports.now();
    const held = before.away.length === 0 ? { ...before.held, wideAt: changedAt } : before.held;
    const { list: repeats, immediate: scopes } = afterChange(before.repeats ?? [], change, changedAt);
    const owed = { ...before, held, repeats, away: [...new Set([...before.away, ...others])], changedAt };
    this.#save({ ...owed, [name]: merged(owed[name], { scopes, by, isAnnounced, reason }) });
    const event = this.#release(name);
    const isLogged = this.#owed[name].scopes.length === 0 && scopes.length === change.scopes.length;
    for (const region of others) if (!before.away.includes(region)) void this.#probe(region);
    this.#plan();
    if (event === undefined || !isLogged) return { v: 1, state: "deferred" };
    // Ends the wait for a second hub early if all other hubs are known to be unreachable.
    const isAlone = (): boolean => peers.others.every((region) => missed.includes(region) || peers.isSilent(region));
    await awaitPeers(this.#parts, () => peers.isDurable(event.dot) || isAlone(), HUB_LIMITS.durableTimeoutMillis);
    return { v: 1, state: peers.isDurable(event.dot) ? "accepted" : "deferred" };
  }

  /**
   * Notes that `region` is reachable again, and logs a purge for the changes that it missed, if the rate limits allow.
   * Call this before responding to the region's hub, so that the response carries that purge.
   */
  heard(region: RegionId): void {
    const { prompt, held, away } = this.#owed;
    if (!away.includes(region)) return;
    this.#despiteDisk(() => {
      const rest = away.filter((other) => other !== region);
      this.#save({ ...this.#owed, prompt: merged(prompt, held), held: { ...held, scopes: [] }, away: rest });
      this.#release("prompt");
    });
    this.#plan();
  }

  /** Handles the hub's alarm: logs the purges that are due, and probes the regions that have missed changes. */
  async alarm(): Promise<void> {
    this.#despiteDisk(() => {
      this.#queueFollowUps();
      this.#release("prompt");
      this.#release("held");
    });
    this.#plan();
    await Promise.all(this.#owed.away.map((region) => this.#probe(region)));
  }

  /** Writes the pending changes to disk again, after the hub has begun a new log. */
  restart(): void {
    if (this.#owed.changedAt !== undefined) this.#save(this.#owed);
  }

  #queueFollowUps(): void {
    const { prompt, repeats = [] } = this.#owed;
    if (nextDueAt(repeats) === undefined) return;
    const { due, rest } = takeDue(repeats, this.#parts.ports.now());
    const queue = due.reduce((so, series) => merged(so, { ...series, isAnnounced: true }), prompt);
    this.#save({ ...this.#owed, prompt: queue, repeats: rest });
  }

  async #probe(region: RegionId): Promise<void> {
    const { peers } = this.#parts;
    // A region that a deploy has removed is treated as reachable again. That releases the changes held for it, which
    // other regions may need too.
    if (!peers.others.includes(region) || (await peers.exchangeWith(region))) this.heard(region);
  }

  /** Logs a queue's scopes as one purge, as far as its rate limits allow. */
  #release(name: QueueName): PurgeEvent | undefined {
    const { ports, ledger, peers } = this.#parts;
    const queue = this.#owed[name];
    const now = ports.now();
    const isPauseOver = Math.abs(now - (queue.wideAt ?? 0)) >= WIDENED_PURGE_MILLIS * SLOWDOWN[name];
    const isWideDue = isPauseOver || queue.isAnnounced === true;
    const scopes = queue.scopes.filter((scope) => isWideDue || !isWide(scope));
    const rate = { burst: OWED_BURST, perSecond: OWED_PER_SECOND / SLOWDOWN[name] };
    // If the clock was set back, the bucket refills from now on.
    const { kind, bucket } = takeFrom(queue.bucket, rate, now);
    if (queue.bucket !== undefined && queue.bucket.at > now)
      this.#save({ ...this.#owed, [name]: { ...queue, bucket } });
    if (scopes.length === 0 || !peers.joining.isDone) return undefined;
    // mutant: owed-without-rate-limit
    if (kind === "refused") return undefined;
    const purge = { kind: "purge", severity: "hard", scopes, by: queue.by, requestDigest: "" } as const;
    const event = ledger.append<PurgeEvent>({ ...purge, ...(queue.reason && { reason: queue.reason }) });
    this.#logged(event);
    peers.push();
    const left = bucket.left - Math.max(0, bytesOf(scopes) / OWED_PURGE_BYTES - 1);
    const rest = isWideDue ? [] : queue.scopes.filter(isWide);
    const wideAt = scopes.some(isWide) ? now : queue.wideAt;
    this.#save({ ...this.#owed, [name]: { by: queue.by, scopes: rest, bucket: { left, at: now }, wideAt } });
    return event;
  }

  /**
   * Sets the alarm for the next job: logging a queued or delayed purge, or checking whether an unreachable region is
   * back.
   */
  #plan(): void {
    const { ports, peers } = this.#parts;
    // The hub of a removed region cannot log a purge. It keeps what it owes, in case a deployment brings the region back.
    // mutant: removed-hub-keeps-waking
    if (peers.joining.isRemoved) return;
    const { prompt, away, changedAt = 0, repeats = [] } = this.#owed;
    const [now, repeatAt] = [ports.now(), nextDueAt(repeats)];
    // A delayed purge stays overdue while the disk is full, so the alarm pauses before it retries.
    if (repeatAt !== undefined)
      peers.wakeBy(repeatAt > now ? repeatAt : addMillis(now, millis(1000 / OWED_PER_SECOND)));
    if (prompt.scopes.length === 0 && away.length === 0) return;
    const probe = Math.min(AWAY_PROBE_MAX_MILLIS, Math.max(AWAY_PROBE_MILLIS, (now - changedAt) / 10));
    const isPrompt = prompt.scopes.length > 0 && peers.joining.isDone;
    peers.wakeBy(addMillis(now, millis(Math.ceil(isPrompt ? 1000 / OWED_PER_SECOND : probe))));
  }

  #save(owed: Owed): void {
    // mutant: owed-in-memory
    this.#parts.ports.log.remember("owed", JSON.stringify(owed));
    this.#owed = owed;
  }

  /**
   * Runs `write` and ignores storage errors, so that a hub with a full disk still responds to other hubs. The next
   * alarm retries the work.
   */
  #despiteDisk(write: () => void): void {
    try {
      write();
    } catch (cause) {
      if (describeStorageError(cause) === undefined) throw cause;
    }
  }
}

function merged(queue: Queue, { scopes, by, isAnnounced = queue.isAnnounced, reason = queue.reason }: Queue): Queue {
  if (scopes.length === 0) return queue;
  const several = [queue.by, by].every((name) => name.startsWith("route:")) ? SEVERAL_ROUTES : SEVERAL_REQUESTERS;
  const isOne = queue.scopes.length === 0 || queue.by === by;
  return { ...queue, scopes: widened([...queue.scopes, ...scopes]), by: isOne ? by : several, isAnnounced, reason };
}
