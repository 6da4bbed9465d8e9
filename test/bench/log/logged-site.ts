// The visitors and the origin that an access log describes. A log has no headers, so the site is the best case for any
// cache: nothing changes, nobody has a cookie, and every 200 and 301 has a lifetime. A URL has the status that the log
// shows most often, and its largest size. Files have validators, and pages only if the log has a 304 for them.

import { KiB } from "../../../config/runtime/units.ts";
import { CAMPAIGN_PARAMETERS } from "../../../config/schema/campaign-parameters.ts";
import { anyOf } from "../../../edge/route/match-route.ts";
import { type BrowserHeaders, navigationHeaders, subresourceHeaders } from "../../fixtures/browser-headers.ts";
import type { Logged } from "./access-log.node.ts";

/** Bodies are cut here, because the replay holds all caches in one process. */
export const MAX_BODY_BYTES = 256 * KiB;

/** How long an expired page is served while it is refreshed, under `init --cache-pages`. */
export const PAGE_STALE_SECONDS = 3_600;

/** No cache may store this page. A log does not show which of its own pages are private. */
export const PRIVATE_PAGE = "/a-private-page";
/** Another private page, which is requested with a session's cookie. */
export const MEMBERS_PAGE = `${PRIVATE_PAGE}/of-a-member`;
export const isPrivate = ({ target }: RequestLine): boolean => target.startsWith(PRIVATE_PAGE);

const VALIDATORS = { etag: '"1"', "last-modified": "Mon, 01 Jan 2024 00:00:00 GMT" } as const;
const isCampaign = anyOf(CAMPAIGN_PARAMETERS);

const MEDIA_TYPES = {
  page: "text/html",
  image: "image/png",
  style: "text/css",
  script: "text/javascript",
  download: "application/octet-stream",
} as const;

function kindOf(target: string): keyof typeof MEDIA_TYPES {
  const ending = /^[^?]*\.([a-z]\w*)(?:\?|$)/.exec(target.toLowerCase())?.[1] ?? "html";
  if (/^(?:[sx]?html?|php|pl|cgi|aspx?|jsp|xml|json)$/.test(ending)) return "page";
  if (/^(?:png|gif|jpe?g|ico|xbm|svg|webp|avif)$/.test(ending)) return "image";
  return ending === "css" ? "style" : /^m?js$/.test(ending) ? "script" : "download";
}

/** Whether a URL looks like a page's, and not like a file's. */
export const isPage = ({ target }: RequestLine): boolean => kindOf(target) === "page";

const isRobot = ({ agent }: Logged): boolean => /bot|crawl|spider|slurp/i.test(agent ?? "");

/** Whether a person seems to have sent the request. In the common format, every request counts as a browser's. */
export const isBrowser = (request: Logged): boolean =>
  request.agent === undefined || (request.agent.startsWith("Mozilla/") && !isRobot(request));

/** The headers of a logged request. A 304 had a condition, and a 206 a range, of which only the length is known. */
export function headersOf(request: Logged): BrowserHeaders {
  const { target, agent, status, bytes } = request;
  const kind = kindOf(target);
  const ofBrowser = kind === "page" || kind === "download" ? navigationHeaders() : subresourceHeaders(kind);
  return {
    ...(isBrowser(request) ? ofBrowser : { accept: "*/*", ...(isRobot(request) && { "accept-encoding": "gzip" }) }),
    ...(agent && agent !== "-" && { "user-agent": agent }),
    ...(target === MEMBERS_PAGE && { cookie: "sessionid=a-member" }),
    ...(status === 304 && { "if-none-match": VALIDATORS.etag, "if-modified-since": VALIDATORS["last-modified"] }),
    ...(status === 206 && bytes > 0 && { range: `bytes=0-${Math.min(bytes, MAX_BODY_BYTES) - 1}` }),
  };
}

/** The part of a request that selects its response. */
export type RequestLine = Pick<Logged, "method" | "target">;

export const isRead = ({ method }: RequestLine): boolean => method === "GET" || method === "HEAD";

/** Equal for requests that get the same response. Campaign parameters change none. */
export function resourceOf(request: RequestLine): string {
  const [path, query = ""] = request.target.split(/\?(.*)/);
  const parameters = [...new URLSearchParams(query)].filter(([name]) => !isCampaign(name));
  return `${isRead(request) ? "GET" : request.method} ${path}?${new URLSearchParams(parameters)}`;
}

interface Resource {
  readonly status: number;
  readonly bytes: number;
  readonly hasValidators: boolean;
}

