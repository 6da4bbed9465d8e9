// Computes where misses currently go: along the configured paths, avoiding failed regions and links. A drained region
// has no visitors, but still acts as a shield. If a shield is lost or behind a cut link, the next shield takes over. If
// none is left, the region contacts the origin itself. A shield that the control API cannot reach may still respond to
// other regions, so its flow is `unknown`.

import type { MissPath } from "../api/observe/miss-paths-schema.ts";
import type { CutLink, PageHealth } from "./model.ts";

/**
 * The way that misses take from the regions `from`, through the region `via`, to the origin. `from` may include `via`.
 */
export type MissFlow = { readonly from: readonly string[]; readonly via: string } & (
  | { readonly kind: "shielded" | "direct"; readonly servers: readonly string[] }
  | { readonly kind: "unknown" }
);

/** What the page knows of regions and links. */
export interface NetworkHealth {
  readonly healths: ReadonlyMap<string, PageHealth>;
  readonly cutLinks: readonly CutLink[];
}

/**
 * Works out how misses currently reach an origin: groups the live regions by the shield they use. A region without a
 * reachable shield goes `direct`.
 */
export function flowsOf({ regions }: MissPath, { healths, cutLinks }: NetworkHealth): readonly MissFlow[] {
  const viaOf = ({ region, shields }: MissPath["regions"][number]): string => {
    const isCut = (shield: string): boolean => cutLinks.some(({ from, to }) => from === region && to === shield);
    return shields.find((shield) => healths.get(shield) !== "lost" && !isCut(shield)) ?? region;
  };
  // A route ignores drains that leave it no region.
  const ignoresDrains = regions.every(({ region }) => healths.get(region) === "drained");
  const serving = regions.filter(({ region }) => ignoresDrains || healths.get(region) === "live");
  return [...Map.groupBy(serving, viaOf)].map(([via, members]) => {
    const from = members.map(({ region }) => region);
    if (healths.get(via) === "unreachable") return { kind: "unknown", from, via };
    const { servers = [], shields = [] } = regions.find(({ region }) => region === via) ?? {};
    const isShield = shields.length === 0 || from.some((region) => region !== via);
    return { kind: isShield ? "shielded" : "direct", from, via, servers };
  });
}

/** A label for the way misses take to an origin: the origin's name, plus any regions required by residency. */
export const pathName = ({ origin, isRestricted, regions }: MissPath): string =>
  isRestricted ? `${origin} (only in ${regions.map(({ region }) => region).join(", ")})` : origin;

/** Describes how misses travel: `weur → shield enam → origin shop`. `originName` formats an origin's name. */
export function flowText(flow: MissFlow, originName: (name: string) => string): string {
  const others = flow.from.filter((region) => region !== flow.via).join(", ");
  if (flow.kind === "unknown") return `The path from ${others} is unknown: the shield ${flow.via} is unreachable.`;
  const origins = `origin ${flow.servers.map(originName).join(" or ")}`;
  if (flow.kind === "direct") return `${flow.via} reaches no shield → ${origins}`;
  return `${others && `${others} → `}shield ${flow.via} → ${origins}`;
}
