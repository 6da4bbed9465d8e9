// Replays a log for the visitors' wait, and prints the table, the two figures that sum it up, and the assumptions.
// A log in which no visitor's request counts is not replayed.

import Table from "cli-table3";
import type { Logged } from "./access-log.node.ts";
import { LAST_MILE_MILLIS, type Waits } from "./browsers.node.ts";
import type { Verdict } from "./deployment.node.ts";
import type { Origin } from "./distant-origin.node.ts";
import { PAGE_STALE_SECONDS } from "./logged-site.ts";
import { type TrafficOptions, trafficOf } from "./traffic.ts";
import { type Figures, figuresOf, NOTICED_MILLIS, ROWS, type Row } from "./wait-figures.ts";
import {
  IDLE_SECONDS,
  type MeridianOptions,
  waitsBehindMeridian,
  waitsBehindOrdinaryCdn,
  waitsWithoutCdn,
} from "./waits.node.ts";

/** Everything that a log does not say about its site. */
export interface WaitOptions extends TrafficOptions, MeridianOptions {
  readonly origin: Origin;
}

const percent = ({ slowerShare }: Figures): string => `${(100 * slowerShare).toFixed(0)} %`;
const times = ({ median, p95, mean }: Figures): string => `${median} / ${p95} / ${mean.toFixed(0)}`;

/** Resolves with the verdict on Meridian's responses, or undefined if nothing was replayed. */
export async function reportWaits(requests: readonly Logged[], options: WaitOptions): Promise<Verdict | undefined> {
  const traffic = trafficOf(requests, options);
  if (!traffic.steps.some(({ isCounted }) => isCounted)) {
    console.log("No waits to compare: after its first fifth, the log has no browser's page or file.");
    return undefined;
  }
  const direct = await waitsWithoutCdn(traffic, options.origin);
  const ordinary = await waitsBehindOrdinaryCdn(traffic, options.origin);
  const meridian = await waitsBehindMeridian(traffic, options.origin, options);
  const of = (row: Row, waits: Waits): Figures | undefined => figuresOf(row, traffic.steps, waits, direct);
  const table = new Table({
    head: ["wait", "count", "no CDN", "ordinary CDN (model)", "slower", "Meridian", "slower"],
    colAligns: ["left", "right", "right", "right", "right", "right", "right"],
    style: { head: [], border: [], compact: true },
  });
  for (const row of ROWS) {
    const without = of(row, direct);
    const behind = [of(row, ordinary), of(row, meridian)].flatMap((one) =>
      one ? [times(one), percent(one)] : ["-", "-"],
    );
    if (without !== undefined) table.push([row, without.count, times(without), ...behind]);
  }
  console.log("Milliseconds to the first byte: median / p95 / mean. A page view lasts until that of its last file.");
  console.log(table.toString());
  const [ours, theirs, all] = [of("page view", meridian), of("page view", ordinary), of("all requests", meridian)];
  if (ours === undefined || theirs === undefined) console.log("There are no page views to compare.");
  else console.log(`Meridian's mean page view takes ${(ours.mean / theirs.mean).toFixed(2)} times the ordinary CDN's.`);
  if (ours !== undefined && options.cachesPages) {
    const alike =
      of("page view", await waitsBehindOrdinaryCdn(traffic, options.origin, { staleSeconds: PAGE_STALE_SECONDS })) ??
      ours;
    console.log(
      `If that also serves expired pages while it refreshes them, ${(ours.mean / alike.mean).toFixed(2)} times.`,
    );
  }
  if (all) console.log(`${percent(all)} of its requests are slower than without a CDN, by over ${NOTICED_MILLIS} ms.`);
  console.log(assumptionsOf(options, traffic.steps.filter(({ isFirst }) => isFirst).length));
  return meridian;
}

function assumptionsOf(options: WaitOptions, visits: number): string {
  const { origin, place, audience, denser, idleSeconds, startMillis } = options;
  const configured = place === undefined ? "no `place`" : `\`place: "${place}"\``;
  const density = denser === 1 ? "" : `, ${denser} times denser than in the log`;
  return `Assumed:
- The origin is at ${origin.at} and takes ${origin.pageMillis} ms for a page. Files live for a day at least. Meridian has five regions and ${configured}.
- Visitors are ${audience.description}. Visits, by address and agent: ${visits}${density}.
- A visit opens one connection, and is ${LAST_MILE_MILLIS} ms from its data centre. Robots and the log's first fifth only warm the caches.
- Of the visits that begin with a page, a quarter get a private page added, a quarter a member's page, and a quarter a POST.
- The ordinary CDN has a cache in each data centre and one beside the origin. Neither CDN evicts, or takes time to compute or to read a cache.
- An isolate ends after ${idleSeconds} idle seconds (an edge's after ${IDLE_SECONDS.edge}), and a new one takes ${startMillis} ms to start.`;
}
