// npm run differential -- [--sites N] [--robots N] [--apps N] [--apis N] [--same N] [--downloads N] [--selections N] [--seed S] [--only CACHE]: plays generated sites through
// nginx, Varnish and Meridian, and prints a table. Robots, apps and APIs try only one cache: Meridian, or that of `--only`.
// It describes the sites at which that cache has failed, and then exits with 1.
// Visitors connect from 127.0.0.11 to 127.0.0.18, which macOS needs as aliases. A seed determines the requests, but not
// the order in which a crowd arrives. Whole downloads of large objects are not generated.
// `--sites 1 --seed 75 --only meridian` plays one site, and `--sites 0 --robots 32` only crawlers, monitors and ranges.
// `--sites 0 --apps 24` plays only sites with the configuration from `init --cache-pages`.
// `--same` counts sites on a route with `sameForAll`, and `--downloads` sites whose visitors send ranges and conditions.
// `--selections` counts sites with `Vary: User-Agent`, with test groups by an analytics cookie, or with members' own files,
// and sites that are never fresh.

import { randomInt } from "node:crypto";
import { parseArgs } from "node:util";
import { startNginx, startVarnish } from "./caches/debian.node.ts";
import { startMeridian } from "./caches/meridian.node.ts";
import { tryCache } from "./caches/try-cache.node.ts";
import { failuresIn } from "./checks/failures.ts";
import { tableOf } from "./checks/table.ts";
import { type Run, seedsFrom } from "./play.ts";
import { apiSiteOf } from "./sites/apis.ts";
import { APP_CYCLE, appSiteOf } from "./sites/apps.ts";
import { downloadSiteOf } from "./sites/downloads.ts";
import { robotSiteOf } from "./sites/robots.ts";
import { selectingSiteOf } from "./sites/selections.ts";
import { siteOf, vouchedSiteOf } from "./sites/site.ts";

const CACHES = { nginx: startNginx, Varnish: startVarnish, Meridian: startMeridian };
/** A run keeps all its responses in memory. */
const MAX_SITES = 5000;
/** Each app adds an origin and routes to the configuration, whose size is limited. */
const APPS_AT_ONCE = 2 * APP_CYCLE;

function refuse(reason: string): never {
  console.error(
    `${reason}\nusage: npm run differential -- [--sites N] [--robots N] [--apps N] [--apis N] [--same N] [--downloads N] [--selections N] [--seed S] [--only nginx|varnish|meridian]`,
  );
  process.exit(2);
}

function optionsOf(): Partial<
  Record<"sites" | "robots" | "apps" | "apis" | "same" | "downloads" | "selections" | "seed" | "only", string>
> {
  const text = { type: "string" } as const;
  try {
    return parseArgs({
      options: {
        sites: text,
        robots: text,
        apps: text,
        apis: text,
        same: text,
        downloads: text,
        selections: text,
        seed: text,
        only: text,
      },
    }).values;
  } catch (error) {
    return refuse((error as Error).message);
  }
}

function integerOf(option: string, text: string, min: number, max: number): number {
  const isValid = /^\d+$/.test(text) && Number(text) >= min && Number(text) <= max;
  return isValid ? Number(text) : refuse(`--${option} takes an integer from ${min} to ${max}`);
}

const options = optionsOf();
const sites = integerOf("sites", options.sites ?? "400", 0, MAX_SITES);
const robots = integerOf("robots", options.robots ?? `${Math.floor(sites / 10)}`, 0, MAX_SITES);
const apps = integerOf("apps", options.apps ?? `${Math.floor(sites / 20)}`, 0, MAX_SITES);
const apis = integerOf("apis", options.apis ?? `${Math.floor(sites / 10)}`, 0, MAX_SITES);
const same = integerOf("same", options.same ?? `${Math.floor(sites / 10)}`, 0, MAX_SITES);
const downloads = integerOf("downloads", options.downloads ?? `${Math.floor(sites / 10)}`, 0, MAX_SITES);
const selections = integerOf("selections", options.selections ?? `${Math.floor(sites / 10)}`, 0, MAX_SITES);
if (sites + robots + apps + apis + same + downloads + selections === 0)
  refuse("--sites 0 needs --robots, --apps, --apis, --same, --downloads or --selections");
const seed = integerOf("seed", options.seed ?? `${randomInt(2 ** 30)}`, 0, 2 ** 31);
const only = options.only?.toLowerCase();
const chosen = Object.entries(CACHES).filter(([name]) => only === undefined || name.toLowerCase() === only);
if (chosen.length === 0) refuse(`--only does not know "${options.only}"`);

console.log(`seeds ${seed} to ${seed + Math.max(sites, robots, apps, apis, same, downloads, selections) - 1}`);
const runsByCache = new Map<string, readonly Run[]>();
for (const [name, start] of sites === 0 ? [] : chosen) {
  const beganAt = performance.now();
  const runs = await tryCache(start, seedsFrom(seed, sites).map(siteOf));
  runsByCache.set(name, runs);
  const requests = runs.flatMap(({ exchanges }) => exchanges).length;
  console.log(`${name}: ${requests} requests in ${Math.round((performance.now() - beganAt) / 1000)} s`);
}

// Meridian runs last.
const [tested, startTested] = chosen.at(-1) ?? ["Meridian", startMeridian];
const ofRobots = robots === 0 ? [] : await tryCache(startTested, seedsFrom(seed, robots).map(robotSiteOf));
const runs = [...(runsByCache.get(tested) ?? []), ...ofRobots];
for (let done = 0; done < apps; done += APPS_AT_ONCE) {
  const seeds = seedsFrom(seed + done, Math.min(APPS_AT_ONCE, apps - done));
  runs.push(...(await tryCache(startTested, seeds.map(appSiteOf))));
}
if (apis > 0) runs.push(...(await tryCache(startTested, seedsFrom(seed, apis).map(apiSiteOf))));
if (same > 0) runs.push(...(await tryCache(startTested, seedsFrom(seed, same).map(vouchedSiteOf))));
if (downloads > 0) runs.push(...(await tryCache(startTested, seedsFrom(seed, downloads).map(downloadSiteOf))));
if (selections > 0) runs.push(...(await tryCache(startTested, seedsFrom(seed, selections).map(selectingSiteOf))));
const failures = failuresIn(runs, tested.toLowerCase());
const verdict = `${tested} failed at ${failures.length} of ${runs.length} sites, by its answers or by the origin's load.`;
console.log(["", ...failures, ...(sites === 0 ? [] : [tableOf(runsByCache)]), verdict].join("\n\n").trimStart());
process.exitCode = failures.length === 0 ? 0 : 1;
