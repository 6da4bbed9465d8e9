// Gets a response from the next tier and decides what happens to it (keep.ts). A 304 is checked before it merges,
// because a body that a purge has invalidated must not become valid again. If an answer varies by a field that was not
// sent, the fill asks once more. An answer that is unlike what visitors got is not shared (sharing/agreement.ts).

import { targetOfUrl } from "../../../config/runtime/spelling/normal-url.ts";
import { coversAll } from "../../../control-plane/purge/vector.ts";
import { discard } from "../../body/source.ts";
import { decideStore } from "../../http/store.ts";
import { answersFor, conditionsOf, mergeNotModified, withoutOwnFields } from "../../http/validate.ts";
import { GUEST_COOKIES_FIELD, withoutGuestCookies } from "../../sharing/guest-cookies.ts";
import { isUnvetted } from "../../sharing/recipient.ts";
import type { Entry } from "../../store/entry.ts";
import type { TierRequest, UpstreamAnswer } from "../../tier/tier.ts";
import { bornAtOfAnswer } from "../../upstream/origin-answer.ts";
import { staysCurrent } from "../shelf/row.ts";
import { digested, disagreementOf, onceComparable } from "./compared-bodies.ts";
import { fromDroppedFile, isDropped, wouldEvictFile } from "./dropped-file.ts";
import type { FillResult } from "./flight.ts";
import { type Fetched, type Fill, type FillPorts, keep, listing, relay, wouldReplaceByError } from "./keep.ts";
import { lessonOfAnswer } from "./observations.ts";
import { concludePart } from "./part-fill.ts";
import { ownByVary, selection, withheldOf, withheldToReport, withWithheld } from "./selection.ts";

/** Runs one fill until the head of its answer is known. Never rejects. */
export async function runFill(ports: FillPorts, fill: Fill): Promise<FillResult> {
  const { vector, selecting = [] } = fill;
  const isOwn = fill.own !== undefined;
  const request = isOwn ? fill.whole : withExpectation(fill);
  // mutant: whole-without-parameters
  const keyed = isOwn && !fill.visitor.isFill ? { ...fill, forwardPath: wholeTarget(request) } : fill;
  const confirm = isOwn ? undefined : fill.confirm;
  const fields = withoutOwnFields(request.fields);
  if (fill.part !== undefined) fields.set("range", fill.part.range);
  if (fill.part?.ifRange !== undefined) fields.set("if-range", fill.part.ifRange);
  if (confirm !== undefined) for (const [name, value] of conditionsOf(confirm.response) ?? []) fields.set(name, value);
  const result = await ports.upstream({ ...request, keyed, fields, vector, selecting, isOwn });
  if (result.kind === "failure") return { kind: "failed", failure: result };
  const fromStore = isDropped(ports, fill, result) ? await fromDroppedFile(ports, fill, result) : undefined;
  if (fromStore !== undefined) return fromStore;
  const { facts } = result;
  const answer: UpstreamAnswer =
    facts !== undefined && isUnvetted(fill.route, facts) ? { ...result, facts: { ...facts, personal: true } } : result;
  const withheld = withheldOf(fill, answer);
  // A response made without a field that it varies by does not answer a request that has the field.
  if (withheld.learned.length > 0 || withheld.unlisted.length > 0) {
    discard(answer.body);
    ports.learned?.(selection(ports, fill, answer).vary);
    return runFill(ports, withWithheld(fill, withheld));
  }
  // The next tier may know more than this one, and answer a whole request with a shared response.
  const own = answer.facts !== undefined && answer.facts.personal !== true ? undefined : fill.own;
  const sent = { ...fill, own, confirm };
  const received = isOwn || answer.facts !== undefined ? answer : withoutGuestCookies(answer, request, fill.policy);
  const lesson = own === "whole" ? lessonOfAnswer(fill, answer) : undefined;
  // Listing a field would not help a response that is private anyway.
  const isPrivate = lesson !== undefined && lesson.kind !== "shareable";
  const reported = { ...sent, withheld: isPrivate ? undefined : withheldToReport(sent, answer, withheld) };
  const comparable = own === undefined ? onceComparable(ports, reported, received) : undefined;
  return conclude(ports, reported, comparable === undefined ? received : await comparable);
}

const wholeTarget = ({ context }: TierRequest): string => context.written ?? targetOfUrl(context.url);

/** A shared fill's request, with what its response should be like: a shield may not have seen the visitors' responses. */
function withExpectation({ request, expects }: Fill): TierRequest {
  const { context } = request;
  const like = expects?.outlines()[0];
  if (context.fill === undefined || like === undefined) return request;
  return { ...request, context: { ...context, fill: { ...context.fill, like } } };
}

/**
 * Decides what happens to an answer to the request that was sent. Synchronous where possible, so that readers attach in
 * time.
 */
