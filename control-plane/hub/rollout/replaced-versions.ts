// Keeps a version that a deployment has replaced from returning with the files under which it was applied. A hub notes
// such versions when it starts with other compiled settings, and logs their end when it starts with theirs again.
// Only the hub's own change is evidence: a version under other settings may be of a deployment that has yet to arrive.
// **Decided: the end is logged on the way back.** Otherwise the first new hub of a gradual deployment would take an
// applied access rule from all old ones. Releases up to 0.17.0 note nothing, so their versions end at once.

import { epochMillis } from "../../../config/runtime/units.ts";
import { COMPILED, type VersionId } from "../../../config/runtime/version.ts";
import { activationForAll, activationsOf, type MembershipState } from "../../membership/membership-state.ts";
import type { ActivationEvent } from "../../purge/event.ts";
import type { Ledger } from "../log/ledger.ts";
import type { EventLog } from "../log/log.ts";
import { usedVersion } from "./own-version.ts";

/** The reason of such an end in the history. */
export const REPLACED_REASON = "a deployment replaced the applied version";

/** The name of the compiled settings at a hub's last start, and the replaced versions that could still return. */
interface Deployed {
  readonly compiled: string;
  readonly replaced: readonly VersionId[];
}

/** Call this when a hub starts, before it receives events. Returns the events that it has logged. */
export function endReplacedVersions(
  ledger: Ledger,
  log: Pick<EventLog, "remembered" | "remember">,
  compiled: string,
): readonly ActivationEvent[] {
  const stored = log.remembered("deployed");
  const last = stored === undefined ? undefined : (JSON.parse(stored) as Deployed);
  // mutant: every-start-is-a-deployment
  const isDeployment = last?.compiled !== compiled;
  const replaced: VersionId[] = [];
  const ends: ActivationEvent[] = [];
  for (const decision of activeDecisions(ledger.membership)) {
    const { version, compiled: appliedUnder } = decision;
    // mutant: replaced-versions-return
    const isNoted = last?.replaced.includes(version) === true;
    if (appliedUnder === compiled) {
      if (isNoted) ends.push(end(ledger, decision));
      continue;
    }
    const isOfEarlierRelease =
      last === undefined || (!isNoted && appliedUnder !== last.compiled && usedVersion(log).version === version);
    if (isOfEarlierRelease) ends.push(end(ledger, decision));
    else if (isNoted || isDeployment) replaced.push(version);
  }
  const next = JSON.stringify({ compiled, replaced } satisfies Deployed);
  if (next !== stored) log.remember("deployed", next);
  return ends;
}

/** The decisions for an applied version that no later one overrides: one for all regions, and a canary in each. */
function activeDecisions(membership: MembershipState): readonly ActivationEvent[] {
  const canaries = [...activationsOf(membership).values()].filter(
    ({ trialSeconds: canarySeconds }) => canarySeconds !== undefined,
  );
  const forAll = activationForAll(membership);
  return forAll === undefined || forAll.version === COMPILED ? canaries : [forAll, ...canaries];
}

/** Dated right after the decision, its end loses against later ones, which this hub may not have received yet. */
function end(
  ledger: Ledger,
  { at, region, compiled, by, trialSeconds: canarySeconds }: ActivationEvent,
): ActivationEvent {
  const how = { by, reason: REPLACED_REASON, ...(canarySeconds !== undefined && { endsTrial: true as const }) };
  const endedAt = epochMillis(at + 1);
  return ledger.append<ActivationEvent>({ kind: "activation", region, version: COMPILED, compiled, ...how }, endedAt);
}
