// What would give more hits than the configuration that `init` writes. Such changes have a price that only the site's
// owner can accept, so the advisor's advice is printed and not written.

import type { Advice as HitAdvice } from "../../config/runtime/advice.ts";
import { NAVIGATION_LINES } from "../../config/runtime/browser-fields.ts";
import { adviseOnProbes, type Probe } from "../../edge/advice/probes.ts";
import { probeOf } from "../site/probe.ts";
import type { Advice } from "./advice.ts";
import { routesInUse } from "./advice.ts";
import { isPurgedByItself } from "./lifetimes.ts";
import type { Seen } from "./seen.ts";
import type { SiteSurvey } from "./survey.ts";

const BROWSER = Object.fromEntries(NAVIGATION_LINES.map((line) => line.split(": ") as [string, string]));

/** The advice on the responses of a look, under the routes that `init` has chosen. */
export const hitAdvice = (survey: SiteSurvey, advice: Advice): HitAdvice[] =>
  adviseOnProbes(
    survey.seen.flatMap((one) => probesOf(one, survey)),
    { routes: routesInUse(advice), isPurged: isPurgedByItself(survey.seen, advice.names) },
  );

/** A guest's first request for a URL, and the next one. */
export function probesOf(one: Seen, { door, byLanguage }: SiteSurvey): readonly [first: Probe, next: Probe] {
  const { path, returning } = one;
  const url = `http://${door}${path}`;
  const needs = byLanguage.includes(one) ? ["accept-language"] : undefined;
  const first = probeOf(url, BROWSER, one);
  const next = returning && probeOf(url, { ...BROWSER, cookie: returning.cookie }, returning.response);
  return [
    { ...first, needs, isFirstVisit: true },
    { ...(next ?? first), needs },
  ];
}
