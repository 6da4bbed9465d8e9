// Gathers the facts that `meridian doctor` checks about this machine.

import { exec, execFile } from "node:child_process";
import { promisify } from "node:util";
import { REGION_IDS, type RegionId } from "../../config/runtime/geo/regions.ts";
import { bytes } from "../../config/runtime/units.ts";
import { isFree } from "../local/prepare/free-ports.node.ts";
import { DEFAULT_FRONT_DOOR, portPlan } from "../local/prepare/ports.ts";
import type { RunRecord } from "../local/state/state-files.ts";
import { IS_CLONE, PROJECT } from "../package/locations.node.ts";
import type { CloneInfo, MachineInfo, NeededPort } from "./machine-checks.ts";

/**
 * Inspects this machine. `run` is the local run's record, "none" if there is no run, or "other" if the checked CDN has
 * no record in this folder, such as a deployment.
 */
export async function machineInfo(
  configured: readonly RegionId[],
  run: RunRecord | "none" | "other",
): Promise<MachineInfo> {
  const record = typeof run === "string" ? undefined : run;
  return {
    node: process.versions.node,
    takenPorts: run === "other" ? undefined : await taken(record ? portsOfStoppedRegions(record) : defaultPorts()),
    frontDoor: record?.frontDoor,
    availableMemory: bytes(process.availableMemory()),
    regions: configured.filter((region) => record?.regions[region] === undefined),
    ...(IS_CLONE && { clone: await cloneInfo() }),
  };
}

async function cloneInfo(): Promise<CloneInfo> {
  // Imported here, because the browser's driver is not installed with the package.
  const { findBrowser } = await import("./find-browser.node.ts");
  const [npm, packageError] = await Promise.all([npmVersion(), findPackageError()]);
  return { npm, packageError, browser: findBrowser() };
}

/** npm's version, if it runs. It is called through a shell, which Windows needs. */
const npmVersion = (): Promise<string | undefined> =>
  promisify(exec)("npm --version").then(
    ({ stdout }) => stdout.trim(),
    () => undefined,
  );

/** How the installed packages differ from the lockfile, if they do. */
const findPackageError = (): Promise<string | undefined> =>
  promisify(execFile)(process.execPath, [".ci/install-if-missing.mjs", "--check"], { cwd: PROJECT.folder }).then(
    () => undefined,
    ({ stdout, message }: { readonly stdout?: string; readonly message: string }) => stdout?.trim() || message,
  );

/** The ports of a local run's stopped regions. Other programs can have taken only these. */
const portsOfStoppedRegions = ({ regions, admin }: RunRecord): NeededPort[] =>
  Object.entries(regions)
    // A region without a pid is stopped, unless the run is still starting and has no `admin` yet.
    .filter(([, { pid }]) => pid === undefined && admin !== undefined)
    .map(([region, { edge }]) => ({ port: Number(new URL(edge).port), purpose: `edge of ${region}` }));

function defaultPorts(): NeededPort[] {
  const { frontDoor, control, exampleOrigin, exampleCopy, edges } = portPlan(DEFAULT_FRONT_DOOR);
  return [
    { port: control, purpose: "control API" },
    { port: frontDoor, purpose: "front door" },
    { port: exampleOrigin, purpose: "example origin" },
    { port: exampleCopy, purpose: "copy of the example origin" },
    ...REGION_IDS.map((region) => ({ port: edges[region], purpose: `edge of ${region}` })),
  ];
}

async function taken(ports: readonly NeededPort[]): Promise<NeededPort[]> {
  const free = await Promise.all(ports.map(({ port }) => isFree(port)));
  return ports.filter((_, index) => free[index] === false);
}
