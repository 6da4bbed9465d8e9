// Walks a site as two visitors, each with one cookie jar for the origin and one for Meridian: the first page, then some
// of its links and files. Requests are GETs, one at a time. Links and redirects contribute only their paths, so nothing
// is contacted but the site and its configured origins. A URL costs at most 18 requests.

import { BROWSER_ACCEPT, BROWSER_LANGUAGE, type Destination } from "../../../../../config/runtime/browser-fields.ts";
import type { EpochMillis } from "../../../../../config/runtime/units.ts";
import type { ConnectionFault } from "../../../connection-faults.ts";
import { CookieJar } from "../../../cookie-jar.ts";
import { differencesOf } from "./differences.ts";
import {
  hostAtOrigin,
  hostsOfSite,
  isThrottled,
  mediaTypeOf,
  type ObservedUrl,
  pathAndQuery,
  redirectTarget,
  type SeenResponse,
  type SeenVisit,
  type UrlPlan,
  type VisitorTrait,
} from "./observation.ts";
import { linksOfPage, looksLikeAction, type PageLink } from "./page-links.ts";

/** URLs in all, with the targets of redirects. Each costs 12 requests, or 18 if it shows a difference. */
export const COMPARED_URLS = 11;
/** Pages and files that are taken from the first page's links. */
export const COMPARED_PAGES = 4;
export const COMPARED_FILES = 4;
/** No further URL is begun after this time. */
const COMPARISON_MILLIS = 60_000;

/** A GET by default. `server` is the scheme, host and port to connect to. */
export interface SiteRequest {
  readonly method?: "GET" | "HEAD";
  readonly server: string;
  readonly path: string;
  readonly fields: Readonly<Record<string, string>>;
}

export interface WalkPorts {
  /** Where the CDN accepts connections for the site. */
  readonly cdn: string;
  /** Undefined if the CDN does not say how it serves this URL. */
  plan(url: URL): Promise<UrlPlan | undefined>;
  /** Follows no redirect, and never rejects. */
  get(request: SiteRequest): Promise<SeenResponse | ConnectionFault>;
  now(): EpochMillis;
}

type WalkSide = "direct" | "through";
type WalkStep = Pick<PageLink, "url" | "destination">;

interface SiteVisitor extends Readonly<Record<VisitorTrait, string>> {
  readonly index: 0 | 1;
  readonly jars: Readonly<Record<WalkSide, CookieJar>>;
}

/**
 * In a round, each visitor makes one request. The first on each side brings the cookies, and the third through Meridian
 * should be a hit. The origin is asked again last, in case it has changed meanwhile.
 */
const ROUNDS: readonly WalkSide[] = ["direct", "direct", "through", "through", "through", "direct"];
/** After a difference, these show whether the origin's responses were equal only by chance. */
const CONFIRMATION: readonly WalkSide[] = ["direct", "direct"];

const CHROME = "AppleWebKit/537.36 (KHTML, like Gecko) Chrome/140.0.0.0";

function newVisitors(): readonly [SiteVisitor, SiteVisitor] {
  const jars = (): SiteVisitor["jars"] => ({ direct: new CookieJar(), through: new CookieJar() });
  return [
    { index: 0, jars: jars(), language: BROWSER_LANGUAGE, device: `(X11; Linux x86_64) ${CHROME}` },
    {
      index: 1,
      jars: jars(),
      language: "de-DE,de;q=0.9,fr;q=0.8,es;q=0.7",
      device: `(Linux; Android 10; K) ${CHROME} Mobile`,
    },
  ];
}

/** Observes at most `COMPARED_URLS` URLs. It stops early when its time is over, or when it meets a rate limit. */
export async function walkSite(start: URL, ports: WalkPorts): Promise<ObservedUrl[]> {
  const visitors = newVisitors();
  const endAt = ports.now() + COMPARISON_MILLIS;
  const urls: ObservedUrl[] = [];
  const steps: WalkStep[] = [{ url: start, destination: "document" }];
  let hasLinks = false;
  for (const step of steps) {
    if (urls.length >= COMPARED_URLS || ports.now() >= endAt) break;
    const url = new URL(start.origin + pathAndQuery(step.url));
    const plan = urls.some((known) => known.url.href === url.href) ? undefined : await ports.plan(url);
    if (plan === undefined) continue;
    const observed = await observe({ ...step, url }, plan, visitors, ports);
    urls.push(observed);
    if ([...observed.direct, ...observed.through].flat().some(isThrottled)) break;
    const last = observed.through[0].at(-1);
    const hosts = hostsOfSite(observed);
    const target = redirectTarget(last, url);
    if (target !== undefined) {
      if (hosts.includes(target.host) && !looksLikeAction(target, step.destination))
        steps.push({ ...step, url: target });
    } else if (!hasLinks && last !== undefined && mediaTypeOf(last) === "text/html") {
      hasLinks = true;
      steps.push(
        ...chooseLinks(
          linksOfPage(last.body, url).filter((link) => hosts.includes(link.url.host)),
          url,
        ),
      );
    }
  }
  return urls;
}

