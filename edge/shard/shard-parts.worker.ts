// What handles a shard's requests under one version of the configuration: the core, and the way to shields and origins.
// The versions share everything else: what is stored, what is known of purges, the memory of requests, and the limits
// of what an origin gets.

import type { Environment } from "../../config/node/environment.worker.ts";
import { now } from "../../config/node/timers.worker.ts";
import type { Config } from "../../config/schema/schema.ts";
import type { After } from "../../config/timers.ts";
import type { RegionId } from "../../config/world/regions.ts";
import type { Connections } from "../../origin/connections.ts";
import type { WorkerOriginClient } from "../../origin/fetch.worker.ts";
import type { Hold } from "../body/flight-memory.ts";
import { shardTally } from "../observe/tally.worker.ts";
import type { OwnRing } from "../ring/own-ring.ts";
import { predictor } from "./isolate.worker.ts";
import type { EdgeLeases } from "./purges/edge-leases.ts";
import type { Knowledge } from "./purges/purge-knowledge.ts";
import { forgetInRegion, type RegionShards } from "./request/forget-in-region.ts";
import { submitPurge } from "./request/send-change.worker.ts";
import { ShardCore } from "./shard.ts";
import type { ShardStore } from "./store/shard-store.ts";
import type { OtherShards } from "./upstream/moved-keys.ts";
import { UpstreamShell } from "./upstream/upstream.worker.ts";

/** What the versions share. */
export interface CommonParts {
  readonly env: Environment;
  readonly region: RegionId;
  readonly index: number;
  readonly store: ShardStore;
  readonly knowledge: Knowledge;
  readonly edges: EdgeLeases;
  readonly ring: OwnRing;
  readonly after: After;
  readonly hold: Hold;
  readonly holdCoder: Hold;
  readonly origins: Map<string, WorkerOriginClient>;
  readonly connections: Connections;
  readonly ask: OtherShards["ask"];
  readonly notify: RegionShards["notify"];
}

export interface VersionHandler {
  readonly core: ShardCore;
  readonly upstream: UpstreamShell;
}

/** The parts for a version. `mayStore`: whether a response for this URL may be stored under it. */
export function partsFor(common: CommonParts, config: Config, mayStore: (url: string) => boolean): VersionHandler {
  const { env, region, ring, after, ask, notify, store, knowledge, edges, hold } = common;
  const upstream = new UpstreamShell(env, region, { ...common, config, tally: shardTally(region) });
  const core = new ShardCore({
    store,
    knowledge,
    edges,
    hold,
    config,
    mayStore,
    predictor,
    upstream: (request) => upstream.ask(request),
    now,
    after,
    others: { ring, ask },
    invalidate: (change) => forgetInRegion({ ring, knowledge, after, notify }, change),
    purgeEverywhere: (scopes, by) => submitPurge({ env, region, after }, scopes, by),
  });
  return { core, upstream };
}
