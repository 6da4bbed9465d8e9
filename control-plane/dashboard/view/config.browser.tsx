// Which version of the configuration each region uses, and which it used before. `meridian config` applies and rolls
// back versions.

import type { JSX } from "preact";
import { formatAgo } from "../format.ts";
import { type ConfigVersions, instantOf } from "../model.ts";
import { nowOf, type PageState } from "../state.ts";
import { answered, panel, table } from "./table.browser.tsx";

type RegionVersion = ConfigVersions["regions"][number];
type VersionChange = ConfigVersions["changes"][number];

/** The view. */
export function configView(state: PageState): readonly JSX.Element[] {
  const { config } = state.answers;
  return [
    panel(
      "versions",
      "Configuration by region",
      answered(config, ({ regions, trial }) =>
        table<RegionVersion>({
          label: "Configuration by region",
          rows: regions,
          keyOf: ({ region }) => region,
          classOf: ({ state: use }) => (use === "in-force" ? "good" : "warn"),
          empty: "There are no regions.",
          columns: [
            { name: "Region", cell: ({ region }) => region },
            { name: "Version", cell: ({ version = "unknown" }) => <span class="id">{version}</span> },
            {
              name: "State",
              kind: "wide",
              cell: ({ region, state: use, reason }) => (
                <>
                  <span class="dot" aria-hidden="true" />
                  {region === trial?.region ? `on trial, ${use}` : use}
                  {reason !== undefined && <small>{reason}</small>}
                </>
              ),
            },
          ],
        }),
      ),
      "Version 0 is the deployed configuration. A new one is first tried in one region.",
    ),
    panel(
      "version-changes",
      "Changes",
      answered(config, ({ changes, versions }) =>
        table<VersionChange>({
          label: "Changes of the configuration",
          rows: changes,
          keyOf: ({ at, region, version }) => `${at} ${region} ${version}`,
          empty: "Every region uses the deployed configuration since its start.",
          columns: [
            { name: "When", cell: ({ at }) => <span title={at}>{formatAgo(instantOf(at), nowOf(state))}</span> },
            { name: "Region", cell: ({ region }) => region },
            { name: "Version", cell: ({ version }) => <span class="id">{version}</span> },
            { name: "By", kind: "name", cell: ({ by }) => by },
            { name: "Why", kind: "wide", cell: (change) => whyOf(change, changes, versions) },
          ],
        }),
      ),
    ),
  ];
}

/** The version's comment, and what the hub says of the change. */
function whyOf(change: VersionChange, changes: readonly VersionChange[], versions: ConfigVersions["versions"]): string {
  const { region, version, reason, isTrial } = change;
  const before = changes.slice(changes.indexOf(change) + 1).find((earlier) => earlier.region === region);
  // After a failed trial the region returns to an old version, whose comment does not say why.
  const isReturn = before?.isTrial === true && before.version !== version && reason !== undefined;
  const comment = isReturn ? undefined : versions.find(({ id }) => id === version)?.comment;
  const remark = reason ?? (isTrial ? "a trial" : undefined);
  if (comment === undefined) return remark ?? "applied without a comment";
  return remark === undefined ? comment : `${comment} (${remark})`;
}
