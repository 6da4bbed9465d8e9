// Probes the platform for `meridian doctor`: how deep calls may go, how many connections a Durable Object has, how far
// its fetchers are, what its clock shows, how its broken bodies end, and what it receives from an origin
// (config/rpc/probes.ts). This file only measures, and evaluates nothing. The same objects time origins for
// origin-times.worker.ts.
// **Decided: each run has Durable Objects of its own.** An object's calls are charged to its newest request, so a shard
// that took part would fail its clients' requests. The run's objects store nothing, and so cease to exist once they are
// idle. They belong to the meters' class, because another class would need a migration in every wrangler.toml.

import { LIMITS } from "../../config/limits.ts";
import { callNode, NODE_URL } from "../../config/rpc/call-node.worker.ts";
import { boundAs, type Environment } from "../../config/rpc/environment.worker.ts";
import { trialInfo } from "../../config/rpc/node-info.worker.ts";
import { fetcherOf, parseObjectName, probeObject } from "../../config/rpc/nodes.worker.ts";
import type { Node } from "../../config/rpc/ports.worker.ts";
import { PROBE_REQUESTS, PROBED_HEADERS } from "../../config/rpc/probes.ts";
import type {
  FetcherTimes,
  HeadTimes,
  ProbedCalls,
  ProbedClock,
  ProbedReply,
  ProbedUrl,
  ProbeError,
  ProbeResults,
  RegionTimes,
  UrlProbe,
} from "../../config/rpc/probes-schema.ts";
import type { RegionId } from "../../config/runtime/geo/regions.ts";
import { signOfCache } from "../../config/runtime/http/sign-of-cache.ts";
import type { After } from "../../config/runtime/time/timers.ts";
import { after, now, timersOfObject, within } from "../../config/runtime/time/timers.worker.ts";
import { type EpochMillis, millis } from "../../config/runtime/units.ts";
import { originBinding } from "../../config/schema/origin-binding.ts";
import type { Origin } from "../../config/schema/schema.ts";
import type { Transport } from "../../origin/transport/connections.worker.ts";
import { originSender } from "../../origin/transport/fetch.worker.ts";
import { FetcherClient } from "../../origin/transport/fetcher-client.worker.ts";
import { ownFetchMark, RETURNED_HEADER, withKnownHost } from "../../origin/transport/own-host.worker.ts";
import { resolveOrigin } from "../../origin/transport/resolve-origin.ts";
import { WorkerPorts } from "../serve/ports.worker.ts";
import { CHECK_HEADERS } from "../upstream/fetch-from-origin.worker.ts";
import { probeBodies, respondWithBody } from "./body-probe.worker.ts";
import { probeClock } from "./clock-probe.worker.ts";

/**
 * The longest chain of nested Durable Object calls that `meridian doctor` tries. `PROBE_OBJECTS` objects take turns, so
 * that none has more than five calls open.
 */
const PROBE_DEPTH = 40;
const PROBE_OBJECTS = 8;
/** The timeouts for one probe, and for one of its requests to an origin. Three probes run in sequence. */
const PROBE_MILLIS = 15_000;
const PROBE_ORIGIN_MILLIS = 5_000;
/**
 * When a probe sends concurrent calls, a gap this long between arrivals means that the rest are waiting for
 * connections.
 */
const PROBE_QUIET_MILLIS = 2_000;
/** How many HEAD requests measure an origin's latency from one region. An extra one first opens the connection. */
const TIMED_HEADS = 4;

/** A URL with the settings of its origin. */
export type ProbeTarget = ProbedUrl & { readonly settings: Origin };

/** Sends a message to one of a probe's Durable Objects, selected by `index`. */
type ProbeCall = <Result>(index: number, path: string, message?: unknown) => Promise<Result>;

const callsOf =
  (env: Environment, region: RegionId, run: string, timers: After): ProbeCall =>
  (index, path, message = null) =>
    callNode(probeObject(env, region, index, run), {
      path,
      message,
      timeoutMillis: PROBE_MILLIS,
      after: timers,
    });

