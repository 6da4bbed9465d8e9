// Judges a site with and without Meridian. Besides the differences between the two (`differences.ts`), some things are
// wrong even if the origin does them directly, too: links, redirects and cookies that name the origin, and redirects
// without an end. Whatever could not be compared is reported as such, and never counts as equal.

import type { ConnectionFault } from "../../../connection-faults.ts";
import { parseSetCookie } from "../../../cookie-jar.ts";
import { type CheckResult, ok, problem, warning } from "../check-result.ts";
import { adviceForFault } from "../origin-checks.ts";
import { contentPatterns, differencesOf, isComparable } from "./differences.ts";
import { missCauseOf, missesOf } from "./misses.ts";
import {
  hostAtOrigin,
  hostsOfSite,
  isThrottled,
  mediaTypeOf,
  type ObservedUrl,
  pathAndQuery,
  redirectTarget,
} from "./observation.ts";
import { linksOfPage } from "./page-links.ts";

export type SiteFacts =
  | { readonly kind: "not-compared"; readonly reason: string; readonly advice: string }
  /** The first page comes first. */
  | { readonly kind: "observed"; readonly urls: readonly [ObservedUrl, ...ObservedUrl[]] };

/** A summary, then each finding once, with the URLs that have it. */
export function checkSite(facts: SiteFacts): CheckResult[] {
  if (facts.kind === "not-compared") return [warning("site", `nothing was compared: ${facts.reason}`, facts.advice)];
  const { urls } = facts;
  const [{ url, through }] = urls;
  if (through[0][0] !== undefined && through[0][0].fields["meridian-request-id"] === undefined) {
    const advice = "Point its DNS record at the Worker, or name the site with --url";
    return [warning("site", `nothing was compared: ${url.origin} is not served by Meridian`, advice)];
  }
  const findings = grouped(urls, (observed) => [
    ...gapsOf(observed),
    ...loopFrom(observed, urls),
    ...originNamesIn(observed),
    ...refusedCookies(observed),
    ...differencesOf(observed),
    ...(observed === urls.at(-1) && urls.slice(0, -1).every(lastTarget) ? deadEnd(observed) : []),
  ]);
  return [summaryOf(facts.urls, findings), ...findings, ...grouped(urls, missesOf)];
}

function summaryOf(urls: readonly [ObservedUrl, ...ObservedUrl[]], findings: readonly CheckResult[]): CheckResult {
  const site = urls[0].url.origin;
  const compared = urls.filter(isComparable).length;
  if (compared === 0)
    return warning(
      "site",
      `nothing of ${site} was compared with its origin`,
      "See below, or choose another first page with --url",
    );
  const hits = urls.filter(({ through }) =>
    through.every((visits) => visits.length > 0 && visits.slice(-1).every((last) => missCauseOf(last) === undefined)),
  );
  const verdict = findings.every(({ severity }) => severity === "ok") ? ": no difference" : "";
  const extent = `${compared} ${compared === 1 ? "URL" : "URLs"} of ${site}`;
  return ok(
    "site",
    `compared ${extent} with the origin${verdict}; returning visitors get hits for ${hits.length} of ${urls.length}`,
  );
}

function grouped(
  urls: readonly ObservedUrl[],
  judge: (observed: ObservedUrl) => readonly CheckResult[],
): CheckResult[] {
  const groups = new Map<string, { readonly result: CheckResult; readonly paths: Set<string> }>();
  for (const observed of urls) {
    for (const result of judge(observed)) {
      const key = JSON.stringify(result);
      const group = groups.get(key) ?? { result, paths: new Set() };
      group.paths.add(pathAndQuery(observed.url));
      groups.set(key, group);
    }
  }
  return [...groups.values()].map(({ result, paths }) => ({
    ...result,
    detail: `${[...paths].join(", ")}: ${result.detail}`,
  }));
}

/** What was not compared, and why. */
function gapsOf(observed: ObservedUrl): CheckResult[] {
  const { plan, faults, through } = observed;
  const unanswered = (who: string, { clause }: ConnectionFault): string =>
    `no complete response from ${who}: ${clause}`;
  if (faults.direct !== undefined) {
    // An origin may well accept connections from the CDN alone.
    const severity = through.flat().some(({ status }) => status >= 500) ? problem : warning;
    return [
      severity("site", `not compared: ${unanswered(plan.origin.url, faults.direct)}`, adviceForFault(faults.direct)),
    ];
  }
  if (faults.through !== undefined) {
    const advice = faults.through.advice ?? "npx meridian tail shows whether the request arrives, and how it ends";
    return [problem("site", unanswered("Meridian", faults.through), advice)];
  }
  if (plan.notDirect !== undefined) {
    const { reason, advice } = plan.notDirect;
    return [
      advice === undefined ? ok("site", `not compared: ${reason}`) : warning("site", `not compared: ${reason}`, advice),
    ];
  }
  if (!isComparable(observed)) {
    return [
      warning(
        "site",
        "not compared: a rate limit or a waiting room ended the comparison",
        "Try again later, or raise that limit",
      ),
    ];
  }
  if (!contentPatterns(observed).includes(undefined)) return [];
  return [ok("site content", "only the fields were compared: the content is large, or changes at the origin itself")];
}

