// Which version of the configuration each region uses, and which it used before. `meridian config` applies and rolls
// back versions.

import type { ComponentChildren, JSX } from "preact";
import { formatAgo } from "../../format.ts";
import { DASHBOARD_LIMITS } from "../../limits.ts";
import { type ConfigVersions, instantOf } from "../../model.ts";
import { nowOf, type PageState } from "../../state.ts";
import { panel, table, whenLoaded } from "../table.browser.tsx";

type VersionChange = ConfigVersions["changes"][number];

/** A region's configuration version, with a remark if it is a canary, is changing, or cannot use the wanted version. */
export function versionIn(id: string, { responses: { config } }: PageState): ComponentChildren {
  const { regions = [], trial: canary } = config?.kind === "value" ? config.value : {};
  const { version = "–", state = "in-force", reason } = regions.find(({ region }) => region === id) ?? {};
  const remarks = [id === canary?.region && "canary", (state === "changing" || state === "kept") && (reason ?? state)];
  return [version === "0" ? "deployed" : version, <small key="remark">{remarks.filter(Boolean).join(", ")}</small>];
}

export function versionsPanel(state: PageState): JSX.Element {
  const list = whenLoaded(state.responses.config, ({ changes, versions }) =>
    table<VersionChange>({
      label: "Configuration history",
      rows: changes.slice(0, DASHBOARD_LIMITS.versionRows),
      keyOf: ({ at, region, version }) => `${at} ${region} ${version}`,
      empty: "Every region uses the deployed configuration.",
      columns: [
        {
          name: "Time",
          cell: ({ at, region }) => [formatAgo(instantOf(at), nowOf(state)), <small key="in">{region}</small>],
        },
        { name: "Version", cell: ({ version }) => <span class="id">{version}</span> },
        { name: "Reason", kind: "wide", cell: (change) => `${change.by}: ${whyOf(change, changes, versions)}` },
      ],
    }),
  );
  return panel("versions", "Versions", list, "The latest changes. `npx meridian config history` has more.");
}

/** The text that explains a switch of configuration version: the version's comment, and `change.reason` if present. */
function whyOf(change: VersionChange, changes: readonly VersionChange[], versions: ConfigVersions["versions"]): string {
  const { region, version, reason, isTrial: isCanary } = change;
  const before = changes.slice(changes.indexOf(change) + 1).find((earlier) => earlier.region === region);
  // When a region reverts after a failed canary, the old version's comment is irrelevant and omitted.
  const isReturn = before?.isTrial === true && before.version !== version && reason !== undefined;
  const comment = isReturn ? undefined : versions.find(({ id }) => id === version)?.comment;
  const remark = reason ?? (isCanary ? "canary" : undefined);
  if (comment === undefined) return remark ?? "applied without a comment";
  return remark === undefined ? comment : `${comment} (${remark})`;
}
