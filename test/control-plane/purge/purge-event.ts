// A purge as a hub logs it, for tests of purge sets and of hubs' logs.

import { epochMillis } from "../../../config/runtime/units.ts";
import type { PurgeEvent, Scope } from "../../../control-plane/purge/event.ts";

/** A hard purge that a ledger has yet to append: it has no dot and no time. */
export const newPurge = (scopes: readonly Scope[], by = "test") =>
  ({ kind: "purge", severity: "hard", scopes, by, requestDigest: "" }) as const;

/** A hard purge that was logged at the time 0, unless `more` says otherwise. */
export const purgeEvent = (
  hub: string,
  counter: number,
  scopes: readonly Scope[],
  more: Partial<PurgeEvent> = {},
): PurgeEvent => ({ v: 1, dot: { hub, counter }, at: epochMillis(0), ...newPurge(scopes), ...more });
