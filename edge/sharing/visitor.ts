// The facts about a request that decide what it may share (decision.ts): what it asks for, and what a shared fill would
// withhold from the origin. Every tier derives the same facts from the same request.

import { MEASURING_AGENT } from "../../config/runtime/metrics/measuring-agent.ts";
import type { Route } from "../../config/schema/schema.ts";
import { hasOwnCredential, isOwnCredential, kindOfField } from "../http/credentials.ts";
import type { Fields } from "../http/fields.ts";
import { droppedParameters } from "../request/cache-key.ts";
import { clientFieldsOf } from "../request/client-fields.ts";
import { CONTENT_FIELDS } from "../request/content.ts";
import { cookiesOf } from "../request/cookies.ts";
import { purposeOf, type RequestPurpose } from "../request/static-files.ts";
import { isSentByRoute } from "../request/withheld.ts";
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
  /** The names of its fields that are removed from shared fills as credentials. */
  readonly credentials: readonly string[];
  /**
   * The fields in which Meridian tells the origin about this visitor, beyond the key. They depend on the route alone.
   */
  readonly clientFields: readonly string[];
  /** Whether shared fills have these fields too (`forward: "all"`). */
  readonly isForwarded: boolean;
  /** Its query parameters outside the key, as they are written. */
  readonly parameters: readonly string[];
  /** Another site's page sent it, and the origin decides about CORS. */
  readonly isCrossOrigin: boolean;
  /** The route lets the origin declare its response public, whatever credentials it has (`storePersonal`). */
  readonly isTrusted: boolean;
  /** It is a shared fill already: that of the tier below, or a prefetch. */
  readonly isFill: boolean;
}

type VisitorContext = Pick<RequestContext, "url" | "content" | "fill">;

/** The facts about a request on a cached route. */
export function visitorOf(fields: Fields, context: VisitorContext, route: Route): VisitorFacts {
  const { url } = context;
  // Up to release 0.4.0, shards left API keys in their fills.
  const fill = context.fill && route.forward === "all" && hasOwnCredential(fields, route) ? undefined : context.fill;
  const origin = fields.get("origin");
  const isCrossOrigin = origin !== undefined && !url.startsWith(`${origin}/`) && !isSentByRoute(route, "origin");
  const wants = purposeOf(url, fields);
  const cookies = cookiesOf(fields, route).filter(({ role }) => role !== "key" && role !== "locale");
  const hasOwnCookie = cookies.some(({ role }) => role !== "ignored");
  const parameters = fill === undefined ? droppedParameters(url, route) : [];
  const withheld = fill === undefined ? withheldNames(fields, context, route) : [];
  const credentials = withheld.filter((name) => isOwnCredential(route, name));

  const unkeyed = (): Unkeyed => {
    const unusual = withheld.filter((name) => kindOfField(name) !== "usual");
    if (cookies.some(({ role }) => role === "session")) return "session";
    if (unusual.some((name) => kindOfField(name) === "credential")) return "credentials";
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
    credentials,
    clientFields: clientFieldsOf(route),
    isForwarded: route.forward === "all",
    parameters,
    isCrossOrigin,
    isTrusted:
      route.storePersonal === "explicit" &&
      (hasOwnCookie || hasOwnCredential(fields, route)) &&
      unkeyed() !== "session" &&
      // A trusted visitor's fill has its cookies and Authorization, but without `forward: "all"` no API key.
      !withheld.some((name) => !credentials.includes(name) && kindOfField(name) === "credential"),
    isFill: fill !== undefined,
  };
}

/** The shared fill that is sent for a visitor. */
export const asFill = (visitor: VisitorFacts): VisitorFacts => ({
  ...visitor,
  unkeyed: "nothing",
  hasOwnCookie: false,
  credentials: [],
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
    const isWithheld = !saysNothing && !isKeyed && kindOfField(name) !== "reserved";
    if (isWithheld || name === "authorization") names.push(name);
  }
  return names;
}
