// Finds how a URL's responses through Meridian differ from the origin's own, and which setting would fix that. A
// property is compared only if the origin returns it unchanged before and after the visits through Meridian. Changes by
// the route's actions are ignored. Of status, redirect, type, language and content, only the first difference is
// reported, because it causes the later ones.

import { explainCause } from "../../../config/runtime/explain/causes.ts";
import { withFramework } from "../../../config/schema/frameworks.ts";
import { roleOf } from "../../../edge/request/cookies.ts";
import { STRANGER_ADDRESS } from "../../../edge/request/forwarded.ts";
import { isImage } from "../../../edge/request/image-url.ts";
import { parseSetCookie } from "../../site/cookie-jar.ts";
import { languageOf } from "../../site/page-info.ts";
import { isThrottled, mediaTypeOf, pathAndQuery, redirectTarget, type SeenResponse } from "../../site/response.ts";
import { departureFrom, patternOf, type TextPattern, wordsOf } from "../../site/stable-text.ts";
import { type CheckResult, ok, problem, warning } from "../check-result.ts";
import { headerAdvice, onRoute, privateHeaders, variantAdvice, variationsOf } from "./header-advice.ts";
import { missCauseOf, OUTDATED_ADVICE, withoutDoctor } from "./misses.ts";
import {
  type Aspect,
  hostsOfSite,
  type ObservedUrl,
  type SeenVisit,
  type SideVisits,
  stableValue,
  VISITORS,
} from "./observation.ts";

/** Whether both the origin and Meridian have responded to all visits, without a rate limit or a waiting room. */
export const isComparable = ({ direct, through, errors }: ObservedUrl): boolean =>
  (errors.direct ?? errors.through) === undefined &&
  direct[0].length > 0 &&
  ![...direct, ...through].flat().some(isThrottled);

/** A result for each difference between the origin and Meridian for one URL. The caller adds the URL to their texts. */
export function differencesOf(observed: ObservedUrl): CheckResult[] {
  if (!isComparable(observed)) return [];
  const status = statusDifference(observed);
  if (status !== undefined) return [status];
  const isSuccess = observed.through.flat().every(({ status }) => status < 300);
  // A resized or converted image is meant to differ.
  const isTransformed =
    isImage(observed.url.href, observed.plan.route) &&
    observed.through.flat().every((one) => mediaTypeOf(one)?.startsWith("image/"));
  const response =
    isSuccess && !isTransformed
      ? (typeDifference(observed) ??
        languageDifference(observed) ??
        sharedContent(observed) ??
        contentDifference(observed))
      : redirectDifference(observed);
  return [response, corsDifference(observed), ...cookieDifferences(observed)].filter((found) => found !== undefined);
}

/**
 * Finds a response through Meridian that differs in `aspect` (such as its status) from what the same visitor got
 * directly.
 */
function changeOf(
  { direct, through }: ObservedUrl,
  aspect: Aspect,
): { readonly text: string; readonly response: SeenResponse } | undefined {
  for (const visitor of VISITORS) {
    if (stableValue(direct[visitor], aspect) === undefined) continue;
    for (const [round, response] of through[visitor].entries()) {
      const [expected, found] = [aspect(direct[visitor][round] ?? response), aspect(response)];
      // A value that the origin sent only once may be due to its start-up, so it is not expected of Meridian.
      const isConfirmed = direct.flat().filter((each) => aspect(each) === expected).length > 1;
      if (found !== expected && isConfirmed)
        return { text: `${expected} directly, but ${found} through Meridian`, response };
    }
  }
  return undefined;
}

/** Whether the doctor's first request was already a hit, so that the cached response may be outdated. */
const wasCached = ({ through: [[first]] }: ObservedUrl): boolean =>
  first !== undefined && missCauseOf(first) === undefined;

/** Whether a response that was cached before the doctor ran matches nothing that the origin sends now. */
function isOutdated(observed: ObservedUrl, aspect: Aspect): boolean {
  const { direct, through, varied } = observed;
  const current = new Set([...direct.flat(), ...varied.map(({ response }) => response)].map(aspect));
  return wasCached(observed) && through.flat().some((response) => !current.has(aspect(response)));
}

const adviceFor = (observed: ObservedUrl, aspect: Aspect): string =>
  isOutdated(observed, aspect) ? OUTDATED_ADVICE : settingFor(observed, aspect);

/**
 * Advises a setting for a difference that is due to a header, cookie or parameter which Meridian's fills do not send.
 */
function settingFor(observed: ObservedUrl, aspect: Aspect): string {
  const setting = settingForPart(observed, aspect);
  if (!observed.plan.route.sameForAll) return setting;
  return `Remove sameForAll ${onRoute(observed)}, unless the origin serves everybody alike. ${setting}`;
}

