// `Meridian-Wait`: the state that a call in another CDN's format waits for. Those CDNs respond once a purge is
// accepted, and without the header so do we. Their clients have no parameter for more, but all can send a header.

import { problem, type Result, refusedFor } from "../problems.ts";

const STATES = ["accepted", "applied", "complete"] as const;

/** The state to wait for. */
export type Wait = (typeof STATES)[number];

/** Reads the header; absent is `accepted`. Problem: malformed-field. */
export function readWait(header: string | undefined): Result<Wait> {
  const wait = STATES.find((state) => state === (header ?? "accepted").trim().toLowerCase());
  if (wait !== undefined) return { kind: "value", value: wait };
  return refusedFor(problem("malformed-field", `Meridian-Wait must be one of ${STATES.join(", ")}`));
}
