// Two edges with a data centre's store, for the hits of a default route. An edge would serve a repeated URL from its
// memory, so these never find a copy there. One of them also reads the store under a name that was never written, and
// so calls the shard every time. All else is the deployed code. The calls of the Cache API are counted as proof.

import type { Environment } from "../../config/rpc/environment.worker.ts";
import { EdgeCache } from "../../edge/copies/edge-cache.ts";
import { edgeOf } from "../../edge/serve/isolate.worker.ts";

/** Calls of the Cache API so far. */
export const storeCalls = { reads: 0, writes: 0 };

const { match, put } = Cache.prototype;
Cache.prototype.match = function (...given) {
  storeCalls.reads += 1;
  return match.apply(this, given);
};
Cache.prototype.put = function (...given) {
  storeCalls.writes += 1;
  return put.apply(this, given);
};

const inMemory: EdgeCache["inMemory"] = () => undefined;

function inStore(this: EdgeCache, ...[request, ports]: Parameters<EdgeCache["inStore"]>) {
  return EdgeCache.prototype.inStore.call(this, { ...request, key: `${request.key} absent` }, ports);
}

/** By path, what differs in its edge's copies. */
const LOOKUPS: Readonly<Record<string, Partial<EdgeCache>>> = {
  "/edge/from-store": { inMemory },
  "/edge/from-shard": { inMemory, inStore },
};

const environments = new Map<string, Environment>();

/** The environment of the edge for one of these paths; undefined for any other. */
export function withStore(target: string, env: Environment): Environment | undefined {
  if (!target.startsWith("/edge/from-")) return undefined;
  const [path = ""] = target.split("?");
  const lookups = LOOKUPS[path];
  if (lookups === undefined || environments.has(path)) return environments.get(path);
  const own = { ...env, MERIDIAN_STARTED_AT: "0", MERIDIAN_DATA_CENTRE: path };
  const edge = edgeOf(own);
  const copiesUnder = edge.copiesUnder.bind(edge);
  edge.copiesUnder = (config) => Object.assign(copiesUnder(config), lookups);
  environments.set(path, own);
  return own;
}
