// `meridian up`, run by `npm start`: starts a whole CDN on this machine and runs it until Ctrl-C. It reads options and
// the configuration, chooses as many regions as memory allows, shows the start, and leaves nothing behind when stopped.
// Exit codes: 0 stopped by the user, 1 failed, 2 bad usage or configuration.

import { resolve } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { type Command, InvalidArgumentError } from "commander";
import { LIMITS } from "../../../config/limits.ts";
import { isRegionId, REGION_IDS, type RegionId } from "../../../config/runtime/geo/regions.ts";
import { bytes } from "../../../config/runtime/units.ts";
import { noMajorityWarning } from "../../../config/schema/majority.ts";
import { regionsOf } from "../../../config/schema/places.ts";
import type { Config, ConfigInput } from "../../../config/schema/schema.ts";
import type { AdaptedExample } from "../../init/adapt-example.node.ts";
import type { LaunchOptions, Plan } from "../../local/launcher.node.ts";
import { DEFAULT_FRONT_DOOR, FRONT_DOOR_RANGE } from "../../local/prepare/ports.ts";
import { REGION_BYTES, regionsThatFit } from "../../local/prepare/region-count.ts";
import type { UsableSource } from "../../local/sources/config-source.node.ts";
import { lastSaved, type Stamps, stamp } from "../../local/sources/stamps.node.ts";
import { CONFIG_NAME } from "../../package/locations.node.ts";
import { write } from "../terminal.node.ts";
import { createDisplay, type Display } from "../text/up-display.node.ts";

interface UpOptions {
  readonly origin?: readonly string[];
  readonly regions?: readonly RegionId[];
  readonly config?: string;
  readonly delay: boolean;
  readonly port: number;
  readonly state?: string;
  readonly geoDatabase?: string;
  readonly watch?: boolean;
  readonly json?: boolean;
}

export function register(program: Command): void {
  program
    .command("up")
    .alias("start")
    .option(
      "--origin <urls>",
      "use this site instead of the configured origins; add its backups after commas",
      parseOrigins,
    )
    .option(
      "--regions <list>",
      `override the configured regions, comma-separated (of ${REGION_IDS.join(" ")})`,
      parseRegions,
    )
    .option(
      "--config <file>",
      `configuration file, a module or JSON (default: ${CONFIG_NAME}, else the example shop's)`,
    )
    .option("--watch", "apply the configuration and meridian.worker.ts when they are saved (default in a terminal)")
    .option("--no-watch", "read them only at the start")
    .option("--no-delay", "do not emulate network distances")
    .option("--port <number>", "the port for visitors; all other ports shift with it", parsePort, DEFAULT_FRONT_DOOR)
    .option("--state <folder>", "folder for tokens and state (default: .meridian in the project)")
    .option("--geo-database <file>", "a MaxMind-format address database (GeoLite2, GeoIP2, ...)")
    .option("--json", "print one JSON object per line instead of text")
    .action(up);
}

async function up(options: UpOptions): Promise<void> {
  const display = createDisplay(options.json === true);
  // Imported here, so that the other commands do not load a runtime that they never use.
  const [{ launchRun, planOf }, { CannotLaunch }, { ownOrExample, DEFAULT_CONFIG }, state] = await Promise.all([
    import("../../local/launcher.node.ts"),
    import("../../local/state/cannot-launch.ts"),
    import("../../local/prepare/configuration.node.ts"),
    import("../../local/state/state-folder.node.ts"),
  ]);
  const [{ loadSource }, { bundleSource }, { applyNewerAtStart }, { Follower, settingsOf }] = await Promise.all([
    import("../../local/sources/config-source.node.ts"),
    import("../../local/sources/worker-source.node.ts"),
    import("../../local/watch/file-version.node.ts"),
    import("../../local/watch/follow.node.ts"),
  ]);
  const configFile = resolve(options.config ?? ownOrExample());
  const startedWith = JSON.stringify([configFile, options.origin, options.regions, options.port]);
  const start = { v: 1, startedAt: Date.now(), startedWith } as const;
  const loaded = await loadSource(configFile);
  if (loaded.kind === "unusable") return fail(2, ...loaded.lines);
  if (options.config === undefined) stamp(loaded.stamps, DEFAULT_CONFIG);
  const adapted = await adaptedFor(options, configFile, loaded.input);
  const optionsFor = (source: UsableSource, file: string, before?: Plan): LaunchOptions => {
    const config = (isDeepStrictEqual(source.input, loaded.input) && adapted.config) || source.config;
    return launchOptions(options, { ...source, config }, file, display, before);
  };
  const first = optionsFor({ ...loaded, notices: [...loaded.notices, ...adapted.notices] }, configFile);
  const worker: Stamps = new Map();

  const stopped = untilStopped();
  try {
    const starting = launchRun({
      ...first,
      bundle: (_entry, _file, options) => bundleSource(configFile, worker, options),
      beforeOpening: async (cluster) => {
        const file = { settings: settingsOf(planOf(first)), savedAt: lastSaved(loaded.stamps) };
        for (const text of await applyNewerAtStart(cluster, file, start)) display.event({ kind: "notice", text });
      },
    });
    const run = await Promise.race([starting, stopped.then(() => undefined)]);
    if (run === undefined) {
      // The user interrupted the start-up. Exiting stops the processes that have already started.
      display.stopping();
      await new state.StateFolder(options.state ?? state.DEFAULT_STATE_FOLDER).removeOwnRun();
      process.exit(0);
    }
    display.ready(run.cluster, first);
    if (first.reloads) void new Follower(run, { configFile, config: loaded.stamps, worker, optionsFor }).follow();
    // A bug in the launcher must not stop all regions: it is reported, and the run continues.
    process.on("uncaughtException", (error) => {
      display.event({
        kind: "notice",
        text: `error in the launcher, which continues: ${error.stack ?? error}`,
      });
    });
    await stopped;
    display.stopping();
    await run.cluster.stop();
    process.exit(0);
  } catch (error) {
    if (error instanceof CannotLaunch) return fail(error.exitCode, error.message);
    throw error;
  }
}

