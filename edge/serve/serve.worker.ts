// A client's request at the edge: it is admitted, sent to the owner of its key in the best region (or the next, if that
// region is lost), and its response is explained. The route's own actions run before and after (docs/routes.md). The
// edge stores only copies, under a lease (copies/). Its memory of lost and drained regions is a hint: if
// it is wrong, responses take longer but still arrive.

import { LIMITS } from "../../config/limits.ts";
import { log } from "../../config/runtime/log.worker.ts";
import type { LogDetails } from "../../config/runtime/log-line.ts";
import { CLIENT_FIELD, parseClientAssertion, signedText } from "../../config/runtime/node/client-assertion.ts";
import type { Environment } from "../../config/runtime/node/environment.worker.ts";
import { ownRegion } from "../../config/runtime/node/nodes.worker.ts";
import { Nonces, verifyMac } from "../../config/runtime/node/peer-signature.worker.ts";
import { now, withRequestClock } from "../../config/runtime/node/timers.worker.ts";
import { between, type EpochMillis, type Millis, millis } from "../../config/runtime/units.ts";
import type { RegionId } from "../../config/runtime/world/regions.ts";
import { HOP_BY_HOP } from "../../config/schema/reserved-fields.ts";
import { actAfterwards, type Leaving } from "../action/afterwards.ts";
import { actBefore, type BeforePorts } from "../action/before.ts";
import { countedOnce } from "../action/counted-once.ts";
import { actionPorts } from "../action/ports.worker.ts";
import { actionsOf, type RouteActions } from "../action/route-actions.ts";
import { lengthOf } from "../body/body-parts.ts";
import { discard } from "../body/source.ts";
import { clientAcceptEncoding } from "../http/accept-encoding.ts";
import { Fields } from "../http/fields.ts";
import { countForward, withoutInternal } from "../http/forwardable.ts";
import { isSafe } from "../http/invalidate.ts";
import { problem } from "../http/problem.ts";
import { EDGE_LIMITS } from "../limits.ts";
import { type AnsweredRequest, record } from "../observe/record.worker.ts";
import { askRegions, learnDrained } from "../regions/regions.worker.ts";
import {
  type AdmittedRequest,
  type Arrival,
  admit,
  outcomeOf,
  type RefusedRequest,
  refused,
} from "../request/admit.ts";
import type { CfFacts } from "../request/client.ts";
import { RequestContent, type SettledRequest } from "../request/request-content.worker.ts";
import { newRequestId } from "../request/request-id.worker.ts";
import { nameForClient } from "../request/site-names.ts";
import { withOwnParameters } from "../sharing/redirects.ts";
import { referred, reportOf } from "../sharing/referral.ts";
import { headersOf, streamOf } from "../tier/message.worker.ts";
import type { TierResponse } from "../tier/tier.ts";
import type { Answered, ResponseFacts } from "../tier/wire.ts";
import { REGION_FAILURES } from "../upstream/region-failures.ts";
import { edgeConfig, hasChanged, isReplaced, renewVersion } from "../version/edge-version.worker.ts";
import { answerFields } from "./answer.ts";
import { connect } from "./connection.worker.ts";
import { askDirectly } from "./direct.worker.ts";
import { checkOrigin } from "./self-check/origin-check.worker.ts";

/** A client's request, with what is needed to answer it. */
interface EdgeRequest extends AnsweredRequest {
  readonly sent: Request;
  readonly content: RequestContent;
  /** The name of its route; absent if it was refused before it had one. */
  readonly route?: string;
  readonly spent: Spent;
  /** The request as a region referred it to the origin, if one did. */
  readonly referral?: { readonly serving: AdmittedRequest; readonly region: RegionId };
  /** The route's actions, and what they need for the response; absent if the route has none. */
  readonly acting?: Pick<Leaving, "request" | "said" | "pages"> & { readonly actions: RouteActions };
}

/** What has been done for a request and must not be repeated if it is served again. */
interface Spent {
  /** The actions' ports, which count the request once. */
  ports?: BeforePorts;
  /** A response that the origin made for this client alone, and the request's `destinationOf`. */
  own?: { readonly destination: string; readonly answer: ClientAnswer } | undefined;
}

