// Passes the doctor's visits to the advisor, which proposes settings for more hits. They show more than real traffic
// does: whether a body changes by itself, and which header the origin needs. The origin's own responses are used,
// because a route may change headers.

import type { Advice } from "../../../config/runtime/explain/advice-schema.ts";
import type { Route } from "../../../config/schema/schema.ts";
import { adviseOnProbes, type Probe, type ProbedSite } from "../../../edge/advice/probes.ts";
import { probeOf } from "../../site/probe.ts";
import { neededHeaders } from "./header-advice.ts";
import { changesByItself, isAboutChanges, isDueToStaleness, missCauseOf, outlineOf } from "./misses.ts";
import { type Aspect, type ObservedUrl, type SeenVisit, VISITORS } from "./observation.ts";

/** What the control API has said about the site. */
export interface KnownSite extends Pick<ProbedSite, "traffic"> {
  readonly routes: readonly Route[];
  /** The time of the CDN's latest purge, if it remembers one. */
  readonly lastPurgeAt?: string | undefined;
  /** The cookies of real visitors that have made the origin send a different page. */
  readonly differingCookies?: readonly { readonly route: string; readonly name: string }[] | undefined;
}

/** Advice on how to turn the misses of the doctor's repeat visits into hits. */
export const hitAdvice = (urls: readonly ObservedUrl[], site: KnownSite): Advice[] =>
  adviseOnProbes(
    urls.flatMap((observed) => probesOf(observed, site)),
    { routes: site.routes, isPurged: site.lastPurgeAt !== undefined, traffic: site.traffic },
  );

function probesOf(observed: ObservedUrl, { differingCookies = [] }: KnownSite): Probe[] {
  const { url, direct, through, plan } = observed;
  const isUnsteady = changesByItself(observed);
  // One header may admit the request, and another select the body's format. The advice must name both.
  const aspects: Aspect[] = isUnsteady ? [outlineOf] : [outlineOf, ({ body }) => body];
  const needs = new Set(aspects.flatMap((aspect) => neededHeaders(observed, aspect) ?? []));
  const probe = (visit: SeenVisit, cause: string): Probe => ({
    ...probeOf(url.href, visit.sent, visit, plan.route),
    cause,
    isUnsteady,
    isDelivered: direct.some((visits) => visits.length === 0),
    needs: needs.size === 0 ? undefined : [...needs],
  });
  const ofGuests = VISITORS.flatMap((guest): Probe[] => {
    const last = through[guest].at(-1);
    // Without `Cache-Status`, the edge made the response itself, so it is no miss.
    if (last?.headers["cache-status"] === undefined) return [];
    const cause = missCauseOf(last) ?? "hit";
    if (isAboutChanges(cause, observed) || isDueToStaleness(observed, guest)) return [];
    const [first = last, ...later] = direct[guest].length > 0 ? direct[guest] : through[guest];
    return [{ ...probe(first, "new"), isFirstVisit: true }, probe(later.at(-1) ?? first, cause)];
  });
  // For a body that differs between equal requests, the advisor also gets a request with real visitors' cookies, which
  // the doctor's guests lack.
  const cookies = differingCookies.filter(({ route }) => route === plan.route.name).map(({ name }) => `${name}=1`);
  const latest = direct[0].at(-1);
  if (!isUnsteady || cookies.length === 0 || latest === undefined) return ofGuests;
  const cookie = [latest.sent.cookie ?? [], cookies].flat().join("; ");
  return [...ofGuests, probe({ ...latest, sent: { ...latest.sent, cookie } }, "cookie")];
}
