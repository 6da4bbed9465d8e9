// Lets a cold static file cross the network once. A scout's response must not be stored, because its fields may echo
// its request. But a strong entity tag names the bytes of a body (RFC 9110 section 8.8.1). So if a HEAD by the key
// alone gets the same tag, the scout's body with the HEAD's fields is the response that a fill would have got.
// **Decided: a HEAD, and no conditional fill.** A 304 lacks fields such as Content-Type and Content-Disposition, which
// would have to be taken from the scout.

import { millis } from "../../../config/runtime/units.ts";
import { Cancellation, waitFor } from "../../body/in-flight.ts";
import { discard } from "../../body/source.ts";
import { equalsStrongly } from "../../http/entity-tag.ts";
import { Fields } from "../../http/fields.ts";
import { readContentRange } from "../../http/range.ts";
import { withoutOwnFields } from "../../http/validate.ts";
import { varyOf } from "../../http/vary.ts";
import { SHARD_LIMITS } from "../../limits.ts";
import { withoutPlatformCookies } from "../../request/cookies.ts";
import { holdsFile } from "../../request/static-files.ts";
import { learnable, unlistedIn } from "../../request/withheld.ts";
import { agrees, outlineOf } from "../../sharing/outline.ts";
import type { UpstreamAnswer } from "../../tier/tier.ts";
import { normaliseAnswers } from "../../upstream/origin-answer.ts";
import { withBudget } from "../request/shard-request.ts";
import type { Fill, FillPorts } from "./keep.ts";
import { lessonOfAnswer } from "./learn.ts";
import { partToAsk } from "./part-wanted.ts";
import { withoutUnsent } from "./selection.ts";

/** The shared fill and its answer that a scout's cacheable answer stands for; undefined if it stands for none. */
export async function vouched(
  { followUp, predictor, store, now, after }: FillPorts,
  scout: Fill,
  answer: UpstreamAnswer,
): Promise<{ readonly fill: Fill; readonly answer: UpstreamAnswer } | undefined> {
  const { route, visitor, vector } = scout;
  const vary = varyOf(answer.fields);
  if (followUp === undefined || vary.kind === "any" || !mayBeVouchedFor(scout, answer)) return undefined;
  if (unlistedIn(route, vary.names, scout.request.fields).length > 0) return undefined;
  if (store.allAtHand(scout.key).length > 0 && visitor.isCrossOrigin) return undefined;
  if (!predictor.mayTryFill(scout, now())) return undefined;

  const selecting = learnable(route, vary.names);
  // An origin that has ignored the scout's range would ignore those for segments too.
  const part = answer.status === 200 ? partToAsk(scout.request, "key") : undefined;
  const fill = { ...withoutUnsent(scout), selecting, own: undefined, part, confirm: undefined };
  const request = { ...fill.request, fields: withoutOwnFields(fill.request.fields), keyed: fill, vector, selecting };
  const ask = normaliseAnswers((asked) => followUp.ask(asked, route));
  const patience = millis(SHARD_LIMITS.vouchMillis + (answer.timings.origin ?? 0));
  const signal = new Cancellation();
  const head = await waitFor(
    ask({ ...withBudget(request, patience), method: "HEAD", hasSlot: true, signal }),
    patience,
    after,
  );
  if (head === undefined) signal.abort();
  if (head?.kind !== "answer") return undefined;
  discard(head.body);
  if (!vouchesFor(head, answer, scout)) return undefined;

  const fields = Fields.from(head.fields);
  const length = lengthOf(answer);
  if (length !== undefined) fields.set("content-length", length);
  const shared = { ...answer, status: 200, fields, responseAt: head.responseAt };
  return { fill, answer: await followUp.encode(request, route, shared) };
}

/** The length of the whole object, if the answer states it. */
function lengthOf({ status, fields }: UpstreamAnswer): string | undefined {
  return status === 206
    ? readContentRange(fields.get("content-range"))?.total.toString()
    : fields.get("content-length");
}

/** Whether the answer is the origin's, and a whole static file. A login's body is never trusted. */
function mayBeVouchedFor(scout: Fill, answer: UpstreamAnswer): boolean {
  const { request, visitor, personal } = scout;
  const { status, fields, facts } = answer;
  const tag = fields.get("etag");
  if (facts !== undefined || request.method !== "GET" || tag === undefined || !equalsStrongly(tag, tag)) return false;
  if (visitor.wants === "page" || personal || visitor.unkeyed === "session" || visitor.unkeyed === "credentials")
    return false;
  if (visitor.unkeyed !== "usual" && lengthOf(answer) === undefined) return false;
  const range = status === 206 ? readContentRange(fields.get("content-range")) : undefined;
  const isWhole = status === 200 || (range?.first === 0 && range.last === range.total - 1);
  return isWhole && holdsFile(answer) && !withoutPlatformCookies(fields).has("set-cookie");
}

function vouchesFor(head: UpstreamAnswer, answer: UpstreamAnswer, scout: Fill): boolean {
  const [shared, own] = [outlineOf({ ...head, body: undefined }), outlineOf({ ...answer, body: undefined })];
  const [length, ownLength] = [head.fields.get("content-length"), lengthOf(answer)];
  // An origin may leave the length out of a HEAD. For a request with unusual input, the tag alone is not enough.
  const isAsLong = length === undefined ? scout.visitor.unkeyed === "usual" : length === ownLength;
  return (
    head.status === 200 &&
    agrees(shared, own) &&
    equalsStrongly(shared.etag ?? "", own.etag ?? "") &&
    isAsLong &&
    head.fields.get("content-encoding") === answer.fields.get("content-encoding") &&
    shared.vary.join() === own.vary.join() &&
    (shared.allowsOrigins || !own.allowsOrigins) &&
    !head.fields.has("set-cookie") &&
    lessonOfAnswer(scout, head).kind === "shareable"
  );
}
