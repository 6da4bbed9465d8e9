// What the predictor learns from the result of a fill. A client's own response speaks for visitors like that client,
// and a shared fill's for all. An origin's error says nothing about a URL.

import { tagsOf } from "../../http/tags.ts";
import { isForBrowsers, type Lesson, lessonOf, outlineOf } from "../../sharing/decision.ts";
import { guestCookiesOf } from "../../sharing/guest-cookies.ts";
import { asFill } from "../../sharing/visitor.ts";
import type { UpstreamAnswer } from "../../tier/tier.ts";
import { bornAtOfAnswer } from "../../upstream/origin-answer.ts";
import type { ShardRequest } from "../request/shard-request.ts";
import type { FillResult } from "./flight.ts";
import type { FillPorts } from "./keep.ts";

/** What an answer shows about sharing its URL with visitors like that of the request. */
export const lessonOfAnswer = (
  { visitor, policy }: Pick<ShardRequest, "visitor" | "policy">,
  answer: UpstreamAnswer,
): Lesson =>
  answer.facts?.answered.by === "none"
    ? { kind: "nothing" }
    : lessonOf({ ...answer, bornAt: bornAtOfAnswer(answer), receivedAt: answer.responseAt }, visitor, policy);

/** Statuses for a malformed or oversized request, such as one with too many cookies. */
const CLIENT_FAULTS: ReadonlySet<number> = new Set([400, 414, 431]);

/** Records the result of a fill. `audience`: whether it was sent for the request's `own` client, or for `all`. */
export function learn(
  { predictor, knowledge, now }: Pick<FillPorts, "predictor" | "knowledge" | "now">,
  request: ShardRequest,
  audience: "own" | "all",
  result: FillResult,
): void {
  if (result.kind === "failed" || request.request.method !== "GET") return;
  const { response, seen } = result.kind === "kept" ? result.entry : { response: result.answer, seen: result.seen };
  if (audience === "own" && CLIENT_FAULTS.has(response.status)) return;
  const source = { seen, tags: tagsOf(response.fields), usedAt: now() };
  const visitor = audience === "own" ? request.visitor : asFill(request.visitor);
  const lesson = lessonOfAnswer({ ...request, visitor }, { ...result.answer, ...response });
  if (lesson.kind === "nothing") {
    // The origin has just answered a whole request, so it probably needs something that fills withhold.
    const failsFills = audience === "all" && response.status === 500 && predictor.isUnproven(request);
    if (failsFills) predictor.markPrivate(request, "all", { ...source, reason: "fill-fails" });
    return;
  }
  const outline = outlineOf(response);
  predictor.note(request, outline.vary);
  if (lesson.kind === "shareable" && audience === "own") {
    predictor.expectShareable(request, outline, knowledge.purges, now());
  }
  if (result.kind === "relay") {
    if (lesson.kind === "private") predictor.markPrivate(request, audience, { ...source, ...lesson });
  } else if (isForBrowsers(result.entry.response, request.visitor, request.policy)) {
    predictor.proveShareable(request);
    const unless = guestCookiesOf(response.fields);
    if (unless.length > 0) predictor.markPrivate(request, "all", { ...source, reason: "set-cookie", unless });
  } else predictor.disprove(request);
}
