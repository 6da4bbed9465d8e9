// `npm run bench -- log FILE`: what the traffic of an access log costs its origin, and how long its visitors wait: behind
// Meridian, behind models of other caches, and without a CDN. Nothing leaves the process. The run fails if a request gets
// anything but the origin's response.

import { resolve } from "node:path";
import { KiB } from "../../config/runtime/units.ts";
import { type AccessLog, readAccessLog } from "./log/access-log.node.ts";
import type { Verdict } from "./log/deployment.node.ts";
import { per100, reportLoad } from "./log/load-report.node.ts";
import { MAX_BODY_BYTES } from "./log/logged-site.ts";
import { HELP, type Options, optionsOf } from "./log/options.node.ts";
import { reportWaits } from "./log/wait-report.node.ts";

const SHOWN_WRONG_RESPONSES = 5;

function refuse(problem: string): never {
  console.error(`${problem}\n${HELP}`);
  process.exit(2);
}

/** Says what is replayed, and how that differs from the file. */
function describe({ requests, skipped, unordered, isCut }: AccessLog): void {
  for (const [reason, { lines, firstLine }] of skipped) {
    console.log(`Skipped lines, ${reason}: ${lines} (the first is line ${firstLine})`);
  }
  if (unordered > 0) console.log(`Lines out of order, sorted by time: ${unordered}`);
  const large = requests.filter(({ bytes }) => bytes > MAX_BODY_BYTES).length;
  if (large > 0) console.log(`Bodies cut at ${MAX_BODY_BYTES / KiB} KiB: ${large}`);
  const last = requests.at(-1) ?? refuse("The file has no request to replay.");
  const urls = [...Map.groupBy(requests, ({ target }) => target).values()];
  const once = per100(urls.filter(({ length }) => length === 1).length, urls.length);
  const extent = `${isCut ? "the first " : ""}${requests.length} requests of ${(last.at / 3_600_000).toFixed(1)} hours`;
  console.log(`Replaying ${extent}. Of ${urls.length} URLs, ${once} % are requested once.`);
}

function conclude({ refused, wrong }: Verdict): void {
  if (refused > 0) console.log(`Requests that Meridian refused as invalid: ${refused}`);
  console.log(`Simulated, from an empty cache. Wrong answers: ${wrong.size}`);
  for (const [{ method, target }, got] of wrong.entries().take(SHOWN_WRONG_RESPONSES)) {
    console.error(`${method} ${target} got ${got}`);
  }
  if (wrong.size > 0) process.exitCode = 1;
}

async function compare({ file, first, load, wait }: Options): Promise<void> {
  // npm runs scripts in the project's root.
  const log = await readAccessLog(resolve(process.env.INIT_CWD ?? "", file), first).catch((error: Error) =>
    refuse(`Cannot read ${file}: ${error.message}`),
  );
  describe(log);
  if (load !== undefined) conclude(await reportLoad(log.requests, load));
  if (wait === undefined) return;
  console.log();
  const verdict = await reportWaits(log.requests, wait);
  if (verdict !== undefined) conclude(verdict);
}

const options = await optionsOf(process.argv.slice(2)).catch((error: Error) => refuse(error.message));
if (options === "help") console.log(HELP);
else await compare(options);
