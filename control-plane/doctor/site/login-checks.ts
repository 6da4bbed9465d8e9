// Compares the responses of a logged-in user (visitor 0) and a guest (visitor 1). The origin's own responses show which
// words belong to one of the two. Through Meridian, the user must get the user's words, and the guest must not. A
// result never quotes a response, because that may be private. A cookie that changes no page proves nothing, and is
// reported as such.

import { anyOf } from "../../../edge/route/match-route.ts";
import { mediaTypeOf, pathAndQuery, type SeenResponse } from "../../site/response.ts";
import { wordsOf } from "../../site/stable-text.ts";
import { type CheckResult, ok, problem, warning } from "../check-result.ts";
import { isComparable } from "./differences.ts";
import { onRoute, privateHeaders } from "./header-advice.ts";
import { missCauseOf, OUTDATED_ADVICE } from "./misses.ts";
import { hostsOfSite, type ObservedUrl } from "./observation.ts";

export type LoginInfo =
  | { readonly kind: "not-compared"; readonly reason: string; readonly advice: string }
  /** The visits were made. `names` lists the names of the logged-in user's cookies. */
  | { readonly kind: "observed"; readonly names: readonly string[]; readonly urls: readonly ObservedUrl[] };

const CHECK = "site login";
const ANOTHER_PAGE = "Copy the cookie again from a logged-in browser, or name a page that shows the login with --url";

/** Whether the origin has treated the cookie as a login on a URL that was compared. */
export const isLoginCompared = (info: LoginInfo): boolean =>
  info.kind === "observed" && info.urls.some((observed) => isComparable(observed) && isPersonal(observed));

/**
 * Reports logins that Meridian mishandles, and URLs that could not be compared. If there are none, returns a summary.
 */
export function checkLogin(info: LoginInfo): CheckResult[] {
  const notCompared = (reason: string, advice: string): CheckResult =>
    warning(CHECK, `not compared as a logged-in user: ${reason}`, advice);
  if (info.kind === "not-compared") return [notCompared(info.reason, info.advice)];
  const findings = info.urls.flatMap((observed) => {
    const path = pathAndQuery(observed.url);
    if (!isComparable(observed)) return notCompared(`${path} got no response, or met a rate limit`, "Run this again");
    return problemsOf(observed, info.names).map((finding) => ({ ...finding, detail: `${path}: ${finding.detail}` }));
  });
  if (findings.length > 0) return findings;
  const personal = info.urls.filter(isPersonal).map(({ url }) => pathAndQuery(url));
  if (personal.length === 0)
    return [notCompared("the origin responds alike with and without the cookie", ANOTHER_PAGE)];
  return [ok(CHECK, `${personal.join(", ")}: the logged-in user and a guest each get their own response`)];
}

function wordsIn(response: SeenResponse, observed: ObservedUrl): ReadonlySet<string> {
  const { status, headers, body } = response;
  return new Set([`status ${status}`, ...wordsOf(`${headers.location ?? ""} ${body}`, hostsOfSite(observed))]);
}

/** The words that the origin always sends to one visitor, and never to the other. */
function ownWords(observed: ObservedUrl, visitor: 0 | 1): string[] {
  const samples = (index: number) => observed.direct[index]?.map((response) => wordsIn(response, observed)) ?? [];
  const [own, others] = [samples(visitor), samples(1 - visitor)];
  return [...(own[0] ?? [])].filter(
    (word) => own.every((all) => all.has(word)) && !others.some((all) => all.has(word)),
  );
}

const isPersonal = (observed: ObservedUrl): boolean => ownWords(observed, 0).length + ownWords(observed, 1).length > 0;

function problemsOf(observed: ObservedUrl, names: readonly string[]): CheckResult[] {
  const { direct, through } = observed;
  const [ofUser, ofGuest] = [ownWords(observed, 0), ownWords(observed, 1)];
  const count = (words: readonly string[], response: SeenResponse): number => {
    const found = wordsIn(response, observed);
    return words.filter((word) => found.has(word)).length;
  };
  const problems: CheckResult[] = [];
  // A guest's response counts as leaked only if it has most of the user's own words. An outdated page may have a few by
  // chance.
  if (through[1].some((response) => count(ofUser, response) > ofUser.length / 2)) {
    const advice = `Purge it now: npx meridian purge URL. Let the origin send ${privateHeaders(observed)} to logged-in users. ${loginAdvice(observed, names)}`;
    problems.push(problem(CHECK, "a guest gets the logged-in user's response through Meridian", advice));
  }
  const hasStatus = (visitor: 0 | 1, response: SeenResponse): boolean =>
    direct[visitor].some(({ status }) => status === response.status);
  const wrong = through[0].find(
    (response) =>
      !hasStatus(0, response) ||
      (ofUser.length > 0 ? count(ofUser, response) < ofUser.length : count(ofGuest, response) > 0),
  );
  if (wrong === undefined) return problems;
  const isGuests = isPersonal(observed) && hasStatus(1, wrong) && count(ofUser, wrong) === 0;
  const other = hasStatus(0, wrong) ? "other content than directly" : `status ${wrong.status}, unlike directly,`;
  // The cookie cannot be the cause if the origin responds alike with and without it.
  const forHit = isPersonal(observed) ? loginAdvice(observed, names) : OUTDATED_ADVICE;
  const advice =
    missCauseOf(wrong) === undefined
      ? forHit
      : `The origin itself sent it. Check whether it ties a login to the client's address or to X-Forwarded-Host, and the actions ${onRoute(observed)}`;
  const detail = `the logged-in user gets ${isGuests ? "the guests' response" : other} through Meridian`;
  return [...problems, problem(CHECK, detail, advice)];
}

/** Advises the setting that stops a logged-in user from sharing a cached response with guests. */
function loginAdvice(observed: ObservedUrl, names: readonly string[]): string {
  const { ignoreCookies = [], storePersonal, sameForAll } = observed.plan.route;
  const ignored = ignoreCookies.filter((pattern) => names.some(anyOf([pattern])));
  const cookie = names.length === 1 ? names[0] : "the login's cookie";
  if (sameForAll) return `Remove sameForAll ${onRoute(observed)}: the origin serves a logged-in user differently`;
  if (ignored.length > 0)
    return `Take ${ignored.join(", ")} out of ignoreCookies ${onRoute(observed)}: a login must not be listed there`;
  if (storePersonal === "explicit") return `Remove storePersonal ${onRoute(observed)}`;
  if (observed.direct.flat().some((response) => /^(?:image|font)\/|css|javascript/.test(mediaTypeOf(response))))
    return 'Logged-in users share files that have a TTL with guests, so give this URL a route with mode: "bypass" and its present guards';
  return `List ${cookie} in bypassCookies ${onRoute(observed)}`;
}
