// The request headers that an origin receives. There are two extents:
//   "key"         a cached route: headers that are in the key, headers that select variants, and information that the
//                 key determines. Nothing else, so no client can influence a response that others get (a property test
//                 compares pairs of requests). Not even the client's address or trace, because a shared response
//                 belongs to many.
//   "everything"  bypass routes, `forward: all`, and requests without the cache (methods other than GET and HEAD,
//                 WebSockets, requests for one client's own response): all headers except hop-by-hop ones, with the
//                 client's address.
// In both, the client's identity comes from trusted information (client.ts), never from its own X-Forwarded-For or
// similar headers. RFC 9110 section 7.6 (forwarding), RFC 7239 (Forwarded), RFC 8586 (CDN-Loop).

import { DEVICE_AGENTS, FILL_AGENT } from "../../config/runtime/http/browser-fields.ts";
import { isClaim } from "../../config/schema/reserved-fields.ts";
import type { Route } from "../../config/schema/schema.ts";
import { Fields } from "../http/fields.ts";
import { via, withoutHopByHop } from "../http/forwardable.ts";
import { SURROGATE_CAPABILITY, SURROGATE_FIELD } from "../http/targeted.ts";
import { candidateNames } from "../http/vary.ts";
import { CONTENT_FIELDS } from "./content.ts";
import { deviceOf } from "./device.ts";
import { type ClientInfo, toOrigin } from "./field-rules.ts";
import { isPersonal, keyCookieField, selectingValue, wholeCookieField } from "./keyed-fields.ts";
import { traceOf, traceparent } from "./trace.ts";

export interface ForwardInput {
  readonly request: Fields;
  readonly route: Route;
  readonly client: {
    readonly address?: string | undefined;
    readonly country?: string | undefined;
    readonly scheme: "http" | "https";
    /** As in the client's request, with the port unless it is the scheme's default. */
    readonly host: string;
  };
  readonly requestId: string;
  /** How many of the traces that begin here are sampled; all by default. */
  readonly tracedPercent?: number | undefined;
  /** The `Host` for the origin. */
  readonly originHost: string;
  /** Meridian's member of CDN-Loop. */
  readonly loop: string;
  /**
   * Headers that select variants of this URL in addition to the route's own, because its responses named them in
   * `Vary`. Lower-case.
   */
  readonly selecting?: readonly string[] | undefined;
  /** The request has content that is in its key, with the headers that say what it means. */
  readonly hasContent?: boolean | undefined;
  /** "everything" treats the request like that of a bypass route; by default the route decides. */
  readonly extent?: "key" | "everything" | undefined;
}

/** The headers to send to the origin. A fill adds its own conditions and range. */
export function forwardedFields(input: ForwardInput): Fields {
  const { route } = input;
  const extent = extentOf(input);
  const fields = extent === "key" ? keyFields(input) : allFields(input);
  if (route.key.device) fields.append("meridian-device", deviceOf(input.request));
  const rules = route.actions?.request;
  if (rules !== undefined) toOrigin(fields, rules, clientInfoFor(input, extent));
  return fields;
}

/**
 * The headers that the route itself names, for a bucket: those that it sets or adds, and those in its key, such as a
 * `Referer` that the bucket's policy requires. A client's Authorization or `x-amz-*` header would change the signature.
 */
export function configuredFields(input: ForwardInput): Fields {
  const { request, route } = input;
  const fields = new Fields();
  for (const name of route.key.headers.map((each) => each.toLowerCase())) {
    const value = selectingValue(request, name);
    if (value !== undefined && name !== "authorization" && !name.startsWith("x-amz-")) fields.set(name, value);
  }
  toOrigin(fields, route.actions?.request ?? {}, clientInfoFor(input, extentOf(input)));
  return fields;
}

const extentOf = ({ route, extent }: ForwardInput): "key" | "everything" =>
  extent ?? (route.mode === "cache" && route.forward === "key" ? "key" : "everything");

/** The client details that the route's own headers may contain: on shared fills only those in the key. */
function clientInfoFor({ route, request, client }: ForwardInput, extent: "key" | "everything"): ClientInfo {
  const { scheme, host } = client;
  if (extent === "everything") return { ...client, device: deviceOf(request) };
  return {
    scheme,
    host,
    country: route.key.country ? client.country : undefined,
    device: route.key.device ? deviceOf(request) : undefined,
  };
}

