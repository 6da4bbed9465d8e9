// The response of `GET /v1/config`, put together from the hubs' responses. The hub of the region that tries a version
// knows the canary's counts; everything else is the same at all of them.

import type { RegionId } from "../../../config/runtime/geo/regions.ts";
import { instant } from "../../../config/runtime/units.ts";
import { type VersionId, versionIn } from "../../../config/runtime/version.ts";
import type { RequestCounts } from "../../hub/rollout/canary.ts";
import type { RolloutState } from "../../hub/rollout/messages.ts";
import type { ConfigState } from "./schemas.ts";

export type HubsRollout =
  { readonly region: RegionId; readonly state: RolloutState } | { readonly region: RegionId; readonly reason: string };

/** Merges the hubs' reports, preferring that of the region `first`. Undefined if no hub has responded. */
export function configState(reports: readonly HubsRollout[], first: RegionId): ConfigState | undefined {
  const states = reports.flatMap((report) => ("state" in report ? [report.state] : []));
  const state = states.find(({ region }) => region === first) ?? states[0];
  if (state === undefined) return undefined;
  const canary = states.find((other) => other.trial?.region === other.region)?.trial ?? state.trial;
  return {
    version: state.settled,
    regions: reports.map((report) => regionOf(report, versionIn(state.active, report.region))),
    trial: canary && {
      region: canary.region,
      version: canary.version,
      since: instant(canary.since),
      seconds: canary.seconds,
      counted: canary.counts && { region: sharesOf(canary.counts.region), others: sharesOf(canary.counts.others) },
    },
    versions: state.versions.map((version) => ({ ...version, at: instant(version.at) })),
    changes: state.activations.map((activation) => ({ ...activation, at: instant(activation.at) })),
  };
}

/** A region's rollout state. `decided` is the version that it should use, which its hub may not know yet. */
function regionOf(report: HubsRollout, decided: VersionId): ConfigState["regions"][number] {
  const { region } = report;
  if ("reason" in report) return { region, state: "unreachable", reason: report.reason };
  const { version, inForceAt, isInForce, problem } = report.state.own;
  if (problem !== undefined) return { region, version, state: "kept", reason: problem };
  if (version !== decided) return { region, version, state: "changing" };
  return { region, version, state: isInForce ? "in-force" : "changing", inForceAt: instant(inForceAt) };
}

const sharesOf = ({ requests, errors }: RequestCounts) => ({
  requests,
  errorRatio: requests === 0 ? null : errors / requests,
});