/**
 * A response, or why the request has to be admitted again: the version of the configuration has changed, or a
 * handshake is to be served as an ordinary request.
 */
type ServeResult = Response | "other-version" | "ordinary";

const ALLOWED_METHODS = "GET, HEAD, POST, PUT, PATCH, DELETE, OPTIONS";
const EDGE_FAILED = refused(500, "edge-failed", "The edge failed to answer this request.", "proxy_internal_error");
const VERSION_UNSETTLED = refused(
  503,
  "version-unsettled",
  "The configuration changed several times during this request. Try again in a moment.",
  "proxy_internal_error",
);

/**
 * Answers a client. Never throws: errors become problem documents. `countryOf` returns the country of an address in the
 * local run. In production, the platform knows it.
 */
export const serve: typeof answerClient = (request, env, waitUntil, countryOf) =>
  withRequestClock(() => answerClient(request, env, waitUntil, countryOf));

async function answerClient(
  request: Request,
  env: Environment,
  waitUntil: (work: Promise<unknown>) => void,
  countryOf: Arrival["countryOf"],
): Promise<Response> {
  const arrivedAt = now();
  const { method, url, headers } = request;
  const received = { method, url, fields: withoutInternal(Fields.from(headers)) };
  const isLocal = ownRegion(env) !== undefined;
  if (!isLocal) restoreAcceptEncoding(request, received.fields);
  const content = new RequestContent(request);
  const spent: Spent = {};
  let arrival = { env, requestId: newRequestId(), arrivedAt, waitUntil, sent: request, received, content, spent };
  try {
    const assertedAddress = isLocal ? await vouchedAddress(env, headers, arrivedAt) : undefined;
    for (let attempts = 0; attempts < EDGE_LIMITS.versionAttempts; attempts += 1) {
      const attempt = await serveOnce(arrival, assertedAddress, countryOf);
      if (typeof attempt !== "string") return attempt;
      if (attempt === "ordinary")
        arrival = { ...arrival, received: { method, url, fields: withoutHandshake(received.fields) } };
    }
    return refuse({ ...arrival, admitted: VERSION_UNSETTLED }, VERSION_UNSETTLED);
  } catch (error) {
    log("error", "the edge failed", { requestId: arrival.requestId, problem: `${error}` });
    return refuse({ ...arrival, admitted: EDGE_FAILED }, EDGE_FAILED);
  } finally {
    content.release();
    if (spent.own !== undefined) discard(spent.own.answer.body);
  }
}

const withoutHandshake = (fields: Fields): Fields =>
  fields.only((name) => name !== "upgrade" && !name.startsWith("sec-websocket-"));

/** Serves a request under the edge's present version of the configuration. */
async function serveOnce(
  arrival: Omit<EdgeRequest, "admitted">,
  assertedAddress: string | undefined,
  countryOf: Arrival["countryOf"],
): Promise<ServeResult> {
  const { env, sent, arrivedAt, content, spent } = arrival;
  const { method, url, fields } = arrival.received;
  const region = ownRegion(env);
  const local = region !== undefined;
  const cf = local ? undefined : cfFacts(sent, fields);
  const config = edgeConfig(env, cf?.colo);
  const admitted = admit({ method, url, fields, cf, assertedAddress, local, region, countryOf, config });
  const changes = () => hasChanged(env, config, arrival.waitUntil);
  if (admitted.kind === "refused")
    return (await changes()) ? "other-version" : refuse({ ...arrival, admitted }, admitted);
  // A shard checks the version of a cached request. Any other is sent only once, so its version is confirmed first.
  if (admitted.passage !== "cached" && (await changes())) return "other-version";
  const request: EdgeRequest = { ...arrival, admitted, route: admitted.route.name };
  const actions = actionsOf(admitted.route);
  if (actions === undefined) return answer(request, await content.settle(admitted, fields));

  const arriving = { admitted, method, fields, askedUrl: url, local, now: arrivedAt };
  spent.ports ??= countedOnce(actionPorts(env));
  const before = await actBefore(actions, arriving, spent.ports);
  if (before.kind !== "on" && (await changes())) return "other-version";
  const acting = { actions, request: fields, said: before.said };
  switch (before.kind) {
    case "refused":
      return refuse({ ...request, acting: { ...acting, pages: before.pages } }, before.refusal);
    case "answered": {
      const from = before.what === "preflight" ? "preflight" : "meridian";
      const { status, fields } = before;
      return answerHere(
        { ...request, acting },
        { status, fields, body: null, outcome: "bypass", from, code: before.what },
      );
    }
    case "on":
      return answer({ ...request, acting }, await content.settle(before.admitted, before.fields));
  }
}

