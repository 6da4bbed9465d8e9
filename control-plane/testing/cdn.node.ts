// `meridian/test`: the local run inside a team's own tests (docs/reference/cache-tests.md). This file and what it imports run in the
// test's process. The CDN itself runs in others (launcher-process.node.ts).

import { adviceLines } from "../../config/runtime/explain/advice.ts";
import type { Advice } from "../../config/runtime/explain/advice-schema.ts";
import { explainCause, generalRemedyOf } from "../../config/runtime/explain/causes.ts";
import { countryPlace } from "../../config/runtime/geo/country-places.ts";
import { CF_HEADER } from "../../config/runtime/testing/test-run.ts";
import { epochMillis, millis } from "../../config/runtime/units.ts";
import { MeridianClient } from "../client/client.web.ts";
import { DIRECT } from "../client/direct-connections.node.ts";
import type { Receipt } from "../client/messages.ts";
import { withDocumentPaths } from "../package/locations.node.ts";
import { CookieJar } from "../site/cookie-jar.ts";
import {
  checkEnv,
  checkStatus,
  isOptions,
  isUrl,
  optionsOf,
  REQUEST_OPTIONS,
  urlOf,
  wrongArgument,
} from "./arguments.node.ts";
import { bindingsOf, TestStubs } from "./bindings.node.ts";
import { type CacheReport, cacheReportOf } from "./cache-report.ts";
import { LauncherProcess } from "./launcher-process.node.ts";
import type { CdnOptions, Control, OriginRequest, RunOptions, Started } from "./messages.ts";
import { BROWSER_HEADERS, send } from "./send.node.ts";
import { requestOf, type TestPurge } from "./test-purge.ts";

export type { CacheReport, CdnOptions, Control, OriginRequest, TestPurge };

/**
 * How long a request waits for the fills of earlier requests. The wait is short, because a test may hold its origin's
 * response on purpose.
 */
const BEFORE_REQUEST_MILLIS = 2_000;
/** How long `cached` and `originRequests` wait for fills in progress, before they throw. */
const FILLS_TIMEOUT_MILLIS = 30_000;
/**
 * The maximum number of requests that a cacheable page needs for a hit: a scout, a fill, three comparisons of a cookie,
 * and the hit.
 */
const REQUESTS_UNTIL_HIT = 6;

export interface VisitorOptions {
  /** Where the visitor is: a country such as "JP", an IP address, or "latitude,longitude". By default at the first region. */
  readonly from?: string | undefined;
  /**
   * Replaces members of `request.cf` for your own code, as in `{ city: "Kyoto" }`. A `country` also sets the visitor's
   * location, unless the option `from` does.
   */
  readonly cf?: object | undefined;
}

export interface VisitInit extends Omit<RequestInit, "cf">, VisitorOptions {}

export interface CachedInit extends VisitInit {
  /** The status that the cached response must have. Without it, a cached error such as 404 passes with a warning. */
  readonly status?: number | undefined;
}

export interface CdnResponse extends Response {
  /** What Meridian did with the request. */
  readonly cache: CacheReport;
}

/** Sends requests with a browser's headers. `url` is a path, or a URL with the scheme and host that your site sees. */
export interface Visitor {
  /** Like `fetch`, but it follows no redirect. */
  fetch(url: string | URL, init?: VisitInit): Promise<CdnResponse>;
  /** Requests a page until it is a hit, and returns that response. Throws with the reason and advice if it is not cached. */
  cached(url: string | URL, init?: CachedInit): Promise<CdnResponse>;
}

/** A fault that lasts until it is ended. */
export interface Outage extends AsyncDisposable {
  /** Ends the fault, and resolves once it is over. Does nothing if called again, or after the CDN has stopped. */
  end(): Promise<void>;
}

/** A point in a test, from `cdn.mark()`. */
export interface Mark {
  /** How many requests the origins had received at this mark. */
  readonly originRequests: number;
}

export interface OriginRequestsOptions {
  /** Leaves out the requests before this mark. */
  readonly since?: Mark | undefined;
}

export interface ScheduledOptions {
  /** The `cron` that your `scheduled` handler gets, such as "0 3 * * *". */
  readonly cron?: string | undefined;
  /** The time that your `scheduled` handler gets; by default the CDN's present time. */
  readonly scheduledTime?: Date | number | undefined;
}

// biome-ignore lint/suspicious/noExplicitAny: without the project's own `Env`, any binding may have any method
type AnyBindings = Readonly<Record<string, any>>;