const lastTarget = ({ through, url }: ObservedUrl): URL | undefined => redirectTarget(through[0].at(-1), url);

const hostAdvice = ({ plan, url }: ObservedUrl): string =>
  hostAtOrigin({ plan, url }) === url.host
    ? `Make ${url.origin} the site's address in the origin's own settings, and let it trust X-Forwarded-Proto`
    : `Set origins.${plan.route.origin}.host to "${url.host}", and make ${url.origin} the site's address in the origin's own settings`;

function loopFrom(start: ObservedUrl, urls: readonly ObservedUrl[]): CheckResult[] {
  let current = start;
  for (let hops = 0; hops < urls.length; hops++) {
    const target = lastTarget(current);
    const next = urls.find(({ url }) => url.origin === target?.origin && pathAndQuery(url) === pathAndQuery(target));
    if (next === start) return [problem("site redirects", "a redirect loop through Meridian", hostAdvice(start))];
    // With a cookie from another step, the same URL may have another response.
    if (next === undefined || next.through[0].at(-1)?.cookies.size !== start.through[0].at(-1)?.cookies.size) break;
    current = next;
  }
  return [];
}

/** Links and redirects that lead visitors past the CDN. */
function originNamesIn(observed: ObservedUrl): CheckResult[] {
  const { url, plan, through } = observed;
  const last = through[0].at(-1);
  if (last === undefined) return [];
  const redirect = lastTarget(observed);
  const links = mediaTypeOf(last) === "text/html" ? linksOfPage(last.body, url).map((link) => link.url) : [];
  const hosts = hostsOfSite(observed);
  const named = (redirect ? [redirect] : links).find(({ host }) => host !== url.host && hosts.includes(host))?.host;
  if (named === undefined) return [];
  const [check, what] = redirect ? ["site redirects", "the redirect names"] : ["site links", "links name"];
  if (named === plan.origin.host && named !== new URL(plan.origin.url).host) {
    const advice = `That is right once Meridian serves ${named}. Otherwise: ${hostAdvice(observed)}`;
    return [warning(check, `${what} the origin's host ${named}, so visitors leave ${url.host}`, advice)];
  }
  return [problem(check, `${what} the origin ${named}, so visitors bypass Meridian`, hostAdvice(observed))];
}

/** Browsers refuse a cookie whose domain does not cover the site (RFC 6265 section 5.3). */
function refusedCookies(observed: ObservedUrl): CheckResult[] {
  const { url, through, plan } = observed;
  const cookies = through.flat().flatMap(({ setCookies }) => setCookies.map(parseSetCookie));
  return cookies.flatMap(({ name, attributes }) => {
    const domain = attributes.get("domain")?.replace(/^\./, "").toLowerCase();
    if (!domain || `.${url.hostname}`.endsWith(`.${domain}`)) return [];
    const advice = `Let the origin omit the domain, or set origins.${plan.route.origin}.host to the site's name in ${domain}`;
    return problem(
      "site cookies",
      `the cookie ${name} has Domain=${domain}, so browsers refuse it at ${url.host}`,
      advice,
    );
  });
}

/** A first page that is an error or leaves the site, so that equal responses prove little. */
function deadEnd(observed: ObservedUrl): CheckResult[] {
  const { url, plan, through } = observed;
  const [last, target] = [through[0].at(-1), lastTarget(observed)];
  const isReported =
    observed.faults.direct !== undefined || [...differencesOf(observed), ...originNamesIn(observed)].length > 0;
  if (last === undefined || isThrottled(last) || isReported) return [];
  const advice = `Check url and host in origins.${plan.route.origin}: the origin gets Host: ${hostAtOrigin(observed)}. Or choose another first page with --url`;
  if (target !== undefined && target.origin !== url.origin) {
    return [warning("site redirects", `the first page redirects to ${target.origin}, away from ${url.origin}`, advice)];
  }
  return last.status < 400 ? [] : [warning("site status", `the first page has status ${last.status}`, advice)];
}