/** Gets the response to an admitted request and sends it to the client. */
async function answer(request: EdgeRequest, settled: SettledRequest | RefusedRequest): Promise<ServeResult> {
  const { requestId, arrivedAt, spent } = request;
  if ("kind" in settled) return refuse(request, settled);
  const { admitted, method, upload } = settled;
  if (admitted.passage === "connection") return openConnection(request, { ...settled, requestId, arrivedAt });
  const { own } = spent;
  if (own !== undefined && own.destination === destinationOf(settled)) {
    spent.own = undefined;
    return deliver(request, own.answer);
  }
  const onward = countForward(method, settled.fields);
  if (onward === "final-recipient") return answerOptions(request);
  // Removes hop-by-hop fields. The platform would treat a remaining Upgrade as a real one, and framing fields of
  // another message would make the next node wait for content or for trailers, which are dropped (RFC 9110 section
  // 6.5.1). A length without content must not be forwarded either: the next node would wait for it, or take even a
  // length of 0 for an upload.
  const fields = onward.only(
    (name) => name === "connection" || !(HOP_BY_HOP.has(name) || (upload === undefined && name === "content-length")),
  );
  return forward(request, { ...settled, fields, requestId, arrivedAt, sharing: { referable: true } });
}

/** Gets the response from a region or from the origin, as the request's passage says. */
async function forward(request: EdgeRequest, serving: AdmittedRequest): Promise<ServeResult> {
  const { env, waitUntil, sent, spent } = request;
  const { admitted, method, upload } = serving;
  // Unsafe requests continue after their client has disconnected.
  const signal = (): AbortSignal | undefined => (isSafe(method) ? sent.signal : undefined);
  if (admitted.passage === "direct") return answerDirectly(request, serving, signal());
  const served = await askRegions(env, serving, { signal, waitUntil });
  if (served.kind === "refused") {
    // The shard must not answer under this version, or does not have it. Or it does not have the route of a new host
    // yet, because a deployment is under way. Only shards may handle what is bound to a region.
    if (served.code === REGION_FAILURES["other-release"].code && upload === undefined) {
      if (await renewVersion(env)) return "other-version";
      if (admitted.route.residency === undefined) return answerDirectly(request, serving, signal());
    }
    return signal()?.aborted ? clientGone() : refuse(request, served, served.region);
  }

  const { answer, region } = served;
  learnDrained(env, answer.facts?.drained);
  const version = answer.facts?.version;
  const given = { ...answer, region, took: between(answer.requestAt, answer.responseAt) };
  const isRepeatable = admitted.passage === "cached";
  if (version !== undefined && isRepeatable && (await isReplaced(env, admitted.config, version))) {
    // The new version decides whether the client gets its own response. A second request would spoil a one-time link.
    const isOwn = answer.facts?.personal === true && answer.facts.answered.by === "origin";
    if (isOwn && spent.own === undefined) spent.own = { destination: destinationOf(serving), answer: given };
    else discard(answer.body);
    return "other-version";
  }
  const privateBy = answer.facts?.referred;
  if (privateBy !== undefined) {
    // The request may have waited for a scout, and a long poll needs all its time.
    return forward(
      { ...request, referral: { serving, region } },
      referred({ ...serving, arrivedAt: now() }, privateBy),
    );
  }
  checkOrigin(serving, served, env, waitUntil);
  return deliver(request, { ...given, fields: withOwnParameters(answer, admitted) });
}

