// A region as the API shows it: its configuration, and its hub's own report if it responds. It never guesses: a region
// whose hub is silent is unreachable, regardless of what other hubs heard last.

import type { z } from "zod";
import { REGIONS, type RegionId } from "../../../config/runtime/geo/regions.ts";
import { instant } from "../../../config/runtime/units.ts";
import { weightsOf } from "../../../config/schema/places.ts";
import type { Config } from "../../../config/schema/schema.ts";
import type { HubState } from "../../hub/commands.ts";
import type { RingState } from "../../hub/region-ring.ts";
import type { regionSchema } from "../schemas.ts";

export type RegionView = z.output<typeof regionSchema>;

export type HubReport = { readonly state: HubState } | { readonly reason: string };

/** The region `id` of the configuration. `drained` lists all drained regions. */
export function regionView(config: Config, id: RegionId, report: HubReport, drained: readonly RegionId[]): RegionView {
  const info = REGIONS[id];
  const configured = config.regions[id];
  const ring = "state" in report ? report.state.ring : undefined;
  const view: RegionView = {
    id,
    name: info.name,
    city: info.city,
    country: info.country,
    place: { ...(configured?.place ?? info.place) },
    shards: (ring?.weights ?? weightsOf(configured?.shards ?? 1)).length,
    ring: ring && ringView(ring),
    status: "unreachable",
    drained: drained.includes(id),
  };
  if (configured?.jurisdiction !== undefined) view.jurisdiction = configured.jurisdiction;
  if ("reason" in report) return { ...view, reason: report.reason };
  const { state } = report;
  view.status = state.joined ? "up" : "joining";
  view.hub = {
    id: state.hub,
    startedAt: instant(state.startedAt),
    logLength: state.logLength,
    forgotten: state.forgotten && { ...state.forgotten, at: instant(state.forgotten.at) },
    emptied: state.emptied && { ...state.emptied, at: instant(state.emptied.at) },
    vector: { ...state.vector },
    members: state.members.map((member) => ({
      ...member,
      heardAt: instant(member.heardAt),
      unansweredSince: instant(member.unansweredSince),
    })),
    subscribers: [...state.subscribers],
  };
  return view;
}

const ringView = ({ weights, next, before, since }: RingState): RegionView["ring"] => ({
  weights: [...weights],
  next: next && [...next],
  before: before && [...before],
  since: instant(since),
});