/**
 * Builds the options for starting the local CDN from a configuration, and shows its warnings. On a reload, `before`
 * describes what is running.
 */
function launchOptions(
  options: UpOptions,
  { config, input, notices, secrets }: UsableSource,
  configFile: string,
  display: Display,
  before?: Plan,
): LaunchOptions {
  const isSame = before !== undefined && isDeepStrictEqual(regionsOf(before.options.config), regionsOf(config));
  const { regions, notice } = chooseRegions(config, isSame ? before.regions : options.regions, before?.regions.length);
  for (const text of [...notices, notice, isSame ? undefined : noMajorityWarning(regions.length)]) {
    if (text !== undefined) display.event({ kind: "notice", text });
  }
  return {
    config,
    written: input,
    configFile,
    secrets,
    regions,
    distances: options.delay ? "emulated" : "none",
    frontDoor: options.port,
    reloads: options.watch ?? process.stdout.isTTY === true,
    onEvent: display.event,
    onActivity: display.activity,
    originUrls: options.origin,
    stateFolder: options.state,
    geoDatabase: options.geoDatabase,
  };
}

/** Adapts the example's settings to the site of `--origin`, unless the user has written a configuration. */
async function adaptedFor(
  { origin = [], config, port }: UpOptions,
  file: string,
  input: ConfigInput,
): Promise<AdaptedExample> {
  const [url] = origin;
  if (url === undefined || config !== undefined) return { notices: [] };
  const [{ mayReplace }, { adaptExample }] = await Promise.all([
    import("./init.node.ts"),
    import("../../init/adapt-example.node.ts"),
  ]);
  return (await mayReplace(file)) ? adaptExample(input, url, port) : { notices: [] };
}

function fail(code: 1 | 2, ...lines: readonly string[]): void {
  for (const line of lines) write(process.stderr, `${line}\n`);
  process.exitCode = code;
}

/**
 * Resolves at the first SIGINT, SIGTERM or SIGHUP; a second one exits at once. If stopping hangs, or a cancelled start
 * takes long, the process still exits in time, and its exit stops the regions.
 */
function untilStopped(): Promise<void> {
  const { promise: wanted, resolve } = Promise.withResolvers<void>();
  let isWanted = false;
  const stop = (): void => {
    if (isWanted) process.exit(1);
    isWanted = true;
    setTimeout(() => process.exit(0), LIMITS.stopMillis + 500).unref();
    resolve();
  };
  process.on("SIGINT", stop).on("SIGTERM", stop).on("SIGHUP", stop);
  return wanted;
}

/** The regions to run: those of `--regions` (configured or not), or else as many configured ones as fit into memory. */
function chooseRegions(config: Config, wanted: readonly RegionId[] | undefined, running = 0) {
  if (wanted !== undefined) return { regions: wanted };
  // Memory of running regions counts as available, because a restart frees it.
  const available = bytes(process.availableMemory() + running * REGION_BYTES);
  const { regions, leftOut } = regionsThatFit(regionsOf(config), available, config.memoryMiB);
  if (leftOut.length === 0) return { regions };
  return {
    regions,
    notice: `memory is short, so these regions are left out: ${leftOut.join(" ")} (use --regions to choose)`,
  };
}

function parseOrigins(text: string): string[] {
  const urls = text.split(",").map((url) => parseOrigin(url.trim()));
  if (new Set(urls).size < urls.length) throw new InvalidArgumentError("Give each copy of the site once.");
  if (urls.length > 1 + LIMITS.originBackups) {
    throw new InvalidArgumentError(`Give at most ${LIMITS.originBackups} backups.`);
  }
  return urls;
}

function parseOrigin(text: string): string {
  const url = URL.parse(text);
  if (url === null || !/^https?:$/.test(url.protocol)) throw new InvalidArgumentError("Give an http or https URL.");
  if (url.username !== "" || url.password !== "") {
    throw new InvalidArgumentError("Omit user name and password: requests to origins carry none.");
  }
  if (url.pathname !== "/" || url.search !== "" || url.hash !== "") {
    throw new InvalidArgumentError("Give scheme, host and port only, without a path.");
  }
  return url.origin;
}

function parseRegions(text: string): RegionId[] {
  const names = text.split(/[\s,]+/).filter((name) => name !== "");
  const unknown = names.find((name) => !isRegionId(name));
  if (unknown !== undefined)
    throw new InvalidArgumentError(`Unknown region ${unknown}; the regions are ${REGION_IDS.join(" ")}.`);
  if (names.length === 0) throw new InvalidArgumentError("Name at least one region.");
  return [...new Set(names.filter(isRegionId))];
}

function parsePort(text: string): number {
  const { min, max } = FRONT_DOOR_RANGE;
  const port = Number(text);
  if (Number.isInteger(port) && port >= min && port <= max) return port;
  throw new InvalidArgumentError(`Give a port from ${min} to ${max}.`);
}
