// Meridian in front of a site, as a new user runs it: `meridian init`, then `meridian up` with the configuration that
// `init` printed, unedited. The CDN is purged and restarted once before a test gets it, like any that has been in use.

import { mkdtemp, readFile, rm, symlink, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { ConfigInput } from "../../config/schema/schema.ts";
import { loadConfiguration } from "../../control-plane/local/prepare/configuration.node.ts";
import { portPlan } from "../../control-plane/local/prepare/ports.ts";
import { freeFrontDoor } from "../fixtures/free-ports.node.ts";
import { startPlatform, WITHOUT_TIMEOUTS } from "../platform/fixture/platform.node.ts";
import { ROOT } from "../tidy/source-tree.ts";
import { type Program, run, start } from "./program.node.ts";

const COMMAND = `${ROOT}control-plane/cli/meridian.mjs`;

/** Free ports for a site and for the CDN's front door. */
export async function freePorts(): Promise<{ readonly site: number; readonly cdn: number }> {
  return { cdn: await freeFrontDoor(), site: await freeFrontDoor() };
}

/** A running CDN. */
export interface Meridian {
  /** The address that visitors use, without a final slash. */
  readonly url: string;
  /** What a site needs to purge it. */
  readonly env: { readonly MERIDIAN_API: string; readonly MERIDIAN_TOKEN: string };
  /** The text that `init` printed. */
  readonly configuration: string;
  /** Runs a command of `meridian` against this CDN, and returns its standard output. */
  command(...parameters: readonly string[]): Promise<string>;
  stop(): Promise<void>;
}

/** Starts a CDN at `port`, in front of the running site at the URL `site`. `initFlags` are flags of `init`. */
export async function meridianBefore(
  site: string,
  port: number,
  initFlags: readonly string[] = [],
  regions?: string,
): Promise<Meridian> {
  return meridianWith(await writtenByInit(site, initFlags), port, regions);
}

/** The deployed script under the platform's rules, with the routes of `init` and three regions. */
export async function meridianOnPlatform(site: string): Promise<Meridian> {
  const configuration = await writtenByInit(site);
  const config = { ...(await settingsOf(configuration)), regions: { weur: {}, enam: {}, apac: {} } };
  const platform = await startPlatform({ config, entry: WITHOUT_TIMEOUTS });
  const { url, env } = platform;
  return { url, env, configuration, command: commandWith(env), stop: () => platform.stop() };
}

/** The text of the configuration that `init` writes for a site. */
export const writtenByInit = (site: string, flags: readonly string[] = []): Promise<string> =>
  run(process.execPath, [COMMAND, "init", site, "--print", ...flags]);

/** What the text of a configuration exports. */
export async function settingsOf(configuration: string): Promise<ConfigInput> {
  const { folder, file } = await written(configuration);
  const loaded = await loadConfiguration(file).finally(() => rm(folder, { recursive: true, force: true }));
  if (loaded.kind === "unusable") throw new Error(loaded.lines.join("\n"));
  return loaded.input;
}

const commandWith =
  (env: Meridian["env"]): Meridian["command"] =>
  (...parameters) =>
    run(process.execPath, [COMMAND, ...parameters], { env });

/** Writes a configuration into a new folder. */
async function written(configuration: string): Promise<{ readonly folder: string; readonly file: string }> {
  const folder = await mkdtemp(join(tmpdir(), "meridian-site-"));
  const file = join(folder, "meridian.config.mts");
  await writeFile(file, configuration);
  // The configuration imports the schema from its own folder.
  await symlink(`${ROOT}config/schema`, join(folder, "schema"));
  return { folder, file };
}

/** Starts a CDN at `port`, with the text of a configuration. */
export async function meridianWith(configuration: string, port: number, regions = "weur"): Promise<Meridian> {
  const { folder, file } = await written(configuration);
  const state = join(folder, "state");
  let program: Program | undefined;
  const up = async (): Promise<void> => {
    await program?.stop();
    const options = ["--config", file, "--state", state, "--port", String(port), "--regions", regions, "--no-delay"];
    const started = start(process.execPath, [COMMAND, "up", ...options]);
    program = started;
    await started.until(() => started.output().includes("is ready"));
  };
  const stop = async (): Promise<void> => {
    await program?.stop();
    await rm(folder, { recursive: true, force: true });
  };
  try {
    await up();
    const env = {
      MERIDIAN_API: `http://127.0.0.1:${portPlan(port).control}`,
      MERIDIAN_TOKEN: (await readFile(join(state, "token"), "utf8")).trim(),
    };
    const command = commandWith(env);
    await command("purge", "--everything", "--wait", "complete");
    await up();
    return { url: `http://127.0.0.1:${port}`, env, configuration, command, stop };
  } catch (error) {
    await stop();
    throw error;
  }
}
