// The regions. Their view has one row per region, with a button to drain or undrain it, and the links that are cut. The
// overview has a short list.

import type { JSX } from "preact";
import { hitShareOf } from "../../api/observe/findings.ts";
import type { PageControls } from "../controls.ts";
import { formatBytes, formatCount, formatFor, formatMillis, formatRate, formatRatio } from "../format.ts";
import { type CutLink, healthOf, instantOf, type Region, reportOf } from "../model.ts";
import { nowOf, type PageState } from "../state.ts";
import { type PageColumn, panel, table } from "./table.browser.tsx";

/** The view. */
export function regionsView(state: PageState, controls: PageControls): readonly JSX.Element[] {
  return [
    panel(
      "regions",
      "Regions",
      table<Region>({
        label: "Regions",
        rows: state.regions,
        keyOf: ({ id }) => id,
        classOf: (region) => healthOf(region, state.lostRegions),
        empty: "There are no regions.",
        columns: columnsOf(state, controls),
      }),
      "Hit ratio and times are those since the region's counters started; rates are current. A drained region serves no clients, but keeps its responses.",
    ),
    panel(
      "links",
      "Cut links",
      table<CutLink>({
        label: "Cut links",
        rows: state.regions && state.cutLinks,
        keyOf: ({ from, to }) => `${from}>${to}`,
        empty: "Every region reaches every other one that is up.",
        columns: [
          { name: "From", cell: ({ from }) => from },
          { name: "To", cell: ({ to }) => to },
          { name: "No answer for", cell: ({ since }) => formatFor(instantOf(since), nowOf(state)) },
        ],
      }),
    ),
  ];
}

function columnsOf(state: PageState, controls: PageControls): [PageColumn<Region>, ...PageColumn<Region>[]] {
  const report = ({ id }: Region) => reportOf(state.sample, id);
  const rates = ({ id }: Region) => state.rates[id];
  const number = (name: string, cell: (region: Region) => string): PageColumn<Region> => ({
    name,
    kind: "number",
    cell,
  });
  return [
    {
      name: "Region",
      cell: ({ id, name }) => (
        <>
          {id}
          <small>{name}</small>
        </>
      ),
    },
    { name: "State", cell: (region) => stateCell(state, region) },
    number("Requests/s", (region) => formatRate(rates(region)?.requestsPerSecond)),
    number("Hit ratio", (region) => formatRatio(hitShareOf(report(region)))),
    number("Sent/s", (region) => formatBytes(rates(region)?.bytesPerSecond)),
    number("Origin/s", (region) => formatRate(rates(region)?.originPerSecond)),
    number("Median", (region) => formatMillis(report(region)?.timeToFirstByteMillis.p50)),
    number("p99", (region) => formatMillis(report(region)?.timeToFirstByteMillis.p99)),
    number("Entries", (region) => formatCount(report(region)?.entries)),
    number("Stored", (region) => formatBytes(report(region)?.entryBytes)),
    number("Shards", ({ shards, ring }) => (ring?.next ? `${shards} → ${ring.next.length}` : String(shards))),
    { name: "Action", cell: (region) => drainButton(state, region, controls) },
  ];
}

function stateCell(state: PageState, region: Region): JSX.Element {
  const health = healthOf(region, state.lostRegions);
  const isAway = health === "lost" || health === "unreachable";
  const { heardAt } = state.lostRegions.find((lost) => lost.region === region.id) ?? {};
  return (
    <>
      <span class="dot" aria-hidden="true" />
      {isAway && region.drained ? `${health}, drained` : health}
      {heardAt !== undefined && <small>{`heard ${formatFor(instantOf(heardAt), nowOf(state))} ago`}</small>}
      {region.status === "joining" && <small>accepts no purges yet</small>}
    </>
  );
}

function drainButton({ draining }: PageState, { id, drained }: Region, controls: PageControls): JSX.Element {
  const busy = draining.includes(id);
  const kind = drained ? "undrain" : "drain";
  const verb = drained ? "Undrain" : "Drain";
  return (
    <button
      type="button"
      class="small"
      aria-disabled={busy ? "true" : undefined}
      onClick={() => busy || controls.dispatch({ kind: "asked", question: { kind, region: id } })}
      aria-label={`${verb} ${id}`}
    >
      {busy ? "Wait" : verb}
    </button>
  );
}

/** The regions beside the map, in a few figures. */
export function regionList({ regions, lostRegions, sample, rates }: PageState): JSX.Element {
  const healthIn = (region: Region) => healthOf(region, lostRegions);
  return panel(
    "region-list",
    "Clients' requests by region",
    table<Region>({
      label: "Regions",
      rows: regions,
      keyOf: ({ id }) => id,
      classOf: healthIn,
      empty: "There are no regions.",
      columns: [
        {
          name: "Region",
          cell: (region) => (
            <>
              <span class="dot" aria-hidden="true" />
              {region.id}
              {healthIn(region) !== "live" && <small>{` ${healthIn(region)}`}</small>}
            </>
          ),
        },
        { name: "Per second", kind: "number", cell: ({ id }) => formatRate(rates[id]?.requestsPerSecond) },
        { name: "Hit ratio", kind: "number", cell: ({ id }) => formatRatio(hitShareOf(reportOf(sample, id))) },
      ],
    }),
  );
}
