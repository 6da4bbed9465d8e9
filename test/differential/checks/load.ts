// Checks what a site's visitors have cost its origin:
// - A private response is made from its visitor's whole request, which the origin gets once.
// - A private URL and a failing origin get no more requests than there were visits.
// - Cacheable content costs two requests for each URL and variant, and then none until it changes.

import { isPrivate, type Request } from "../messages.ts";
import type { Exchange, Run } from "../play.ts";
import { NO_INPUT } from "../sites/input.ts";
import { withoutCampaign } from "../sites/routes.ts";
import { ALWAYS_VALIDATE, type Site } from "../sites/site.ts";
import { differenceIn, rightResponse } from "./answers.ts";

const REQUESTS_PER_VARIANT = 2;
/** What it may cost in addition to find out that an unknown cookie changes nothing. */
const REQUESTS_FOR_IDLE_COOKIES = 4;
/** The fields whose variants are stored without a setting. */
const NEGOTIATED = ["accept", "accept-language", "origin"];
/** The fields that a cache may replace in a request that is still whole. */
const REPLACEABLE = ["accept-encoding", "range", "if-none-match", "if-modified-since"];

/** Each way in which the origin's load was not as promised. */
export function loadFaultsOf(run: Run): string[] {
  const { site, exchanges, arrivals } = run;
  const faults = exchanges.filter((exchange) => needsOrigin(site, exchange)).flatMap(forwardingFaultsOf);
  const allowed = allowanceOf(run);
  if (arrivals.length <= allowed) return faults;
  return [...faults, `${exchanges.length} visits cost ${arrivals.length} origin requests, but may cost ${allowed}`];
}

/** Whether a site's content is cacheable and the same for everybody. */
export const isPlain = (site: Site): boolean => isCacheable(site) && site.input === NO_INPUT;

/** A wrong answer is reported as such, and not a second time here. */
const needsOrigin = (site: Site, exchange: Exchange): boolean =>
  site.story !== "failing" &&
  (site.route === "bypass" || isPrivate(rightResponse(site, exchange))) &&
  differenceIn(site, exchange) === undefined;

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

const isCacheable = (site: Site): boolean =>
  site.story !== "failing" &&
  site.route !== "bypass" &&
  site.declaration !== "private" &&
  site.sharedControl !== ALWAYS_VALIDATE &&
  site.extra !== "guest-cookie" &&
  (site.input === NO_INPUT || (site.declaration === "vary" && NEGOTIATED.includes(site.input.field ?? "")));

/** The most requests that the origin may get. */
function allowanceOf({ site, exchanges }: Run): number {
  if (site.story === "failing" || site.route === "bypass" || site.declaration === "private") return exchanges.length;
  if (!isCacheable(site)) return Number.POSITIVE_INFINITY;
  const variants = [...Map.groupBy(exchanges, (exchange) => variantOf(site, exchange)).values()];
  const each = REQUESTS_PER_VARIANT + (site.hasIdleCookies ? REQUESTS_FOR_IDLE_COOKIES : 0);
  const odd = exchanges.filter(({ visitor }) => visitor.trait.isOdd);
  return variants.length * each + odd.length + variants.flatMap(coldPartsIn).length;
}

/**
 * The requests for a head or a range that began before a whole GET of their variant had ended, and those that came with a
 * range and may have waited for it. They bring no body that a cache could store.
 */
function coldPartsIn(variant: readonly Exchange[]): Exchange[] {
  const isWhole = ({ request }: Exchange) => request.method === "GET" && request.fields.range === undefined;
  const firstGet = variant.find(isWhole)?.step ?? Number.POSITIVE_INFINITY;
  const parts = variant.filter((exchange) => !isWhole(exchange) && exchange.step <= firstGet);
  const rangeSteps = parts.filter(({ request }) => request.method === "GET").map(({ step }) => step);
  return [...new Set([...parts, ...variant.filter(({ step }) => rangeSteps.includes(step))])];
}

function variantOf({ route, input }: Site, { request, edition }: Exchange): string {
  const selecting = input.field === undefined ? undefined : request.fields[input.field];
  return JSON.stringify([
    edition,
    withoutCampaign(request.target),
    selecting,
    route === "countries" && request.country,
  ]);
}