function settingForPart(observed: ObservedUrl, aspect: Aspect): string {
  const byHeader = headerAdvice(observed, aspect);
  if (byHeader !== undefined) return byHeader;
  const [first, second] = observed.direct.map((visits) => stableValue(visits, aspect));
  const cookies = [...(observed.direct[0].at(-1)?.cookies.keys() ?? [])];
  // The two visitors also send different headers, so a cookie is blamed only if no header explains the difference.
  const isByHeader = variationsOf(observed, aspect).some(({ response }) => aspect(response) === second);
  if (first !== second && cookies.length > 0 && !isByHeader) {
    return `It depends on a cookie (${cookies.join(", ")}): list that in bypassCookies or key.cookies ${onRoute(observed)}, or let the origin send ${privateHeaders(observed)}`;
  }
  const purge = wasCached(observed) ? "The cached response may be outdated: npx meridian purge URL. " : "";
  return `${purge}If the origin reads a part of the request that it is not sent, add that to key.query, key.cookies or variantHeaders ${onRoute(observed)}. Also check what it does with X-Forwarded-For, X-Forwarded-Host and X-Forwarded-Proto`;
}

function statusDifference(observed: ObservedUrl): CheckResult | undefined {
  const aspect: Aspect = ({ status }) => `status ${status}`;
  const change = changeOf(observed, aspect);
  if (change === undefined) return undefined;
  const cause = missCauseOf(change.response);
  if (cause?.startsWith("origin-")) {
    const { text, advice = "" } = explainCause(cause);
    return problem("site status", `${change.text}: ${text}`, withoutDoctor(advice));
  }
  return problem("site status", change.text, adviceFor(observed, aspect));
}

function redirectDifference(observed: ObservedUrl): CheckResult | undefined {
  const { url, plan } = observed;
  // Redirects are not compared if the route rewrites the path or sets `Location`, because they are then meant to
  // differ.
  if (plan.originPath !== pathAndQuery(url) || isSetByRoute(observed, "location")) return undefined;
  const aspect: Aspect = (response) => {
    const [path = "nowhere", ...query] = wordsOf(redirectTarget(response, url)?.href ?? "", hostsOfSite(observed));
    // Long or random values are masked, because they may belong to a session, like a login's `state`.
    const parameters = query.map((pair) => pair.replace(/=(?:.{16,}|.*\*.*)/, "=*")).sort();
    return `to ${path}${query.length > 0 ? "?" : ""}${parameters.join("&")}`;
  };
  const change = changeOf(observed, aspect);
  return change && problem("site redirects", `redirects ${change.text}`, adviceFor(observed, aspect));
}

function isSetByRoute({ plan }: ObservedUrl, header: string): boolean {
  const { remove = [], set = {}, add = {} } = plan.route.actions?.response ?? {};
  return [...remove, ...Object.keys({ ...set, ...add })].some((name) => name.toLowerCase() === header);
}

function typeDifference(observed: ObservedUrl): CheckResult | undefined {
  if (isSetByRoute(observed, "content-type")) return undefined;
  const aspect: Aspect = (response) => mediaTypeOf(response) || "none";
  const change = changeOf(observed, aspect);
  if (change === undefined) return undefined;
  // For an image this is only a warning, because another format still displays.
  const severity = mediaTypeOf(change.response).startsWith("image/") ? warning : problem;
  return severity("site content type", `Content-Type ${change.text}`, adviceFor(observed, aspect));
}

function languageDifference(observed: ObservedUrl): CheckResult | undefined {
  if (isSetByRoute(observed, "content-language")) return undefined;
  const aspect: Aspect = (response) => languageOf(response) ?? "none";
  const change = changeOf(observed, aspect);
  return change && problem("site language", `language ${change.text}`, adviceFor(observed, aspect));
}

function corsDifference(observed: ObservedUrl): CheckResult | undefined {
  const header = "access-control-allow-origin";
  if (observed.plan.route.actions?.cors !== undefined || isSetByRoute(observed, header)) return undefined;
  const aspect: Aspect = ({ headers }) => headers[header] ?? "none";
  // Only the second visitor's responses are compared, because only that visitor sends `Origin`.
  const change = changeOf({ ...observed, through: [[], observed.through[1]] }, aspect);
  const setting = `${variantAdvice(observed, "Origin")}; or set actions.cors`;
  // An origin that chooses the header by `Origin` may have sent the cached value to a third site.
  const isSameForAll = stableValue(observed.direct.flat(), aspect) !== undefined;
  const advice = isSameForAll && isOutdated(observed, aspect) ? OUTDATED_ADVICE : setting;
  return change && problem("site CORS", `Access-Control-Allow-Origin ${change.text}`, advice);
}

