// Decides which variants of a URL a prefetch requests. The first request accepts any type, as a script's request does.
// The first response's type and `Vary`, and the route's key, show whether browsers would get other variants. Values of
// Accept and classes of devices are few, so those of common browsers are all requested. Languages are many: only one is
// requested, and reported.

import { BROWSER_ACCEPT, BROWSER_LANGUAGE, destinationOf } from "../../config/runtime/http/browser-headers.ts";
import type { EpochMillis } from "../../config/runtime/units.ts";
import type { Route } from "../../config/schema/schema.ts";
import { HeadersList } from "../http/headers-list.ts";
import { policyOf, type StoredResponse } from "../http/stored-response.ts";
import { ownNames, varyOf } from "../http/vary.ts";
import type { Admitted } from "../request/admit.ts";
import { shareabilityOf } from "../sharing/suitability.ts";
import { visitorOf } from "../sharing/visitor.ts";

/** Request headers, by lower-case name. */
export type VariantHeaders = Readonly<Record<string, string>>;

/** The headers with which a prefetch first requests a URL. */
export const FIRST_VARIANT: VariantHeaders = { accept: "*/*", "accept-encoding": "gzip, br" };

/**
 * Whether a stored response lacks the lifetime that it needs to give browsers hits, such as a page with only an ETag.
 */
export function lacksLifetime(
  { url, route, config }: Admitted,
  { status, headers }: Pick<StoredResponse, "status" | "headers">,
  now: EpochMillis,
): boolean {
  const browser = { ...visitorOf(new HeadersList(), { url }, route), unkeyed: "usual" } as const;
  const policy = policyOf(route, config.maxRetentionSeconds);
  const shareability = shareabilityOf({ status, headers, bornAt: now, receivedAt: now }, browser, policy);
  return shareability.kind === "private" && shareability.reason === "no-freshness";
}

export interface BrowserVariants {
  /** The requests to send after the first one; at most eight. */
  readonly requests: readonly VariantHeaders[];
  /** The only language that `requests` cover, if the URL varies by language. */
  readonly onlyLanguage: string | undefined;
}

/** The further variants that a prefetch must request for browsers. `response`: the headers from its initial request. */
export function browserVariants(route: Route, response: HeadersList): BrowserVariants {
  const vary = varyOf(response);
  const keyed = route.key.headers.map((name) => name.toLowerCase());
  const selecting = new Set([...(vary.kind === "headers" ? vary.names : []), ...ownNames(route), ...keyed]);
  const destination = destinationOf(response.get("content-type") ?? "");
  // A URL that returns JSON or text to scripts may return a page to browsers.
  const negotiated = destination === "empty" ? ["*/*", ...BROWSER_ACCEPT.document] : BROWSER_ACCEPT[destination];
  const onlyLanguage = selecting.has("accept-language") ? BROWSER_LANGUAGE : undefined;
  const language: VariantHeaders = onlyLanguage === undefined ? {} : { "accept-language": onlyLanguage };
  const desktop = (selecting.has("accept") ? negotiated : ["*/*"]).map((accept) => ({
    ...FIRST_VARIANT,
    ...language,
    accept,
  }));
  const mobile = route.key.device ? desktop.map((headers) => ({ ...headers, "sec-ch-ua-mobile": "?1" })) : [];
  const others = desktop.filter(({ accept }) => accept !== FIRST_VARIANT.accept || onlyLanguage !== undefined);
  return { requests: [...others, ...mobile], onlyLanguage };
}
