// What the predictor learns from the result of a flight. A client's own response speaks for visitors like that client,
// and a shared fill's for guests. An origin's error says nothing about a URL.

import { isOriginError } from "../../http/store.ts";
import { tagsOf } from "../../http/tags.ts";
import { ttlOf } from "../../http/terms.ts";
import { variantKey } from "../../http/vary.ts";
import { triedOf } from "../../sharing/comparisons.ts";
import { differsBy, doubtedTraits, isForBrowsers, type Lesson, lessonOf } from "../../sharing/decision.ts";
import { guestCookiesOf, isDeletion } from "../../sharing/guest-cookies.ts";
import { outlineOf } from "../../sharing/outline.ts";
import { asFill } from "../../sharing/visitor.ts";
import type { Entry } from "../../store/entry.ts";
import type { UpstreamAnswer } from "../../tier/tier.ts";
import type { ResponseOutline } from "../../tier/wire.ts";
import { bornAtOfAnswer } from "../../upstream/origin-answer.ts";
import type { ShardRequest } from "../request/shard-request.ts";
import { type Evidence, type Present, presentOf } from "../store/hints.ts";
import type { PrivateResponse } from "../store/private-marks.ts";
import { expectedAfter, isDisagreement } from "./agreement.ts";
import type { FillResult } from "./flight.ts";
import type { FillPorts } from "./keep.ts";
import { needsOtherVariant } from "./selection.ts";

type LearningPorts = Pick<FillPorts, "predictor" | "store" | "knowledge" | "now">;
type Relayed = FillResult & { readonly kind: "relay" };

/** Statuses for a malformed or oversized request, such as one with too many cookies. */
const CLIENT_FAULTS: ReadonlySet<number> = new Set([400, 414, 431]);
/** An origin that takes so long may be holding a long poll, and nobody should wait for two of those. */
export const HELD_MILLIS = 2_000;

/** What an answer shows about sharing its URL with visitors like that of the request. */
export const lessonOfAnswer = (
  { visitor, policy }: Pick<ShardRequest, "visitor" | "policy">,
  answer: UpstreamAnswer,
): Lesson =>
  answer.facts?.answered.by === "none"
    ? { kind: "nothing" }
    : lessonOf({ ...answer, bornAt: bornAtOfAnswer(answer), receivedAt: answer.responseAt }, visitor, policy);

/**
 * Records the result of a flight. `audience`: whether it was sent for the request's `own` client, or for `all`.
 * `arriving`: the shared response for the request, if that is not stored yet because its body is slow.
 */
export function learn(
  ports: LearningPorts,
  request: ShardRequest,
  audience: "own" | "all",
  result: FillResult,
  arriving?: Entry,
): void {
  if (result.kind === "failed" || request.request.method !== "GET") return;
  if (result.kind === "kept") learnShared(ports, request, audience, result);
  else if (audience === "own") learnOwn(ports, request, result, arriving);
  else learnUnshared(ports, request, result);
}

/** An edge has sent a referred request to the origin, and reports that the response was cacheable. */
export function learnReported(ports: LearningPorts, request: ShardRequest, outline: ResponseOutline): void {
  const present = presentOf(ports);
  const evidence = { seen: ports.knowledge.vector, tags: [], at: present.now };
  ports.predictor.note(request, outline.vary);
  // Without the body it clears no trait. The visitor's next request is a scout.
  const sample = { ...evidence, outline, differsBy: differsBy(request.visitor) };
  const entry = freshEntry(ports, request, outline);
  ports.predictor.noteCacheable(request, sample, entry && outlineOfEntry(entry), present);
}

function learnOwn(ports: LearningPorts, request: ShardRequest, result: Relayed, arriving: Entry | undefined): void {
  const { predictor } = ports;
  const { answer } = result;
  const { visitor } = request;
  const lesson = lessonOfAnswer(request, answer);
  if (lesson.kind === "nothing" || CLIENT_FAULTS.has(answer.status)) return;
  const present = presentOf(ports);
  const evidence = evidenceOf(result.seen, answer, present);
  const outline = outlineOf(answer, visitor.parameters);
  predictor.note(request, outline.vary);
  const entry = freshEntry(ports, request, outline, arriving);
  const shared = entry && outlineOfEntry(entry);
  if (lesson.kind === "shareable") {
    const traits = doubtedTraits(entry?.response ?? answer, visitor).map(triedOf);
    predictor.noteCacheable(request, { ...evidence, traits, outline, differsBy: differsBy(visitor) }, shared, present);
    return;
  }
  // A missing page is missing for all, and a missing cookie is not the fault of the others.
  const isBlamed = (lesson.unless ?? []).every(isDeletion) && (answer.status < 400 || shared !== undefined);
  predictor.notePrivate(request, privateResponse(lesson, answer, evidence), isBlamed ? visitor.traits : [], present);
}

