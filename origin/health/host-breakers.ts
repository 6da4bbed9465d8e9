// The circuit breakers of an origin: one for each host, and a common one that counts the results of all hosts. A server
// may lack one host's certificate, or close that host's connections. So an open common breaker refuses only hosts that
// are not known to work, and only after very many hosts have failed (`OUTAGE`). A response for any host closes the
// common breaker. This file sends nothing and reads no clock.
// Invariants: with one host, both breakers are always in the same state. A host that works is never refused.

import { type EpochMillis, millis } from "../../config/runtime/units.ts";
import { type Host, HostTable } from "../host-table.ts";
import type { OriginRequest } from "../ports.ts";
import { Breaker, type BreakerLimits, type BreakerResult, type Open, type Readiness } from "./breaker.ts";

const OUTAGE = {
  /** Hosts that are not known to work are refused once this many hosts have failed. */
  failedHosts: 64,
  /**
   * How many clients must see failures before an outage is assumed for all clients. A single scanner could invent many
   * failing host names.
   */
  clients: 4,
} as const;
/**
 * In an outage, each host may send the origin-wide breaker's trial request only once in this many `openFor` periods. A
 * broken host could otherwise take every trial.
 */
const PAUSES_BETWEEN_PROBES = 3;

type Requester = Pick<OriginRequest<never>, "clientHost" | "client">;

interface Row {
  readonly breaker: Breaker;
  /** Whether the host's latest result was a response. */
  isWorking: boolean;
  mayProbeAt: number;
}

/** Permission for one request. Call `recordResult` once; it says whether the origin-wide breaker changed. */
export interface Permit {
  readonly kind: "permit";
  readonly isProbe: boolean;
  readonly recordResult: (
    result: BreakerResult,
    now: EpochMillis,
    part: string | undefined,
  ) => ReturnType<Breaker["recordResult"]>;
}

/** The hosts and clients whose requests have failed since the last response. */
interface Failures {
  readonly hosts: Set<Host>;
  readonly clients: Set<Requester["client"]>;
}

export class HostBreakers {
  readonly #limits: BreakerLimits;
  readonly #common: Breaker;
  readonly #hosts: HostTable<Row>;
  #failures: Failures | undefined;

  constructor(limits: BreakerLimits) {
    this.#limits = limits;
    this.#common = new Breaker(limits);
    this.#hosts = new HostTable<Row>(() => ({ breaker: new Breaker(limits), isWorking: false, mayProbeAt: 0 }));
  }

  /** The state of the common breaker. */
  get state(): Breaker["state"] {
    return this.#common.state;
  }

  /** The refusal that a request would get at `now`, if any. */
  refusal(requester: Requester, now: EpochMillis): Open | undefined {
    const row = this.#hosts.of(requester.clientHost);
    const own = row.breaker.refusal(now);
    if (own !== undefined || !this.#isInOutage(requester, row)) return own;
    return this.#common.refusal(now) ?? (now < row.mayProbeAt ? { kind: "open", retryIn: millis(0) } : undefined);
  }

  /** Whether the origin may get this requester's request at `now`. */
  readiness(requester: Requester, now: EpochMillis): Readiness {
    const row = this.#hosts.of(requester.clientHost);
    if (!this.#isInOutage(requester, row)) return row.breaker.readiness(now);
    return this.refusal(requester, now) === undefined ? "due" : "resting";
  }

  /** Requests permission to send one request now. */
  acquire(requester: Requester, now: EpochMillis): Permit | Open {
    const row = this.#hosts.of(requester.clientHost);
    const own = this.refusal(requester, now) ?? row.breaker.acquire(now);
    if (own.kind === "open") return own;
    if (this.#isInOutage(requester, row)) row.mayProbeAt = now + PAUSES_BETWEEN_PROBES * this.#limits.openFor;
    const common = this.#common.acquire(now);
    return {
      kind: "permit",
      isProbe: common.kind === "approval" && this.state === "half-open",
      recordResult: (result, at, part) => {
        const hasResponded = result === "success" || result === "checked";
        if (hasResponded) this.#failures = undefined;
        if (result === "failure") this.#addFailure(requester);
        if (result !== "abandoned") row.isWorking = hasResponded;
        row.breaker.recordResult(own, result, at, part);
        if (common.kind === "approval") return this.#common.recordResult(common, result, at, part);
        return hasResponded ? this.#common.close() : "unchanged";
      },
    };
  }

  /** Whether the origin-wide breaker applies to this request, besides its host's breaker. */
  #isInOutage({ client }: Requester, { isWorking }: Row): boolean {
    if (this.state === "closed" || this.#failures === undefined) return false;
    const { hosts, clients } = this.#failures;
    return !isWorking && hosts.size >= OUTAGE.failedHosts && (clients.size >= OUTAGE.clients || clients.has(client));
  }

  #addFailure({ clientHost, client }: Requester): void {
    this.#failures ??= { hosts: new Set(), clients: new Set() };
    const { hosts, clients } = this.#failures;
    if (hosts.size < OUTAGE.failedHosts) hosts.add(clientHost);
    if (clients.size < OUTAGE.clients) clients.add(client);
  }
}
