// When a request may go to its origin: its shares and its rank at the gate (gate.ts), under two limits that follow the
// origin's answers. One is for all requests (concurrency.ts), and a ceiling is for pages (page-ceiling.ts). Without a
// queue neither applies: what the gate otherwise delays, it would then refuse. It sends nothing.

import { type Millis, millis, seconds, toMillis } from "../../config/runtime/units.ts";
import type { Origin } from "../../config/schema/schema.ts";
import { isFailureStatus, partOf } from "../breaker.ts";
import { ORIGIN_LIMITS } from "../limits.ts";
import type { OriginPorts, OriginRequest, Urgency } from "../ports.ts";
import { ConcurrencyLimit, type EndAttempt } from "./concurrency.ts";
import type { Rank, Share } from "./gate.ts";
import { type EndPage, PageCeiling } from "./page-ceiling.ts";
import { type SlotOutcome, Slots } from "./slots.ts";

/** Without `queueTimeoutSeconds`, waiting requests are refused once none has got a slot for this long. */
const QUEUE_STALLED_MILLIS = 10_000;
/** The part of the slots that scouts and private requests leave to fills. A long poll may have a new URL each time. */
const FILLS_RESERVE = 1 / 32;
/** How often a fill that waits for a connection looks whether the origin is still busy. */
const BUSY_LOOK_MILLIS = 500;
/** Without a queue at the gate, it waits this many times as long as it would at the origin, whose pages may just differ. */
const BACKLOGS_WAITED = 3;
/** Added to a page's rank, beside one for each visitor. A crawler's new URL comes after every refresh. */
const PAGE_RANKS = { "known-page": 0, page: -0.5, anything: -2.5 } as const;
/** A page that has waited so long loses one rank, because its client is likely to leave before the answer. */
const IMPATIENT_MILLIS = 5_000;

const UNBOUNDED = { most: Number.POSITIVE_INFINITY, mostWaiting: Number.POSITIVE_INFINITY } as const;
const NO_CEILING = Number.POSITIVE_INFINITY;

type Asked = OriginRequest<unknown>;
type Clock = Pick<OriginPorts<never, never>, "now" | "after" | "count">;

/** A request's slot. The request reports its progress, and calls `leave` once. */
export interface Turn {
  readonly kind: "admitted";
  /** How it competes for a connection. */
  readonly urgency: Asked["urgency"];
  readonly sent: () => void;
  readonly answered: (status: number, contentType: string | undefined) => void;
  readonly leave: () => void;
}

export const showsOverload = (status: number): boolean => status === 429 || isFailureStatus(status);

/** The way to one origin from one isolate or object. */
export class Admission {
  readonly queueTimeout: Millis;
  readonly #origin: Origin;
  readonly #clock: Clock;
  readonly #slots: Slots;
  readonly #concurrency: ConcurrencyLimit | undefined;
  readonly #ceiling: PageCeiling;
  /** All pages together have one more slot, so that slow reports or a crawler do not block the rest of the site. */
  readonly #pages: Share = { name: "pages", ...UNBOUNDED, ceiling: () => this.#limits.pages + 1 };
  readonly #crawlers: Share = { name: "pages for crawlers", ...UNBOUNDED, ceiling: () => this.#limits.crawlers };
  /** The limits in force, and the timer that updates them while requests wait. */
  #limits: { readonly all: number; readonly pages: number; readonly crawlers: number };
  #cancelUpdate: (() => void) | undefined;

  /** `shards`: how many such ways share the origin. */
  constructor(origin: Origin, clock: Clock, shards: number) {
    const { maxConcurrent, maxQueued, queueTimeoutSeconds: timeout } = origin;
    this.#origin = origin;
    this.#clock = clock;
    this.queueTimeout = timeout === undefined ? millis(QUEUE_STALLED_MILLIS) : toMillis(seconds(timeout));
    const timeoutFrom = timeout === undefined ? "progress" : "arrival";
    this.#slots = new Slots({ maxConcurrent, maxQueued, queueTimeout: this.queueTimeout, timeoutFrom }, clock);
    this.#limits = { all: maxConcurrent, pages: NO_CEILING, crawlers: NO_CEILING };
    this.#concurrency = maxQueued > 0 ? new ConcurrencyLimit(maxConcurrent) : undefined;
    this.#ceiling = new PageCeiling(maxConcurrent, shards);
  }

