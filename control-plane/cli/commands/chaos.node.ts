// `meridian chaos`: causes faults in the local run, one after another, while clients in several places send requests,
// and reports what they noticed. The experiment itself is in control-plane/chaos/.

import type { Command } from "commander";
import { type Millis, seconds } from "../../../config/runtime/units.ts";
import { SteadyClients } from "../../chaos/clients.node.ts";
import { defaultFaults, FAULT_KINDS, type LocalFault, parseFault, type Targets } from "../../chaos/faults.ts";
import { causeFaults } from "../../chaos/run.node.ts";
import {
  type ChaosSample,
  countReceived,
  type PhaseReport,
  RECEIVED,
  type Received,
  reportOn,
} from "../../chaos/timeline.ts";
import { parsePlaces } from "../../latency/places.ts";
import { requestPath } from "../../latency/request-path.ts";
import { defaultPlaces } from "../../latency/run-places.node.ts";
import { EMULATED } from "../../latency/text.ts";
import { findStateFolder, type LocalRun, localRun } from "../../local/installation.node.ts";
import { EXIT } from "../exit-codes.ts";
import { wholeNumber } from "../option-values.node.ts";
import { giveUp, processTerminal, type Terminal } from "../terminal.node.ts";
import { formatCount, formatDuration } from "../text/measures.ts";
import { type Column, drawTable, optional, right } from "../text/table.node.ts";

/** The highest `--rate`, in requests a second from each place. More would measure this machine instead of the CDN. */
export const MAX_PER_SECOND = 50;
/** The longest that a fault may last, in seconds. */
export const FAULT_SECONDS = 600;

interface ChaosCommandOptions {
  readonly for: number;
  readonly rest: number;
  readonly rate: number;
  readonly path?: readonly string[];
  readonly places?: string;
  readonly json?: boolean;
}

/** Every nth request is for an uncached URL, so that faults of the origin show. */
const UNCACHED_EVERY = 10;

export function register(program: Command, terminal: Terminal = processTerminal()): void {
  const kinds = Object.entries(FAULT_KINDS).map(([name, meaning]) => `  ${name.padEnd(26)}${meaning}`);
  program
    .command("chaos")
    .argument("[faults...]", "faults to inject, in this order (default: the most common ones)")
    .option("--for <seconds>", "how long each fault lasts", wholeNumber(1, FAULT_SECONDS), 10)
    .option("--rest <seconds>", "time to recover after each fault", wholeNumber(1, FAULT_SECONDS), 10)
    .option("--rate <n>", "requests a second from each place", wholeNumber(1, MAX_PER_SECOND), 5)
    .option("--places <list>", "where clients are: JP,DE,BR (default: one place near each region)")
    .option("--path <path...>", "paths to request (default: /)")
    .option("--json", "print the report as JSON")
    .addHelpText(
      "after",
      `
Faults:
${kinds.join("\n")}

Examples:
  npx meridian chaos
      Try the most common faults, for ten seconds each.
  npx meridian chaos kill:weur
      Test failover to another region.
  npx meridian chaos origin-down:shop
      Test failover to a backup origin.
  npx meridian chaos slow:apac:400 origin-down --for 30 --rate 20 --path /a /b

Requests are sent at a fixed rate. One in ${UNCACHED_EVERY} is for an uncached URL.
Every fault is reverted, even after Ctrl-C.
Exit codes: 0 every request was served without an error, 1 failed, 2 bad usage, 3 some requests failed, or
Ctrl-C ended it early.`,
    )
    .action((faults: readonly string[], options: ChaosCommandOptions, command: Command) =>
      chaos(faults, options, command, terminal),
    );
}

