// `meridian/test`: the local run inside a team's own tests (docs/cache-tests.md). This file and what it imports run in the
// test's process, on Node 20 or newer. The CDN itself runs in others (launcher-process.node.ts).

import { type Advice, adviceLines } from "../../../config/runtime/advice.ts";
import { explainCause, generalRemedyOf } from "../../../config/runtime/causes.ts";
import { epochMillis } from "../../../config/runtime/units.ts";
import { MeridianClient } from "../../client/client.web.ts";
import type { Receipt } from "../../client/messages.ts";
import { CookieJar } from "../cookie-jar.ts";
import { type CacheReport, cacheReportOf } from "./cache-report.ts";
import { LauncherProcess } from "./launcher-process.node.ts";
import type { CdnOptions, OriginRequest, RunAddresses } from "./messages.ts";
import { BROWSER_HEADERS, send } from "./send.node.ts";
import { requestOf, type TestPurge } from "./test-purge.ts";

export type { CacheReport, CdnOptions, OriginRequest, TestPurge };

/** How long a request waits for what earlier ones have started. A test may hold its origin's response on purpose. */
const BEFORE_REQUEST_MILLIS = 2_000;
/** How long `cached` and `originRequests` wait for that, before they throw. */
const SETTLED_MILLIS = 30_000;
/** Requests after which a cacheable page is a hit: a scout, a fill, three comparisons of a cookie, and the hit. */
const REQUESTS_UNTIL_HIT = 6;

export interface VisitorOptions {
  /** Where the visitor is: a country such as "JP", an IP address, or "latitude,longitude". By default at the first region. */
  readonly from?: string | undefined;
}

export interface VisitInit extends RequestInit, VisitorOptions {}

export interface CachedInit extends VisitInit {
  /** The status that the cached response must have. Without it, a cached error such as 404 passes with a warning. */
  readonly status?: number | undefined;
}

export interface CdnResponse extends Response {
  /** What Meridian did with the request. */
  readonly cache: CacheReport;
}

/** Sends requests with a browser's headers. `url` is a path, or a URL whose host your routes name. */
export interface Visitor {
  /** Like `fetch`, but it follows no redirect. */
  fetch(url: string | URL, init?: VisitInit): Promise<CdnResponse>;
  /** Requests a page until it is a hit, and returns that response. Throws with the reason and advice if it is not cached. */
  cached(url: string | URL, init?: CachedInit): Promise<CdnResponse>;
}

/** A running CDN. Its own requests keep no cookies. */
export interface Cdn extends Visitor, AsyncDisposable {
  /** Its address, for a browser or another client. */
  readonly url: string;
  /** The control API, as `MeridianClient` takes it. */
  readonly control: { readonly api: string; readonly token: string };
  /** A new visitor, who keeps its cookies. */
  visitor(options?: VisitorOptions): Visitor;
  /** Purges, and waits until no old response is left. `urls` and `prefixes` may be paths. */
  purge(request: TestPurge): Promise<Receipt>;
  /** What the origins have received, oldest first, once none is under way. A path without a query matches any query. */
  originRequests(path?: string): Promise<OriginRequest[]>;
  /** Stops all its processes, and deletes its state. */
  stop(): Promise<void>;
}

/** Starts a CDN on free ports, with an empty cache. Rejects with the reason if an option or the configuration is invalid. */
export async function startCdn(options: CdnOptions = {}): Promise<Cdn> {
  const launcher = await LauncherProcess.start();
  try {
    return new RunningCdn(launcher, await launcher.ask({ kind: "start", options }));
  } catch (error) {
    await launcher.stop();
    throw error;
  }
}

/** A cached error is mostly a misspelled path. Without `expected` it only warns, because a test may be about that error. */
async function withStatus(url: string | URL, hit: CdnResponse, expected: number | undefined): Promise<CdnResponse> {
  const { status } = hit;
  if (expected === undefined && status >= 400) {
    const advice = `Check the path. Give { status: 200 } to fail on this, or { status: ${status} } if you expect it.`;
    console.warn(`meridian/test: ${url} is cached, but with status ${status}. ${advice}`);
  }
  if (expected === undefined || status === expected) return hit;
  await hit.body?.cancel();
  throw new Error(`${url} is cached with status ${status}, not ${JSON.stringify(expected)}.`);
}

class RunningCdn implements Cdn {
  readonly url: string;
  readonly control: Cdn["control"];
  readonly #launcher: LauncherProcess;
  /** Requests that wait for their response's head. */
  #open = 0;

  constructor(launcher: LauncherProcess, { url, ...control }: RunAddresses) {
    this.url = url;
    this.control = control;
    this.#launcher = launcher;
  }

