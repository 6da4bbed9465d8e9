// The one port between nodes: an object that answers requests. In production a node is a Durable Object stub; locally
// another region's node is an HTTP service binding to that region's process. Callers do not depend on which.

import type { RegionId } from "../runtime/world/regions.ts";

/** A shard, hub or meter, in any region. `fetch` rejects if it cannot be reached. */
export interface Node {
  fetch(url: string, init?: RequestInit): Promise<Response>;
}

/** All nodes of the deployment, by region. Getting one costs nothing; only calling it does. */
export interface Nodes {
  shard(region: RegionId, index: number): Node;
  hub(region: RegionId): Node;
  meter(region: RegionId): Node;
}
