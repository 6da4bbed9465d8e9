// Finds a cached page whose form has a token for each visitor. differences.ts would miss that, because it masks random
// words. A token that the origin gives to all guests alike, as WordPress does, is no finding.

import { hasFormToken } from "../../../edge/advice/form-token.ts";
import { elementsOf } from "../../site/html.ts";
import { htmlOf, type SeenResponse } from "../../site/response.ts";
import { type CheckResult, warning } from "../check-result.ts";
import { privateHeaders } from "./header-advice.ts";
import { missCauseOf } from "./misses.ts";
import type { ObservedUrl } from "./observation.ts";

/** Warns if a cached page has a form token, such as a CSRF token, that the origin makes for each visitor. */
export function sharedTokens(observed: ObservedUrl): CheckResult[] {
  const [first, second] = observed.direct.map((visits) => visits.at(-1));
  const isCached = observed.through.flat().some((one) => missCauseOf(one) === undefined && hasFormToken(htmlOf(one)));
  if (!isCached || first === undefined || second === undefined) return [];
  const ofSecond = new Set(fieldTagsOf(second));
  if (!fieldTagsOf(first).some((tag) => !ofSecond.has(tag) && hasFormToken(tag))) return [];
  const detail =
    "the origin gives each visitor a form token, but the cached page has one for all, so its forms may be refused";
  const advice = `Give the page a route with mode: "bypass" and its present guards, or let the origin send ${privateHeaders(observed)} and purge the page`;
  return [warning("site forms", detail, advice)];
}

const fieldTagsOf = (page: SeenResponse): string[] =>
  elementsOf(page)
    .filter(({ name }) => name === "input" || name === "meta")
    .map(
      ({ name: element, attributes: { type = "", name = "", content = "", value = content } }) =>
        `<${element} type="${type}" name="${name}" value="${value}">`,
    );