const newRun = (env: Environment, region: RegionId): ProbeCall => callsOf(env, region, crypto.randomUUID(), after);

const textOf = (error: unknown): string => (error instanceof Error ? error.message : String(error)).slice(0, 200);
const probeErrorOf = (error: unknown): ProbeError => ({ fault: textOf(error) });

/** Runs all probes in a region. Never rejects. */
export async function probe(env: Environment, region: RegionId, urls: readonly ProbedUrl[]): Promise<ProbeResults> {
  // The clock probe runs alone, because its computations would distort the times of the other probes.
  const clock = await newRun(env, region)<ProbedClock[]>(0, "/clock").catch(probeErrorOf);
  const fetcher = await newRun(env, region)<FetcherTimes>(0, "/fetcher").catch(probeErrorOf);
  const sender = probeObject(env, region, 0, crypto.randomUUID());
  const [calls, fetches, brokenBodies] = await Promise.all([
    probeCalls(env, newRun(env, region)),
    probeFetches(env, newRun(env, region), urls),
    within(after, PROBE_MILLIS, (signal) => probeBodies(sender, signal)).catch(probeErrorOf),
  ]);
  const isUnlimited = env.MERIDIAN_CONNECTIONS === "unlimited";
  return { clock, fetcher, isUnlimited, brokenBodies, ...calls, ...fetches };
}

/** Measures an origin's latency from a new Durable Object in `region`. Never rejects. */
export const timeFrom = (env: Environment, region: RegionId, target: ProbeTarget): Promise<RegionTimes> =>
  newRun(env, region)<HeadTimes | ProbeError>(0, "/times", target)
    .catch(probeErrorOf)
    .then((times) => ({ region, ...times }));

/** Concurrent calls to another object, or concurrent requests to an origin. */
type Burst = { readonly kind: "calls" } | { readonly kind: "fetches"; readonly target: ProbeTarget };

/**
 * Makes a probe's first Durable Object send many concurrent requests, to find its connection limit. Another object
 * nearby triggers them (`#requestHalves`).
 */
const sendBurst = (call: ProbeCall, burst: Burst): Promise<number[]> => call(2, "/burst", burst);

async function probeCalls(
  env: Environment,
  call: ProbeCall,
): Promise<Pick<ProbeResults, "chain" | "roundTrips" | "callsAtOnce">> {
  // The call depth so far: this Worker, and in a trial deployment also the control Worker that has called it.
  const depth = trialInfo(env) === undefined ? 1 : 2;
  const chain = await call<ProbedCalls>(0, "/chain", depth + 1).catch(probeErrorOf);
  const roundTrips = await call<ProbedCalls>(0, "/round-trips").catch(probeErrorOf);
  const callsAtOnce = await sendBurst(call, { kind: "calls" }).then((counts) => Math.max(...counts), probeErrorOf);
  return { chain, roundTrips, callsAtOnce };
}

async function probeFetches(
  env: Environment,
  call: ProbeCall,
  requestedUrls: readonly ProbedUrl[],
): Promise<Pick<ProbeResults, "urls" | "fetchMillis" | "fetcherRead">> {
  const ports = new WorkerPorts(env);
  await ports.edge.version.renew(ports);
  const { origins } = ports.config();
  const targets = requestedUrls.map((url) =>
    Object.hasOwn(origins, url.origin) ? { ...url, settings: origins[url.origin] as Origin } : undefined,
  );
  const urls = await Promise.all(
    targets.map((target) =>
      target === undefined
        ? { fault: "no such origin is configured" }
        : call<UrlProbe>(0, "/url", target).catch(probeErrorOf),
    ),
  );
  const target = targets.at(-1);
  if (target === undefined) return { urls, fetchMillis: { fault: "no origin was contacted" } };
  const fetcherRead = await call<ProbedReply>(0, "/fetcher-read", target).catch(probeErrorOf);
  if (target.settings.maxConcurrent < LIMITS.probeBurst)
    return { urls, fetcherRead, fetchMillis: { fault: `the origin's maxConcurrent is below ${LIMITS.probeBurst}` } };
  const burst = () => sendBurst(call, { kind: "fetches", target });
  // The first burst opens the connections, which would otherwise look like waiting.
  return { urls, fetcherRead, fetchMillis: await burst().then(burst).catch(probeErrorOf) };
}

