// The rows of `npm run bench -- pages`: which ones the command line asks for, and the figures of each. The models are
// those of a log's replay (../log/waits.node.ts), and all three get the same requests and distances.
// A bad option is an error that names the option and what it takes.

import { parseArgs } from "node:util";
import { dataCentre } from "../../../config/runtime/world/data-centres.ts";
import { HOME_KILOMETRES, HOME_PERCENT, mostlyAt, mostlyNear, WORLDWIDE } from "../log/audience.node.ts";
import type { Verdict } from "../log/deployment.node.ts";
import type { Origin } from "../log/distant-origin.node.ts";
import { needs, originPlaceOf, whole } from "../log/options.node.ts";
import { regionNearest } from "../log/places.ts";
import type { Traffic } from "../log/traffic.ts";
import { type Figures, figuresOf } from "../log/wait-figures.ts";
import {
  IDLE_SECONDS,
  type Replayed,
  waitsBehindMeridian,
  waitsBehindOrdinaryCdn,
  waitsWithoutCdn,
} from "../log/waits.node.ts";
import { firstViewOfNewPage, generatedVisits } from "./generated-site.ts";

const OPTIONS = {
  only: { type: "string" },
  seed: { type: "string", default: "1" },
  "origin-at": { type: "string" },
  "far-at": { type: "string", default: "SYD" },
  visits: { type: "string", default: "200" },
  help: { type: "boolean", short: "h" },
} as const;

/** With fewer, the visits that warm the caches could be the only ones. */
const MIN_VISITS = 2;
/** All requests and caches are in memory. */
const MAX_VISITS = 5_000;
const GERMANY = ["FRA", "FRA", "DUS", "MUC", "TXL", "HAM"];

/** Printed for `--help`, and after every refusal. */
export const HELP = `Usage: npm run bench -- pages [options]

  --only ROW,...     world, same-for-all, national or new-page (default: all four)
  --seed N           generates other visits (default ${OPTIONS.seed.default})
  --origin-at PLACE  where the origin is: a data centre such as LHR, or a region such as apac (default IAD). The national
                     site is German, or else has ${HOME_PERCENT} % of its visits within ${HOME_KILOMETRES} km of this place
  --far-at CODE      the data centre of the new page's visitor (default ${OPTIONS["far-at"].default})
  --visits N         the number of visits (default ${OPTIONS.visits.default})
  --help             show this`;

/** One site with its visitors. */
export interface Row {
  readonly name: string;
  readonly description: string;
  readonly traffic: Traffic;
  readonly origin: Origin;
  readonly sameForAll?: boolean;
}

/** The rows that the arguments ask for. Throws with a sentence for the user if the arguments are not valid. */
export function rowsOf(args: readonly string[]): Row[] | "help" {
  const { values } = parseArgs({ args: [...args], options: OPTIONS });
  if (values.help) return "help";
  const seed = whole("seed", values.seed, 0);
  const visits = whole("visits", values.visits, MIN_VISITS, MAX_VISITS);
  const movedTo = values["origin-at"] === undefined ? undefined : originPlaceOf(values["origin-at"]);
  const farAt =
    dataCentre(values["far-at"].toUpperCase())?.code ?? needs("far-at", "a data centre such as SYD", values["far-at"]);
  const at = movedTo ?? "IAD";
  const home = movedTo === undefined ? mostlyAt(GERMANY) : mostlyNear(movedTo);
  const world = { traffic: generatedVisits(visits, WORLDWIDE, seed), origin: { at, pageMillis: 200 } };
  const rows: Row[] = [
    { name: "world", description: "visitors worldwide", ...world },
    { name: "same-for-all", description: "visitors worldwide, with sameForAll", ...world, sameForAll: true },
    {
      name: "national",
      description: `visitors ${home.description}`,
      traffic: generatedVisits(visits, home, seed),
      origin: { at: movedTo ?? "FRA", pageMillis: 100 },
    },
    {
      name: "new-page",
      description: `the first visitor of a page with 30 images, at ${farAt}`,
      traffic: firstViewOfNewPage(farAt),
      origin: { at, pageMillis: 100 },
    },
  ];
  const named = (wanted: string): Row =>
    rows.find(({ name }) => name === wanted) ??
    needs("only", `one of ${rows.map(({ name }) => name).join(", ")}`, wanted);
  return values.only?.split(",").map(named) ?? rows;
}

/** The counted page views behind one CDN or none, and the origin's requests during all visits. */
export type Outcome = Figures & Pick<Replayed, "originRequests">;

/** A row's figures, and the verdict on Meridian's answers. */
export interface Comparison {
  readonly direct: Outcome;
  readonly ordinary: Outcome;
  readonly meridian: Outcome;
  readonly verdict: Verdict;
}

/** Plays a row's traffic three times. Rejects if one of the three completes no page view. */
export async function compare({ traffic, origin, sameForAll }: Row): Promise<Comparison> {
  const direct = await waitsWithoutCdn(traffic, origin);
  const ordinary = await waitsBehindOrdinaryCdn(traffic, origin);
  const options = { place: regionNearest(origin.at), startMillis: 0, idleSeconds: IDLE_SECONDS.object, sameForAll };
  const meridian = await waitsBehindMeridian(traffic, origin, options);
  const outcomeOf = (replayed: Replayed): Outcome => {
    const figures = figuresOf("page view", traffic.steps, replayed, direct);
    if (figures === undefined) throw new Error("no page view was completed");
    return { ...figures, originRequests: replayed.originRequests };
  };
  return { direct: outcomeOf(direct), ordinary: outcomeOf(ordinary), meridian: outcomeOf(meridian), verdict: meridian };
}
