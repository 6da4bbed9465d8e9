// Answers the fill of a rendition, in the shard that would contact the origin. The original comes from that shard's own
// cache. Invariant: a rendition has its original's stamp, age, lifetime and tags, so receipts of purges stay true.
// If there can be none, a *note* is stored in its place, so that a private or broken image is not tried for each visitor.

import { shortHash } from "../../config/runtime/hash.ts";
import type { Tally } from "../../config/runtime/metrics/tally.ts";
import { type EpochMillis, toSeconds } from "../../config/runtime/units.ts";
import type { Config, Route } from "../../config/schema/schema.ts";
import { lengthOf } from "../body/body-parts.ts";
import { type Body, discard, NO_BODY } from "../body/source.ts";
import { Fields } from "../http/fields.ts";
import { withoutInternal } from "../http/forwardable.ts";
import { decideStore, isOriginError } from "../http/store.ts";
import { tagsOf } from "../http/tags.ts";
import { OWN_TARGETED_FIELD } from "../http/targeted.ts";
import { type Policy, policyOf } from "../http/terms.ts";
import { notModifiedFields, versionOf, withoutOwnFields } from "../http/validate.ts";
import { EDGE_LIMITS } from "../limits.ts";
import { IMAGE_FIELD } from "../request/image-url.ts";
import { withBodies } from "../segments/manifest.ts";
import { GUEST_COOKIES_FIELD } from "../sharing/guest-cookies.ts";
import { isForBrowsers } from "../sharing/suitability.ts";
import { visitorOf } from "../sharing/visitor.ts";
import { FAILURES } from "../tier/failures.ts";
import type { TierRequest, TierResponse, UpstreamAnswer, UpstreamRequest, UpstreamResult } from "../tier/tier.ts";
import type { BehindResponse, RequestContext, ResponseFacts } from "../tier/wire.ts";
import { rankOf } from "../upstream/demand.ts";
import { bornAtOfAnswer } from "../upstream/origin-answer.ts";
import { IMAGE_FILL } from "./image-request.ts";
import { IMAGE_LIMITS } from "./limits.ts";
import { varyByAccept } from "./stand-in.ts";
import type { Transform, Transformer, Untransformed } from "./transformer.ts";

/** What a shard provides. */
export interface RenditionPorts {
  readonly config: Config;
  readonly tally: Tally;
  readonly now: () => EpochMillis;
  readonly transformer: Transformer;
  /** Sends a request to this shard's own cache. */
  readonly askOwnCache: (request: TierRequest) => Promise<TierResponse | BehindResponse>;
}

type Objection = "status" | "private" | "no-transform" | "type" | "too-large" | "settling";

/** A note's status. A route's `edgeSeconds` would prolong a success. No client gets it. */
const NOTE_STATUS = 307;

/** A rendition, a 304 if the stored one is current, a note, or the origin's error. */
export function renditionFor(ports: RenditionPorts, request: UpstreamRequest, route: Route): Promise<UpstreamResult> {
  return ports.transformer.run((transform) => attemptRendition(ports, request, route, transform));
}

/** Undefined if there is no memory for the original yet. */
async function attemptRendition(
  ports: RenditionPorts,
  request: UpstreamRequest,
  route: Route,
  transform: Transform,
): Promise<UpstreamResult | undefined> {
  const { config, tally, now } = ports;
  const original = await confirmedOriginal(ports, request);
  if (original.kind === "failure") return original;
  const answer = (status: number, fields: Fields, body: Body, own?: Partial<ResponseFacts>): UpstreamAnswer => {
    const { seen, bornAt, validFor, answered = { outcome: "miss", by: "origin" } as const } = original.facts ?? {};
    const facts = { v: 1, answered, cacheStatus: [], timings: {}, seen, bornAt, validFor, ...own } as const;
    return { ...original, madeOf: "image", status, fields, body, facts, responseAt: now() };
  };
  const note = (reason: Objection | Untransformed): UpstreamAnswer => {
    tally.count("meridian_images_total", { image: reason });
    return answer(NOTE_STATUS, noteFields(reason, original.fields), NO_BODY, { seen: request.vector, bornAt: now() });
  };
  const policy = policyOf(route, config.maxRetentionSeconds);
  const objection = objectionTo(original, request.context.url, route, policy);
  if (objection !== undefined) {
    leaveUnread(original);
    // A note would replace a stale rendition, which may answer during an outage.
    if (!isOriginError(original.status)) return note(objection);
    return answer(original.status, Fields.from([["cache-control", "no-store"]]), NO_BODY);
  }
  const rendition = request.fields.get(IMAGE_FIELD) ?? "";
  const fields = inheritedFields(original, rendition, policy);
  if (fields.has("etag") && request.fields.get("if-none-match") === fields.get("etag")) {
    leaveUnread(original);
    tally.count("meridian_images_total", { image: "unchanged" });
    return answer(304, fields, NO_BODY);
  }
  const job = { body: original.body, type: typeOf(original.fields), rendition, rank: rankOf(request) };
  const result = await transform({
    ...job,
    perDay: route.images?.perDay ?? 0,
    leaveUnread: () => leaveUnread(original),
  });
  if (result === undefined) return undefined;
  if (typeof result === "string") return note(result);
  tally.count("meridian_images_total", { image: result.outcome });
  fields.set(IMAGE_FIELD, result.outcome);
  fields.set("content-type", result.type);
  fields.set("content-length", `${result.bytes.byteLength}`);
  return answer(200, fields, { kind: "bytes", bytes: result.bytes });
}

