// Foresees which reads the control API would refuse, from what `GET /v1/regions` says about the caller's token. The
// dashboard and `status` do not send those reads. The audit log would record each as a refused attempt, although its
// user has only opened a screen. The API itself still decides every request that it gets.

import type { AccessScope } from "../../config/schema/control-access.ts";
import { type ApiProblem, problem } from "../api/problems.ts";
import type { ResponseOf } from "../api/route.ts";
import type { ROUTES } from "../api/routes.ts";

/** What a token may do. */
export type Caller = NonNullable<ResponseOf<typeof ROUTES.regions>["caller"]>;

interface Need {
  readonly scope: AccessScope;
  /** Which limited tokens may read: all, only those that have hosts among their limits, or none. */
  readonly limited: "all" | "with-hosts" | "none";
}

/** The reads that a token with the scope `read` may be refused, by their name in `ROUTES`. */
export const GUARDED_READS = {
  stats: { scope: "read", limited: "none" },
  config: { scope: "read", limited: "none" },
  tail: { scope: "read", limited: "with-hosts" },
  pastRequests: { scope: "audit", limited: "with-hosts" },
  audit: { scope: "audit", limited: "all" },
  tokens: { scope: "tokens", limited: "all" },
} as const satisfies Partial<Record<keyof typeof ROUTES, Need>>;

export type GuardedRead = keyof typeof GUARDED_READS;

export const isGuardedRead = (name: string): name is GuardedRead => Object.hasOwn(GUARDED_READS, name);

/** The problem with which the API would refuse this read. Undefined if the read is allowed, or the caller is unknown. */
export function foreseenRefusal(read: GuardedRead, caller: Caller | undefined): ApiProblem | undefined {
  if (caller === undefined) return undefined;
  const { scope, limited } = GUARDED_READS[read];
  if (!caller.scopes.includes(scope) && !caller.scopes.includes("admin"))
    return problem("scope-missing", `this token lacks the scope ${scope}`);
  if (!caller.limited || limited === "all") return undefined;
  if (limited === "none") return problem("host-not-allowed", "this is for all hosts, and the token is limited");
  if (caller.hosts?.length) return undefined;
  return problem("host-not-allowed", "requests are listed by host, and this token is limited to prefixes or tags");
}
