// The isolate's sample of requests for `meridian top`.

import type { Tally } from "../../config/metrics/tally.ts";
import type { EpochMillis } from "../../config/units.ts";
import { EDGE_LIMITS } from "../limits.ts";
import type { Admitted, RefusedRequest } from "../request/admit.ts";
import type { CountedResponse } from "./count.ts";
import { noteTop } from "./note-top.ts";
import { Sampler } from "./sampler.ts";

const sampler = new Sampler(EDGE_LIMITS.topRequests, Math.random);

/** Counts a request under its URL, tags and route, if it is in the sample and a cache or an origin has answered it. */
export function countTop(
  tally: Tally,
  admitted: Admitted | RefusedRequest,
  counted: Omit<CountedResponse, "took">,
  now: EpochMillis,
): void {
  if (admitted.kind === "refused" || counted.given === undefined) return;
  const requests = sampler.weigh(now);
  if (requests > 0) noteTop(tally.tops, admitted, counted, requests);
}
