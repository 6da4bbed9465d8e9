// Tracks, for each host, whether an origin should come before the other origins of its site (failover.ts). Unlike the
// breakers that refuse requests, this tracker also counts error pages and failed health checks, and it refuses only
// checks. One host's failures send no other host to a backup. This file sends nothing itself.

import { type EpochMillis, epochMillis } from "../../config/runtime/units.ts";
import { type Host, HostTable } from "../host-table.ts";
import type { BreakerLimits, BreakerResult, Readiness } from "./breaker.ts";
import { HostBreakers } from "./host-breakers.ts";

/**
 * Once this many hosts fail their health checks, the origin counts as failing for all. Two could be one site, with and
 * without `www`.
 */
const SEVERAL_HOSTS = 3;

/**
 * What the latest requests have shown, for one host or for all hosts. An optional member is absent until there was a
 * request.
 */
interface Signs {
  /**
   * When the origin last returned a usable response. Reset to 0 by any request that gets none, even a cancelled one.
   */
  respondedAt?: EpochMillis;
  /** Whether the latest request with a result got a response, even an error page. */
  isResponding?: boolean;
  /** The number of health checks in progress. */
  checks: number;
}

interface HostSigns extends Signs {
  /** Whether the latest health check failed, and no usable response has arrived since. */
  hasFailedCheck?: boolean;
  latestCheck?: Promise<boolean>;
}

interface Attempted {
  readonly result: BreakerResult;
  readonly isErrorPage: boolean;
  readonly part: string | undefined;
}

export class OriginHealth {
  readonly #now: () => EpochMillis;
  readonly #breakers: HostBreakers;
  readonly #all: Signs = { checks: 0 };
  readonly #hosts = new HostTable<HostSigns>(() => ({ checks: 0 }));
  /**
   * The hosts with a failed health check since the last usable response. With `SEVERAL_HOSTS` of them, the whole origin
   * counts as failing.
   */
  readonly #failedChecks = new Set<Host>();

  constructor(limits: BreakerLimits, now: () => EpochMillis) {
    this.#now = now;
    this.#breakers = new HostBreakers(limits);
  }

  /** The origin's readiness for a host, according to this tracker's own breakers. */
  readiness(clientHost: Host): Readiness {
    return this.#breakers.readiness({ clientHost }, this.#now());
  }

  /**
   * The origin's readiness by health checks alone. After a failed check it is `resting` while another check runs, and
   * otherwise `due`. So only one check runs at a time.
   */
  readinessByChecks(host: Host): Readiness {
    const own = this.#hosts.of(host);
    const failsForAll = this.#failedChecks.size >= SEVERAL_HOSTS;
    if (!own.hasFailedCheck && !failsForAll) return "ready";
    return (failsForAll ? this.#all : own).checks > 0 ? "resting" : "due";
  }

  isResponding(host: Host): boolean {
    return this.#hosts.of(host).isResponding ?? this.#all.isResponding ?? false;
  }

  /**
   * When the origin last showed that it works. Responses for other hosts count, unless this host's latest request
   * failed.
   */
  respondedAt(host: Host): number {
    const own = this.#hosts.of(host).respondedAt;
    return own === 0 ? 0 : Math.max(own ?? 0, this.#all.respondedAt ?? 0);
  }

  runningCheck(host: Host): Promise<boolean> | undefined {
    const { checks, latestCheck } = this.#hosts.of(host);
    return checks > 0 ? latestCheck : undefined;
  }

  /** Runs the health check `send`. Resolves to whether the origin returned any usable response for `host` meanwhile. */
  check(host: Host, send: () => Promise<void>): Promise<boolean> {
    const [own, sentAt] = [this.#hosts.of(host), this.#now()];
    for (const signs of [own, this.#all]) signs.checks += 1;
    own.latestCheck = send().then(() => {
      for (const signs of [own, this.#all]) signs.checks -= 1;
      own.hasFailedCheck = (own.respondedAt ?? 0) < sentAt;
      if (own.hasFailedCheck && this.#failedChecks.size < SEVERAL_HOSTS) this.#failedChecks.add(host);
      return !own.hasFailedCheck;
    });
    return own.latestCheck;
  }

  /** Records that an attempt begins. Call the returned function with the attempt's outcome. */
  begin(clientHost: Host): (attempted: Attempted) => void {
    const own = this.#hosts.of(clientHost);
    const permit = this.#breakers.acquire({ clientHost }, this.#now());
    return ({ result, isErrorPage, part }) => {
      const hasResponded = result === "success" || result === "checked";
      const works = hasResponded && !isErrorPage;
      for (const signs of [own, this.#all]) {
        if (result !== "abandoned") signs.isResponding = hasResponded;
        signs.respondedAt = works ? this.#now() : epochMillis(0);
      }
      if (works) {
        own.hasFailedCheck = false;
        this.#failedChecks.clear();
      }
      if (permit.kind === "permit") permit.recordResult(isErrorPage ? "failure" : result, this.#now(), part);
    };
  }
}
