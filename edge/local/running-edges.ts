// Which emulated data centres have an edge in this process. Their number and their memory are limited, and the edge
// that was idle longest ends first. That is what the platform does to isolates: the edge's copies and leases are lost,
// requests in progress finish, and the data centre's store remains.

import { setLatest } from "../../config/runtime/set-latest.ts";
import { EDGE_LIMITS } from "../limits.ts";

/** The maximum number of emulated edges in one process of the local run: as many as `meridian latency` has places. */
export const EMULATED_DATA_CENTRES = 64;

export class RunningEdges<Edge> {
  /** The edges by their data centre's code, least recently used first. */
  readonly #edges = new Map<string, Edge>();
  readonly #bytesOf: (edge: Edge) => number;

  /** `bytesOf`: the memory that an edge holds at present. */
  constructor(bytesOf: (edge: Edge) => number) {
    this.#bytesOf = bytesOf;
  }

  /**
   * Returns the data centre's edge, and starts it if necessary. Stops the longest-idle other edges while their copies
   * together exceed `copiesBytes`.
   */
  use(code: string, start: () => Edge): Edge {
    const edge = this.#edges.get(code) ?? start();
    setLatest(this.#edges, code, edge, EMULATED_DATA_CENTRES);
    let others = -this.#bytesOf(edge);
    for (const each of this.#edges.values()) others += this.#bytesOf(each);
    for (const [idlest, each] of this.#edges) {
      if (others <= EDGE_LIMITS.copiesBytes) break;
      others -= this.#bytesOf(each);
      this.#edges.delete(idlest);
    }
    return edge;
  }
}