function keyFields(input: ForwardInput): Fields {
  const { request, route, client, requestId, tracedPercent, originHost, loop, selecting = [] } = input;
  const { hasContent = false } = input;
  const fields = new Fields();
  fields.append("host", originHost);
  // Set by the key: some origins refuse requests without this header, and the client's own value would be an input that
  // no key contains.
  fields.append("user-agent", route.key.device ? DEVICE_AGENTS[deviceOf(request)] : FILL_AGENT);
  const own = [...route.key.headers.map((name) => name.toLowerCase()), ...candidateNames(route)];
  const names = new Set([...own, ...selecting]);
  for (const name of names) {
    const value = selectingValue(request, name);
    if (value !== undefined) fields.set(name, value);
  }
  for (const name of hasContent ? CONTENT_FIELDS : []) {
    const value = request.get(name);
    if (value !== undefined) fields.set(name, value);
  }
  // The shard has removed all credentials and unkeyed cookies, unless the route trusts them (`storePersonal`).
  const personal = isPersonal(request, route);
  const authorization = request.get("authorization");
  const cookie = personal ? wholeCookieField(request) : keyCookieField(request, route);
  if (cookie !== undefined && cookie !== "") fields.append("cookie", cookie);
  if (authorization !== undefined) fields.set("authorization", authorization);
  appendClient(fields, { ...client, address: undefined, country: route.key.country ? client.country : undefined });
  if (obeysSurrogateControl(route)) fields.append("surrogate-capability", SURROGATE_CAPABILITY);
  fields.append("cdn-loop", loop);
  fields.append("via", via(undefined));
  fields.append("traceparent", traceparent(undefined, requestId, tracedPercent));
  return fields;
}

function allFields(input: ForwardInput): Fields {
  const { request, route, client, requestId, tracedPercent, originHost, loop, extent } = input;
  const fields = new Fields();
  fields.append("host", originHost);
  for (const [name, value] of withoutHopByHop(request)) {
    if (!SET_HERE.has(name) && !isClaim(name)) fields.append(name, value);
  }
  // The runtime opens the next connection's handshake when it sees this value; no other upgrade is forwarded.
  if (request.get("upgrade")?.trim().toLowerCase() === "websocket") fields.append("upgrade", "websocket");
  // A storable response is stored under these values, so the origin must receive them too.
  for (const name of extent === undefined && route.mode === "cache" ? candidateNames(route) : []) {
    const value = selectingValue(request, name);
    if (value === undefined) fields.delete(name);
    else fields.set(name, value);
  }
  appendClient(fields, client);
  if (client.address !== undefined && !addsRealIp(route)) fields.append(REAL_IP, client.address);
  if (extent === undefined && route.mode === "cache" && obeysSurrogateControl(route)) {
    fields.append("surrogate-capability", SURROGATE_CAPABILITY);
  }
  const earlier = request.get("cdn-loop")?.trim();
  fields.append("cdn-loop", earlier ? `${earlier}, ${loop}` : loop);
  fields.append("via", via(request.get("via")));
  const trace = request.get("traceparent");
  // It says more about the client's trace, and means nothing in another one (Trace Context section 3.3).
  if (traceOf(trace, requestId).parentId === undefined) fields.delete("tracestate");
  fields.append("traceparent", traceparent(trace, requestId, tracedPercent));
  return fields;
}

/**
 * Cloudflare takes the `CF-Connecting-IP` of a Worker's request from this header (its documents, "HTTP headers").
 * Servers behind Cloudflare read the visitor's address there.
 */
const REAL_IP = "x-real-ip";

/** The header holds one address, so a route that adds its own value gets no second one. */
const addsRealIp = ({ actions }: Route): boolean =>
  Object.keys(actions?.request?.add ?? {}).some((name) => name.toLowerCase() === REAL_IP);

/** Only on routes that obey `Surrogate-Control` is the origin told that it may use it. */
const obeysSurrogateControl = ({ targets }: Route): boolean =>
  targets.some((name) => name.toLowerCase() === SURROGATE_FIELD);

/** Headers that `allFields` sets itself. */
const SET_HERE: ReadonlySet<string> = new Set(["host", "cdn-loop", "via", "traceparent"]);

/** Adds the client's address and host, as `X-Forwarded-*` and `Forwarded`. */
function appendClient(fields: Fields, client: ForwardInput["client"]): void {
  const { address, country, scheme, host } = client;
  if (address !== undefined) fields.append("x-forwarded-for", address);
  fields.append("x-forwarded-proto", scheme);
  fields.append("x-forwarded-host", host);
  const node = address?.includes(":") ? `[${address}]` : address;
  const parameters = [...(node === undefined ? [] : [`for=${word(node)}`]), `host=${word(host)}`, `proto=${scheme}`];
  fields.append("forwarded", parameters.join(";"));
  if (country !== undefined) fields.append("meridian-country", country);
}

/**
 * A token unchanged, anything else quoted (RFC 7239 section 4): addresses and ports contain colons, which tokens must
 * not.
 */
const word = (text: string): string =>
  /^[!#$%&'*+.^_`|~0-9A-Za-z-]+$/.test(text) ? text : `"${text.replace(/["\\]/g, "\\$&")}"`;