/** A running CDN. Its `fetch` and `cached` keep no cookies; use `visitor()` for that. */
export interface Cdn<Env = AnyBindings> extends Visitor, AsyncDisposable {
  /** The CDN's address, for a browser or another client. */
  readonly url: string;
  /** The control API's address and token, for `MeridianClient`. */
  readonly control: Control;
  /** The bindings of wrangler.toml, with the data that your code sees. They start empty. */
  readonly env: Env;
  /** Runs your `scheduled` handler, and waits for its `waitUntil`. Rejects if it throws. */
  scheduled(options?: ScheduledOptions): Promise<void>;
  /** A new visitor, who keeps its cookies. */
  visitor(options?: VisitorOptions): Visitor;
  /**
   * Purges, and waits until no old response is left. `urls` and `prefixes` may be paths, which count for every host that
   * has been requested. While a region is lost, it waits for the others, and the receipt is `partial`.
   */
  purge(request: TestPurge): Promise<Receipt>;
  /**
   * Waits for origin requests in progress, and returns all that the origins have received, oldest first. A `path`
   * without a query matches any query.
   */
  originRequests(path?: string | URL, options?: OriginRequestsOptions): Promise<OriginRequest[]>;
  originRequests(options: OriginRequestsOptions): Promise<OriginRequest[]>;
  /** Marks this point of the test, for `originRequests({ since })`. It first waits for origin requests in progress. */
  mark(): Promise<Mark>;
  /** Lets time pass for the CDN and its visitors' cookies, without waiting. The clocks of the test and the site stay. */
  advance(seconds: number): Promise<void>;
  /**
   * Begins a fault of `meridian chaos`, such as "origin-down" or "kill:weur". Rejects faults such as "freeze", which
   * need timeouts: a CDN for tests has none.
   */
  chaos(fault: string): Promise<Outage>;
  /** Stops all of the CDN's processes, and deletes its state. */
  stop(): Promise<void>;
}

/** Starts a CDN on free ports, with an empty cache. Rejects with the reason if an option or the configuration is invalid. */
export async function startCdn<Env = AnyBindings>(options: CdnOptions = {}): Promise<Cdn<Env>> {
  if (!isOptions(options as unknown))
    throw wrongArgument("startCdn", 'an object such as { origin: "http://127.0.0.1:3000" }', options);
  const stubs = new TestStubs(options.env);
  const launcher = new LauncherProcess(stubs.call);
  try {
    const run = await withSite(launcher, { ...options, env: stubs.variables as CdnOptions["env"] });
    return new RunningCdn<Env>(launcher, await launcher.call({ kind: "start", options: run, stubs: stubs.methods }));
  } catch (error) {
    await launcher.stop();
    throw error;
  }
}

/** If `origin` is a function, calls it to start the site. Returns the options with the site's address in `origin`. */
async function withSite(launcher: LauncherProcess, { origin: given, ...others }: CdnOptions): Promise<RunOptions> {
  // `config` is checked here, because the message to the launcher would drop a function, and turn a promise into an
  // empty object.
  const { config = "" } = others;
  if (config !== null && typeof config !== "string" && !isOptions(config))
    throw wrongArgument("startCdn", "a file's path or an object as defineConfig takes it in config", config);
  checkEnv(others.env);
  const origin =
    typeof given === "function" ? await given(await launcher.call({ kind: "reserve", options: others })) : given;
  if (origin === undefined) return others;
  const isAddress = (value: unknown): boolean => typeof value === "string" || isUrl(value);
  if (isAddress(origin)) return { ...others, origin: String(origin) };
  const named = isOptions(origin) ? Object.entries(origin) : [];
  if (named.length > 0 && named.every(([, address]) => isAddress(address)))
    return { ...others, origin: Object.fromEntries(named.map(([name, address]) => [name, String(address)])) };
  const right = 'an address such as "http://127.0.0.1:3000" in origin, or a function that returns one';
  throw wrongArgument("startCdn", right, origin);
}

/**
 * Returns the hit, or throws if its status is not `expected`. Without `expected`, a cached error only warns: it usually
 * means a misspelled path, but a test may be about it.
 */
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

/**
 * Returns the options from the arguments after a URL. It ignores the index and the array that `paths.map(cdn.fetch)`
 * passes.
 */
const initIn = <Init>([init, ...others]: readonly [init?: Init, ...others: unknown[]]): Init | undefined =>
  typeof init === "number" && others.length > 0 ? undefined : init;