  readonly fetch: Cdn["fetch"] = (url, init = {}) => this.#fetch(url, init);
  readonly cached: Cdn["cached"] = (url, init = {}) => this.#cached(url, init);
  readonly stop: Cdn["stop"] = () => this.#launcher.stop();

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  visitor({ from }: VisitorOptions = {}): Visitor {
    const jar = new CookieJar();
    return {
      fetch: (url, init) => this.#fetch(url, { from, ...init }, jar),
      cached: (url, init) => this.#cached(url, { from, ...init }, jar),
    };
  }

  async purge(purge: TestPurge): Promise<Receipt> {
    const request = requestOf(purge, this.url);
    await this.#awaitEarlier();
    return new MeridianClient(this.control).purge({ wait: "complete", ...request });
  }

  async originRequests(path?: string): Promise<OriginRequest[]> {
    await this.#settle();
    const all = await this.#launcher.ask({ kind: "origin-requests" });
    const { pathname, search } = new URL(path ?? "/", this.url);
    const wanted = pathname + search;
    return all.filter((sent) => path === undefined || sent.path === wanted || sent.path.startsWith(`${wanted}?`));
  }

  async #fetch(url: string | URL, init: VisitInit, jar?: CookieJar): Promise<CdnResponse> {
    return this.#send(this.#requestOf(url, init, jar), jar);
  }

  #requestOf(url: string | URL, { from, ...init }: VisitInit, jar: CookieJar | undefined): Request {
    const request = new Request(new URL(url, this.url), init);
    const { pathname } = new URL(request.url);
    const cookies = [...(jar?.pairsFor(pathname) ?? []), request.headers.get("cookie") ?? []].flat();
    if (cookies.length > 0) request.headers.set("cookie", cookies.join("; "));
    if (from !== undefined) request.headers.set("meridian-from", from);
    return request;
  }

  async #send(request: Request, jar: CookieJar | undefined): Promise<CdnResponse> {
    const sent = this.#awaitEarlier().then(() => send(this.url, request));
    this.#open += 1;
    const response = await sent.finally(() => {
      this.#open -= 1;
    });
    jar?.receive(response.headers.getSetCookie(), new URL(request.url).pathname, epochMillis(Date.now()));
    return Object.assign(response, { cache: cacheReportOf(response.headers) });
  }

  async #cached(url: string | URL, { status, ...init }: CachedInit, jar?: CookieJar): Promise<CdnResponse> {
    for (let sent = 1; ; sent += 1) {
      const request = this.#requestOf(url, init, jar);
      const response = await this.#send(request, jar);
      const { outcome, reason = outcome } = response.cache;
      if (outcome === "hit") return withStatus(url, response, status);
      if (outcome === "none")
        throw new Error(
          `${url} is not cached: Meridian answers ${response.status} itself. ${await response.text()}`.trim(),
        );
      if (outcome === "bypass" || sent === REQUESTS_UNTIL_HIT) {
        await response.body?.cancel();
        const why = `${url} is not cached (status ${response.status}, ${reason}): ${explainCause(reason).text}.`;
        const remedy = generalRemedyOf(reason);
        const advice = adviceLines(await this.#adviceOn(request, response, reason));
        throw new Error([remedy === undefined ? why : `${why} ${remedy}`, ...advice].join("\n"));
      }
      await response.arrayBuffer();
      await this.#settle();
    }
  }

  async #adviceOn({ url, method, headers }: Request, response: Response, cause: string): Promise<readonly Advice[]> {
    if (method !== "GET") return [];
    const request = Object.entries({ ...BROWSER_HEADERS, ...Object.fromEntries(headers) });
    const probe = { url, request, status: response.status, response: [...response.headers], cause, isDelivered: true };
    return this.#launcher.ask({ kind: "advice", probe: { ...probe, at: epochMillis(Date.now()) } });
  }

  /** Lets a request find what the one before has caused to be cached. Requests that a test sends together do not wait. */
  async #awaitEarlier(): Promise<void> {
    await this.#launcher.ask({ kind: "settle", patienceMillis: this.#open === 0 ? BEFORE_REQUEST_MILLIS : 0 });
  }

  async #settle(): Promise<void> {
    if ((await this.#launcher.ask({ kind: "settle", patienceMillis: SETTLED_MILLIS })) === "settled") return;
    const advice = "Let the origin end its responses, and read or cancel the bodies of large ones.";
    throw new Error(`After ${SETTLED_MILLIS / 1_000} s, Meridian still waits for a response. ${advice}`);
  }
}