/** A barrier at which requests wait for each other. */
class Meeting {
  readonly #expected: number;
  readonly #after: After;
  #open: { arrived: number; cancelTimer?: () => void; readonly over: PromiseWithResolvers<number> } | undefined;

  constructor(expected: number, timers: After) {
    this.#expected = expected;
    this.#after = timers;
  }

  /** Waits until the expected number of callers has arrived, or no more come. Resolves to their number. */
  arrive(): Promise<number> {
    const open = this.#open ?? { arrived: 0, over: Promise.withResolvers<number>() };
    const end = (): void => {
      this.#open = undefined;
      open.over.resolve(open.arrived);
    };
    this.#open = open;
    open.arrived += 1;
    open.cancelTimer?.();
    if (open.arrived === this.#expected) end();
    else open.cancelTimer = this.#after(millis(PROBE_QUIET_MILLIS), end);
    return open.over.promise;
  }
}

/** One Durable Object of a probe run. Only `probe` and the run's other objects know its name. */
export class ProbeObject {
  readonly #env: Environment;
  readonly #after = timersOfObject().after;
  readonly #call: ProbeCall;
  readonly #neighbour: Node;
  readonly #fetcher: FetcherClient;
  readonly #held = new Meeting(LIMITS.probeBurst, this.#after);
  #firstHalf: { readonly sentAt: EpochMillis; readonly results: Promise<number[] | ProbeError> } | undefined;
  /** Set during `#roundTrips`. Handles the partner object's call, and resolves when that call may return. */
  #takeReturn: (() => Promise<void>) | undefined;

  constructor({ id: { name = "" } }: DurableObjectState, env: Environment) {
    this.#env = env;
    const [{ region }, run] = [parseObjectName(name), name.slice(name.lastIndexOf(":") + 1)];
    this.#call = callsOf(env, region, run, this.#after);
    this.#neighbour = probeObject(env, region, 1, run);
    this.#fetcher = new FetcherClient(fetcherOf(env, `shard:${region}:${run}`, 1), this.#after);
  }

