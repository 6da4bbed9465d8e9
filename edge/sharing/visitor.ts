// The facts about a request that decide how it travels (decision.ts): what it asks for, and what a shared fill would
// withhold from the origin. Every tier derives the same facts from the same request.

import { memoized } from "../../config/runtime/memoized.ts";
import { MEASURING_AGENT } from "../../config/runtime/metrics/measuring-agent.ts";
import { whyReserved } from "../../config/schema/reserved-fields.ts";
import type { Route } from "../../config/schema/schema.ts";
import type { Fields } from "../http/fields.ts";
import { isSentByRoute } from "../http/withheld.ts";
import { droppedParameters } from "../request/cache-key.ts";
import { CONTENT_FIELDS } from "../request/content.ts";
import { cookiesOf } from "../request/cookies.ts";
import { purposeOf, type RequestPurpose } from "../request/static-files.ts";
import type { RequestContext } from "../tier/wire.ts";

/**
 * The most telling thing that a shared fill would withhold: a `session` cookie, `credentials` in a field, unknown
 * `cookies`, unusual `fields`, only the `usual` things that every browser sends, or `nothing`.
 */
export type Unkeyed = "session" | "credentials" | "cookies" | "fields" | "usual" | "nothing";

export interface VisitorFacts {
  readonly url: string;
  readonly wants: RequestPurpose;
  readonly unkeyed: Unkeyed;
  /** The names of its cookies outside the key. */
  readonly cookies: readonly string[];
  /** Whether one of them may mean something to the origin. */
  readonly hasOwnCookie: boolean;
  /** Its query parameters outside the key, as they are written. */
  readonly parameters: readonly string[];
  /** Another site's page sent it, and the origin decides about CORS. */
  readonly isCrossOrigin: boolean;
  /** The route lets the origin declare its response public, whatever credentials it has (`storePersonal`). */
  readonly isTrusted: boolean;
  /** It is a shared fill already: that of the tier below, or a prefetch. */
  readonly isFill: boolean;
}

/** Fields that browsers and their monitoring scripts send to every site. */
const USUAL =
  /^(?:sec-.*|accept(?:-language|-charset)?|user-agent|referer|origin|priority|purpose|dnt|save-data|upgrade-insecure-requests|x-playback-session-id|baggage|sentry-trace)$/;
/** `Authorization`, `X-Api-Key`, `X-Auth-Token` and the like. Anonymous visitors have tokens against forgery, too. */
const CREDENTIAL = /^(?!.*[cx]srf).*(?:auth|token|api-?key|access-key|secret|session|jwt)/;

/** What a field says about its visitor if it is withheld. A `reserved` one would not reach the origin as it is anyway. */
const kindOf = memoized((name): "usual" | "reserved" | "credential" | "unusual" => {
  if (USUAL.test(name)) return "usual";
  if (name !== "authorization" && whyReserved(name) !== undefined) return "reserved";
  return CREDENTIAL.test(name) ? "credential" : "unusual";
});

/** Whether a field, named in lower case, seems to say who its client is. */
export const isCredential = (name: string): boolean => CREDENTIAL.test(name);

type VisitorContext = Pick<RequestContext, "url" | "content" | "fill">;

/** The facts about a request on a cached route. */
export function visitorOf(fields: Fields, context: VisitorContext, route: Route): VisitorFacts {
  const { url, fill } = context;
  const origin = fields.get("origin");
  const isCrossOrigin = origin !== undefined && !url.startsWith(`${origin}/`) && !isSentByRoute(route, "origin");
  const wants = purposeOf(url, fields);
  const cookies = cookiesOf(fields, route).filter(({ role }) => role !== "key" && role !== "locale");
  const hasOwnCookie = cookies.some(({ role }) => role !== "ignored");
  const parameters = fill === undefined ? droppedParameters(url, route) : [];
  const withheld = fill === undefined ? withheldNames(fields, context, route) : [];

  const unkeyed = (): Unkeyed => {
    const unusual = withheld.filter((name) => kindOf(name) !== "usual");
    if (cookies.some(({ role }) => role === "session")) return "session";
    if (unusual.some((name) => kindOf(name) === "credential")) return "credentials";
    if (hasOwnCookie) return "cookies";
    if (unusual.length > 0) return "fields";
    return withheld.length + cookies.length + parameters.length > 0 ? "usual" : "nothing";
  };
  return {
    url,
    wants,
    unkeyed: unkeyed(),
    cookies: fill?.cookies ?? cookies.map(({ name }) => name),
    hasOwnCookie,
    parameters,
    isCrossOrigin,
    isTrusted:
      route.storePersonal === "explicit" &&
      (hasOwnCookie || fields.has("authorization")) &&
      unkeyed() !== "session" &&
      // A trusted visitor's fill has its cookies and Authorization, but would lose an API key.
      !withheld.some((name) => name !== "authorization" && kindOf(name) === "credential"),
    isFill: fill !== undefined,
  };
}

/** The shared fill that is sent for a visitor. */
export const asFill = (visitor: VisitorFacts): VisitorFacts => ({
  ...visitor,
  unkeyed: "nothing",
  hasOwnCookie: false,
  parameters: [],
  isTrusted: false,
  isFill: true,
});

/** The fields besides Cookie that the origin would get with the whole request, but not with a shared fill. */
function withheldNames(fields: Fields, { content }: VisitorContext, route: Route): string[] {
  const names: string[] = [];
  for (const [name, value] of fields) {
    const saysNothing = (name === "accept" && value === "*/*") || (name === "user-agent" && value === MEASURING_AGENT);
    const isKeyed = isSentByRoute(route, name) || (content !== undefined && CONTENT_FIELDS.some((of) => of === name));
    const isWithheld = !saysNothing && !isKeyed && kindOf(name) !== "reserved";
    if (isWithheld || name === "authorization") names.push(name);
  }
  return names;
}
