// The health of each origin, as the regions that contact it see it.

import type { JSX } from "preact";
import { type OriginVerdict, verdictsOf } from "../../../api/observe/findings.ts";
import { formatCount, formatSeconds } from "../../format.ts";
import { type PageState, trafficIn } from "../../state.ts";
import { panel, table, withDot } from "../table.browser.tsx";

type OriginRow = OriginVerdict & { readonly regions: readonly string[] };

const STATES = {
  up: { tone: "good", text: "healthy" },
  errors: { tone: "warn", text: "failing" },
  down: { tone: "bad", text: "down" },
} as const;

/** How a verdict is shown. An old failure is a warning with its age, since the origin may have recovered. */
const stateOf = ({ health, failedSecondsAgo }: OriginVerdict): { tone: string; text: string } =>
  failedSecondsAgo === undefined
    ? STATES[health]
    : { tone: "warn", text: `failed ${formatSeconds(failedSecondsAgo)} ago` };

const keyOf = (verdict: OriginVerdict): string => `${verdict.origin} ${stateOf(verdict).text}`;

/** The table of origins. An origin has several rows if regions disagree about its health. */
export function originsPanel(state: PageState): JSX.Element {
  const verdicts = (state.sample?.regions ?? []).flatMap((report) =>
    verdictsOf(report).map((verdict) => ({ ...verdict, region: report.region })),
  );
  const rows = [...Map.groupBy(verdicts, keyOf).values()].flatMap((same) =>
    same.slice(0, 1).map((first) => ({ ...first, regions: same.map(({ region }) => region) })),
  );
  const { originRequests, originErrors, originUnsent } = trafficIn(state)?.total ?? {};
  const list = table<OriginRow>({
    label: "Origin health",
    rows: state.sample && rows.sort((a, b) => a.origin.localeCompare(b.origin)),
    keyOf,
    classOf: (row) => stateOf(row).tone,
    empty: "No origin was contacted in the last minutes.",
    columns: [
      { name: "Origin", kind: "name", cell: ({ origin }) => origin },
      { name: "State", cell: (row) => withDot(stateOf(row).text) },
      { name: "Seen from", kind: "wide", cell: ({ regions }) => regions.join(", ") },
    ],
  });
  const note = `${formatCount(originErrors)} of the period's ${formatCount(originRequests)} requests got a 5xx or no response.`;
  const unsent = originUnsent ? ` Meridian refused ${formatCount(originUnsent)} more without sending them.` : "";
  return panel("origins", "Origins", list, note + unsent);
}