function conclude(ports: FillPorts, fill: Fill, answer: UpstreamAnswer): FillResult | Promise<FillResult> {
  const { request, confirm, vector } = fill;
  const ownBy = ownByVary(fill, answer);
  // mutant: store-time-stamps, with ports.knowledge.vector
  const seen = answer.facts?.seen ?? vector;
  const fetched = { answer, seen };
  // An error of the shield itself says nothing about the object: all waiting requests share it, and need not ask
  // separately.
  if (answer.facts?.answered.by === "none")
    return relay(ports, fill, fetched, { reason: "shield-error", isShareable: true });
  if (answer.status === 304 && confirm !== undefined) return mergeConfirmation(ports, fill, confirm, fetched);
  if (ownBy !== undefined) return relay(ports, fill, fetched, { reason: ownBy, isShareable: false });
  // mutant: scout-stored
  if (fill.own !== undefined) return relayOwn(ports, fill, fetched);
  const disagreement = disagreementOf(ports, fill, answer);
  // mutant: any-fill-is-shared
  if (disagreement !== undefined) return relay(ports, fill, fetched, { reason: disagreement, isShareable: false });
  const bornAt = bornAtOfAnswer(answer);
  if (fill.part !== undefined && (answer.status === 206 || answer.status === 416)) {
    return concludePart(ports, { ...fill, part: fill.part }, { ...fetched, bornAt }).then((result) =>
      result.kind === "again" ? runFill(ports, { ...fill, part: result.part }) : result,
    );
  }
  const decision = decideStore(
    { method: request.method, fields: request.fields, personal: fill.personal },
    { status: answer.status, fields: answer.fields, bornAt, receivedAt: answer.responseAt },
    fill.policy,
  );
  if (decision.kind === "refuse" || answer.facts?.personal === true || request.method !== "GET") {
    const reason = decision.kind === "refuse" ? decision.reason : request.method === "GET" ? "personal" : "method";
    const isShareable = decision.kind === "refuse" && decision.shareable && answer.facts?.personal !== true;
    return relay(ports, fill, fetched, { reason, isShareable });
  }
  // mutant: error-stored-instead
  if (wouldReplaceByError(ports, fill, answer.status)) {
    return relay(ports, fill, fetched, { reason: "status", isShareable: !fill.personal });
  }
  if (wouldEvictFile(ports, fill, answer)) return relay(ports, fill, fetched, { reason: "status", isShareable: false });
  return keep(ports, fill, fetched, { status: answer.status, fields: answer.fields, terms: decision.terms });
}

function relayOwn(ports: FillPorts, fill: Fill, fetched: Fetched): Promise<FillResult> {
  const reason = whyOwn(fill, fetched.answer);
  return relay(ports, fill, fetched, { reason, isShareable: false }).then((result) => digested(ports, fill, result));
}

/** Why the response to a whole request is not stored. `scout`: only because the request was whole. */
function whyOwn(fill: Fill, answer: UpstreamAnswer): string {
  const lesson = lessonOfAnswer(fill, answer);
  if (lesson.kind === "private") return lesson.reason;
  return lesson.kind === "nothing" ? "status" : fill.request.method === "GET" ? "scout" : "method";
}

/**
 * The validators still match: the stored response gets the new fields and a new stamp, unless a purge has invalidated
 * it in the meantime.
 */
async function mergeConfirmation(
  ports: FillPorts,
  fill: Fill,
  confirm: Entry,
  { answer, seen }: Fetched,
): Promise<FillResult> {
  // The shield may know purges that this shard does not know yet. Its stamp would then cover a purge that invalidated
  // this body.
  const { knowledge } = ports;
  // mutant: 304-by-unknown-purges
  const isJudged = coversAll(knowledge.vector, seen) || (await knowledge.consult(seen)).kind !== "behind";
  // mutant: no-check-after-304
  const isPurged = !isJudged || knowledge.purges.verdict(confirm.target, confirm.seen) === "hard";
  const answers = answersFor(confirm.response, answer.fields, fill.policy.notModified);
  if (isPurged || !answers) return runFill(ports, { ...fill, confirm: undefined });
  const fields = mergeNotModified(confirm.response, answer);
  const guestCookies = answer.fields.get(GUEST_COOKIES_FIELD);
  if (guestCookies !== undefined) fields.set(GUEST_COOKIES_FIELD, guestCookies);
  const decision = decideStore(
    { method: "GET", fields: fill.request.fields, personal: fill.personal },
    { status: confirm.response.status, fields, bornAt: bornAtOfAnswer(answer), receivedAt: answer.responseAt },
    fill.policy,
  );
  const whole = { ...answer, status: confirm.response.status, fields };
  if (decision.kind === "refuse" && (confirm.segments ?? confirm.part) !== undefined) {
    return runFill(ports, { ...fill, confirm: undefined });
  }
  if (decision.kind === "refuse") {
    // The new fields forbid storing it: it answers this request and is dropped.
    const body =
      confirm.body === undefined ? ({ kind: "none" } as const) : ({ kind: "bytes", bytes: confirm.body } as const);
    return relay(ports, fill, { answer: { ...whole, body }, seen }, { reason: decision.reason, isShareable: false });
  }
  const response = { status: confirm.response.status, fields, terms: decision.terms };
  // The row has the old age and stamp, and a prefetched response must be fresh after a restart too.
  const isShelved = confirm.isShelved && !fill.request.context.isPrefetch && staysCurrent(confirm.response, response);
  const { entry, store, ...listed } = listing(ports, fill, { answer, seen }, response, { ...confirm, isShelved });
  store(confirm.body);
  ports.finished(fill.flight);
  return { kind: "kept", ...listed, entry: { ...entry, body: confirm.body }, spool: undefined, answer };
}