const MISSING: Resource = { status: 404, bytes: 0, hasValidators: false };

function describedBy(requests: readonly Logged[]): Resource {
  const byStatus = Map.groupBy(requests, ({ status }) => (status === 206 || status === 304 ? 200 : status));
  const [status, usual] = [...byStatus].reduce((max, one) => (one[1].length > max[1].length ? one : max));
  return {
    status,
    bytes: status === 204 || status === 205 ? 0 : usual.reduce((max, { bytes }) => Math.max(max, bytes), 0),
    hasValidators: status === 200 && usual.some((one) => isRead(one) && (one.status === 304 || !isPage(one))),
  };
}

export interface SiteResponse {
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string;
}

/** What an origin has served. Only bodies count as bytes. */
export class Load {
  requests = 0;
  bytes = 0;

  count(response: SiteResponse): SiteResponse {
    this.requests += 1;
    this.bytes += response.body.length;
    return response;
  }
}

export class LoggedSite {
  readonly requests: readonly Logged[];
  readonly #ttlSeconds: number;
  readonly #fileTtlSeconds: number;
  /** If set, the origin gives its pages no lifetime, and a rule of the CDN gives them this one. */
  readonly pageSeconds: number | undefined;
  readonly #resources = new Map<string, Resource>();

  constructor(requests: readonly Logged[], ttlSeconds: number, fileTtlSeconds = ttlSeconds, pageSeconds?: number) {
    this.pageSeconds = pageSeconds;
    this.requests = requests;
    this.#ttlSeconds = ttlSeconds;
    this.#fileTtlSeconds = fileTtlSeconds;
    for (const [name, its] of Map.groupBy(requests, resourceOf)) this.#resources.set(name, describedBy(its));
  }

  /** The seconds for which a cache may keep the response; undefined if it may not store it. */
  lifetimeOf(request: RequestLine): number | undefined {
    const { status } = this.#resources.get(resourceOf(request)) ?? MISSING;
    if (!isRead(request) || isPrivate(request) || (status !== 200 && status !== 301)) return undefined;
    return status === 200 && !isPage(request) ? this.#fileTtlSeconds : this.#ttlSeconds;
  }

  /** Whether the lifetime of a response is `pageSeconds`. */
  hasRuledLifetime(request: RequestLine): boolean {
    return (
      this.pageSeconds !== undefined && isPage(request) && this.#resources.get(resourceOf(request))?.status === 200
    );
  }

  /** The origin's response. Its body repeats its URL, so that a response for another one is noticed. */
  respond(request: RequestLine, requestHeaders: BrowserHeaders): SiteResponse {
    const name = resourceOf(request);
    const { status, bytes, hasValidators } = this.#resources.get(name) ?? MISSING;
    const kind = status === 200 ? kindOf(request.target) : "page";
    const lifetime = this.hasRuledLifetime(request) ? undefined : this.lifetimeOf(request);
    const headers: Record<string, string> = {
      "content-type": MEDIA_TYPES[kind],
      ...(status >= 300 && status < 400 && { location: "/moved" }),
      ...(lifetime !== undefined && { "cache-control": `max-age=${lifetime}` }),
      ...(isPrivate(request) && { "cache-control": "private, no-store" }),
      ...(hasValidators && { ...VALIDATORS, ...(kind !== "page" && { "accept-ranges": "bytes" }) }),
    };
    if (hasValidators && requestHeaders["if-none-match"]?.includes(VALIDATORS.etag))
      return { status: 304, headers, body: "" };
    const whole = "".padEnd(Math.min(bytes, MAX_BODY_BYTES), kind === "page" ? `<p>${name}` : name);
    const range =
      request.method === "GET" && status === 200 ? /^bytes=(\d+)-(\d*)$/.exec(requestHeaders.range ?? "") : null;
    const part = range && whole.slice(Number(range[1]), range[2] ? Number(range[2]) + 1 : undefined);
    const body = part || whole;
    headers["content-length"] = `${body.length}`;
    if (part) headers["content-range"] = `bytes ${range[1]}-${Number(range[1]) + part.length - 1}/${whole.length}`;
    return { status: part ? 206 : status, headers, body: request.method === "HEAD" ? "" : body };
  }

  /**
   * Whether a visitor got what the origin sends. A cache may send the whole response to a conditional or range request.
   */
  isRight(request: Logged, { status, body }: Omit<SiteResponse, "headers">): boolean {
    const allowed = [headersOf(request), {}].map((headers) => this.respond(request, headers));
    return allowed.some((one) => one.status === status && one.body === body);
  }
}