  async fetch(request: Request): Promise<Response> {
    try {
      const message = await request.json();
      const withBody = respondWithBody(request, this.#neighbour, this.#after);
      if (withBody !== undefined) return await withBody;
      return Response.json((await this.#respond(new URL(request.url).pathname, message)) ?? null);
    } catch (error) {
      return new Response(textOf(error), { status: 502 });
    }
  }

  #respond(path: string, message: unknown): Promise<unknown> | undefined {
    switch (path) {
      case "/clock":
        return probeClock(() => this.#ping());
      case "/ping":
        return undefined;
      case "/fetcher":
        return this.#timeFetcher();
      case "/fetcher-read":
        return this.#readThroughFetcher(message as ProbeTarget);
      case "/chain":
        return this.#chain(message as number);
      case "/round-trips":
        return this.#roundTrips();
      case "/bounce":
        return this.#call(0, "/return");
      case "/return":
        return this.#takeReturn?.();
      case "/burst":
        return this.#requestHalves(message as Burst);
      case "/first-half":
        return this.#startBurst(message as Burst);
      case "/second-half":
        return this.#finishBurst(message as Burst);
      case "/hold":
        return this.#held.arrive();
      case "/url":
        return this.#probeUrl(message as ProbeTarget);
      case "/times":
        return this.#timeHeads(message as ProbeTarget);
      default:
        throw new Error(`a probe has no path ${path}`);
    }
  }

  /**
   * Calls another probe object. It sets no timer, which would distort the clock that is being measured. The Worker's
   * timeout covers this call.
   */
  async #ping(): Promise<void> {
    const response = await this.#neighbour.fetch(`${NODE_URL}/ping`, { method: "POST", body: "null" });
    const text = await response.text();
    if (!response.ok) throw new Error(text);
  }

  /** Times two calls to a new fetcher. The first also starts it. */
  async #timeFetcher(): Promise<FetcherTimes> {
    const timeCall = async (): Promise<number> => {
      const sentAt = now();
      if (!(await this.#fetcher.start())) throw new Error("a call to a new fetcher failed");
      return now() - sentAt;
    };
    return { startMillis: await timeCall(), callMillis: await timeCall() };
  }

  /** Sends a GET as a shard does that has no free connection. */
  async #readThroughFetcher(target: ProbeTarget): Promise<ProbedReply> {
    let hasFailed = false;
    const transport: Transport = {
      send: async (to, init) => {
        const response = await this.#fetcher.send(to, init);
        hasFailed = response === undefined;
        return response ?? Promise.reject(new Error("the fetcher failed"));
      },
      call: (_binding, own) => own(),
    };
    const reply = await this.#send(target, PROBE_REQUESTS[0], transport);
    return hasFailed ? { fault: "the fetcher handed no response back" } : reported(reply);
  }

  /**
   * Measures how deeply Durable Object calls can nest, by making one more nested call. Each call holds a connection, so
   * several objects take turns.
   */
  async #chain(reached: number): Promise<ProbedCalls> {
    if (reached >= PROBE_DEPTH) return { reached };
    const next = this.#call<ProbedCalls>((reached - 1) % PROBE_OBJECTS, "/chain", reached + 1);
    return next.catch((error) => ({ reached, error: textOf(error) }));
  }

  /**
   * Tests whether call depth accumulates when two objects call each other repeatedly, without nesting. That happens if
   * the platform attributes each call to the object's newest incoming request. So each incoming request is held open
   * until the next arrives.
   */
  async #roundTrips(): Promise<ProbedCalls> {
    const releases: (() => void)[] = [];
    let reached = 0;
    try {
      for (; reached < PROBE_DEPTH / 2; reached += 1) {
        const [returned, released] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
        releases.push(released.resolve);
        this.#takeReturn = () => {
          returned.resolve();
          return released.promise;
        };
        await Promise.race([returned.promise, this.#call(1, "/bounce")]);
        releases.at(-2)?.();
      }
      return { reached };
    } catch (error) {
      return { reached, error: textOf(error) };
    } finally {
      for (const release of releases) release();
    }
  }

  /**
   * Triggers a burst of concurrent calls through two requests, to distinguish a connection limit per request from one
   * per object. The requests are sequential, because the runtime attributes calls to the newest request.
   */
  async #requestHalves(burst: Burst): Promise<number[]> {
    await this.#call(0, "/first-half", burst);
    return this.#call(0, "/second-half", burst);
  }

  #startBurst(burst: Burst): undefined {
    const sentAt = now();
    this.#firstHalf = { sentAt, results: this.#sendHalf(burst, sentAt).catch(probeErrorOf) };
  }

  /**
   * Sends the second half of a connection-limit test, and returns all results. Times count from the first half's start,
   * so that a delayed second half cannot hide the limit.
   */
  async #finishBurst(burst: Burst): Promise<number[]> {
    if (this.#firstHalf === undefined) throw new Error("the object was restarted during a burst");
    const { sentAt, results } = this.#firstHalf;
    const [first, second] = await Promise.all([results, this.#sendHalf(burst, sentAt)]);
    if ("fault" in first) throw new Error(first.fault);
    return [...first, ...second];
  }

  #sendHalf(burst: Burst, sentAt: EpochMillis): Promise<number[]> {
    const send = (): Promise<number> =>
      burst.kind === "calls" ? this.#call(1, "/hold") : this.#timeHead(burst.target, sentAt);
    return Promise.all(Array.from({ length: LIMITS.probeBurst / 2 }, send));
  }

  async #timeHead(target: ProbeTarget, sentAt: EpochMillis): Promise<number> {
    const reply = await this.#send(target, { method: "HEAD", headers: {} });
    if ("fault" in reply) throw new Error(reply.fault);
    if (reply.status >= 500) throw new Error(`status ${reply.status}`);
    return now() - sentAt;
  }

