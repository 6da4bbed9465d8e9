// Turns a log's requests into visits and page views, with places and times. A visit is one client's requests until a
// pause. A page view is a page and the files that follow it. The same log and options give the same traffic.
// A log does not show which pages are private, and public logs have few POSTs, so some visits get one of these added.

import { Chances } from "../../sim/chance.ts";
import type { Logged } from "./access-log.node.ts";
import type { Audience } from "./audience.node.ts";
import { isBrowser, isPage, isRead, LoggedSite, MEMBERS_PAGE, PRIVATE_PAGE } from "./logged-site.ts";

const VISIT_PAUSE_MILLIS = 120_000;
/** A file belongs to a page view if it follows the view's last request this soon. */
const FILES_WITHIN_MILLIS = 10_000;
/** A view's files are requested together. This limit keeps the segments of a video from becoming one crowd. */
const MAX_FILES = 100;
/** The added request follows its visit's first one by this time. */
const ADDED_AFTER_MILLIS = 20_000;
/** The least lifetime of files. */
export const FILE_TTL_SECONDS = 86_400;

/** The kinds of request, in the order of the table. "POST" includes all methods but GET and HEAD. */
export const KINDS = ["first page", "later page", "file", "uncacheable page", "member's page", "POST"] as const;
export type Kind = (typeof KINDS)[number];

/** A request, and the files that the browser requests once it has the response. */
export interface Step {
  /** Milliseconds since the earliest request. */
  readonly at: number;
  readonly colo: string;
  readonly kind: Kind;
  readonly request: Logged;
  readonly files: readonly Logged[];
  /** The first step of a visit opens its connection. */
  readonly isFirst: boolean;
  /** Robots and the first fifth of the log only fill the caches. */
  readonly isCounted: boolean;
}

/** What every CDN of a comparison gets. */
export interface Traffic {
  /** It also knows the added requests. */
  readonly site: LoggedSite;
  /** In the order of their times. */
  readonly steps: readonly Step[];
}

/** What a log does not say. */
export interface TrafficOptions {
  readonly ttlSeconds: number;
  /** Pages get that lifetime from the CDN, and not from the origin. */
  readonly cachesPages?: boolean | undefined;
  readonly audience: Audience;
  /** Visits begin this many times closer together. The pauses within each visit stay. */
  readonly denser: number;
}

type Visit = [Logged, ...Logged[]];

/** Whether a step counts as a page view. */
export const isPageView = ({ kind }: Pick<Step, "kind">): boolean => kind === "first page" || kind === "later page";

/** The traffic of requests that are in the order of their times. */
export function trafficOf(logged: readonly Logged[], options: TrafficOptions): Traffic {
  const { ttlSeconds, cachesPages, audience, denser } = options;
  // A server that logs "-" for every agent says no more about robots than the common format does.
  const areAgentsBlank = logged.every(({ agent }) => agent === "-" || agent === "");
  const visits = visitsOf(areAgentsBlank ? logged.map((request) => ({ ...request, agent: undefined })) : logged);
  const added = addedTo(visits);
  const site = new LoggedSite(
    [...logged, ...added.values()],
    ttlSeconds,
    Math.max(ttlSeconds, FILE_TTL_SECONDS),
    cachesPages ? ttlSeconds : undefined,
  );
  const countsFrom = logged[Math.floor(logged.length / 5)]?.at ?? 0;
  const chance = new Chances(1).of("places");
  const steps = visits.flatMap((visit): Step[] => {
    const [first] = visit;
    const colo = audience.dataCentreOf(first.client, chance);
    const extra = added.get(visit);
    return [...groupsOf(visit, site), ...(extra ? groupsOf([extra], site) : [])].map((group) => ({
      ...group,
      at: Math.round(first.at / denser) + group.request.at - first.at,
      colo,
      isFirst: group.request === first,
      isCounted: isBrowser(first) && group.request.at >= countsFrom,
    }));
  });
  return { site, steps: steps.sort((one, other) => one.at - other.at) };
}

function visitsOf(requests: readonly Logged[]): Visit[] {
  const visits: Visit[] = [];
  const latest = new Map<string, Visit>();
  for (const request of requests) {
    const visitor = `${request.client} ${request.agent}`;
    const visit = latest.get(visitor);
    if (visit !== undefined && request.at - (visit.at(-1) as Logged).at <= VISIT_PAUSE_MILLIS) visit.push(request);
    else {
      const begun: Visit = [request];
      visits.push(begun);
      latest.set(visitor, begun);
    }
  }
  return visits;
}

/** Of eight visits that begin with a page, two get a private page, two a member's, and two post: to that page, or another. */
function addedTo(visits: readonly Visit[]): Map<Visit, Logged> {
  const added = new Map<Visit, Logged>();
  const browsing = visits.filter(([first]) => isBrowser(first) && isRead(first) && isPage(first));
  for (const [index, visit] of browsing.entries()) {
    const [first] = visit;
    const later = { ...first, at: first.at + ADDED_AFTER_MILLIS, status: 200, bytes: 1_000 };
    if (index % 4 === 0) added.set(visit, { ...later, method: "GET", target: PRIVATE_PAGE });
    if (index % 4 === 1) added.set(visit, { ...later, method: "GET", target: MEMBERS_PAGE });
    if (index % 8 === 2) added.set(visit, { ...later, method: "POST", target: "/a-form" });
    if (index % 8 === 6) added.set(visit, { ...later, method: "POST" });
  }
  return added;
}

/** A visit's requests, with each page's files attached to it. */
function groupsOf(visit: Visit, site: LoggedSite): Pick<Step, "kind" | "request" | "files">[] {
  const groups: { readonly kind: Kind; readonly request: Logged; readonly files: Logged[] }[] = [];
  for (const request of visit) {
    const last = groups.at(-1);
    const kind = kindOf(request, site, last === undefined ? "first page" : "later page");
    const isOfView =
      kind === "file" &&
      last !== undefined &&
      isPageView(last) &&
      last.files.length < MAX_FILES &&
      request.at - (last.files.at(-1) ?? last.request).at <= FILES_WITHIN_MILLIS;
    if (isOfView) last.files.push(request);
    else groups.push({ kind, request, files: [] });
  }
  return groups;
}

function kindOf(request: Logged, site: LoggedSite, ofCacheablePage: Kind): Kind {
  if (!isRead(request)) return "POST";
  if (!isPage(request)) return "file";
  if (request.target === MEMBERS_PAGE) return "member's page";
  return site.lifetimeOf(request) === undefined ? "uncacheable page" : ofCacheablePage;
}
