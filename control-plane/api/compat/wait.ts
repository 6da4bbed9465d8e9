// The header `Meridian-Wait` names the purge state that a call in another CDN's format waits for. The default is
// `accepted`, as at those CDNs. Their clients have no parameter for waiting longer, but all can send a header.

import { problem, type Result, refusedFor } from "../problems.ts";

const STATES = ["accepted", "applied", "complete"] as const;

export type Wait = (typeof STATES)[number];

/** Parses `Meridian-Wait`, which defaults to `accepted`. Problem: malformed-field. */
export function readWait(header: string | undefined): Result<Wait> {
  const wait = STATES.find((state) => state === (header ?? "accepted").trim().toLowerCase());
  if (wait !== undefined) return { kind: "value", value: wait };
  return refusedFor(problem("malformed-field", `Meridian-Wait must be one of ${STATES.join(", ")}`));
}
