// Gathers information about a node: serves `/facts`, `/time` and `/deployment` for every Durable Object, and reports
// the isolate of the caller. That takes tens of milliseconds of processor time and one request to the platform, so it
// happens only for `GET /v1/diagnosis`.

import { TRIAL_BINDING } from "../deployment/trial.ts";
import { shortHash } from "../runtime/hash.ts";
import { USER_AGENT } from "../runtime/http/user-agent.ts";
import type { After } from "../runtime/time/timers.ts";
import { within } from "../runtime/time/timers.worker.ts";
import { epochMillis, type Millis, millis } from "../runtime/units.ts";
import { originBinding } from "../schema/origin-binding.ts";
import { boundAs, type Environment } from "./environment.worker.ts";
import type { NodeInfo, NodeTime } from "./node-info.ts";
import { configOf, ownRegion, writtenConfigOf } from "./nodes.worker.ts";

let isolate: string | undefined;

/** Returns a random id for this isolate. The id stays the same when Durable Objects in the isolate restart. */
export const isolateName = (): string => (isolate ??= crypto.randomUUID());

/** Identifies the version of the script and the configuration that this isolate runs. */
export const deploymentOf = (env: Environment): string =>
  `${env.VERSION?.id} ${shortHash(JSON.stringify(writtenConfigOf(env)))}`;

/** The response to a request for a node's info, time or deployment; undefined for any other path. */
export async function respondWithNodeInfo(path: string, env: Environment, after: After): Promise<Response | undefined> {
  if (path === "/deployment") return Response.json({ deployment: deploymentOf(env) });
  if (path === "/time") return Response.json({ now: epochMillis(Date.now()) } satisfies NodeTime);
  return path === "/facts" ? Response.json(await nodeInfo(env, after, ROUNDS)) : undefined;
}

/**
 * The site's URL in a trial deployment, and the origins that it reaches through a binding. Undefined outside a trial.
 */
export function trialInfo(env: Environment): { site: string; boundOrigins: string[] } | undefined {
  if (boundAs(env, TRIAL_BINDING) === undefined) return undefined;
  const isBound = (name: string): boolean => boundAs(env, originBinding(name)) !== undefined;
  return {
    site: `https://${env.MERIDIAN_TRIAL_SITE}`,
    boundOrigins: Object.keys(configOf(env).origins).filter(isBound),
  };
}

/**
 * An edge's `NodeInfo`. A trial deployment skips the processor benchmark, because the Free plan allows 10 ms of
 * processor time.
 */
export const edgeInfo = (env: Environment, after: After): Promise<NodeInfo> =>
  nodeInfo(env, after, trialInfo(env) === undefined ? ROUNDS : 0);

/** Information about this isolate. `after`: the caller's timers. */
async function nodeInfo(env: Environment, after: After, rounds: number): Promise<NodeInfo> {
  const computation = await compute(after, rounds);
  const controlHost = env.MERIDIAN_CONTROL_HOST ?? configOf(env).controlHost;
  // Only `wrangler dev` has a control API without a control host.
  const isDeployed = ownRegion(env) === undefined && controlHost !== undefined;
  const [cache, colo] = await Promise.all([probeCache(controlHost, after), isDeployed ? findColo(after) : undefined]);
  const version = env.VERSION?.id;
  return {
    isolate: isolateName(),
    ...computation,
    ...cache,
    colo,
    version,
  };
}

/** The iterations of the computation that a node times for its report: 10 to 30 ms on an idle processor. */
const ROUNDS = 10_000_000;

/** The latest result of `keepBusy`. Storing it stops the compiler from optimizing that function's loop away. */
let computed = 1;

export function keepBusy(rounds: number): void {
  let hash = computed | 1;
  for (let round = 0; round < rounds; round++) hash = Math.imul(hash ^ (hash >>> 15), 0x45d9f3b);
  computed = hash;
}

async function compute(
  after: After,
  rounds: number,
): Promise<{ readonly clock: NodeInfo["clock"]; readonly computationMillis: Millis }> {
  const before = Date.now();
  keepBusy(rounds);
  const ended = Date.now();
  // On Cloudflare the clock stands still during a computation. A timer lets it catch up.
  await new Promise<void>((resolve) => after(millis(0), resolve));
  const clock = ended > before ? "advances" : "stands";
  return { clock, computationMillis: millis((clock === "advances" ? ended : Date.now()) - before) };
}

const CACHE_TIMEOUT_MILLIS = millis(2_000);

type CacheInfo = Pick<NodeInfo, "cacheApi" | "cacheOverwrite">;

/** Tests the Cache API, with a timeout. Its calls cannot be aborted, and one that hangs must not delay the report. */
function probeCache(host: string | undefined, after: After): Promise<CacheInfo> {
  return new Promise((resolve) => {
    const stopTimer = after(CACHE_TIMEOUT_MILLIS, () => resolve({ cacheApi: "fails" }));
    void tryCache(host).then(resolve).finally(stopTimer);
  });
}

/**
 * Tests the Cache API with a random key on a host of the zone, as the platform advises. It avoids the default cache,
 * which `fetch` shares.
 */
async function tryCache(host = "localhost"): Promise<CacheInfo> {
  const key = `https://${host}/${crypto.randomUUID()}`;
  try {
    return await observeCache(await caches.open("meridian-diagnosis"), key);
  } catch {
    // An exception is a result too: the Cache API does not work here.
    return { cacheApi: "fails" };
  }
}

/**
 * Tests whether `cache` returns a response right after storing it, and again right after overwriting it. Reading before
 * the overwrite exposes a cache that keeps serving the old response.
 */
export async function observeCache(cache: Pick<Cache, "put" | "match" | "delete">, key: string): Promise<CacheInfo> {
  const isReadBack = async (text: string): Promise<boolean> => {
    await cache.put(key, new Response(text, { headers: { "cache-control": "max-age=60" } }));
    return (await (await cache.match(key))?.text()) === text;
  };
  const info: CacheInfo = (await isReadBack("first"))
    ? { cacheApi: "works", cacheOverwrite: (await isReadBack("second")) ? "at-once" : "late" }
    : { cacheApi: "fails" };
  await cache.delete(key);
  return info;
}

const TRACE = "https://www.cloudflare.com/cdn-cgi/trace";
const TRACE_TIMEOUT_MILLIS = 2_000;

/** The data centre from which a request of this isolate leaves: the platform responds with its code. */
async function findColo(after: After): Promise<string | undefined> {
  try {
    return await within(after, TRACE_TIMEOUT_MILLIS, async (signal) => {
      const response = await fetch(TRACE, { cache: "no-store", signal, headers: { "user-agent": USER_AGENT } });
      return /^colo=([A-Z]{3})$/m.exec(await response.text())?.[1];
    });
  } catch {
    // Without a network, as in `wrangler dev`, the place is unknown.
    return undefined;
  }
}
