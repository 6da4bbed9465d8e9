// Reads the options of `meridian latency` into a request: what is measured, how, and what happens with the result.
// Everything that can be wrong with the options is found here, before the first probe.

import { access, constants, stat } from "node:fs/promises";
import { dirname, resolve } from "node:path";
import type { Command } from "commander";
import { isLoopback } from "../../config/runtime/url/loopback.ts";
import { bareValue } from "../input/bare-value.ts";
import { readSavedRun, type SavedRun } from "../latency/compare/saved-run.node.ts";
import { parseSlowdownLimit, type SlowdownLimit } from "../latency/compare/slowdown-limit.ts";
import { type ProbePlace, parsePlaces } from "../latency/places.ts";
import type { GlobalpingOptions } from "../latency/probes/globalping.node.ts";
import { requestPath } from "../latency/request-path.ts";
import { readRun } from "../local/installation.node.ts";
import type { RunRecord } from "../local/state/state-files.ts";
import type { CommonOptions } from "./common-options.node.ts";
import { type GivenHeaders, readHeaderOptions } from "./header-option.ts";
import type { Terminal } from "./terminal.node.ts";

/**
 * The maximum number of probes per run on Globalping, a public measurement network. Without an account, its API allows
 * 50 at once and 250 results an hour. A run uses two results for each probe.
 */
const GLOBALPING_PROBES = 50;

const DEFAULT_FRONT_DOOR = "http://127.0.0.1:8787";
/**
 * The defaults of `--samples`: enough for one run's table, and enough to compare the p90 of two runs from five places.
 */
const SAMPLES = { alone: 30, compared: 100 };
/** The defaults with `--page`. A view has many requests, and each round takes seconds. */
const PAGE_SAMPLES = { alone: 10, compared: 30 };

export interface LatencyOptions extends CommonOptions {
  readonly places?: string;
  readonly samples?: number;
  readonly path?: string;
  readonly url?: string;
  readonly page?: true;
  readonly host?: string;
  readonly header?: readonly string[];
  readonly direct?: string;
  readonly html?: string;
  readonly concurrency: number;
  readonly rate?: number;
  readonly save?: string;
  readonly compare?: string;
  readonly failIf?: readonly string[];
  readonly probes?: "globalping";
}

export interface LatencyRequest {
  readonly url: URL;
  readonly direct?: URL;
  readonly path: string;
  readonly places?: readonly ProbePlace[];
  /** The local run, if it is the CDN being measured. */
  readonly run?: RunRecord;
  readonly headers: GivenHeaders;
  readonly samples: number;
  readonly concurrency: number;
  readonly baseline?: SavedRun;
  readonly limits: readonly SlowdownLimit[];
  readonly options: LatencyOptions;
  /** Ends the command with a message and the exit code for bad usage. */
  readonly usage: (message: string) => never;
}

/** Validates the options of `meridian latency`. Throws if the file of `--compare` cannot be read. */
export async function readLatencyRequest(command: Command, terminal: Terminal): Promise<LatencyRequest> {
  const options = command.optsWithGlobals<LatencyOptions>();
  const usage = (message: string): never => command.error(`error: ${message}`);
  const run = readRun(terminal.folder);
  const url = readUrl(options.url ?? run?.frontDoor ?? DEFAULT_FRONT_DOOR, "--url", usage);
  const isRun = run !== undefined && url.origin === new URL(run.frontDoor).origin;
  const directText = options.direct ?? (isRun ? run.direct : undefined);
  const direct = directText === undefined ? undefined : readUrl(directText, "--direct", usage);
  const pathText = options.path ?? `${url.pathname}${url.search}`;
  const path = requestPath(pathText) ?? usage(`--path begins with / and has no # or control character: "${pathText}"`);
  for (const [option, address] of Object.entries({ "--url": url, "--direct": direct })) {
    const own = address === undefined ? "/" : requestPath(`${address.pathname}${address.search}`);
    if (own !== "/" && own !== path)
      usage(`${option} has the path ${own}, but ${path} would be measured: give one path, in --path`);
  }
  const given = readHeaderOptions(options.header);
  if (given.kind === "invalid") return usage(given.detail);
  if (options.header !== undefined && options.probes !== undefined)
    usage("--header cannot be used with --probes, whose measurements are public");
  if (options.page && (options.rate ?? options.probes) !== undefined)
    usage("--page cannot be used with --rate or --probes");
  const hasConcurrency = command.getOptionValueSource("concurrency") === "cli";
  if (hasConcurrency && (options.rate ?? options.probes) !== undefined) {
    usage("--concurrency cannot be used with --rate or --probes");
  }
  if (options.html !== undefined && options.save !== undefined && resolve(options.html) === resolve(options.save)) {
    usage("--html and --save need a file each");
  }
  const { host } = options;
  if (host !== undefined && !(/^[\w.-]+(:\d+)?$/.test(host) && URL.canParse(`http://${host}`)))
    usage(`--host takes a host such as shop.example, not "${host}"`);
  if (host !== undefined && options.probes !== undefined) usage("--probes takes its host from --url, not from --host");
  const countryForms = options.probes === undefined ? undefined : "a country's code or name, such as DE or Germany";
  const named = options.places === undefined ? undefined : parsePlaces(options.places, countryForms);
  if (named?.kind === "invalid") return usage(named.detail);
  if (options.failIf !== undefined && options.compare === undefined) {
    usage("--fail-if compares with an earlier run: name its file with --compare FILE");
  }
  const limits = (options.failIf ?? []).map(
    (text) =>
      parseSlowdownLimit(text, options.page && ["warm"]) ??
      usage(`--fail-if takes a percentile and how much slower it may become, as in p90+10% or warm:p50+5ms: "${text}"`),
  );
  // Page views have no `first` series, and too few `cold` ones for a confidence interval.
  const unfit = limits.find(({ kinds }) => options.page && (kinds.includes("cold") || kinds.includes("first")));
  if (unfit) usage(`with --page, --fail-if checks warm or direct views, as in warm:p50+10%: "${unfit.text}"`);
  await mustBeWritable("--html", options.html, usage);
  await mustBeWritable("--save", options.save, usage);
  const isCompared = options.save !== undefined || options.compare !== undefined;
  const baseline = options.compare === undefined ? undefined : await readSavedRun(options.compare);
  if (baseline && Boolean(baseline.page) !== Boolean(options.page))
    usage(
      `${options.compare} was measured ${baseline.page ? "with --page: add" : "without --page: leave out"} that option`,
    );
  const usualSamples = options.page ? PAGE_SAMPLES : SAMPLES;
  return {
    url,
    direct,
    path,
    places: named?.places,
    run: isRun ? run : undefined,
    headers: given.headers,
    samples: options.samples ?? (isCompared ? usualSamples.compared : usualSamples.alone),
    // One page view already has several requests at once.
    concurrency: options.page && !hasConcurrency ? 1 : options.concurrency,
    baseline,
    limits,
    options,
    usage,
  };
}

