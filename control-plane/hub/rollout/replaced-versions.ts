// Keeps a version applied at run time from coming back. A deployment with other compiled settings replaces such a
// version, but deploying the old settings again would revive it. So a hub notes the version when it starts with other
// settings, and logs the version's end when it starts with the old ones again. A hub trusts only its own change of
// settings: a version under other settings may belong to a deployment that has yet to arrive.
// **Decided: the end is logged only when the old settings return.** Otherwise the first new hub of a gradual deployment
// would take an applied access rule from all old ones. Stored logs of releases up to 0.17 have no notes, so their
// versions end at once.

import { epochMillis } from "../../../config/runtime/units.ts";
import { COMPILED, type VersionId } from "../../../config/runtime/version.ts";
import { activationForAll, activationsOf, type MembershipState } from "../../membership/membership-state.ts";
import type { ActivationEvent } from "../../purge/event.ts";
import type { Ledger } from "../log/ledger.ts";
import type { EventLog } from "../log/log.ts";
import { usedVersion } from "./own-version.ts";

/** The reason that the history shows for a version that a deployment ended. */
export const REPLACED_REASON = "a deployment replaced the applied version";

/**
 * What a hub remembers across deployments. `compiled` names the settings of its last start. `replaced` lists run-time
 * versions that redeploying older settings would revive.
 */
interface Deployed {
  readonly compiled: string;
  readonly replaced: readonly VersionId[];
}

/**
 * Keeps a redeployment of old settings from reviving a version that was applied on top of them. Logs and returns the
 * events that end such versions. Call this when a hub starts, before it receives events.
 */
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

/** The current activations of run-time versions: at most one for all regions, and one canary per region. */
function activeDecisions(membership: MembershipState): readonly ActivationEvent[] {
  const canaries = [...activationsOf(membership).values()].filter(({ trialSeconds }) => trialSeconds !== undefined);
  const forAll = activationForAll(membership);
  return forAll === undefined || forAll.version === COMPILED ? canaries : [forAll, ...canaries];
}

/**
 * Ends the given activation by logging a switch back to the compiled configuration. The switch is dated 1 ms after the
 * activation, so that later activations win, even those not received yet.
 */
function end(ledger: Ledger, { at, region, compiled, by, trialSeconds }: ActivationEvent): ActivationEvent {
  const how = { by, reason: REPLACED_REASON, ...(trialSeconds !== undefined && { endsTrial: true as const }) };
  const endedAt = epochMillis(at + 1);
  return ledger.append<ActivationEvent>({ kind: "activation", region, version: COMPILED, compiled, ...how }, endedAt);
}