  /** Times several HEAD requests in sequence. Fails after an error or a change of status. */
  async #timeHeads(target: ProbeTarget): Promise<HeadTimes | ProbeError> {
    const headMillis: number[] = [];
    let status: number | undefined;
    let isCached = false;
    do {
      const sentAt = now();
      const reply = await this.#send(target, { method: "HEAD", headers: {} });
      if ("fault" in reply) return reply;
      const { fields: headers } = reply;
      if (reply.status >= 500 || (status ?? reply.status) !== reply.status) return { fault: `status ${reply.status}` };
      if ("meridian-request-id" in headers) return { fault: "Meridian responds, not the origin" };
      if ("cf-mitigated" in headers) return { fault: "Cloudflare responds with a challenge" };
      isCached ||= signOfCache({ get: (name) => headers[name] }) !== undefined;
      if (status !== undefined) headMillis.push(now() - sentAt);
      status = reply.status;
    } while (headMillis.length < TIMED_HEADS);
    return { status, isCached, headMillis };
  }

  async #probeUrl(target: ProbeTarget): Promise<UrlProbe> {
    const replies: ProbedReply[] = [];
    let hasReturned = false;
    for (const request of PROBE_REQUESTS) {
      const reply = await this.#send(target, request);
      replies.push(reported(reply));
      hasReturned ||= "fields" in reply && RETURNED_HEADER in reply.fields;
      if ("fault" in reply) break;
    }
    const isBound = boundAs(this.#env, originBinding(target.origin)) !== undefined;
    const named = withKnownHost(this.#env, target.settings, target.clientHost);
    const resolved = resolveOrigin(named, "/", isBound ? "binding" : "global-fetch");
    if (resolved.kind === "refused") return { replies };
    const mayReturn = !isBound && (await ownFetchMark(this.#env, "GET", resolved, target.clientHost)) !== undefined;
    const seen = { replies, returned: mayReturn ? hasReturned : undefined };
    if (resolved.resolveOverride === undefined) return seen;
    // Without `resolveOverride` the request may reach another server, which must not get the secret.
    const open = { ...named, secretHeader: undefined, s3: undefined };
    const sendWith = (settings: Origin) => this.#send({ ...target, settings }, PROBE_REQUESTS[0]).then(reported);
    const first = await sendWith(open);
    const without = await sendWith({ ...open, url: resolved.url, host: undefined });
    return { ...seen, override: { with: [first, await sendWith(open)], without } };
  }

  /** Sends a request as a shard does, but bypasses the limiter and the breaker. Reads only the response's head. */
  async #send(
    { origin, settings, path, clientHost, fields: headers }: ProbeTarget,
    request: { readonly method: string; readonly headers: ProbeTarget["fields"] },
    transport?: Transport,
  ): Promise<ProbedReply> {
    const all = [...CHECK_HEADERS, ...Object.entries({ ...headers, ...request.headers })];
    const send = originSender(this.#env, origin, settings, this.#after, "with-secrets", transport);
    const sending = send({
      method: request.method,
      path,
      headers: all,
      configured: Object.entries(headers),
      clientHost,
    });
    const cancelTimer = this.#after(millis(PROBE_ORIGIN_MILLIS), sending.cancel);
    const reply = await sending.reply;
    cancelTimer();
    if (reply.kind === "error" && reply.bucketRegion)
      return { fault: `a redirect to the region ${reply.bucketRegion}` };
    if (reply.kind === "error") return { fault: reply.error === "cancelled" ? "no response in time" : reply.error };
    reply.body?.cancel();
    return { status: reply.status, fields: Object.fromEntries(reply.headers) };
  }
}

/** Reduces an origin's reply to its status and the headers in `PROBED_HEADERS`. */
function reported(reply: ProbedReply): ProbedReply {
  if ("fault" in reply) return reply;
  const headers = Object.entries(reply.fields).filter(([name]) => PROBED_HEADERS.some((header) => header === name));
  return { status: reply.status, fields: Object.fromEntries(headers) };
}