/** The percentiles shown when two runs are compared: p50, p90, and those in `--fail-if`. */
export const comparedPercentiles = (limits: readonly SlowdownLimit[]): number[] =>
  [...new Set([50, 90, ...limits.map(({ percentile }) => percentile)])].sort((a, b) => a - b);

/** Refuses an output file that cannot be written, before minutes are spent on measuring. */
async function mustBeWritable(
  option: string,
  file: string | undefined,
  usage: (message: string) => never,
): Promise<void> {
  if (file === undefined) return;
  const found = await stat(file).catch(() => undefined);
  if (found?.isDirectory()) usage(`${option} takes a file, and ${file} is a folder`);
  await access(found === undefined ? dirname(file) : file, constants.W_OK).catch(({ code }: NodeJS.ErrnoException) =>
    usage(`${option} cannot write ${file} (${code})`),
  );
}

function readUrl(text: string, option: string, usage: (message: string) => never): URL {
  const url = URL.canParse(text) ? new URL(text) : undefined;
  if (!url || !/^https?:$/.test(url.protocol)) return usage(`${option} takes an http or https URL, not "${text}"`);
  return url;
}

/** The default places for Globalping: one large country for each part of the world. */
const COUNTRIES = "US,BR,DE,ZA,IN,JP,AU";
/**
 * The default number of Globalping probes per place: enough for a median, and few enough for several runs an hour
 * without an account.
 */
const PROBES_PER_PLACE = 5;

/**
 * The options for a run with `--probes globalping`. A loopback address, a place that is not a country, or too many
 * probes is a usage error.
 */
export function readGlobalping(
  { url, path, places, options, usage }: LatencyRequest,
  { environment }: Terminal,
): Omit<GlobalpingOptions, "clock"> {
  if (isLoopback(url.hostname)) usage("--probes needs a public address: --url URL");
  if (options.direct !== undefined || options.rate !== undefined)
    usage("--probes cannot be used with --direct or --rate");
  const standard = parsePlaces(COUNTRIES);
  const chosen = places ?? (standard.kind === "places" ? standard.places : []);
  const countries = chosen.map((place) => {
    const { from = "" } = place;
    return /^[A-Z]{2}$/.test(from) ? { ...place, from } : usage(`--probes takes countries only, such as JP: "${from}"`);
  });
  const probesPerPlace = options.samples ?? PROBES_PER_PLACE;
  if (countries.length * probesPerPlace > GLOBALPING_PROBES) {
    usage(`--probes uses at most ${GLOBALPING_PROBES} probes: give fewer --places or --samples`);
  }
  // An empty variable, as CI sets for a missing secret, is ignored, because Globalping needs no account.
  const token = bareValue(environment.GLOBALPING_TOKEN ?? "") || undefined;
  return {
    api: environment.GLOBALPING_API ?? "https://api.globalping.io",
    token,
    url: new URL(`${url.origin}${path}`),
    places: countries,
    probesPerPlace,
  };
}
