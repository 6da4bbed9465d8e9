// Origins as the regions that contact them see them: circuit breakers for each origin, and the requests of each region.

import type { JSX } from "preact";
import { formatPlural, formatRate, formatRatio } from "../format.ts";
import type { RegionReport } from "../model.ts";
import type { PageState } from "../state.ts";
import { panel, table } from "./table.browser.tsx";

type BreakerReport = RegionReport["breakers"][number];

interface OriginInRegion {
  readonly origin: string;
  readonly region: string;
  readonly breakers: readonly BreakerReport[];
}

/** The view. */
export function originsView({ sample, rates }: PageState): readonly JSX.Element[] {
  const reports = sample?.regions.filter(({ reachable }) => reachable);
  return [
    panel(
      "origins",
      "Health",
      table<OriginInRegion>({
        label: "Health of origins",
        rows: reports && originsIn(reports),
        keyOf: ({ origin, region }) => `${origin} ${region}`,
        classOf: ({ breakers }) => (breakers.every(({ state }) => state === "closed") ? "good" : "bad"),
        empty: "No shard has contacted an origin in the last minutes.",
        columns: [
          { name: "Origin", kind: "name", cell: ({ origin }) => origin },
          { name: "Contacted by", cell: ({ region }) => region },
          {
            name: "Concurrency",
            kind: "number",
            cell: ({ breakers }) => formatRatio(Math.min(...breakers.map(({ concurrency }) => concurrency))),
          },
          { name: "State", kind: "wide", cell: ({ breakers }) => stateCell(breakers) },
        ],
      }),
      "Shards send a slow origin fewer requests at a time. Concurrency is the lowest share of maxConcurrent that a shard uses. After repeated failures they send none, except a few that try whether the origin is back.",
    ),
    panel(
      "origin-traffic",
      "Requests to origins",
      table<RegionReport>({
        label: "Requests to origins by region",
        rows: reports,
        keyOf: ({ region }) => region,
        empty: "No region answers.",
        columns: [
          { name: "Region", cell: ({ region }) => region },
          { name: "Requests/s", kind: "number", cell: ({ region }) => formatRate(rates[region]?.originPerSecond) },
          {
            name: "Failed/s",
            kind: "number",
            cell: ({ region }) => formatRate(rates[region]?.originFailuresPerSecond),
          },
          {
            name: "Failovers/s",
            kind: "number",
            cell: ({ region }) => formatRate(rates[region]?.originFailoversPerSecond),
          },
          {
            name: "Cached elsewhere/s",
            kind: "number",
            cell: ({ region }) => formatRate(rates[region]?.originCacheHitsPerSecond),
          },
        ],
      }),
      "Failovers went to another origin of the same site. Responses cached elsewhere came from a cache in front of the origin, which purges do not reach.",
    ),
  ];
}

function originsIn(reports: readonly RegionReport[]): readonly OriginInRegion[] {
  return reports
    .flatMap(({ region, breakers }) =>
      [...Map.groupBy(breakers, ({ origin }) => origin)].map(([origin, own]) => ({ origin, region, breakers: own })),
    )
    .sort((a, b) => (a.origin < b.origin ? -1 : a.origin > b.origin ? 1 : 0));
}

function stateCell(breakers: readonly BreakerReport[]): JSX.Element {
  const count = (wanted: BreakerReport["state"]) => breakers.filter(({ state }) => state === wanted).length;
  const [open, trying] = [count("open"), count("half-open")];
  const shards = formatPlural(breakers.length, "shard");
  const text =
    open > 0
      ? `gets no requests from ${open} of ${shards}`
      : trying > 0
        ? `tried again by ${trying} of ${shards}`
        : `answers (${shards})`;
  return (
    <>
      <span class="dot" aria-hidden="true" />
      {text}
    </>
  );
}
