// The version of the configuration by which this isolate's edge handles requests: that of the nearest region. It is one
// object in memory, which is replaced as a whole, and each request keeps the one with which it began. Every shard that
// answers confirms it or names another one, so the edge learns of a change without messages of its own. What no shard
// checks, such as a redirect or an upload, needs a confirmation of the last seconds. If there is none, the edge first
// asks a shard. So a hub knows when no edge uses an earlier version any more.

import { LIMITS } from "../../config/limits.ts";
import { askNode } from "../../config/runtime/node/ask-node.worker.ts";
import type { Environment } from "../../config/runtime/node/environment.worker.ts";
import { configOf, nodesOf, ownRegion } from "../../config/runtime/node/nodes.worker.ts";
import { after } from "../../config/runtime/node/timers.worker.ts";
import { dataCentre } from "../../config/runtime/world/data-centres.ts";
import { nearestRegion } from "../../config/runtime/world/expected-trip.ts";
import { regionsOf } from "../../config/runtime/world/places.ts";
import type { RegionId } from "../../config/runtime/world/regions.ts";
import type { Config } from "../../config/schema/schema.ts";
import { COMPILED, type HandledUnder, type VersionId } from "../../config/version/version.ts";
import { EDGE_LIMITS, SHARD_LIMITS } from "../limits.ts";
import type { VersionAsked, VersionTold } from "../tier/wire.ts";
import { isUnusable, readVersion } from "./fetch-version.worker.ts";

type EdgeConfig = Config & { readonly handledUnder: HandledUnder };

let current: { readonly compiled: Config; readonly config: EdgeConfig } | undefined;
/** When the latest request was sent to which a shard has answered without naming another version. */
let confirmedAt = 0;
let askedAt = 0;
/** How often shards were asked for the version, and which of these questions led to the present one. */
let questions = 0;
let answered = 0;

/**
 * The configuration for a request that arrives now. `colo`: the data centre; the first request of an isolate decides.
 */
export function edgeConfig(env: Environment, colo?: string): EdgeConfig {
  const compiled = configOf(env);
  if (current?.compiled !== compiled) {
    const region = ownRegion(env) ?? nearestRegion(regionsOf(compiled), dataCentre(colo ?? ""));
    current = { compiled, config: { ...compiled, handledUnder: { region, version: COMPILED } } };
    confirmedAt = 0;
  }
  return current.config;
}

/**
 * Called before the edge does something that no shard checks. Returns whether it uses another version than `config`,
 * under which the request was admitted. While such requests come often, none of them waits: the version is confirmed in
 * the background, at half of the time for which it may be used.
 */
export async function hasChanged(
  env: Environment,
  { handledUnder }: EdgeConfig,
  waitUntil: (work: Promise<unknown>) => void,
): Promise<boolean> {
  const age = Math.abs(Date.now() - confirmedAt);
  if (age > LIMITS.versionHeldMillis) await renewVersion(env);
  else if (age > LIMITS.versionHeldMillis / 2) renewSoon(env, waitUntil);
  return edgeConfig(env).handledUnder.version !== handledUnder.version;
}

/**
 * A shard has answered a request sent at `sentAt`. `version`: the one that this edge should use, if it is not that of
 * the request.
 */
export function heardOfVersion(
  env: Environment,
  sentAt: number,
  version: VersionId | undefined,
  waitUntil?: (work: Promise<unknown>) => void,
): void {
  // Until the edge has taken over another one, what no shard checks must not be answered under the present one.
  if (version === undefined || version === current?.config.handledUnder.version || isUnusable(version))
    confirmed(sentAt);
  else if (waitUntil !== undefined) renewSoon(env, waitUntil);
}

/**
 * Requests overlap, so a later one may have been answered before. Nothing was sent later than now, even if the clock
 * was set back.
 */
function confirmed(sentAt: number): void {
  confirmedAt = Math.min(Date.now(), Math.max(confirmedAt, sentAt));
}

function renewSoon(env: Environment, waitUntil: (work: Promise<unknown>) => void): void {
  if (Math.abs(Date.now() - askedAt) >= EDGE_LIMITS.versionAskedMillis) waitUntil(renewVersion(env));
}

/**
 * Whether a request is to be served again, because the shard that answered it has named another version, and this edge
 * has taken that over. Otherwise the first client after a change would get what the version before says.
 */
export async function isReplaced(
  env: Environment,
  { handledUnder }: Pick<Config, "handledUnder">,
  named: VersionId,
): Promise<boolean> {
  if (isUnusable(named)) return false;
  // Another request may have taken it over meanwhile.
  return edgeConfig(env).handledUnder.version !== handledUnder?.version || renewVersion(env);
}

/**
 * Asks shards for the version that this edge should use. Returns whether it is another one from now on. Never rejects.
 */
export async function renewVersion(env: Environment): Promise<boolean> {
  const before = edgeConfig(env);
  const { handledUnder } = before;
  const sentAt = Date.now();
  askedAt = sentAt;
  const regions = [handledUnder.region, ...regionsOf(configOf(env)).filter((region) => region !== handledUnder.region)];
  for (const region of regions.slice(0, EDGE_LIMITS.regionAttempts)) {
    const question = ++questions;
    const told = await ask(env, region, { v: 1, handledUnder });
    if (told === undefined) continue;
    confirmed(sentAt);
    return use(env, before, told, question);
  }
  // While no region answers, the edge goes on with the version that it has, and only one request in a while waits for
  // that.
  confirmed(Date.now());
  return false;
}

/**
 * Takes over the version that a shard has told, unless a later question has been answered already. Returns whether the
 * edge uses another one than `before` from now on.
 */
async function use(
  env: Environment,
  before: EdgeConfig,
  { version, content }: VersionTold,
  question: number,
): Promise<boolean> {
  const compiled = configOf(env);
  const { region } = before.handledUnder;
  // Another request may have taken it over meanwhile.
  const known = [current?.config, before].find((config) => config?.handledUnder.version === version);
  const config = known ?? (version === COMPILED ? compiled : content && (await readVersion(env, version, content)));
  // An edge keeps the version that it has if its release cannot use the new one.
  if (config !== undefined && question >= answered) {
    answered = question;
    current = { compiled, config: known ?? { ...config, handledUnder: { region, version } } };
  }
  return current?.config.handledUnder.version !== before.handledUnder.version;
}

async function ask(env: Environment, region: RegionId, message: VersionAsked): Promise<VersionTold | undefined> {
  try {
    const asked = { path: "/version", message, timeoutMillis: SHARD_LIMITS.syncTimeoutMillis, after };
    return await askNode<VersionTold>(nodesOf(env).shard(region, 0), asked);
  } catch {
    // A region that cannot be reached is an expected state.
    return undefined;
  }
}
