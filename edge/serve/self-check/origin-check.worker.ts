// Requests a response again that a store has just answered, and counts whether the origin now sends another version
// (origin-check.ts). The client does not wait for that. The region then stores the present version.

import { addTop } from "../../../config/runtime/metrics/tops.ts";
import type { Environment } from "../../../config/runtime/node/environment.worker.ts";
import { now } from "../../../config/runtime/node/timers.worker.ts";
import type { RegionId } from "../../../config/runtime/world/regions.ts";
import { discard } from "../../body/source.ts";
import { EDGE_LIMITS } from "../../limits.ts";
import { keyedUrl } from "../../observe/record.ts";
import { edgeTally } from "../../observe/tally.worker.ts";
import { askRegions } from "../../regions/regions.worker.ts";
import type { AdmittedRequest } from "../../request/admit.ts";
import { newRequestId } from "../../request/request-id.worker.ts";
import type { UpstreamAnswer } from "../../tier/tier.ts";
import { type ComparedResponse, compareVersions, confirming, isComparable, OriginSample } from "./origin-check.ts";

const sample = new OriginSample(Math.random);

/** Compares a region's response with its origin's present one, if it is in the sample. */
export function checkOrigin(
  serving: AdmittedRequest,
  { answer, region }: { readonly answer: UpstreamAnswer; readonly region: RegionId },
  env: Environment,
  waitUntil: (work: Promise<unknown>) => void,
): void {
  if (answer.facts?.answered.outcome !== "hit" || !sample.isDue(answer.responseAt)) return;
  const { status, fields } = answer;
  const stored = { status, fields, answered: answer.facts.answered };
  if (!isComparable(serving, stored)) return;
  waitUntil(compare(serving, stored, { region, responses: sample.take(answer.responseAt) }, env, waitUntil));
}

async function compare(
  serving: AdmittedRequest,
  stored: ComparedResponse,
  { region, responses }: { readonly region: RegionId; readonly responses: number },
  env: Environment,
  waitUntil: (work: Promise<unknown>) => void,
): Promise<void> {
  // With the client's id, `meridian explain` would report this request instead of the client's.
  const own = { ...confirming(serving), requestId: newRequestId(), arrivedAt: now() };
  const present = await askRegions(env, own, { only: region, waitUntil });
  const tally = edgeTally(region);
  if (present.kind === "refused") return tally.count("meridian_origin_checks_total", { compared: "failed" });
  const { status, fields, facts, body } = present.answer;
  discard(body);
  const compared = facts ? compareVersions(stored, { status, fields, answered: facts.answered }) : "failed";
  tally.count("meridian_origin_checks_total", { compared });
  if (compared !== "different") return;
  const counts = { requests: responses, causes: { "changed-at-origin": responses }, before: 0 };
  addTop(tally.tops, "outdated", keyedUrl(serving.admitted), counts, EDGE_LIMITS.topNames);
}