/** Reports a cacheable response to the shard that referred its request. If the report is lost, the next one follows. */
function reportIfCacheable({ env, waitUntil, referral }: EdgeRequest, given: ClientAnswer): void {
  if (referral === undefined) return;
  const report = reportOf(referral.serving, given, now());
  if (report !== undefined) waitUntil(askRegions(env, report, { only: referral.region }));
}

/** Equal under two versions if both send the request to the same origin, with the same changes. */
const destinationOf = ({ admitted: { route, url } }: SettledRequest): string =>
  JSON.stringify([route.address, url, route.actions?.rewrite, route.actions?.request]);

/** Answers an OPTIONS request that may not be forwarded. */
function answerOptions(request: EdgeRequest): Response {
  const fields = Fields.from([["allow", ALLOWED_METHODS]]);
  return answerHere(request, {
    status: 200,
    fields,
    body: null,
    outcome: "bypass",
    from: "meridian",
    code: "max-forwards",
  });
}

/** Connects the client's WebSocket to the origin. */
async function openConnection(request: EdgeRequest, serving: AdmittedRequest): Promise<ServeResult> {
  const { env, waitUntil } = request;
  const shaken = await connect(env, serving, waitUntil);
  if (shaken === "ordinary") return shaken;
  if ("kind" in shaken) return refuse(request, shaken);
  const answered = { outcome: "bypass", by: "origin" } as const;
  return deliver(request, { ...shaken, answered, region: ownRegion(env), took: millis(0) });
}

/** Sends the client the origin's own response, in which no cache takes part. */
async function answerDirectly(
  request: EdgeRequest,
  serving: AdmittedRequest,
  signal: AbortSignal | undefined,
): Promise<Response> {
  const { env, waitUntil } = request;
  const asking = askDirectly(env, serving, waitUntil, signal);
  waitUntil(asking);
  const given = await asking;
  return signal?.aborted ? clientGone() : deliver(request, { ...given, region: ownRegion(env) });
}

/** Nobody receives it, and it is not counted as a failure. */
const clientGone = (): Response => new Response(null, { status: 499 });

/** A response from a region or an origin for a client. */
interface ClientAnswer extends Omit<TierResponse, "facts"> {
  readonly facts?: ResponseFacts;
  /** By default what the facts say. */
  readonly answered?: Answered;
  /** The region that sent it. In production what comes straight from the origin belongs to none. */
  readonly region: RegionId | undefined;
  /** The region in which it is counted, if not that one. */
  readonly countedIn?: RegionId;
  readonly took: Millis;
}

/** Sends a response to the client, with the fields that explain it. */
function deliver(request: EdgeRequest, given: ClientAnswer): Response {
  const { requestId, arrivedAt, waitUntil, sent, acting, route = "none" } = request;
  const { status, facts, region, took: regionTook, answered = facts?.answered, countedIn = region } = given;
  const answeredAt = now();
  const fields = answerFields(given.fields, { facts, region, requestId, arrivedAt, now: answeredAt, regionTook });
  if (request.admitted.kind === "admitted") nameForClient(fields, request.received, request.admitted);
  const cacheStatus = fields.get("cache-status");
  if (status >= 500) logFailure(request, status, { route, region, cacheStatus });
  const bytes = lengthOf(given.body);
  const source = { fields: given.fields, facts, took: regionTook };
  record(request, { answeredAt, region: countedIn, route, status, answered, bytes, cacheStatus, given: source });
  reportIfCacheable(request, given);
  if (given.upgrade !== undefined)
    return new Response(null, { status: 101, headers: headersOf(fields), webSocket: given.upgrade as WebSocket });
  const body = streamOf(given.body);
  const from = facts?.answered.by === "none" ? "meridian" : "origin";
  const page = acting && actAfterwards(acting.actions, { ...acting, status, fields, from, requestId });
  if (page === undefined) return new Response(body, { status, headers: headersOf(fields), encodeBody: "manual" });
  // The client does not read the replaced body any more. A request that is storing it continues.
  if (body instanceof ReadableStream) waitUntil(body.cancel().catch(() => undefined));
  return new Response(sent.method === "HEAD" ? null : page, { status, headers: headersOf(fields) });
}

