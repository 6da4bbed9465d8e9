// Limits of purge sets and settle times.

import { LIMITS } from "../../config/limits.ts";

export const PURGE_LIMITS = {
  /** Path segments and host labels that are distinguished. A longer prefix or `*.` host is cut, and so covers more. */
  scopeDepth: 32,
  /**
   * Scopes in a purge set. Beyond that, older ones are folded into their hosts, and those without a host into
   * everything.
   */
  purgeRecords: 32_768,
  /**
   * How many of the latest purged scopes are compared with a response when someone asks which purges match it, and how
   * many are listed.
   */
  matchedScopes: 1_024,
  matchingPurges: 4,
  /**
   * Scopes in the digest that an edge judges its copies by: more than an hour of a purge each ten seconds, in 8 KB. A
   * copy that is older than these needs a confirmation.
   */
  digestScopes: 512,
  /** The same for changes by unsafe methods. */
  listedChanges: 256,
  /** Scopes, and about their bytes, in a list of changes that wait to become a purge. Beyond either, it is widened. */
  owedScopes: 1_000,
  owedBytes: 65_536,
  /** By what share of a time two clocks may drift apart (docs/consistency.md). */
  driftMargin: 0.03,
  /** Settle times of one scope, per hub. They differ by condition, and more of them within minutes is a mistake. */
  settlesPerScope: 16,
  /** Windows in which a shard stores no refills. Beyond that, a window over a host replaces those within it. */
  settleWindows: 32_768,
  /** If too many windows are covered by no host, no refill at all is stored for this long. */
  settleEverythingSeconds: 30,
  /** How far nodes' clocks may differ for settle times. A settle time that ended longer ago is ignored. */
  settleSkewMillis: 60_000,
  /**
   * For this long after a purge, a hit of a cache in front of the origin is stored only if its age shows that it is
   * newer. It is time for a purge of that cache to take effect. A purge's settle time is added.
   */
  otherCacheMillis: 60_000,
  /** How much newer than the purge such a hit must be: clocks of hubs and shards differ, and `Age` is rounded down. */
  otherCacheMarginMillis: 5_000,
  /**
   * Estimated memory of a purge set, with the same effect beyond it. A region's shards have one in each isolate, and
   * its hub may have another there.
   */
  purgeSetBytes: LIMITS.memoryFixed.purges / 2,
} as const;