/** Some pages and some files. Those of different folders and types come first, because they differ in their rules. */
function chooseLinks(links: readonly PageLink[], page: URL): PageLink[] {
  const taken = new Set([page, ...links.filter(({ isAction }) => isAction).map(({ url }) => url)].map(pathAndQuery));
  const kinds = new Set<string>();
  const [distinct, similar]: [PageLink[], PageLink[]] = [[], []];
  for (const link of links) {
    if (taken.has(pathAndQuery(link.url))) continue;
    taken.add(pathAndQuery(link.url));
    const kind = link.destination === "document" ? `/${link.url.pathname.split("/")[1]}` : link.destination;
    (kinds.has(kind) ? similar : distinct).push(link);
    kinds.add(kind);
  }
  const ranked = [...distinct, ...similar];
  const pages = ranked.filter(({ destination }) => destination === "document");
  const files = ranked.filter(({ destination }) => destination !== "document");
  return [...pages.slice(0, COMPARED_PAGES), ...files.slice(0, COMPARED_FILES)];
}

async function observe(
  { url, destination }: WalkStep,
  plan: UrlPlan,
  visitors: readonly [SiteVisitor, SiteVisitor],
  ports: WalkPorts,
): Promise<ObservedUrl> {
  const visits: Record<WalkSide, [SeenVisit[], SeenVisit[]]> = { direct: [[], []], through: [[], []] };
  const faults: Partial<Record<WalkSide, ConnectionFault>> = {};
  const withTrait: Partial<Record<VisitorTrait, SeenResponse>> = {};
  const observed: ObservedUrl = { url, plan, ...visits, faults, withTrait };
  const play = async (rounds: readonly WalkSide[]): Promise<void> => {
    for (const side of rounds.filter((each) => each === "through" || plan.notDirect === undefined)) {
      for (const visitor of visitors) {
        if (faults[side] !== undefined || visits[side].flat().some(isThrottled)) break;
        const request = requestOf(observed, { visitor, side, destination }, ports);
        const response = await ports.get(request);
        if ("status" in response) {
          visitor.jars[side].receive(response.setCookies, withoutQuery(request.path), ports.now());
          visits[side][visitor.index].push({ ...response, cookies: visitor.jars[side].values() });
        } else faults[side] = response;
      }
    }
  };
  await play(ROUNDS);
  // Meridian would be compared with itself.
  if (visits.direct.flat().some(({ fields }) => "meridian-request-id" in fields)) {
    const notDirect = { reason: "the origin's name leads to Meridian from this machine" };
    return { ...observed, plan: { ...plan, notDirect }, direct: [[], []] };
  }
  if (differencesOf(observed).length === 0) return observed;
  await play(CONFIRMATION);
  for (const trait of ["language", "device"] as const) {
    const visitor = { ...visitors[0], [trait]: visitors[1][trait] };
    const response = await ports.get(requestOf(observed, { visitor, side: "direct", destination }, ports));
    if ("status" in response) withTrait[trait] = response;
  }
  return observed;
}

const withoutQuery = (path: string): string => path.replace(/\?.*/, "");

function requestOf(
  observed: ObservedUrl,
  { visitor, side, destination }: { visitor: SiteVisitor; side: WalkSide; destination: Destination },
  { cdn }: WalkPorts,
): SiteRequest {
  const {
    url,
    plan,
    direct: [[first]],
  } = observed;
  const path = side === "direct" ? plan.originPath : pathAndQuery(url);
  // The second visitor requests files and data as a page of another site would.
  const isCors = visitor.index === 1 && first?.status === 200 && mediaTypeOf(first) !== "text/html";
  const analytics = `_ga=GA1.1.${visitor.index + 1}.1700000000`;
  const fields = {
    "user-agent": `Mozilla/5.0 ${visitor.device} Safari/537.36 meridian-doctor`,
    accept: BROWSER_ACCEPT[destination][0],
    "accept-encoding": "gzip, deflate, br, zstd",
    "accept-language": visitor.language,
    "sec-fetch-dest": destination,
    "sec-fetch-mode": destination === "document" ? "navigate" : "no-cors",
    cookie: [analytics, ...visitor.jars[side].pairsFor(withoutQuery(path))].join("; "),
    ...(isCors && { origin: "https://other-site.example", "sec-fetch-mode": "cors" }),
  };
  if (side === "through") return { server: cdn, path, fields: { ...fields, host: url.host } };
  return { server: plan.origin.url, path, fields: { ...fields, ...plan.originFields, host: hostAtOrigin(observed) } };
}
