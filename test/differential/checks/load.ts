// Checks that a cache never costs an origin more than no cache would, at every site:
// - A private response is made from its visitor's whole request, which the origin gets once.
// - A URL gets at most one request for each visit. If it can be cached, one fill is added for each variant, and again
//   after a purge of changed content. One more is added only if the origin's answer to a fill failed or differed.
// hits.ts has the tighter bound for visitors who can share a response.

import { isPrivate, type Request } from "../messages.ts";
import type { Arrival } from "../origin.ts";
import type { Exchange, Run } from "../play.ts";
import type { Site } from "../sites/site.ts";
import { differenceIn } from "./answers.ts";
import { rightResponse, urlOf, variantOf } from "./expected.ts";
import { hitFaultsOf, repetitionsIn } from "./hits.ts";

/** The fields that a cache may replace in a request that is still whole. */
const REPLACEABLE = ["accept-encoding", "range", "if-none-match", "if-modified-since"];

/** Each way in which the origin's load was not as promised. */
export const loadFaultsOf = (run: Run): string[] => [
  ...run.exchanges.filter((exchange) => needsOrigin(run, exchange)).flatMap(forwardingFaultsOf),
  ...excessesOf(run),
  ...hitFaultsOf(run),
];

/** A wrong answer is reported as such, and not a second time here. */
const needsOrigin = (run: Run, exchange: Exchange): boolean =>
  run.site.story !== "failing" &&
  (run.site.route === "bypass" || isPrivate(rightResponse(run.site, exchange))) &&
  differenceIn(run, exchange) === undefined;

function forwardingFaultsOf({ step, visitor, request, arrivals }: Exchange): string[] {
  const changes = arrivals.filter(({ address }) => address === request.address).map((own) => changesIn(own, request));
  const times = changes.filter((changed) => changed.length === 0).length;
  if (times === 1) return [];
  const reason = changes.flat().map((name) => `; ${name} was changed`);
  return [`step ${step}: the origin got visitor ${visitor.number}'s whole request ${times} times${reason.join("")}`];
}

/** The parts of a request that did not arrive as they were sent. */
const changesIn = (arrival: Request, sent: Request): string[] => [
  ...(arrival.target === sent.target ? [] : ["the target"]),
  ...Object.keys(sent.fields).filter(
    (name) => !REPLACEABLE.includes(name) && arrival.fields[name] !== sent.fields[name],
  ),
];

/** Each URL is counted by itself, so that the hits of one do not hide the cost of another. */
function excessesOf({ site, exchanges, arrivals }: Run): string[] {
  return [...Map.groupBy(arrivals, urlOf)].flatMap(([url, received]) => {
    const visits = exchanges.filter(({ request }) => urlOf(request) === url);
    const allowed = visits.length + fillsFor(site, visits, received);
    if (received.length <= allowed) return [];
    return [`${visits.length} visits of ${url} cost ${received.length} origin requests, but may cost ${allowed}`];
  });
}

/** The requests that a URL may cost beyond its visits. Neither an expiry nor a needless purge makes a URL new. */
function fillsFor(site: Site, visits: readonly Exchange[], received: readonly Arrival[]): number {
  if (site.story === "failing" || site.route === "bypass") return 0;
  const cacheable = visits.filter((visit) => !isPrivate(rightResponse(site, visit)));
  const editionOf = ({ edition }: Exchange): number => (site.story === "purged" ? edition : 0);
  const fresh = Map.groupBy(cacheable, (visit) => `${editionOf(visit)} ${variantOf(site, visit.request)}`);
  const costs = [...fresh.values()].map((group) => 1 + repetitionsIn(site, group, received));
  return costs.reduce((sum, cost) => sum + cost, 0);
}