/** Returns JSON with all characters beyond printable ASCII escaped, for use as a header's value. */
const asciiJson = (value: object): string =>
  JSON.stringify(value).replaceAll(
    /[^ -~]/g,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`,
  );

/** A simulated visitor's options and cookies. */
interface Person extends VisitorOptions {
  readonly jar: CookieJar;
  /** The total of all `cdn.advance` calls when this visitor's cookies were last used. */
  advancedMillis: number;
}

class RunningCdn<Env> implements Cdn<Env> {
  readonly url: string;
  readonly control: Cdn["control"];
  readonly env: Env;
  readonly #launcher: LauncherProcess;
  /** How many requests are waiting for their response's headers. */
  #open = 0;
  #advancedMillis = 0;
  /** Scheme and host of the CDN's address, and of each request so far. */
  readonly #sites: Set<string>;
  readonly #marks = new WeakSet<Mark>();

  constructor(launcher: LauncherProcess, { url, bindings, ...control }: Started) {
    this.url = url;
    this.#sites = new Set([url]);
    this.control = control;
    this.#launcher = launcher;
    this.env = bindingsOf(bindings, (chain) => launcher.call({ kind: "binding", chain })) as Env;
  }

  readonly fetch: Cdn["fetch"] = (url, ...more) => this.#fetch("cdn.fetch", url, initIn(more));
  readonly cached: Cdn["cached"] = (url, ...more) => this.#cached("cdn.cached", url, initIn(more));
  readonly stop: Cdn["stop"] = () => this.#launcher.stop();

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  visitor(options?: VisitorOptions): Visitor {
    const { from, cf } = optionsOf("cdn.visitor", options, ["from", "cf"]);
    const person: Person = { from, cf, jar: new CookieJar(), advancedMillis: this.#advancedMillis };
    return {
      fetch: (url, ...more) => this.#fetch("visitor.fetch", url, initIn(more), person),
      cached: (url, ...more) => this.#cached("visitor.cached", url, initIn(more), person),
    };
  }

  async purge(purge: TestPurge): Promise<Receipt> {
    const request = requestOf(purge, this.#sites);
    await this.#awaitEarlier();
    const partial = await this.#launcher.call({ kind: "purge-in-outage", request });
    return partial ?? new MeridianClient({ ...this.control, ...DIRECT }).purge({ wait: "complete", ...request });
  }

  async originRequests(
    first?: string | URL | OriginRequestsOptions,
    second?: OriginRequestsOptions,
  ): Promise<OriginRequest[]> {
    const method = "cdn.originRequests";
    const [path, options] = isOptions(first) && second === undefined ? [undefined, first] : [first, second];
    const url = path === undefined ? undefined : urlOf(method, path, this.url);
    if (this.#marks.has(options as Mark)) throw new TypeError(`${method} takes a mark as { since: mark }.`);
    const { since } = optionsOf<OriginRequestsOptions>(method, options, ["since"]);
    if (since !== undefined && !this.#marks.has(since))
      throw wrongArgument(method, "the result of this CDN's `await cdn.mark()` in since", since);
    await this.#waitForFills();
    const all = (await this.#launcher.call({ kind: "origin-requests" })).slice(since?.originRequests);
    const wanted = url && url.pathname + url.search;
    return all.filter((sent) => wanted === undefined || sent.path === wanted || sent.path.startsWith(`${wanted}?`));
  }

  async mark(): Promise<Mark> {
    const mark = Object.freeze({ originRequests: (await this.originRequests()).length });
    this.#marks.add(mark);
    return mark;
  }

  async advance(seconds: number): Promise<void> {
    if (!(Number.isFinite(seconds) && seconds >= 0))
      throw wrongArgument("cdn.advance", "a number of seconds that is not negative, such as 3600", seconds);
    await this.#awaitEarlier();
    await this.#launcher.call({ kind: "advance", seconds });
    this.#advancedMillis += Math.round(1_000 * seconds);
  }

  async scheduled(options?: ScheduledOptions): Promise<void> {
    const { cron = "", scheduledTime } = optionsOf("cdn.scheduled", options, ["cron", "scheduledTime"]);
    const time = Number(scheduledTime ?? Date.now() + this.#advancedMillis);
    if (typeof cron !== "string") throw wrongArgument("cdn.scheduled", 'a text such as "0 3 * * *" in cron', cron);
    if (!Number.isFinite(time)) throw wrongArgument("cdn.scheduled", "a Date in scheduledTime", scheduledTime);
    await this.#awaitEarlier();
    await this.#launcher.call({ kind: "scheduled", cron, time });
  }

  async chaos(fault: string): Promise<Outage> {
    if (typeof fault !== "string")
      throw wrongArgument("cdn.chaos", 'a fault such as "origin-down" or "kill:weur"', fault);
    await this.#awaitEarlier();
    await this.#launcher.call({ kind: "begin-outage", fault });
    let ended: Promise<void> | undefined;
    const end = (): Promise<void> => (ended ??= this.#endOutage(fault));
    return { end, [Symbol.asyncDispose]: end };
  }

  async #endOutage(fault: string): Promise<void> {
    await this.#launcher.call({ kind: "end-outage", fault }).catch((error: Error) => {
      if (!this.#launcher.isGone) throw error;
    });
  }

  async #fetch(method: string, url: unknown, given: VisitInit | undefined, person?: Person): Promise<CdnResponse> {
    const init = optionsOf(method, given, REQUEST_OPTIONS);
    return this.#send(this.#requestOf(method, url, init, person), person);
  }

  #requestOf(method: string, given: unknown, visit: VisitInit, person: Person | undefined): Request {
    const { from: place, cf: own, ...init } = { from: person?.from, ...visit };
    const cf: { readonly country?: unknown } = { ...person?.cf, ...own };
    const from = place ?? (typeof cf.country === "string" && countryPlace(cf.country) ? cf.country : undefined);
    const url = urlOf(method, given, this.url);
    try {
      const request = new Request(url, init);
      const site = `${url.protocol}//${request.headers.get("host") ?? url.host}`;
      // A test may send an invalid Host on purpose.
      if (URL.canParse(site)) this.#sites.add(new URL(site).origin);
      const cookies = [
        ...(this.#jarOf(person)?.pairsFor(url.pathname) ?? []),
        request.headers.get("cookie") ?? [],
      ].flat();
      if (cookies.length > 0) request.headers.set("cookie", cookies.join("; "));
      if (from !== undefined) request.headers.set("meridian-from", from);
      if (Object.keys(cf).length > 0) request.headers.set(CF_HEADER, asciiJson(cf));
      return request;
    } catch (cause) {
      throw new TypeError(`${method} cannot request ${given}: ${(cause as Error).message}`, { cause });
    }
  }

  /** A visitor's cookies, without those that have expired through `cdn.advance`. */
  #jarOf(person: Person | undefined): CookieJar | undefined {
    if (person === undefined) return undefined;
    person.jar.age(millis(this.#advancedMillis - person.advancedMillis));
    person.advancedMillis = this.#advancedMillis;
    return person.jar;
  }

  async #send(request: Request, person: Person | undefined): Promise<CdnResponse> {
    const sent = this.#awaitEarlier().then(() => send(this.url, request));
    this.#open += 1;
    const response = await sent.finally(() => {
      this.#open -= 1;
    });
    this.#jarOf(person)?.receive(
      response.headers.getSetCookie(),
      new URL(request.url).pathname,
      epochMillis(Date.now()),
    );
    return Object.assign(response, { cache: cacheReportOf(response.headers) });
  }

  async #cached(
    method: string,
    url: string | URL,
    given: CachedInit | undefined,
    person?: Person,
  ): Promise<CdnResponse> {
    const { status, ...init } = optionsOf(method, given, REQUEST_OPTIONS);
    checkStatus(method, status);
    for (let sent = 1; ; sent += 1) {
      const request = this.#requestOf(method, url, init, person);
      const response = await this.#send(request, person);
      const { outcome, reason = outcome } = response.cache;
      if (outcome === "hit") return withStatus(url, response, status);
      if (outcome === "none")
        throw new Error(
          `${url} is not cached: Meridian responds with ${response.status} itself. ${await response.text()}`.trim(),
        );
      if (outcome === "bypass" || sent === REQUESTS_UNTIL_HIT) {
        await response.body?.cancel();
        const why = `${url} is not cached (status ${response.status}, ${reason}): ${explainCause(reason).text}.`;
        const remedy = generalRemedyOf(reason);
        const advice = adviceLines(await this.#adviceOn(request, response, reason));
        throw new Error(withDocumentPaths([remedy === undefined ? why : `${why} ${remedy}`, ...advice].join("\n")));
      }
      await response.arrayBuffer();
      await this.#waitForFills();
    }
  }

  async #adviceOn({ url, method, headers }: Request, response: Response, cause: string): Promise<readonly Advice[]> {
    if (method !== "GET") return [];
    const request = Object.entries({ ...BROWSER_HEADERS, ...Object.fromEntries(headers) });
    const probe = { url, request, status: response.status, response: [...response.headers], cause, isDelivered: true };
    return this.#launcher.call({
      kind: "advice",
      probe: { ...probe, at: epochMillis(Date.now() + this.#advancedMillis) },
    });
  }

  /**
   * Waits for fills in progress, so that a request finds what the previous one has cached. Requests that a test sends
   * together do not wait.
   */
  async #awaitEarlier(): Promise<void> {
    await this.#launcher.call({ kind: "waitForFills", timeoutMillis: this.#open === 0 ? BEFORE_REQUEST_MILLIS : 0 });
  }

  async #waitForFills(): Promise<void> {
    if ((await this.#launcher.call({ kind: "waitForFills", timeoutMillis: FILLS_TIMEOUT_MILLIS })) === "idle") return;
    const advice = "Let the origin end its responses, and read or cancel the bodies of large ones.";
    throw new Error(`After ${FILLS_TIMEOUT_MILLIS / 1_000} s, Meridian still waits for a response. ${advice}`);
  }
}
