// Detects signs that Cloudflare has made or changed a response on its way from the server. `init` and `doctor` must not
// take that for the server's own behaviour. They say what the zone's owner can do, and change no setting of the zone.
// The sources are Cloudflare's documents "Edge and Browser Cache TTL" and "Email Address Obfuscation".

import { CHALLENGE_ADVICE, isChallenge } from "../client/cloudflare-challenge.ts";
import { htmlOf, type SeenResponse } from "./response.ts";

type Head = Pick<SeenResponse, "headers">;

/** A setting of the zone that shows in a response. */
export type ZoneSign = "challenge" | "browser-ttl" | "email-obfuscation";

/** Whether a response has passed Cloudflare's proxy. */
export const isThroughCloudflare = ({ headers }: Head): boolean => headers["cf-ray"] !== undefined;

/** Whether Cloudflare's cache has handled a response. Its `Age` and `max-age` may then be the zone's. */
export const isFromZoneCache = ({ headers }: Head): boolean =>
  /^(?:hit|miss|expired|stale|updating|revalidated)$/i.test(headers["cf-cache-status"] ?? "");

/** Whether Cloudflare has responded with a challenge, instead of the server. */
export const isChallenged = ({ headers }: Head): boolean => isChallenge((name) => headers[name]);

/**
 * Matches Cloudflare's default Browser Cache TTL, which replaces a shorter or missing `max-age`. Other values cannot be
 * told from the origin's own.
 */
const FOUR_HOURS = /^\s*max-age=14400\s*$/i;

const directivesOf = ({ headers }: Head): string[] => headers["cache-control"]?.split(",") ?? [];

/** Whether Cloudflare's Browser Cache TTL has probably set a response's `max-age`. */
const hasBrowserTtl = (response: Head): boolean =>
  isFromZoneCache(response) && directivesOf(response).some((directive) => FOUR_HOURS.test(directive));

/** A response's headers without the age and the lifetime that the zone's cache has added. */
export function withoutZoneCache(response: Head): Head["headers"] {
  if (!isFromZoneCache(response)) return response.headers;
  const { age: _age, ...headers } = response.headers;
  if (!hasBrowserTtl(response)) return headers;
  const { "cache-control": _control, expires: _expires, ...others } = headers;
  const remaining = directivesOf(response).filter((directive) => !FOUR_HOURS.test(directive));
  return remaining.length === 0 ? others : { ...others, "cache-control": remaining.join(",").trim() };
}

export const zoneSignsOf = (response: SeenResponse): ZoneSign[] => [
  ...(isChallenged(response) ? (["challenge"] as const) : []),
  ...(hasBrowserTtl(response) ? (["browser-ttl"] as const) : []),
  ...(htmlOf(response).includes("/cdn-cgi/l/email-protection") ? (["email-obfuscation"] as const) : []),
];

/** For each sign what it means and what to do, both without a final full stop. */
export const ZONE_SIGNS: Readonly<Record<ZoneSign, { readonly finding: string; readonly advice: string }>> = {
  challenge: {
    finding: "Cloudflare responds with a challenge, which only a browser passes",
    advice: CHALLENGE_ADVICE,
  },
  "browser-ttl": {
    finding:
      "max-age=14400 is probably not from the server: Cloudflare's Browser Cache TTL replaces a shorter TTL with four hours",
    advice:
      "To let Meridian see the server's TTLs, set Browser Cache TTL to \"Respect Existing Headers\" in the zone's caching configuration",
  },
  "email-obfuscation": {
    finding:
      "Cloudflare's Email Obfuscation rewrites an address differently in each response. Meridian cannot compare such pages, so visitors with unknown cookies get no hits",
    advice:
      "List those cookies in ignoreCookies, put the address between <!--email_off--> and <!--/email_off-->, or turn Email Address Obfuscation off in the zone",
  },
};
