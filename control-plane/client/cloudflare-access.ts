// How programs authenticate to Cloudflare Access in front of the control API, for the command line and the published
// client: the headers of a service token, and what to say about a response that comes from Access or the zone instead
// of the API (Cloudflare's documentation, "Service tokens" and "Browser Integrity Check"). No text from here contains a
// secret, or the query of a redirect.

import { limitOfResponse, PLAN_LIMITS, type PlanLimit } from "../../config/runtime/platform/plan-limits.ts";
import { challengeAdvice, isChallenge, isOnWorkersDev, WORKERS_DEV_CHALLENGE_ADVICE } from "./cloudflare-challenge.ts";

/** A service token of Cloudflare Access. Both parts may be unset variables: then none is sent. */
export interface ServiceToken {
  readonly clientId: string | undefined;
  readonly clientSecret: string | undefined;
}

/** The names under which a user sets a service token's id and secret, for error messages. */
export type ServiceTokenNames = { readonly [Part in keyof ServiceToken]: string };

/** The option names that `MeridianClient` uses for a service token. */
export const OPTION_NAMES: ServiceTokenNames = { clientId: "access.clientId", clientSecret: "access.clientSecret" };

/**
 * Whether a text is visible ASCII, as tokens are. An HTTP client may refuse other header values with an error that
 * reveals them.
 */
export const isTokenText = (text: string): boolean => /^[!-~]+$/.test(text);

/** What is wrong with a service token; undefined if it can be sent, or if both parts are empty. */
export function serviceTokenError(token: ServiceToken | undefined, names: ServiceTokenNames): string | undefined {
  const parts = (["clientId", "clientSecret"] as const).map((part) => [names[part], token?.[part]?.trim()] as const);
  if (parts.every(([, value]) => !value)) return undefined;
  for (const [name, value] of parts) {
    if (!value) return `${name} is missing: a service token of Cloudflare Access has a client id and a client secret`;
    if (!isTokenText(value)) return `${name} must be the value alone: visible ASCII, without a field's name or spaces`;
  }
  return undefined;
}

/** The request headers for a valid service token; none if the token is empty. */
export function serviceTokenHeaders(token: Partial<ServiceToken> | undefined): Readonly<Record<string, string>> {
  const [id, secret] = [token?.clientId?.trim(), token?.clientSecret?.trim()];
  return id && secret ? { "cf-access-client-id": id, "cf-access-client-secret": secret } : {};
}

/** A response that is neither a success nor one of the API's problems. */
export interface ForeignResponse {
  readonly api: string;
  readonly status: number;
  /** A response header, by its name in lower case. */
  readonly header: (name: string) => string | undefined;
  readonly body: string;
}

/** Why a call did not reach the API, and what to do. */
export interface Diversion {
  /** `access-refused` only if the response certainly comes from Access. */
  readonly code: "access-refused" | "not-the-api";
  readonly summary: string;
  readonly advice: string;
  /** The limit of the Cloudflare plan that stopped the Worker, if any. */
  readonly limit?: PlanLimit;
}

/** Cloudflare's error 1010 as plain text, as JSON and as a page. */
const ERROR_1010 = /^error code: 1010\b|"error_code": *1010\b|class="cf-error-code"[^>]*>1010</;

/**
 * Explains a redirect, refusal, challenge or plan limit that kept a call from the API; undefined for other responses.
 * Access redirects to its login page, or returns 401 or 403. Its `cf-access-domain` header is undocumented, so a
 * refusal without it also gets advice on Access.
 */
export function diversionOf(
  { api, status, header, body }: ForeignResponse,
  sent: Partial<ServiceToken> | undefined,
  names: ServiceTokenNames,
): Diversion | undefined {
  // A browser reports a redirect as status 0. The dashboard is served from the API's own address, so the redirect must
  // be to Access's login.
  if (status === 0) {
    const summary = "Your Cloudflare Access session has ended.";
    return { code: "access-refused", summary, advice: "Reload the page to log in." };
  }
  if (isChallenge(header)) {
    const summary = `Cloudflare responded to the request to ${api} with a challenge, which only a browser passes.`;
    return { code: "not-the-api", summary, advice: `${challengeAdvice(api)}.` };
  }
  const limit = limitOfResponse({ status, body });
  if (limit !== undefined) {
    const { finding, advice } = PLAN_LIMITS[limit];
    return { code: "not-the-api", summary: `${finding}.`, advice: `${advice}.`, limit };
  }
  if (status === 403 && ERROR_1010.test(body)) {
    return {
      code: "not-the-api",
      summary: `Cloudflare's Browser Integrity Check did not let the request through to ${api} (error 1010).`,
      advice: isOnWorkersDev(api)
        ? `${WORKERS_DEV_CHALLENGE_ADVICE}.`
        : "In the zone's settings, add a configuration rule that turns the check off for this hostname.",
    };
  }
  const location = status >= 300 && status < 400 ? header("location") : undefined;
  const target = location !== undefined && URL.canParse(location, api) ? new URL(location, api) : undefined;
  const isRefusal = status === 401 || status === 403;
  const isLogin = target?.hostname.endsWith(".cloudflareaccess.com") || target?.pathname.startsWith("/cdn-cgi/access/");
  const both = `${names.clientId} and ${names.clientSecret}`;
  const step = sent?.clientId?.trim()
    ? `check ${both}, that the service token has not expired, and that a policy with the action Service Auth includes it.`
    : `create a service token, include it in a policy with the action Service Auth, and give it as ${both}.`;
  if (isLogin || (isRefusal && header("cf-access-domain") !== undefined)) {
    const how = isLogin ? "it asks for a login" : `it responded with ${status}`;
    const summary = `Cloudflare Access did not let the request through to ${api}: ${how}.`;
    return { code: "access-refused", summary, advice: `To pass it, ${step}` };
  }
  if (isRefusal) {
    const summary = `${api} refused the request with status ${status}, but the response is not from Meridian's control API.`;
    return { code: "not-the-api", summary, advice: `Check the address. If Cloudflare Access protects it, ${step}` };
  }
  if (target === undefined) return undefined;
  return {
    code: "not-the-api",
    summary: `${api} redirects to ${target.origin} with status ${status}, which Meridian's control API never does.`,
    advice: "Tokens do not follow redirects. Give the control API's own address.",
  };
}