function learnUnshared(ports: LearningPorts, request: ShardRequest, { answer, seen, reason }: Relayed): void {
  const { predictor } = ports;
  const lesson = lessonOfAnswer({ ...request, visitor: asFill(request.visitor) }, answer);
  const present = presentOf(ports);
  const evidence = evidenceOf(seen, answer, present);
  const isError = isOriginError(answer.status) && answer.facts?.answered.by !== "none";
  if (lesson.kind !== "nothing") predictor.note(request, outlineOf({ ...answer, body: undefined }).vary);
  if (isDisagreement(reason) || lesson.kind === "private") {
    const response = lesson.kind === "private" ? privateResponse(lesson, answer, evidence) : undefined;
    const differsBy = reason === "fill-fails" ? reason : "fill-differs";
    predictor.noteUnshared(request, { ...evidence, differsBy }, response, present);
  } else if (isError) predictor.noteError(request, evidence, present);
}

/** A whole request gets a shared response if the next tier has cleared it. */
function learnShared(
  ports: LearningPorts,
  request: ShardRequest,
  audience: "own" | "all",
  { entry, answer }: FillResult & { readonly kind: "kept" },
): void {
  const { predictor } = ports;
  const { visitor, policy } = request;
  const { response } = entry;
  if (isOriginError(response.status)) return;
  const present = presentOf(ports);
  const evidence = evidenceOf(entry.seen, response, present);
  const expected = expectedAfter(entry);
  predictor.note(request, expected.vary);
  if (!isForBrowsers(response, visitor, policy)) {
    predictor.noteUnshared(request, { ...evidence, differsBy: "fill-differs" }, undefined, present);
    return;
  }
  predictor.noteShared(request, { outline: () => outlineOfEntry(entry), expected, isHeld: isHeld(answer) }, present);
  const traits = audience === "own" ? doubtedTraits(response, visitor).map(triedOf) : [];
  if (traits.length > 0) predictor.noteCleared(request, traits, evidence, present);
  const unless = guestCookiesOf(response.fields);
  if (unless.length > 0) {
    predictor.noteGuestCookies(request, { ...evidence, reason: "set-cookie", weight: "lasting", unless }, present);
  }
}

const evidenceOf = (
  seen: Evidence["seen"],
  { fields }: Pick<UpstreamAnswer, "fields">,
  { now }: Present,
): Evidence => ({
  seen,
  tags: tagsOf(fields),
  at: now,
});

const isHeld = ({ timings }: UpstreamAnswer): boolean => (timings.origin ?? 0) >= HELD_MILLIS;

function privateResponse(
  { reason, unless }: Lesson & { readonly kind: "private" },
  answer: UpstreamAnswer,
  evidence: Evidence,
): PrivateResponse {
  const isSuccess = answer.status < 300;
  const isLasting = unless !== undefined || (isSuccess && isHeld(answer));
  return { ...evidence, reason, unless, weight: isLasting ? "lasting" : isSuccess ? "success" : "status" };
}

/** The shared response for a request, unless it may have changed at the origin since. */
function freshEntry(
  { store, now }: LearningPorts,
  shardRequest: ShardRequest,
  own: ResponseOutline,
  arriving?: Entry,
): Entry | undefined {
  const { key, request } = shardRequest;
  const vary = store.varyOf(key) ?? [];
  if (needsOtherVariant(shardRequest, own.vary, vary)) return undefined;
  const entry = arriving ?? store.atHand(key, variantKey(vary, request.fields));
  if (entry?.kind !== "entry" || store.verdictOf(entry) !== "alive") return undefined;
  const { terms } = entry.response;
  return terms.alwaysRevalidate || ttlOf(terms, now()) > 0 ? entry : undefined;
}

const outlineOfEntry = ({ response, part, body }: Entry): ResponseOutline =>
  outlineOf({ ...response, body: part === undefined ? body : undefined });
