// The interface for all calls between nodes. In production a node is a Durable Object stub; locally another region's
// node is an HTTP service binding to that region's process. Callers do not depend on which. A call that is safe to
// repeat is retried once if its object was restarting, and never if it is overloaded. Cloudflare itself repeats a call
// that did not reach its object, for up to ten seconds. A refusing region can therefore look like a silent one, so
// every caller has its own timeout.

import type { RegionId } from "../runtime/geo/regions.ts";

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
