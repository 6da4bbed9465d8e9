// The command line of `npm run bench -- log`: its help, and its options as checked values. A bad value is an error that
// names the option and what it takes. Nothing here reads the log.

import { parseArgs } from "node:util";
import { dataCentre } from "../../../config/runtime/geo/data-centres.ts";
import { isRegionId, REGION_IDS, type RegionId } from "../../../config/runtime/geo/regions.ts";
import {
  type Audience,
  byAddresses,
  HOME_KILOMETRES,
  HOME_PERCENT,
  mostlyAt,
  mostlyNear,
  WORLDWIDE,
} from "./audience.node.ts";
import type { LoadOptions } from "./load-report.node.ts";
import { placeNamed, regionNearest } from "./places.ts";
import type { WaitOptions } from "./wait-report.node.ts";
import { IDLE_SECONDS } from "./waits.node.ts";

const OPTIONS = {
  ttl: { type: "string", default: "3600" },
  idle: { type: "string" },
  // The requests and all caches are in memory, and 10,000 requests take about a minute for each table.
  first: { type: "string", default: "100000" },
  only: { type: "string" },
  "origin-at": { type: "string", default: "IAD" },
  "origin-ms": { type: "string", default: "200" },
  place: { type: "string" },
  visitors: { type: "string", default: "world" },
  "cache-pages": { type: "boolean" },
  denser: { type: "string", default: "1" },
  "start-ms": { type: "string", default: "0" },
  help: { type: "boolean", short: "h" },
} as const;

/** Slower origins meet Meridian's timeouts, whose errors would count as wrong responses. */
const MAX_ORIGIN_MILLIS = 10_000;
/** Cloudflare refuses a script that takes longer to start. */
const MAX_START_MILLIS = 1_000;

/** Printed for `--help`, and after every refusal. */
export const HELP = `Usage: npm run bench -- log FILE [options]

  FILE               an access log in the common or combined format, plain or gzipped
  --ttl SECONDS      the lifetime of every 200 and 301 (default ${OPTIONS.ttl.default}); for the wait, files live for a day at least
  --idle SECONDS     a shard loses its isolate after such a pause, and keeps only its disk; the heartbeat comes every 60
                     (default: never for the load; ${IDLE_SECONDS.object} for the wait, where hubs lose theirs too)
  --first N          replay only the file's first N requests (default ${OPTIONS.first.default})
  --only load|wait   print only the origin's load, or only the visitors' wait
  --help             show this

For the visitors' wait:
  --origin-at PLACE  where the origin is: a data centre such as FRA, or a region such as weur (default ${OPTIONS["origin-at"].default})
  --origin-ms MS     the origin's time for a page (default ${OPTIONS["origin-ms"].default})
  --place REGION     the origin's \`place\` in the configuration, or none (default: the region nearest to the origin)
  --visitors WHERE   world (default); addresses: in the countries of the log's addresses;
                     near: ${HOME_PERCENT} % within ${HOME_KILOMETRES} km of the origin; data centres such as FRA,MUC: ${HOME_PERCENT} % there
  --cache-pages      the origin gives pages no lifetime; both CDNs give them --ttl, Meridian as after init --cache-pages
  --denser N         visits begin N times closer together, as on a busier site (default 1)
  --start-ms MS      the time that a new isolate takes to start (default 0)`;

/** What to replay. A table that is not wanted has no options. */
export interface Options {
  readonly file: string;
  readonly first: number;
  readonly load: LoadOptions | undefined;
  readonly wait: WaitOptions | undefined;
}

/** Rejects with a sentence for the user if the arguments are not valid. */
export async function optionsOf(args: readonly string[]): Promise<Options | "help"> {
  const { values, positionals } = parseArgs({ args: [...args], options: OPTIONS, allowPositionals: true });
  if (values.help) return "help";
  const [file] = positionals;
  if (file === undefined || positionals.length > 1) throw new Error("Name one access log.");
  const { only } = values;
  if (only !== undefined && only !== "load" && only !== "wait") needs("only", "load or wait", only);
  const ttlSeconds = whole("ttl", values.ttl);
  const idleSeconds = values.idle === undefined ? undefined : whole("idle", values.idle);
  const at = originPlaceOf(values["origin-at"]);
  const wait: WaitOptions = {
    ttlSeconds,
    cachesPages: values["cache-pages"],
    idleSeconds: idleSeconds ?? IDLE_SECONDS.object,
    origin: { at, pageMillis: whole("origin-ms", values["origin-ms"], 0, MAX_ORIGIN_MILLIS) },
    place: placeOf(values.place ?? regionNearest(at)),
    audience: await audienceOf(values.visitors, at),
    denser: whole("denser", values.denser),
    startMillis: whole("start-ms", values["start-ms"], 0, MAX_START_MILLIS),
  };
  return {
    file,
    first: whole("first", values.first),
    load: only === "wait" ? undefined : { ttlSeconds, idleSeconds },
    wait: only === "load" ? undefined : wait,
  };
}

/** Throws an error that names the option and what it takes. */
export function needs(option: string, wanted: string, text: string): never {
  throw new Error(`--${option} needs ${wanted}, not "${text}".`);
}

/** An option's whole number within these bounds. Throws for any other text. */
export const whole = (option: string, text: string, min = 1, max = 999_999_999): number =>
  /^(?:0|[1-9]\d*)$/.test(text) && Number(text) >= min && Number(text) <= max
    ? Number(text)
    : needs(option, `a whole number from ${min} to ${max}`, text);

/** The data centre or region that `--origin-at` names. Throws if there is none. */
export const originPlaceOf = (text: string): string =>
  placeNamed(text) ?? needs("origin-at", `a data centre such as FRA, or a region (${REGION_IDS.join(", ")})`, text);

function placeOf(text: string): RegionId | undefined {
  const name = text.toLowerCase();
  if (name === "none") return undefined;
  return isRegionId(name) ? name : needs("place", `a region (${REGION_IDS.join(", ")}) or none`, text);
}

async function audienceOf(text: string, originAt: string): Promise<Audience> {
  if (text === "world") return WORLDWIDE;
  if (text === "near") return mostlyNear(originAt);
  if (text === "addresses") return byAddresses();
  const codeOf = (name: string): string =>
    dataCentre(name.trim().toUpperCase())?.code ??
    needs("visitors", "world, near, addresses, or data centres such as FRA,MUC", name);
  return mostlyAt(text.split(",").map(codeOf));
}
