// Decides from one request whether the relay's token can purge. The request is a dry run, so it purges nothing and needs
// only the scope purge. The relay refuses to start only if the API itself says that the token can purge nothing: a relay
// that does not listen loses purges, so every doubt is a warning.

import type { Problem, PurgeRequest } from "../client/messages.ts";
import { type ApiReply, detailOf, foreignDetailOf, has } from "./outcome.ts";
import { wholeSite } from "./sites.ts";

/** The result of checking the relay's token. `text` is a message for the operator. */
export type TokenVerdict =
  { readonly kind: "accepted" } | { readonly kind: "refused" | "limited" | "unchecked"; readonly text: string };

const OF_TOKEN: readonly string[] = ["token-missing", "token-unknown", "token-expired", "scope-missing"];
/**
 * Matches the API's message for a token that is limited to hosts only. Prefixes would have a slash, and tags a space.
 */
const ONLY_HOSTS = /^the token is limited to [^\s/]+(?:, [^\s/]+)*$/;

/**
 * Builds a dry-run purge of the hosts in `sites`, to test the token. An empty list makes the request invalid, but the
 * API checks the token first.
 */
export const probeOf = (sites: readonly string[]): PurgeRequest => ({
  dryRun: true,
  ...(sites.length > 0 && { prefixes: sites.map(wholeSite) }),
});

/** The result for a token that could not be checked, with the reason. */
export const unchecked = (reason: string): TokenVerdict => ({
  kind: "unchecked",
  text: `The token could not be checked. The relay keeps purges until the API accepts them. Reason: ${reason}`,
});

/** What the response to `probeOf(sites)` says about the token. */
export function verdictOf(sites: readonly string[], reply: ApiReply): TokenVerdict {
  const { status, json } = reply;
  if (status < 300 && has(json, "dryRun")) return { kind: "accepted" };
  if (!has<Problem>(json, "code", "title", "detail")) return unchecked(foreignDetailOf(reply));
  if (json.code === "invalid-body" && sites.length === 0) return { kind: "accepted" };
  if (OF_TOKEN.includes(json.code)) {
    const advice = "Give a valid token with the scope purge in MERIDIAN_TOKEN or --token";
    return { kind: "refused", text: `the control API refuses the token (${json.code}): ${json.detail}. ${advice}` };
  }
  return json.code === "host-not-allowed" ? verdictOfLimits(sites, json) : unchecked(detailOf(json));
}

/**
 * Judges a token that may not purge all of `sites`. Returns `refused` if the token is limited to entirely different
 * hosts. Otherwise returns `limited`, since some purges may still work.
 */
function verdictOfLimits(sites: readonly string[], problem: Problem): TokenVerdict {
  const errors = Array.isArray(problem.errors) ? problem.errors : [];
  const outside = sites.filter((_, index) => errors.some((error) => error?.pointer === `/prefixes/${index}`));
  const limits = errors[0]?.detail ?? problem.detail;
  if (outside.length === sites.length && ONLY_HOSTS.test(limits)) {
    const advice = "Correct --site, or give a token for that host";
    return { kind: "refused", text: `the token may purge nothing on ${sites.join(", ")}: ${limits}. ${advice}` };
  }
  const effect = "Other purges are refused, including the one that replaces a full queue";
  return { kind: "limited", text: `The token may not purge all of ${outside.join(", ")}: ${limits}. ${effect}.` };
}
