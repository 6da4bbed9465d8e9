// The parts of messages between tiers, for tests that call a tier without the one below it.

import { millis } from "../../../config/runtime/units.ts";
import { HeadersList } from "../../../edge/http/headers-list.ts";
import type { CallResult, UpstreamResponse } from "../../../edge/tier/tier.ts";
import type { Answered, RequestContext, ResponseMeta } from "../../../edge/tier/wire.ts";

/** The context of an edge's request to a shard, by default for `http://site.test/a` on the route `pages`. */
export const contextWith = (more: Partial<RequestContext> = {}): RequestContext => ({
  v: 1,
  tier: "shard",
  url: "http://site.test/a",
  route: "pages",
  passes: false,
  ring: "",
  vector: {},
  client: { scheme: "http", host: "site.test" },
  requestId: "r",
  budgetMillis: millis(1_000),
  visited: [],
  ...more,
});

export const metaOf = (answered: Answered, more: Partial<ResponseMeta> = {}): ResponseMeta => ({
  v: 1,
  answered,
  cacheStatus: [],
  timings: {},
  ...more,
});

/** A shard's hit without headers or a body. */
export function shardHit(
  times: Pick<UpstreamResponse, "requestAt" | "responseAt">,
  more: Partial<ResponseMeta> = {},
): CallResult<UpstreamResponse> {
  const meta = metaOf({ outcome: "hit", by: "shard" }, more);
  const response = { kind: "response", status: 200, headers: new HeadersList(), body: { kind: "none" } } as const;
  return { kind: "response", response: { ...response, ...times, meta, timings: {} } };
}