  /** The requests that hold a slot, those that wait for one, and the limit for all. */
  get load(): { readonly running: number; readonly waiting: number; readonly limit: number } {
    return { running: this.#slots.running, waiting: this.#slots.waiting, limit: this.#limits.all };
  }

  /** Waits for a slot. */
  async enter(request: Asked): Promise<Turn | Exclude<SlotOutcome, { kind: "admitted" }>> {
    const { wants, signal } = request;
    const { now } = this.#clock;
    // mutant: any-client-wants-pages, with wants !== undefined
    const wantsPage = wants === "anything" ? this.#ceiling.isCrawled : wants !== undefined;
    // A short queue would refuse pages that `maxConcurrent` allows.
    const isPage = wantsPage && this.#origin.maxQueued >= this.#origin.maxConcurrent;
    if (isPage) this.#updateLimits();
    const shares = [...(isPage ? this.#sharesOfPage(request) : []), ...this.#sharesOf(request)];
    const slot = this.#slots.take(signal, isPage ? this.#rankOfPage(request) : request.rank, shares);
    this.#updateLimits();
    const outcome = await slot;
    if (outcome.kind !== "admitted") return outcome;
    const urgency = isPage ? this.#patientWhileBusy(request) : request.urgency;
    let endPage: EndPage | undefined;
    let isAnswered = false;
    return {
      kind: "admitted",
      urgency,
      sent: () => {
        // A crawler's first requests are not yet known to be pages.
        const among = wants === "anything" ? this.#slots.running : this.#slots.held(this.#pages);
        if (wants !== undefined) endPage = this.#ceiling.begin(now(), { among, isUnderCeiling: isPage });
      },
      answered: (status, type) => {
        if (wants === undefined || showsOverload(status)) return;
        const isHtml = /html/i.test(type ?? "");
        isAnswered = isPage || isHtml;
        if (wants === "anything") this.#ceiling.noteAnswer(isHtml ? "html" : "other");
      },
      leave: () => {
        endPage?.(isAnswered ? "answered" : "unanswered", now());
        outcome.leave();
        this.#updateLimits();
      },
    };
  }

  /** Measures an attempt that is sent now, for the limit of all requests. Call the result when its header has arrived. */
  measure(): ((result: Parameters<EndAttempt>[0]) => void) | undefined {
    const end = this.#concurrency?.begin(this.#clock.now(), this.#slots.waiting);
    if (end === undefined) return undefined;
    return (result) => {
      end(result, this.#clock.now());
      this.#updateLimits();
    };
  }

  /**
   * No page, client or group of uploads can take all slots: a quarter of the slots and of the queue always remains for
   * others. That is impossible for an origin with a single slot.
   */
  #sharesOf({ path, client, body, urgency }: Asked): Share[] {
    const { maxConcurrent, maxQueued } = this.#origin;
    if (maxConcurrent === 1) return [];
    const [most, mostWaiting] = [maxConcurrent, maxQueued].map((all) =>
      Math.floor(all * ORIGIN_LIMITS.largestShare),
    ) as [number, number];
    const names = [`page ${path.split("?", 1)[0]}`, ...(client === undefined ? [] : [`client ${client}`])];
    if (body !== undefined && body !== null) names.push("uploads");
    const shares = names.map((name) => ({ name, most, mostWaiting }));
    if (urgency?.().priority !== "low") return shares;
    const reserved = Math.floor(maxConcurrent * FILLS_RESERVE);
    return [...shares, { name: "low priority", ...UNBOUNDED, most: maxConcurrent - reserved }];
  }

  /** The ceiling holds for each section of the site, each client, and all crawlers together. */
  #sharesOfPage({ path, client, wants }: Asked): Share[] {
    const names = [`pages in ${partOf("section", path)}`, ...(client === undefined ? [] : [`pages for ${client}`])];
    const shares = names.map((name): Share => ({ name, ...UNBOUNDED, ceiling: () => this.#limits.pages }));
    return [...(wants === "anything" ? [this.#crawlers] : []), this.#pages, ...shares];
  }

  #rankOfPage({ rank = 0, wants = "page", urgency }: Asked): Rank {
    const { now } = this.#clock;
    const impatientAt = now() + IMPATIENT_MILLIS;
    // mutant: pages-in-order, with rank
    return () => {
      const visitors = urgency?.().visitors ?? 1;
      return rank + PAGE_RANKS[wants] + visitors - (visitors > 0 && now() >= impatientAt ? 1 : 0);
    };
  }

  /**
   * A page's fill waits for a connection while the origin is busy. An edge would get the answer no sooner, and could not
   * store it. But a shard's few connections must not throttle an origin that keeps up.
   */
  #patientWhileBusy({ urgency }: Asked): Asked["urgency"] {
    if (urgency === undefined) return undefined;
    const admittedAt = this.#clock.now();
    return (): Urgency => {
      const own = urgency();
      if (own.priority === "low" || own.patience === undefined) return own;
      const backlog = this.#ceiling.backlogAt(this.#clock.now());
      const waited = this.#clock.now() - admittedAt;
      const needsEdges = backlog === 0 && this.#limits.all > ORIGIN_LIMITS.platformConnections;
      // mutant: busy-fills-handed-over, with false
      const isBusy = (this.#slots.waiting > 0 && !needsEdges) || waited < BACKLOGS_WAITED * (backlog ?? 0);
      return isBusy
        ? { ...own, priority: "high", patience: millis(Math.max(own.patience, waited + BUSY_LOOK_MILLIS)) }
        : own;
    };
  }

  /** Passes the limits to the gate. They also change with time alone. */
  #updateLimits(): void {
    if (this.#concurrency === undefined) return;
    const { now, after } = this.#clock;
    const all = this.#concurrency.at(now());
    // mutant: no-page-ceiling, with NO_CEILING
    const pages = this.#ceiling.at(now());
    // Crawlers get half of what a busy origin's answers allow, so that visitors find a short queue there.
    // mutant: crawlers-fill-the-ceiling, with pages
    const crawlers = this.#ceiling.backlogAt(now()) ? 1 + Math.floor((pages - this.#ceiling.start) / 2) : pages;
    const before = this.#limits;
    this.#limits = { all, pages, crawlers };
    if (all !== before.all || pages > before.pages || crawlers > before.crawlers) this.#slots.limit(all);
    this.#cancelUpdate?.();
    const isBinding =
      this.#slots.waiting > 0 && (all < this.#origin.maxConcurrent || this.#slots.held(this.#pages) > 0);
    const later = millis(ORIGIN_LIMITS.latencyRoundMillis);
    this.#cancelUpdate = isBinding ? after(later, () => this.#updateLimits()) : undefined;
  }
}
