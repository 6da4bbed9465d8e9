// The answer to "is it well, and if not, what?": one sentence, since when, what it means and what to do. The most
// urgent alert decides; the others follow it as a list.

import type { EpochMillis } from "../../config/runtime/units.ts";
import { formatPlural } from "../../config/runtime/wording.ts";
import { healthOf } from "./model.ts";
import { type AlertNow, alertsIn, type PageState } from "./state.ts";

export interface PageVerdict {
  readonly tone: "good" | "warn" | "bad" | "unknown";
  /** Without a full stop. */
  readonly sentence: string;
  readonly detail: string;
  readonly action?: string;
  /** Since when. `seen`: only this page's first sight of it is known. */
  readonly since?: { readonly at: EpochMillis; readonly seen: boolean };
  /** Further alerts, the most urgent first. */
  readonly others: readonly AlertNow[];
}

/** Judges `state`. `silence` says what to do about a control API that does not answer. */
export function verdictOf(state: PageState, silence: string): PageVerdict {
  const { regions, connection } = state;
  const alerts = alertsIn(state);
  if (connection.kind === "lost") {
    const { status, title } = connection.problem;
    return {
      tone: "bad",
      sentence: status === 0 || status >= 500 ? "The control API does not answer" : title,
      detail: regions ? "What you see below is the last known state." : "The state of the regions is unknown.",
      action: `${silence} Retrying.`,
      since: { at: connection.since, seen: false },
      others: alerts,
    };
  }
  if (!regions) return { tone: "unknown", sentence: "Asking the regions", detail: "This takes a moment.", others: [] };
  const serving = servingOf(state);
  const [first, ...others] = alerts;
  if (first === undefined) {
    return {
      tone: "good",
      sentence: serving,
      detail: "Every region answers, no link is cut, all purges are applied and no origin is down.",
      others: [],
    };
  }
  return {
    tone: first.severity,
    sentence: first.title,
    detail: `${first.detail} ${serving}.`,
    action: first.action,
    since: { at: first.since, seen: first.seen },
    others,
  };
}

/** `All 5 regions serve clients`, or how many do and which are drained. */
function servingOf({ regions = [], lostRegions }: PageState): string {
  const healths = regions.map((region) => ({ id: region.id, health: healthOf(region, lostRegions) }));
  const live = healths.filter(({ health }) => health === "live").length;
  if (regions.length === 1 && live === 1) return "The only region serves clients";
  if (live === regions.length) return `All ${live} regions serve clients`;
  const drained = healths.filter(({ health }) => health === "drained").map(({ id }) => id);
  const note = drained.length === 0 ? "" : ` (drained: ${drained.join(", ")})`;
  return `${live} of ${formatPlural(regions.length, "region")} serve clients${note}`;
}
