// What an edge knows only as long as its isolate lives, each with the manual's sentence that says so. A story that needs
// such memory names its limit in the option `lastingIsolates`, and then keeps its isolates in the second run too.
// A story that fails there without such a sentence has found a fault, in the product or in the manual.

/** A sentence of the manual, without the targets of its links. */
interface Citation {
  readonly page: string;
  readonly sentence: string;
}

const DEPLOYING = "docs/reference/deploying.md";

export const ISOLATE_LIMITS = {
  "lost regions": {
    page: DEPLOYING,
    sentence: "Each isolate's first visitors wait for a lost region, even if it is drained.",
  },
  "private URLs": {
    page: DEPLOYING,
    sentence: "An isolate knows only the private URLs and logins that it has seen.",
  },
  "short leases": {
    page: DEPLOYING,
    sentence: "Isolates share only longer leases, so by default a region must confirm a new isolate's copy.",
  },
  "overloaded shards": {
    page: DEPLOYING,
    sentence: "Only an isolate that has seen a shard's queue grow refuses the excess.",
  },
  crowds: {
    page: DEPLOYING,
    sentence: "Requests wait for each other at the edge only within one isolate.",
  },
  "hot keys and round trips": {
    page: DEPLOYING,
    sentence: "A new isolate knows no hot keys and has measured no round trips.",
  },
} as const satisfies Record<string, Citation>;

export type IsolateLimit = keyof typeof ISOLATE_LIMITS;
