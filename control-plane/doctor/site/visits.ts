// Requests one URL as two visitors, at the origin and through Meridian. Requests are GETs, one at a time, and go only to
// the CDN and to the URL's configured origin. A URL usually costs 12 requests, and at most 41, plus one for each
// header of `--header`.

import { BROWSER_ACCEPT, BROWSER_LANGUAGE, FILL_AGENT } from "../../../config/runtime/http/browser-headers.ts";
import type { EpochMillis } from "../../../config/runtime/units.ts";
import { DESKTOP_AGENT, PHONE_AGENT } from "../../site/agents.ts";
import type { ConnectionError } from "../../site/connection-errors.ts";
import { CookieJar } from "../../site/cookie-jar.ts";
import {
  htmlOf,
  isThrottled,
  mediaTypeOf,
  pathAndQuery,
  pathOnly,
  type SeenResponse,
  type SiteRequest,
} from "../../site/response.ts";
import { differencesOf, isComparable } from "./differences.ts";
import { isBeingCompared, isBlamed, isMissingHeader, outlineOf } from "./misses.ts";
import {
  type BareResponses,
  hostAtOrigin,
  type ObservedUrl,
  type SeenVisit,
  stableValue,
  type VariedResponse,
} from "./observation.ts";
import { inOrderOfRemoval } from "./visitor-headers.ts";

export interface VisitPorts {
  /** Where the CDN accepts connections for the site. */
  readonly cdn: string;
  /** Sends a request. Follows no redirect, and never rejects. */
  get(request: SiteRequest): Promise<SeenResponse | ConnectionError>;
  now(): EpochMillis;
}

/** A URL as clients request it, what they want it for, and how the CDN serves it. */
export type PlannedUrl = Pick<ObservedUrl, "url" | "destination" | "plan">;

type VisitSide = "direct" | "through";

interface SiteVisitor {
  readonly index: 0 | 1;
  readonly language: string;
  readonly agent: string;
  /** Whether the visitor requests files and data with CORS, as another site's page would. */
  readonly isCrossSite?: true;
  readonly jars: Readonly<Record<VisitSide, CookieJar>>;
}

/** The doctor's two simulated visitors, who keep their cookies from one URL to the next. */
export type VisitorPair = readonly [SiteVisitor, SiteVisitor];

const DESKTOP = { language: BROWSER_LANGUAGE, agent: DESKTOP_AGENT };
const PHONE = { language: "de-DE,de;q=0.9,fr;q=0.8,es;q=0.7", agent: PHONE_AGENT };

const emptyJars = (): SiteVisitor["jars"] => ({ direct: new CookieJar(), through: new CookieJar() });

/** Two guests, whose browsers differ in language and device. */
export const twoGuests = (): VisitorPair => [
  { index: 0, ...DESKTOP, jars: emptyJars() },
  { index: 1, ...PHONE, isCrossSite: true, jars: emptyJars() },
];

/** A logged-in user with these `cookies`, and an otherwise identical guest. */
export function userAndGuest(cookies: readonly string[], now: EpochMillis): VisitorPair {
  // Direct requests and those through Meridian share one jar, because the origin may replace the user's session cookie.
  const jar = new CookieJar();
  jar.receive(cookies, "/", now);
  return [
    { index: 0, ...DESKTOP, jars: { direct: jar, through: jar } },
    { index: 1, ...DESKTOP, jars: emptyJars() },
  ];
}

/**
 * The order in which each visitor requests a URL: directly from the origin, or through Meridian. The first request of
 * each kind collects cookies. The last should be a hit.
 */
const ROUNDS: readonly VisitSide[] = ["direct", "direct", "through", "through", "through"];
/** The maximum number of extra requests per visitor while Meridian is still testing whether their cookies matter. */
const LEARNING_ROUNDS = 3;
/** Extra requests directly to the origin, which show whether its earlier responses were equal only by chance. */
const CONFIRMATION: readonly VisitSide[] = ["direct", "direct"];

/**
 * The changes tried, one at a time, to find which request header the origin reads. Without a value, the header is
 * removed.
 */