/** The original. One that may be a one-off is requested twice, so that the origin can confirm it (sharing/one-off.ts). */
async function confirmedOriginal(
  { askOwnCache, now }: RenditionPorts,
  request: UpstreamRequest,
): Promise<UpstreamResult> {
  // Segments are read through this shard too, since shards must not call each other for them (segments/manifest.ts).
  const ask = withBodies(async ({ method, fields, context }) => {
    const requestAt = now();
    const response = await askOwnCache({ method, fields, context });
    if (!("status" in response)) return FAILURES.unknownPurge;
    const { origin } = response.facts.timings;
    return { kind: "answer", ...response, requestAt, responseAt: now(), timings: origin ? { origin } : {} };
  });
  const { takesOvertaken: _old, takesOver: _edge, has: _has, lease: _lease, sentAt: _at, ...rest } = request.context;
  // As a shield, the cache sends nothing stale and asks no other region.
  const context: RequestContext = {
    ...rest,
    tier: "shield",
    askedAs: "owner",
    vector: request.vector,
    fill: IMAGE_FILL,
  };
  const fields = withoutInternal(withoutOwnFields(request.fields));
  const sent = { ...request, method: "GET", fields, context };
  const first = await ask(sent);
  if (first.kind === "failure" || !first.facts?.isUnconfirmed) return first;
  leaveUnread(first);
  return ask(sent);
}

/** A manifest's body has no source yet, and opening it would request a segment. */
function leaveUnread({ body, facts }: UpstreamAnswer): void {
  if (facts?.head === undefined) discard(body);
}

const typeOf = (fields: Fields): string => (fields.get("content-type") ?? "").replace(/\s*;.*/, "").toLowerCase();

function termsOf(answer: UpstreamAnswer, policy: Policy) {
  const response = { ...answer, bornAt: bornAtOfAnswer(answer), receivedAt: answer.responseAt };
  const decision = decideStore({ method: "GET", fields: new Fields() }, response, policy);
  return decision.kind === "store" ? decision.terms : undefined;
}

function objectionTo(original: UpstreamAnswer, url: string, route: Route, policy: Policy): Objection | undefined {
  const { status, fields, facts, body } = original;
  if (status !== 200) return "status";
  const terms = termsOf(original, policy);
  const isShared = terms && isForBrowsers({ status, fields, terms }, visitorOf(new Fields(), { url }, route), policy);
  if (!isShared || facts?.personal || facts?.isUnconfirmed || fields.has(GUEST_COOKIES_FIELD)) return "private";
  if (/\bno-transform\b/i.test(fields.get("cache-control") ?? "")) return "no-transform";
  if (!/^image\/(?:jpeg|png|webp)$/.test(typeOf(fields)) || fields.has("content-encoding")) return "type";
  if ((lengthOf(body) ?? 0) > EDGE_LIMITS.entryBytes) return "too-large";
  // The rendition could not be stored, so each visitor would cost a transformation.
  return facts?.settling ? "settling" : undefined;
}

/** In a 304, the original's type would replace that of the stored rendition. */
const NOT_INHERITED = ["etag", "content-type", "accept-ranges"];

/** The fields of a rendition and of its 304. */
function inheritedFields(original: UpstreamAnswer, rendition: string, policy: Policy): Fields {
  const fields = withoutInternal(notModifiedFields(original.fields)).only((name) => !NOT_INHERITED.includes(name));
  varyByAccept(fields);
  const version = versionOf(original.fields);
  if (version === undefined) return fields;
  // The tag is weak, because an encoder may not repeat its bytes. So a rendition is never cut into segments.
  const tagWith = (more: string) => fields.set("etag", `W/"${shortHash(`${version} ${rendition} ${more}`)}"`);
  tagWith("");
  const typed = Fields.from([...fields, ["content-type", typeOf(original.fields)]]);
  const terms = termsOf(original, policy);
  if (terms === undefined || terms.freshFor === termsOf({ ...original, fields: typed }, policy)?.freshFor)
    return fields;
  // The route gives files a lifetime, and only the original's strong tag has shown that this is one.
  const lifetime = `max-age=${Math.floor(toSeconds(terms.freshFor))}`;
  fields.set(OWN_TARGETED_FIELD, terms.mustRevalidate ? `${lifetime}, must-revalidate` : lifetime);
  // A 304 cannot remove that field, so it must not confirm this rendition once the origin sends a lifetime.
  tagWith("lifetime");
  return fields;
}

function noteFields(reason: string, original: Fields): Fields {
  const fields = Fields.from([[IMAGE_FIELD, reason]]);
  fields.set("cache-control", `max-age=${IMAGE_LIMITS.noteSeconds}, must-revalidate`);
  for (const tag of tagsOf(original)) fields.append("edge-cache-tag", tag);
  return fields;
}
