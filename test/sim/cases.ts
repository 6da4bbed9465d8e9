// The small cases whose orders are all tried, and the mutants that each must catch. Larger ones take too long: three
// requests with bodies of their own, or two with two purges, have more than 100,000 orders.

import type { Scope } from "../../control-plane/purge/event.ts";
import type { Check } from "./findings.ts";
import type { LeasePlan } from "./lease-race.ts";
import type { RacePlan } from "./race.ts";

/** The mutants that some order reveals, each with the check that must catch it. */
type Catches = Readonly<Record<string, Check>>;

/** One case. It is plain data, so that it can be sent to the process that explores it. */
export type SmallCase = { readonly name: string; readonly catches: Catches } & (
  | { readonly kind: "fills"; readonly plan: RacePlan }
  | { readonly kind: "leases"; readonly plan: LeasePlan }
);

const URL: Scope = { kind: "url", url: "http://site.test/page" };
const TAG: Scope = { kind: "tag", tag: "page" };
const EVERYTHING: Scope = { kind: "everything" };

const hard = (scope: Scope, from: "shard" | "shield" = "shield") => ({ scope, severity: "hard", from }) as const;
const soft = (scope: Scope) => ({ scope, severity: "soft", from: "shield" }) as const;

const fills = (name: string, plan: Partial<RacePlan>, catches: Catches): SmallCase => ({
  name: `fills: ${name}`,
  kind: "fills",
  plan: { stored: "nothing", bodies: "with-head", requests: 2, purges: [hard(TAG)], ...plan },
  catches,
});

/** Leases keep one promise, so one check must catch all their mutants. */
const leases = (name: string, plan: LeasePlan, ...mutants: string[]): SmallCase => ({
  name: `leases: ${name}`,
  kind: "leases",
  plan,
  catches: Object.fromEntries(mutants.map((mutant) => [mutant, "old-after-complete"])),
});

/** All of them. */
export const CASES: readonly SmallCase[] = [
  fills(
    "two requests and a purge of the URL",
    { purges: [hard(URL, "shard")] },
    { "join-any-flight": "waits-for-purged" },
  ),
  fills(
    "two requests and a purge by tag",
    {},
    { "store-time-stamps": "older-than-purge", "no-check-at-release": "older-than-purge" },
  ),
  fills("three requests and a purge by tag", { requests: 3 }, { "followers-check-no-tags": "older-than-purge" }),
  fills(
    "three requests and a purge of everything",
    { requests: 3, purges: [hard(EVERYTHING)] },
    { "join-any-flight": "waits-for-purged" },
  ),
  fills(
    "two requests for a stale page with a tag",
    { stored: "stale-by-tag" },
    { "no-vector-to-the-shield": "gave-up-for-nothing" },
  ),
  fills(
    "two requests for a stale page with a date",
    { stored: "stale-by-date" },
    { "no-check-after-304": "older-than-purge", "304-by-unknown-purges": "older-than-purge" },
  ),
  fills("two requests, bodies that come later", { bodies: "apart" }, { "store-time-stamps": "older-than-purge" }),
  fills(
    "one request and two purges",
    { requests: 1, purges: [hard(TAG), hard(URL, "shard")] },
    { "no-check-at-release": "older-than-purge" },
  ),
  fills(
    "one request for a stale page, a hard and a soft purge",
    { stored: "stale-by-date", requests: 1, purges: [hard(URL, "shard"), soft(URL)] },
    { "soft-revives-hard": "older-than-purge" },
  ),
  // A lease counts from before its request. It expires, is renewed, and may arrive too late to be useful.
  leases(
    "two hits, and leases that are long under way",
    { requests: 2, instants: [700, 1_400, 2_300, 2_600], stored: true, slow: ["lease"] },
    "lease-from-the-response",
    "lease-for-ever",
    "complete-at-once",
  ),
  leases(
    "a fill that outlives the lease under which it began",
    { requests: 1, instants: [900, 1_800, 2_300, 3_000], stored: false, slow: ["fill", "lease"] },
    "lease-guards-hits-only",
  ),
  leases(
    "two answers that outlive their lease on their way to the edge",
    { requests: 2, instants: [900, 1_800, 2_400], stored: true, slow: ["reply"] },
    "reply-outlives-lease",
  ),
  leases(
    "an edge's copy, and answers to the edge that are long under way",
    { requests: 2, instants: [900, 2_700], stored: true, copied: true, slow: ["reply"] },
    "edge-lease-from-the-response",
    "edge-lease-for-ever",
  ),
  leases("a hub that hears nobody, and messages from before", {
    requests: 2,
    instants: [5_000, 30_000, 69_000, 71_000],
    stored: true,
    slow: [],
    cutOff: true,
  }),
  leases(
    "a hub that forgets whom it leased to, and a purge that becomes complete",
    { requests: 2, instants: [500, 1_000, 2_400], stored: true, slow: [], restarts: true },
    "complete-at-once",
  ),
];