const bodyOf: Aspect = ({ body }) => body;

/**
 * Reports two visitors who get different bodies from the origin, but the same body through Meridian. Bodies are
 * compared exactly, because even a visitor's random token must not be shared.
 */
function sharedContent(observed: ObservedUrl): CheckResult | undefined {
  const [first, second] = observed.direct.map((visits) => stableValue(visits, bodyOf));
  const [one, other] = observed.through.map((visits) => visits.at(-1)?.body);
  if (first === undefined || second === undefined || first === second || one !== other) return undefined;
  const detail = "two visitors get their own content directly, but the same through Meridian";
  return problem("site content", detail, settingFor(observed, bodyOf));
}

/**
 * Returns each test visitor's expected content: the words that the origin repeats in every response but the first. An
 * entry is undefined if a body is too large or changes too much.
 */
export function contentPatterns(observed: ObservedUrl): (TextPattern | undefined)[] {
  const { direct, through } = observed;
  if ([...direct, ...through].flat().some(({ isWhole }) => !isWhole)) return [undefined, undefined];
  const samples = direct.map((visits) => visits.slice(1).map(({ body }) => wordsOf(body, hostsOfSite(observed))));
  // Each visitor gets one session from direct requests and another through Meridian, so session-specific words may
  // differ. With cookies, only words common to both visitors are therefore compared.
  const hasSessions = direct.flat().some(({ cookies }) => cookies.size > 0);
  return samples.map((own) => patternOf(hasSessions ? samples.flat() : own));
}

function contentDifference(observed: ObservedUrl): CheckResult | undefined {
  const words = ({ body }: SeenResponse): string[] => wordsOf(body, hostsOfSite(observed));
  for (const [visitor, pattern] of contentPatterns(observed).entries()) {
    const last = observed.through[visitor]?.at(-1);
    const departure = pattern && last && departureFrom(pattern, words(last));
    if (departure === undefined) continue;
    if (departure.found.split(" ")[0]?.includes(STRANGER_ADDRESS))
      return ok("site content", `the page prints its client's address, which is ${STRANGER_ADDRESS} once it is cached`);
    const detail = `content "${departure.expected}" directly, but "${departure.found}" through Meridian`;
    const advice = adviceFor(observed, (response) => words(response).join(" "));
    return (wasCached(observed) ? warning : problem)("site content", detail, advice);
  }
  return undefined;
}

function cookieDifferences(observed: ObservedUrl): CheckResult[] {
  const { direct, through, plan } = observed;
  const names = new Set(direct.flat().flatMap(({ setCookies }) => setCookies.map((line) => parseSetCookie(line).name)));
  const uncached = `Let the origin send ${privateHeaders(observed)} with the cookie, or give the URL a route with mode: "bypass" and its present guards`;
  return [...names].flatMap((name) => {
    const has = (visit: SeenVisit | undefined): boolean => visit?.cookies.has(name) === true;
    // A hook may withhold a session from guests, if visitors who get one later bypass the cache (docs/reference/own-code.md).
    const isByRoute = isSetByRoute(observed, "set-cookie");
    const mayBeWithheld =
      plan.hasHook && !isByRoute && roleOf({ name, value: "1" }, withFramework(plan.route)) === "session";
    if (!mayBeWithheld && VISITORS.some((visitor) => has(direct[visitor][0]) && !has(through[visitor][0]))) {
      const ofHook = plan.hasHook ? `. If your fetchOrigin withholds it, list it in bypassCookies instead` : "";
      const advice = isByRoute ? `Take Set-Cookie out of actions.response ${onRoute(observed)}` : uncached + ofHook;
      return problem(
        "site cookies",
        `a new visitor gets the cookie ${name} directly, but not through Meridian`,
        advice,
      );
    }
    // The cookie values that both visitors got through Meridian, except timestamps, which may be equal by chance.
    const shared = sharedValues(through, name).filter((value) => !/^\d{10,13}$|\d(?::|%3A)\d\d(?::|%3A)\d/.test(value));
    if (shared.length === 0 || sharedValues(direct, name).length > 0) return [];
    const advice =
      plan.route.storeSetCookie === "never" ? uncached : `Set storeSetCookie: "never" ${onRoute(observed)}`;
    return problem(
      "site cookies",
      `two visitors share the cookie ${name} through Meridian, but get their own directly`,
      advice,
    );
  });
}

/** The values of a cookie that both visitors have had. */
function sharedValues(side: SideVisits, name: string): string[] {
  const [first = [], second = []] = side.map((visits) => visits.flatMap(({ cookies }) => cookies.get(name) ?? []));
  return first.filter((value) => second.includes(value));
}