/** Logs a 5xx response, from the origin or from Meridian, with the request id that its client received. */
function logFailure({ requestId }: EdgeRequest, status: number, details: LogDetails): void {
  log("warn", "a client received an error", { requestId, status, ...details });
}

/** An error of our own, as a problem document that says what is wrong, where it came from and how to fix it. */
function refuse(request: EdgeRequest, refused: RefusedRequest, region?: RegionId): Response {
  const { status, fields, body } = problem(refused);
  const outcome = outcomeOf(refused);
  if (status >= 500 && outcome === "error") logFailure(request, status, { route: request.route, code: refused.code });
  if (status === 503) fields.set("retry-after", "1");
  if (status === 405) fields.set("allow", ALLOWED_METHODS);
  return answerHere(request, { status, fields, body, outcome, from: "meridian", code: refused.code, region });
}

/** A response that the edge has made itself. */
interface OwnAnswer extends Pick<Leaving, "status" | "fields"> {
  readonly body: string | null;
  readonly outcome: "refused" | "error" | "bypass";
  readonly from: "meridian" | "preflight";
  readonly code: string;
  /** The region that refused the request, if one did. */
  readonly region?: RegionId | undefined;
}

/** Sends the client a response that no region and no origin has made. */
function answerHere(request: EdgeRequest, given: OwnAnswer): Response {
  const { env, requestId, arrivedAt, acting, route = "none" } = request;
  const { status, outcome, from, code, region = ownRegion(env) } = given;
  const answeredAt = now();
  const fields = answerFields(given.fields, { region, requestId, arrivedAt, now: answeredAt });
  const page = acting && actAfterwards(acting.actions, { ...acting, status, fields, from, requestId });
  const cacheStatus = fields.get("cache-status");
  record(request, {
    answeredAt,
    region,
    route,
    status,
    answered: { outcome, by: "none" },
    bytes: 0,
    cacheStatus,
    code,
  });
  return new Response(page ?? given.body, { status, headers: headersOf(fields) });
}

// The platform's facts about a client. Only in production, and never from a field that the client could have sent.

function cfFacts(request: Request, fields: Fields): CfFacts {
  const cf = request.cf as IncomingRequestCfProperties | undefined;
  return {
    connectingIp: fields.get("cf-connecting-ip"),
    scheme: request.url.startsWith("https:") ? "https" : "http",
    country: cf?.country,
    continent: cf?.continent,
    latitude: cf?.latitude,
    longitude: cf?.longitude,
    colo: cf?.colo,
  };
}

/**
 * Gives a request's fields the client's own Accept-Encoding back. The platform decodes a whole response for a client
 * that cannot, but not a range, the length in the answer to HEAD, or a response with `no-transform`.
 */
function restoreAcceptEncoding(request: Request, fields: Fields): void {
  const cf = request.cf as IncomingRequestCfProperties | undefined;
  // Another Worker has made this request.
  if (cf === undefined || (cf.colo ?? cf.clientAcceptEncoding) === undefined) return;
  const value = clientAcceptEncoding(fields.get("accept-encoding"), cf.clientAcceptEncoding);
  if (value === undefined) fields.delete("accept-encoding");
  else fields.set("accept-encoding", value);
}

// Verifies the client address that the local front door asserts (config/runtime/node/client-assertion.ts): signed with the
// cluster key, recent and not replayed. Only in local mode; in production the platform identifies clients.

const nonces = new Nonces();

/** The client's address, if the assertion is valid; undefined otherwise. */
async function vouchedAddress(env: Environment, sent: Headers, now: EpochMillis): Promise<string | undefined> {
  const text = sent.get(CLIENT_FIELD);
  if (text === null) return undefined;
  const assertion = parseClientAssertion(text);
  if (assertion === undefined) return undefined;
  if (Math.abs(now - assertion.timestampMillis) > LIMITS.peerSignatureWindowMillis) return undefined;
  if (!(await verifyMac(env.CLUSTER_KEY, signedText(assertion), assertion.signature))) return undefined;
  return nonces.admit(assertion.nonce, now) ? assertion.address : undefined;
}