const VARIATIONS: readonly (readonly [header: string, value?: string])[] = [
  ["Accept-Language", PHONE.language],
  ["User-Agent", PHONE.agent],
  ["Accept"],
  ["Accept-Language"],
  ["Sec-Fetch-Dest"],
  ["Sec-Fetch-Mode"],
  ["User-Agent", FILL_AGENT],
];

/**
 * Requests a URL as two guests, directly and through Meridian. If the results suggest that the origin reads a request
 * header, further requests vary one header at a time. If Meridian blames a cookie or `Origin`, they test that too.
 */
export async function observeAsGuests(step: PlannedUrl, guests: VisitorPair, ports: VisitPorts): Promise<ObservedUrl> {
  const observed = await withVariations(step, guests, ports);
  return { ...observed, bare: await bareResponses(observed, guests, ports) };
}

async function withVariations(step: PlannedUrl, guests: VisitorPair, ports: VisitPorts): Promise<ObservedUrl> {
  const { observed, play } = visitsTo(step, guests, ports);
  await play(ROUNDS);
  for (let round = 0; round < LEARNING_ROUNDS && isBeingCompared(observed); round++) await play(["through"]);
  // The origin is contacted again last, in case it has changed meanwhile.
  await play(["direct"]);
  // If the origin's name leads to Meridian, the direct responses are discarded.
  if (observed.direct.flat().some(({ headers }) => "meridian-request-id" in headers)) {
    const notDirect = { reason: "the origin's name leads to Meridian from this machine" };
    return { ...observed, plan: { ...step.plan, notDirect }, direct: [[], []] };
  }
  if (differencesOf(observed).length === 0 && !isMissingHeader(observed)) return observed;
  await play(CONFIRMATION);
  const usual = requestOf(observed, guests[0], "direct", ports);
  const varied: VariedResponse[] = [];
  // For a URL that returns no HTML, `Accept: application/json` may be tried too: an API such as CouchDB's responds
  // differently only to that.
  const isData = step.destination === "document" && observed.direct[0].every((visit) => htmlOf(visit) === "");
  const ofScripts = isData && isMissingHeader(observed) ? [["Accept", "application/json"] as const] : [];
  for (const [header, value] of [...VARIATIONS, ...ofScripts]) {
    const { [header.toLowerCase()]: _, ...others } = usual.headers;
    const headers = value === undefined ? others : { ...others, [header.toLowerCase()]: value };
    const response = await ports.get({ ...usual, headers });
    if (!("status" in response) || isThrottled(response)) return { ...observed, varied };
    varied.push({ header, value, response });
  }
  return { ...observed, varied: [...varied, ...(await withoutExtraHeaders(observed, usual, ports))] };
}

/**
 * Removes the guessed and given headers from the `usual` request, one after another. A header that made no difference
 * stays removed, because an origin may accept any one of several: a CSRF check reads Referer if Sec-Fetch-Site is absent.
 */
async function withoutExtraHeaders(
  { plan, direct }: ObservedUrl,
  usual: SiteRequest,
  ports: VisitPorts,
): Promise<VariedResponse[]> {
  const [outline, body] = [stableValue(direct[0], outlineOf), stableValue(direct[0], (visit) => visit.body)];
  const varied: VariedResponse[] = [];
  let { headers } = usual;
  for (const header of inOrderOfRemoval(Object.keys({ ...plan.visitorHeaders, ...plan.givenHeaders }))) {
    const { [header]: _, ...others } = headers;
    const response = await ports.get({ ...usual, headers: others });
    if (!("status" in response) || isThrottled(response)) break;
    varied.push({ header, value: undefined, response });
    if (outlineOf(response) === outline && response.body === (body ?? response.body)) headers = others;
  }
  return varied;
}

/**
 * Repeats each blamed guest's request without `Cookie` and `Origin`. The origin's response shows whether they matter,
 * and Meridian's shows what is cached, which such a guest may never get.
 */
