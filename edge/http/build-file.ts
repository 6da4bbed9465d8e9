// A *build file* is an immutable script or style sheet. The next build deletes it at the origin, while open tabs still
// need it (shard/fetch/dropped-file.ts). So a prefetch revalidates such a file once a day, and has it written to disk
// before it counts as warm. Visitors' hits renew nothing: a file that was deleted for a leaked key must end on time.

import { between, type EpochMillis, toMillis } from "../../config/runtime/units.ts";
import { isImmutable } from "./immutable.ts";
import { knownRetention, type Policy, retainedUntil, type StoredResponse } from "./stored-response.ts";

type Head = Pick<StoredResponse, "status" | "headers">;

const DAY_MILLIS = 86_400_000;
/** With a retention of under a week, a file is renewed after this share of it. */
const RENEWED_SHARE = 1 / 7;

export const isScriptOrStyle = ({ headers }: Pick<Head, "headers">): boolean =>
  /^\w+\/(?:(?:x-)?javascript|css)\b/i.test(headers.get("content-type") ?? "");

export const isBuildFile = (response: Head): boolean => isScriptOrStyle(response) && isImmutable(response);

/** Whether a prefetch revalidates a build file, so that its retention begins again. Each renewal writes a billed row. */
export function isDueForRenewal({ freshness }: StoredResponse, policy: Policy, now: EpochMillis): boolean {
  const retention = toMillis(policy.maxRetentionSeconds);
  const left = between(now, retainedUntil(freshness.bornAt, knownRetention(freshness), policy));
  return retention - left > Math.min(DAY_MILLIS, RENEWED_SHARE * retention);
}

/** Whether a stored response is a build file that a prefetch must have confirmed by the origin. */
export const needsRenewal = (response: StoredResponse, policy: Policy, now: EpochMillis): boolean =>
  isBuildFile(response) && isDueForRenewal(response, policy, now);
