// Summarizes large purges for lists and the audit log. A site's bulk import can cause purges of thousands of scopes,
// and lists are requested every few seconds. So the log keeps a summary beside each large purge. A summary is only
// shown: it is never applied or sent to another hub.

import type { PurgeEvent, Scope } from "../purge/event.ts";
import { SCOPE_FIELDS } from "../purge/scope.ts";
import { HUB_LIMITS } from "./limits.ts";

/** How many scopes of each kind a large purge's summary keeps. */
export const SUMMARY_SCOPES = 10;

/** How many scopes of each kind a summary leaves out. */
export type OmittedScopes = Readonly<Record<"urls" | "prefixes" | "tags" | "hosts", number>>;

/** A purge for display. `omittedScopes` is present if some of its scopes were left out. */
export interface PurgeSummary extends PurgeEvent {
  readonly omittedScopes?: OmittedScopes;
}

/** A purge with only its first scopes of each kind, in their order. One with few scopes stays whole. */
export function summaryOf(event: PurgeEvent): PurgeSummary {
  if (event.scopes.length <= HUB_LIMITS.fewScopes) return event;
  const scopes: Scope[] = [];
  const seen = { url: 0, prefix: 0, tag: 0, host: 0, everything: 0 };
  const omittedScopes = { urls: 0, prefixes: 0, tags: 0, hosts: 0 };
  for (const scope of event.scopes) {
    seen[scope.kind] += 1;
    if (scope.kind === "everything" || seen[scope.kind] <= SUMMARY_SCOPES) scopes.push(scope);
    else omittedScopes[SCOPE_FIELDS[scope.kind]] += 1;
  }
  return { ...event, scopes, omittedScopes };
}

/** The number of scopes in the whole purge. */
export const scopeCountOf = ({ scopes, omittedScopes }: PurgeSummary): number =>
  Object.values(omittedScopes ?? {}).reduce((sum, count) => sum + count, scopes.length);