async function bareResponses(observed: ObservedUrl, guests: VisitorPair, ports: VisitPorts): Promise<BareResponses[]> {
  const bare: BareResponses[] = [];
  for (const guest of guests.filter(({ index }) => isComparable(observed) && isBlamed(observed, index))) {
    const get = (side: VisitSide) => {
      const request = requestOf(observed, guest, side, ports);
      const { cookie: _, origin: __, ...headers } = request.headers;
      return ports.get({ ...request, headers: { ...headers, ...passwordFor(observed.plan, side) } });
    };
    const [direct, through] = [await get("direct"), await get("through")];
    if ("status" in direct && "status" in through) bare.push({ visitor: guest.index, direct, through });
  }
  return bare;
}

/** The header with the password of a protected URL. Only Meridian gets it. */
const passwordFor = ({ password }: ObservedUrl["plan"], side: VisitSide): SiteRequest["headers"] =>
  side === "through" && password !== undefined ? { authorization: password } : {};

/** Requests a URL as a logged-in user and as a guest. */
export async function observeAsUser(step: PlannedUrl, visitors: VisitorPair, ports: VisitPorts): Promise<ObservedUrl> {
  const { observed, play } = visitsTo(step, visitors, ports);
  await play([...ROUNDS, "direct", ...CONFIRMATION]);
  return observed;
}

/** Returns an empty record of a URL's visits, and `play`, which sends requests and records their responses. */
function visitsTo(
  { url, plan, destination }: PlannedUrl,
  visitors: VisitorPair,
  ports: VisitPorts,
): { readonly observed: ObservedUrl; readonly play: (rounds: readonly VisitSide[]) => Promise<void> } {
  const visits: Record<VisitSide, [SeenVisit[], SeenVisit[]]> = { direct: [[], []], through: [[], []] };
  const errors: Partial<Record<VisitSide, ConnectionError>> = {};
  const observed: ObservedUrl = { url, destination, plan, ...visits, errors, varied: [] };
  const play = async (rounds: readonly VisitSide[]): Promise<void> => {
    for (const side of rounds.filter((each) => each === "through" || plan.notDirect === undefined)) {
      for (const visitor of visitors) {
        if (errors[side] !== undefined || visits[side].flat().some(isThrottled)) break;
        const request = requestOf(observed, visitor, side, ports);
        const response = await ports.get({ ...request, headers: { ...request.headers, ...passwordFor(plan, side) } });
        if ("status" in response) {
          visitor.jars[side].receive(response.setCookies, pathOnly(request.path), ports.now());
          visits[side][visitor.index].push({
            ...response,
            sent: request.headers,
            cookies: visitor.jars[side].values(),
          });
        } else errors[side] = response;
      }
    }
  };
  return { observed, play };
}

function requestOf(observed: ObservedUrl, visitor: SiteVisitor, side: VisitSide, { cdn }: VisitPorts): SiteRequest {
  const { url, destination, plan } = observed;
  const [first] = observed.direct[0];
  const path = side === "direct" ? plan.originPath : pathAndQuery(url);
  const isCors = visitor.isCrossSite && first?.status === 200 && mediaTypeOf(first) !== "text/html";
  const analytics = `_ga=GA1.1.${visitor.index + 1}.1700000000`;
  const headers = {
    "user-agent": visitor.agent,
    accept: BROWSER_ACCEPT[destination][0],
    "accept-encoding": "gzip, deflate, br, zstd",
    "accept-language": visitor.language,
    "sec-fetch-dest": destination,
    "sec-fetch-mode": destination === "document" ? "navigate" : "no-cors",
    cookie: [analytics, ...visitor.jars[side].pairsFor(pathOnly(path))].join("; "),
    ...plan.visitorHeaders,
    ...(isCors && { origin: "https://other-site.example", "sec-fetch-mode": "cors" }),
    ...plan.givenHeaders,
  };
  if (side === "through") return { server: cdn, path, headers: { ...headers, host: url.host } };
  return {
    server: plan.origin.url,
    path,
    headers: { ...headers, ...plan.originHeaders, host: hostAtOrigin(observed) },
  };
}
