// `npm run bench -- log FILE`: what the traffic of an access log costs its origin behind Meridian, behind a model of nginx,
// and without a CDN. Nothing leaves the process. The run fails if a request gets anything but the origin's response.

import { resolve } from "node:path";
import { parseArgs } from "node:util";
import Table from "cli-table3";
import { KiB } from "../../config/runtime/units.ts";
import { type AccessLog, readAccessLog } from "./log/access-log.node.ts";
import { behindNginx, withoutCdn } from "./log/baselines.ts";
import { type Load, LoggedSite, MOST_BODY_BYTES } from "./log/logged-site.ts";
import { behindMeridian } from "./log/replay.node.ts";

/** The default of `--first`. The requests and all caches are in memory, and 10,000 requests take about a minute. */
const FIRST_REQUESTS = 100_000;
const SHOWN_WRONG_ANSWERS = 5;

const HELP = `Usage: npm run bench -- log FILE [options]

  FILE            an access log in the common or combined format, plain or gzipped
  --ttl SECONDS   the lifetime of every 200 and 301 (default 3600)
  --idle SECONDS  a shard loses its isolate after such a pause, and keeps only its disk (default: never)
  --first N       replay only the file's first N requests (default ${FIRST_REQUESTS})
  --help          show this`;

const OPTIONS = {
  ttl: { type: "string", default: "3600" },
  idle: { type: "string" },
  first: { type: "string", default: `${FIRST_REQUESTS}` },
  help: { type: "boolean", short: "h" },
} as const;

function refuse(problem: string): never {
  console.error(`${problem}\n${HELP}`);
  process.exit(2);
}

function commandLine() {
  try {
    return parseArgs({ options: OPTIONS, allowPositionals: true });
  } catch (error) {
    return refuse((error as Error).message);
  }
}

const positive = (option: string, text: string): number =>
  /^[1-9]\d{0,8}$/.test(text)
    ? Number(text)
    : refuse(`--${option} needs a whole number from 1 to 999999999, not "${text}".`);

const per100 = (part: number, whole: number): string => (whole === 0 ? "-" : ((100 * part) / whole).toFixed(1));

/** Says what is replayed, and how that differs from the file. */
function describe({ requests, skipped, unordered, isCut }: AccessLog): void {
  for (const [reason, { lines, firstLine }] of skipped) {
    console.log(`Skipped lines, ${reason}: ${lines} (the first is line ${firstLine})`);
  }
  if (unordered > 0) console.log(`Lines out of order, sorted by time: ${unordered}`);
  const large = requests.filter(({ bytes }) => bytes > MOST_BODY_BYTES).length;
  if (large > 0) console.log(`Bodies cut at ${MOST_BODY_BYTES / KiB} KiB: ${large}`);
  const last = requests.at(-1) ?? refuse("The file has no request to replay.");
  const urls = [...Map.groupBy(requests, ({ target }) => target).values()];
  const once = per100(urls.filter(({ length }) => length === 1).length, urls.length);
  const extent = `${isCut ? "the first " : ""}${requests.length} requests of ${(last.at / 3_600_000).toFixed(1)} hours`;
  console.log(`Replaying ${extent}. Of ${urls.length} URLs, ${once} % are requested once.`);
}

async function compare({ values, positionals }: ReturnType<typeof commandLine>): Promise<void> {
  const [file] = positionals;
  if (file === undefined || positionals.length > 1) refuse("Name one access log.");
  const ttl = positive("ttl", values.ttl);
  const idle = values.idle === undefined ? Number.POSITIVE_INFINITY : positive("idle", values.idle);
  // npm runs scripts in the project's root.
  const log = await readAccessLog(resolve(process.env.INIT_CWD ?? "", file), positive("first", values.first)).catch(
    (error: Error) => refuse(`Cannot read ${file}: ${error.message}`),
  );
  describe(log);
  const site = new LoggedSite(log.requests, ttl);
  const direct = withoutCdn(site);
  const { load, refused, wrong } = await behindMeridian(site, idle);
  const table = new Table({
    head: [`lifetime ${ttl} s`, "origin requests", "for 100", "origin bytes", "for 100"],
    colAligns: ["left", "right", "right", "right", "right"],
    style: { head: [], border: [] },
  });
  const rows: Record<string, Load> = { "no CDN": direct, "nginx (model)": behindNginx(site), Meridian: load };
  for (const [title, { requests, bytes }] of Object.entries(rows)) {
    table.push([title, requests, per100(requests, direct.requests), bytes, per100(bytes, direct.bytes)]);
  }
  console.log(table.toString());
  if (refused > 0) console.log(`Requests that Meridian refused as invalid: ${refused}`);
  console.log(`Simulated, from an empty cache. Wrong answers: ${wrong.size}`);
  for (const [{ method, target }, got] of wrong.entries().take(SHOWN_WRONG_ANSWERS)) {
    console.error(`${method} ${target} got ${got}`);
  }
  if (wrong.size > 0) process.exitCode = 1;
}

const given = commandLine();
if (given.values.help) console.log(HELP);
else await compare(given);
