// The production code with one safety mechanism removed. `// mutant: NAME` in the code marks the statement that is the
// mechanism (tags.node.ts). This file has the change to that statement, without names from the code, what it breaks,
// and the number of seeds within which the simulation catches it (about ten times the measured number).

import type { Family } from "./families.ts";

/** The change to the statement after a mutant's tag. */
export interface Change {
  /**
   * The replaced part: an `if`'s condition, the returned or assigned value, or the whole statement with its semicolon.
   */
  readonly part: "condition" | "value" | "statement";
  /**
   * The replacement; if absent, the tag has it. `$` is the original code, `$1` and `$2` are the operands of its loosest
   * operator.
   */
  readonly to?: string;
}

export interface Mutant {
  /** Also the name of its tag. */
  readonly name: string;
  /** What would go wrong in production. */
  readonly breaks: string;
  readonly change: Change;
  /** Seeds of `family`; 0 if only an exhaustive small case catches it (cases.ts). */
  readonly caughtWithin: number;
  /** The kind of run that catches it; mixed runs if absent. */
  readonly family?: Family;
}

export const MUTANTS: readonly Mutant[] = [
  {
    name: "store-time-stamps",
    breaks: "a fetch that was in flight during a purge is stored as if it had begun after it",
    change: { part: "value" },
    caughtWithin: 200,
  },
  {
    name: "no-vector-to-the-shield",
    breaks: "a shield without a purge keeps returning the response that the purge invalidated",
    change: { part: "value", to: "{ vector: {} }" },
    caughtWithin: 400,
  },
  {
    name: "no-check-at-release",
    breaks:
      "a response that was purged during its fetch is still released, even to requests that know the purge of its tag",
    change: { part: "condition" },
    caughtWithin: 200,
  },
  {
    name: "followers-check-no-tags",
    breaks: "a request that knows a tag's purge accepts a response whose fetch another request began before the purge",
    change: { part: "condition" },
    caughtWithin: 400,
  },
  {
    name: "no-check-after-304",
    breaks: "a purged body is confirmed by a timestamp that two versions share",
    change: { part: "value", to: "$1" },
    caughtWithin: 400,
  },
  {
    name: "304-by-unknown-purges",
    breaks: "a shield's 304 stamps an old body with purges that its holder does not know",
    change: { part: "value", to: "true" },
    caughtWithin: 400,
  },
  {
    name: "soft-revives-hard",
    breaks: "a soft purge after a hard one makes invalidated entries merely stale",
    change: { part: "condition" },
    caughtWithin: 400,
  },
  {
    name: "stale-from-the-shield",
    breaks: "a shard stores a stale response of its shield as fresh",
    change: { part: "value", to: "true" },
    caughtWithin: 400,
  },
  {
    name: "ack-before-durable",
    breaks: "an acknowledged purge is lost with one disk",
    change: { part: "condition", to: "true" },
    caughtWithin: 200,
  },
  {
    name: "reused-dot",
    breaks: "a hub that lost its disk reuses dots under its old identity",
    change: { part: "value", to: '$.fill("0")' },
    caughtWithin: 400,
  },
  {
    name: "knowledge-with-a-gap",
    breaks: "a vector beyond a gap is accepted as if nothing were missing",
    change: { part: "condition", to: "true" },
    caughtWithin: 400,
  },
  {
    name: "markers-for-ever",
    breaks: "a purge does not remove the marker of an unshareable object, so its requests are never coalesced again",
    change: { part: "value", to: "$1" },
    caughtWithin: 200,
    family: "crowds",
  },
  {
    name: "lease-from-the-answer",
    breaks: "a lease is counted from its arrival, not from before the request for it",
    change: { part: "value" },
    caughtWithin: 400,
    family: "last-lease",
  },
  {
    name: "lease-for-ever",
    breaks: "a shard never renews its lease, so it misses later purges",
    change: { part: "value" },
    caughtWithin: 400,
  },
  {
    name: "provisional-for-ever",
    breaks: "a hub that is cut off grants provisional leases after the receipts have stopped waiting for it",
    change: { part: "value", to: "true" },
    caughtWithin: 200,
    family: "quiet-cut",
  },
  {
    name: "provisional-for-every-route",
    breaks: "a route that revalidates or refuses uses a provisional lease, for which no receipt waits",
    change: { part: "value", to: "true" },
    caughtWithin: 200,
    family: "quiet-cut",
  },
  {
    name: "provisional-for-every-copy",
    breaks: "an edge uses a provisional lease for a route that revalidates or refuses",
    change: { part: "value", to: "false" },
    caughtWithin: 200,
    family: "quiet-cut",
  },
  {
    name: "a-minute-after-the-provisional",
    breaks: "a route serves for another minute after its provisional lease",
    change: { part: "statement" },
    caughtWithin: 200,
    family: "quiet-cut",
  },
  {
    name: "provisional-sent-without-end",
    breaks: "a purge is acknowledged while a response under a provisional lease is on its way to the edge",
    change: { part: "value" },
    caughtWithin: 200,
    family: "quiet",
  },
  {
    name: "logged-hearing-is-new",
    breaks: "a restarted hub takes the hearing in its log for a later one",
    change: { part: "value" },
    caughtWithin: 200,
    family: "quiet-cut",
  },
  {
    name: "hits-while-the-lease-is-pending",
    breaks: "a stored response is released while the hub is still hearing the others",
    change: { part: "condition", to: "false" },
    caughtWithin: 200,
    family: "quiet-cut",
  },
  {
    name: "lease-guards-hits-only",
    breaks: "a fill that outlives its lease is released without one",
    change: { part: "condition", to: "true" },
    caughtWithin: 400,
    family: "last-lease",
  },
  {
    name: "relay-outlives-lease",
    breaks: "an answer that was in flight for longer than its lease is released",
    change: { part: "value", to: "false" },
    caughtWithin: 400,
    family: "last-lease",
  },
  {
    name: "complete-at-once",
    breaks: "a purge is reported as complete once all hubs have it, while earlier leases are still valid",
    change: { part: "value", to: "0" },
    caughtWithin: 600,
  },
  {
    name: "complete-for-one",
    breaks: "a purge that was reported as complete is not any more, once the region that reported it is lost",
    change: { part: "statement", to: "" },
    caughtWithin: 50,
    family: "stays-complete",
  },
  {
    name: "complete-once-held",
    breaks:
      "a purge is reported as complete once a silent region's hub has it, while earlier leases are still valid there",
    change: { part: "value", to: "$1" },
    caughtWithin: 400,
  },
  {
    name: "hearing-for-ever",
    breaks: "a hub that once heard the others grants leases for ever, whatever they have accepted since",
    change: { part: "value", to: "$1 && $2" },
    caughtWithin: 200,
    family: "long-cut",
  },
  {
    name: "a-date-proves-without-a-lease",
    breaks: "a cut-off shard lets the origin confirm a purged response by a date that two versions share",
    change: { part: "value", to: "$2" },
    caughtWithin: 200,
    family: "cut-off",
  },
  {
    name: "one-way-hearing",
    breaks: "a hub grants leases because of incoming messages, however old they are",
    change: { part: "statement" },
    caughtWithin: 400,
    family: "long-cut",
  },
  {
    name: "hearing-from-the-answer",
    breaks: "a hearing counts from the arrival of the answer, not from before the query",
    change: { part: "statement" },
    caughtWithin: 400,
    family: "last-hearing",
  },
  {
    name: "no-margin-for-the-hearing",
    breaks: "a purge is complete when a lost region's hub stops granting leases by a fast clock, not by a slow one",
    change: { part: "value", to: "0" },
    caughtWithin: 400,
    family: "last-hearing",
  },
  {
    name: "one-too-few-heard",
    breaks: "a hub grants leases although a majority may have a purge of which it has heard nothing",
    change: { part: "value", to: "$ || count + 1 === quorumOf(this.#others.length + 1)" },
    caughtWithin: 400,
    family: "long-cut",
  },
  {
    name: "news-of-a-hub-that-is-cut-off",
    breaks: "a long fetch is released because the region's own hub knows no purge, although that hub hears no other",
    change: { part: "value", to: "now() - knowledge.newsAge" },
    caughtWithin: 400,
    family: "slow-origin",
  },
  {
    name: "new-logs-are-heard",
    breaks: "a hub relies on the answer of one that has lost its log, and with it a complete purge",
    change: { part: "condition", to: "false" },
    caughtWithin: 400,
    family: "lost-log",
  },
  {
    name: "leases-before-joining",
    breaks: "a hub that has lost its log grants leases without the purges that were in it",
    change: { part: "value", to: "true" },
    caughtWithin: 400,
    family: "lost-log",
  },
  {
    name: "lost-logs-count",
    breaks: "a purge counts as stored by a majority, although one of its hubs lost its log before another one got it",
    change: { part: "value", to: "false" },
    caughtWithin: 400,
    family: "two-logs",
  },
  {
    name: "reports-of-lost-logs",
    breaks:
      "a region counts as complete by the word of a hub that has lost its log since, and grants leases without the purge",
    change: { part: "condition", to: "false" },
    caughtWithin: 400,
    family: "lost-report",
  },
  {
    name: "new-regions-at-once",
    breaks: "a hub takes part with new regions while a majority of the earlier ones may complete purges without it",
    change: { part: "value", to: "true" },
    caughtWithin: 400,
    family: "half-deployed",
  },
  {
    name: "other-regions-are-heard",
    breaks: "a hub grants leases because of hubs that count the majority of other regions",
    change: { part: "condition", to: "false" },
    caughtWithin: 2_000,
    family: "other-regions",
  },
  {
    name: "other-regions-count",
    breaks: "a purge counts as stored by a majority of the earlier regions, although some of these hubs have left it",
    change: { part: "condition", to: "false" },
    caughtWithin: 400,
    family: "half-deployed",
  },
  {
    name: "earlier-regions-are-over",
    breaks: "a purge is complete although a region that a deploy has not reached may grant leases without it",
    change: { part: "statement", to: "" },
    caughtWithin: 800,
    family: "other-regions",
  },
  {
    name: "complete-without-a-majority",
    breaks: "a purge that only two of five hubs have is complete once lost regions can no longer have earlier leases",
    change: { part: "condition", to: "false" },
    caughtWithin: 400,
  },
  {
    name: "half-is-a-majority",
    breaks: "a purge is complete once half of the hubs have it, while the other half grant each other leases",
    change: { part: "value", to: "$ - 1" },
    caughtWithin: 400,
    family: "partitions",
  },
  {
    name: "sent-answers-are-over",
    breaks: "a purge is reported as complete although edges still release what shards sent before they knew it",
    change: { part: "value", to: "0" },
    caughtWithin: 400,
    family: "acknowledged",
  },
  {
    name: "acknowledged-before-the-edges",
    breaks: "a shard acknowledges a purge while edges still release what it sent before",
    change: { part: "condition", to: "false" },
    caughtWithin: 400,
    family: "acknowledged",
  },
  {
    name: "no-drift-margin",
    breaks: "a purge is reported as complete when earlier leases expire by the hub's clock, not by the slowest one",
    change: { part: "value" },
    caughtWithin: 400,
    family: "drift",
  },
  {
    name: "cut-off-without-end",
    breaks: "a response fetched by a shard without a lease is released however long it was in flight",
    change: { part: "value", to: "$1 ? $2 : undefined" },
    caughtWithin: 4_000,
    family: "cut-off",
  },
  {
    name: "the-store-as-an-origin",
    breaks: "a shard without a lease, which must query the origin, is answered from its own store instead",
    change: { part: "value", to: "$2" },
    caughtWithin: 400,
    family: "cut-off",
  },
  {
    name: "edge-lease-from-the-answer",
    breaks: "an edge counts its lease from the arrival of the response, not from before its request",
    change: { part: "value" },
    caughtWithin: 600,
    family: "acknowledged",
  },
  {
    name: "edge-lease-for-ever",
    breaks: "an edge uses its copies without a lease, and misses later purges",
    change: { part: "value", to: "$2" },
    caughtWithin: 400,
    family: "acknowledged",
  },
  {
    name: "edges-ignore-purges",
    breaks: "an edge answers from a copy although it knows the purge that invalidated it",
    change: { part: "condition", to: "false" },
    caughtWithin: 400,
    family: "acknowledged",
  },
  {
    name: "shelf-ignores-purges",
    breaks: "after a restart, a response comes back from the disk although a purge has invalidated it",
    change: { part: "value", to: '$1 ? "hard" : "alive"' },
    caughtWithin: 400,
  },
  {
    name: "joins-what-is-spent",
    breaks: "without a lease, requests repeatedly join a fill that is too old to be released, and fail",
    change: { part: "condition" },
    caughtWithin: 400,
  },
  {
    name: "joins-too-early",
    breaks:
      "a hub that has lost its log takes part after hearing one hub too few, so none of them may have a complete purge",
    change: { part: "value", to: '$ || this.#count("joined") + 1 === quorumOf(length)' },
    caughtWithin: 400,
    family: "lost-log",
  },
  {
    name: "join-any-flight",
    breaks: "a request that knows a purge waits for an earlier fill, whose response it cannot use",
    change: { part: "value", to: "true" },
    // The check at release and the retry keep the guarantee. Only time is lost, which only the exhaustive cases detect
    // (cases.ts).
    caughtWithin: 0,
  },
  {
    name: "applied-by-a-restart",
    breaks: "a restarted hub reports earlier purges as applied, although shards still have earlier leases",
    change: { part: "condition", to: "false" },
    caughtWithin: 400,
  },
  {
    name: "new-purges-by-a-restart",
    breaks: "a restarted hub reports new purges as applied, although shards still have earlier leases",
    change: { part: "value", to: "false" },
    caughtWithin: 400,
  },
  {
    name: "every-hub-was-idle",
    breaks: "a restarted hub assumes that its predecessor granted no leases lately",
    change: { part: "value", to: "true" },
    caughtWithin: 400,
  },
  {
    name: "compaction-forgets",
    breaks: "compacting a log drops its purges together with their events",
    change: { part: "statement" },
    caughtWithin: 100,
    family: "short-logs",
  },
  {
    name: "away-and-none-the-wiser",
    breaks: "a hub that lacks dropped events continues as if none of them had been a purge",
    change: { part: "statement" },
    caughtWithin: 100,
    family: "short-logs",
  },
  {
    name: "away-until-restarted",
    breaks: "a hub forgets at a restart that it lacked events, because its disk does not record it",
    change: { part: "statement" },
    caughtWithin: 100,
    family: "short-logs",
  },
  {
    name: "held-since-the-start",
    breaks:
      "events from a base count as stored since the hub started, so they are complete while earlier leases are valid",
    change: { part: "statement", to: "" },
    caughtWithin: 400,
    family: "short-logs",
  },
  {
    name: "stamps-as-they-were",
    breaks: "a shard that has old purges only as one of everything never stores its shield's responses, and fails",
    change: { part: "value", to: "$3" },
    caughtWithin: 200,
    family: "short-logs",
  },
  {
    name: "the-platforms-cache",
    breaks: "the platform's cache answers for the origin, with responses from before a purge",
    change: { part: "value", to: "{}" },
    caughtWithin: 200,
    family: "other-cache",
  },
  {
    name: "another-cache-as-the-origin",
    breaks: "what the origin's own CDN stored before a purge is stored again, as if it had been fetched after it",
    change: { part: "condition", to: "true" },
    caughtWithin: 200,
    family: "other-cache",
  },
  {
    name: "age-without-a-margin",
    breaks: "what the origin's own CDN fetched just before a purge seems newer by a hub's slow clock, and is stored",
    change: { part: "value" },
    caughtWithin: 1_000,
    family: "other-cache",
  },
  {
    name: "distrust-without-end",
    breaks: "after one purge, an unchanged response of the origin's own CDN is never stored again",
    change: { part: "condition", to: "false" },
    caughtWithin: 200,
    family: "other-cache",
  },
  {
    name: "scout-stored",
    breaks: "a response that was made from one visitor's cookies is stored for all",
    change: { part: "condition", to: "false" },
    caughtWithin: 300,
    family: "crowds",
  },
  {
    name: "whole-without-parameters",
    breaks: "a private page is made without its visitor's campaign parameters",
    change: { part: "value", to: "$3" },
    caughtWithin: 300,
    family: "crowds",
  },
  {
    name: "no-scouts",
    breaks: "the origin gets a fill before the visitor's own request, which spends a one-time link",
    change: { part: "value", to: "$2" },
    caughtWithin: 300,
    family: "crowds",
  },
  {
    name: "a-scout-for-each",
    breaks: "every visitor of a cold page goes to the origin",
    change: { part: "condition", to: "false" },
    caughtWithin: 300,
    family: "crowds",
  },
  {
    name: "cookie-stored",
    breaks: "several visitors get the same cookie",
    change: { part: "condition", to: "false" },
    caughtWithin: 300,
    family: "crowds",
  },
  {
    name: "guest-without-a-cookie",
    breaks: "a new visitor gets the stored page, and so no guest cookie",
    change: { part: "condition", to: "false" },
    caughtWithin: 300,
    family: "crowds",
  },
  {
    name: "vary-cookie-ignored",
    breaks: "a visitor whose cookie changes the page gets the anonymous one",
    change: { part: "condition", to: "false" },
    caughtWithin: 300,
    family: "crowds",
  },
  {
    name: "credentials-without-doubt",
    breaks: "a request with a token gets the public page, although the origin has a private one for it",
    change: { part: "condition", to: "false" },
    caughtWithin: 300,
    family: "crowds",
  },
  {
    name: "no-reports",
    breaks: "a page that was private once is not stored while it has visitors",
    change: { part: "condition", to: "true" },
    caughtWithin: 300,
    family: "crowds",
  },
  {
    name: "error-deletes-stored",
    breaks: "an origin's error with no-store, private or a cookie deletes the stored response",
    change: { part: "condition", to: "$1 && $2" },
    caughtWithin: 300,
    family: "outages",
  },
  {
    name: "error-stored-instead",
    breaks: "an origin's error with a lifetime replaces the stored response",
    change: { part: "condition", to: "false" },
    caughtWithin: 300,
    family: "outages",
  },
  {
    name: "fill-as-own-response",
    breaks: "a page that has become private is made without its visitor's cookies",
    change: { part: "value", to: "true" },
    caughtWithin: 300,
    family: "crowds",
  },
  {
    name: "no-referrals",
    breaks: "private requests wait in the shield's queue",
    change: { part: "condition", to: "false" },
    caughtWithin: 300,
    family: "crowds",
  },
  {
    name: "ring-at-once",
    breaks: "a shard gets keys while others do not know it yet, so it misses changes by unsafe methods",
    change: { part: "condition", to: "false" },
    caughtWithin: 2_000,
    family: "rings",
  },
  {
    name: "changes-sent-once",
    breaks: "an old response moves from a shard that has not heard of a change to one that has",
    change: { part: "condition", to: "false" },
    caughtWithin: 400,
    family: "rings",
  },
  {
    name: "replicas-unnoticed",
    breaks:
      "a shard that helps with a hot key reads an old response from the owner, which has not heard of a change yet",
    change: { part: "value", to: "false" },
    caughtWithin: 400,
    family: "rings",
  },
  {
    name: "the-last-to-ask",
    breaks: "changes are sent once again while the last new owners still ask the earlier ones",
    change: { part: "value", to: "$1 || $2" },
    caughtWithin: 10_000,
    family: "idle-rings",
  },
  {
    name: "shards-taken-out-hear-nothing",
    breaks: "a shard returns to the ring with responses from before changes that it has missed",
    change: { part: "value" },
    caughtWithin: 400,
    family: "rings",
  },
  {
    name: "changes-without-a-hub",
    breaks: "a shard that cannot ask its hub for the ring reports a change as invalidated everywhere",
    change: { part: "value", to: "$1" },
    caughtWithin: 400,
    family: "idle-rings",
  },
  {
    name: "changes-of-bypassed-urls-are-not-reported",
    breaks:
      "a response that one version stored is old when a later version uses it again, because it changed under one between them",
    change: { part: "value", to: "false" },
    caughtWithin: 100,
    family: "versions",
  },
  {
    name: "stored-before-every-edge-reports-changes",
    breaks:
      "a shard stores what a new version is the first to cache, while edges still have the one before and do not report changes",
    change: { part: "value", to: "[]" },
    caughtWithin: 400,
    family: "versions",
  },
];