async function chaos(
  names: readonly string[],
  options: ChaosCommandOptions,
  command: Command,
  terminal: Terminal,
): Promise<void> {
  let local: LocalRun;
  let targets: Targets;
  try {
    local = localRun(findStateFolder(terminal.folder));
    const { links } = await local.call("GET", "/regions");
    targets = { regions: Object.keys(local.run.regions), links };
  } catch (error) {
    return giveUp(terminal, (error as Error).message);
  }
  const { run, call } = local;
  const faults: LocalFault[] = [];
  const chosen = names.length === 0 ? defaultFaults(targets) : names;
  if (chosen.length === 0)
    return giveUp(
      terminal,
      "This run has one region and no http origin: start more regions, or name a fault (--help lists them)",
    );
  for (const name of chosen) {
    const parsed = parseFault(name, targets);
    if (parsed.kind === "invalid") return command.error(`error: ${parsed.detail}`);
    faults.push(parsed.fault);
  }
  const paths = (options.path ?? ["/"]).map(
    (path) =>
      requestPath(path) ??
      command.error(`error: --path takes paths that begin with / and have no #, and faults come before it: "${path}"`),
  );

  const named = options.places === undefined ? undefined : parsePlaces(options.places);
  if (named?.kind === "invalid") return command.error(`error: --places: ${named.detail}`);
  const interrupted = new AbortController();
  // Handles every Ctrl-C, so that a second one cannot exit with the fault still in place.
  const interrupt = (): void => {
    terminal.onInterrupt(interrupt);
    terminal.err("Ending the fault, and waiting for the last responses.");
    interrupted.abort();
  };
  terminal.onInterrupt(interrupt);
  const clients = new SteadyClients({
    origin: run.frontDoor,
    places: named?.places ?? defaultPlaces(run),
    paths,
    perSecond: options.rate,
    uncachedEvery: UNCACHED_EVERY,
  });
  const sending = clients.run();
  const watch = watching(clients, faults, terminal);
  let endExperiment: (() => void) | undefined;
  try {
    endExperiment = await local.beginExperiment();
    const phases = await causeFaults(clients, {
      faults,
      faultFor: seconds(options.for),
      restFor: seconds(options.rest),
      call: async (path) => void (await call("POST", path)),
      onPhase: watch.begin,
      signal: interrupted.signal,
    });
    await clients.stop();
    const report = reportOn(clients.samples, phases);
    terminal.out(options.json ? JSON.stringify({ v: 1, faults: report }) : chaosText(report, terminal));
    const { error, nothing } = countReceived(clients.samples);
    const omitted = faults.slice(phases.length - 1).map(({ name }) => name);
    if (omitted.length > 0) terminal.err(`Interrupted before ${omitted.join(", ")}.`);
    terminal.exit(error + nothing === 0 && !interrupted.signal.aborted ? EXIT.done : EXIT.partial);
  } catch (error) {
    giveUp(terminal, (error as Error).message);
  } finally {
    watch.end();
    await clients.stop();
    await sending;
    endExperiment?.();
  }
}

/** Prints a line each second if standard error is a terminal: the current fault, and what clients received. */
function watching(clients: SteadyClients, faults: readonly LocalFault[], terminal: Terminal) {
  const width = Math.max(...faults.map(({ name }) => name.length));
  let fault: LocalFault | undefined;
  let seen = 0;
  const timer = setInterval(() => {
    const newSamples = clients.samples.slice(seen);
    seen += newSamples.length;
    terminal.err(secondText(clients.elapsed, (fault?.name ?? "").padEnd(width), newSamples));
  }, 1_000);
  if (!terminal.watched) clearInterval(timer);
  return {
    begin: (next: LocalFault | undefined): void => {
      fault = next;
    },
    end: (): void => clearInterval(timer),
  };
}

const TITLES: Readonly<Record<Received, string>> = {
  cache: "from cache",
  stale: "stale",
  origin: "from origin",
  error: "error",
  nothing: "no response",
};

/** The line for one second: `12 s  kill:weur   28 from cache, 2 from origin, slowest 84 ms (London)`. */
function secondText(elapsed: Millis, fault: string, samples: readonly ChaosSample[]): string {
  const counts = countReceived(samples);
  const parts = RECEIVED.filter((kind) => counts[kind] > 0).map((kind) => `${counts[kind]} ${TITLES[kind]}`);
  const [slowest] = samples.toSorted((a, b) => b.took - a.took);
  if (slowest !== undefined) parts.push(`slowest ${formatDuration(slowest.took)} (${slowest.place})`);
  const time = `${Math.round(elapsed / 1000)} s`.padStart(6);
  return `${time}  ${fault}  ${parts.length === 0 ? "no responses" : parts.join(", ")}`;
}

const COLUMNS: readonly Column[] = [
  "FAULT",
  optional(right("REQUESTS")),
  ...RECEIVED.map((kind) => right(TITLES[kind].replace("from ", "").toUpperCase())),
  optional(right("P50")),
  optional(right("MAX")),
  right("RECOVERY"),
];

function chaosText(report: readonly PhaseReport[], terminal: Terminal): string {
  const { colours } = terminal;
  const rows = report.map(({ name, requests, received, median, slowest, disturbedFor }) => [
    name,
    formatCount(requests),
    ...RECEIVED.map((kind) => {
      const count = formatCount(received[kind]);
      const isBad = kind === "error" || kind === "nothing";
      return received[kind] === 0 ? "-" : isBad ? colours.red(count) : count;
    }),
    formatDuration(median),
    formatDuration(slowest.took),
    disturbedFor === 0 ? "-" : formatDuration(disturbedFor),
  ]);
  return `${drawTable(COLUMNS, rows, terminal)}

${EMULATED}
Each row counts the requests from the start of its fault until the next one.
RECOVERY is the time from that start until the last failed or slow (over 1 s) request ended.`;
}
