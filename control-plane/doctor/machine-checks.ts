// Whether this machine can run Meridian and its tests.

import type { RegionId } from "../../config/runtime/geo/regions.ts";
import type { Bytes } from "../../config/runtime/units.ts";
import { portOwnerHint } from "../input/shell-word.ts";
import { regionsThatFit } from "../local/prepare/region-count.ts";
import { type CheckResult, ok, problem, warning } from "./check-result.ts";

/** The state of the development tools in a git clone of Meridian. */
export interface CloneInfo {
  /** npm's version; undefined if npm does not run. */
  readonly npm: string | undefined;
  /** How the installed packages differ from the lockfile; undefined if they do not. */
  readonly packageError: string | undefined;
  /** The browser for tests of pages; undefined if there is none. */
  readonly browser: string | undefined;
}

export interface NeededPort {
  readonly port: number;
  readonly purpose: string;
}

export interface MachineInfo {
  readonly node: string;
  /** The ports that a local run needs and another program uses. Absent if the command checks another CDN. */
  readonly takenPorts?: readonly NeededPort[] | undefined;
  /** The address at which the local run serves visitors, if it is running. */
  readonly frontDoor?: string | undefined;
  readonly availableMemory: Bytes;
  /** The configuration's `memoryMiB`; absent without a valid configuration. */
  readonly memoryMiB?: number | undefined;
  /** The configured regions that do not run yet. */
  readonly regions: readonly RegionId[];
  /** Absent if Meridian runs as an installed package instead of a clone. */
  readonly clone?: CloneInfo;
}

const MIN_NPM = 10;

export const checkMachine = (info: MachineInfo): CheckResult[] => [
  // No command starts on a Node that is too old (require-node.mjs).
  ok("node", info.node),
  ...(info.clone ? [checkNpm(info.clone), checkPackages(info.clone)] : []),
  ...(info.takenPorts ? [checkPorts(info)] : []),
  checkMemory(info),
  ...(info.clone ? [checkBrowser(info.clone)] : []),
];

function checkNpm({ npm }: CloneInfo): CheckResult {
  const advice = `Install npm ${MIN_NPM} or newer; npm start and npm test need it`;
  if (npm === undefined) return problem("npm", "cannot be run", advice);
  return Number.parseInt(npm, 10) >= MIN_NPM ? ok("npm", npm) : warning("npm", `${npm} is old`, advice);
}

const checkPackages = ({ packageError }: CloneInfo): CheckResult =>
  packageError === undefined
    ? ok("packages", "as in the lockfile")
    : problem("packages", `not as in the lockfile: ${packageError}`, "Install them: npm ci");

function checkPorts({ takenPorts = [], frontDoor }: MachineInfo): CheckResult {
  const run = frontDoor === undefined ? "a local run" : `the run at ${frontDoor}`;
  if (takenPorts.length === 0) return ok("ports", `no other program has those of ${run}`);
  const list = takenPorts.map(({ port, purpose }) => `${port} (${purpose})`).join(", ");
  const otherwise = frontDoor === undefined ? ", or use others: npx meridian up --port 9787" : "";
  return warning(
    "ports",
    `used by other programs: ${list}`,
    `Stop the program that uses them (${portOwnerHint(takenPorts[0]?.port)})${otherwise}`,
  );
}

function checkMemory({ availableMemory, memoryMiB, regions }: MachineInfo): CheckResult {
  const { leftOut } = regionsThatFit(regions, availableMemory, memoryMiB);
  if (leftOut.length === 0) return ok("memory", "enough for every configured region");
  return warning(
    "memory",
    `not enough for every region: npx meridian up would leave out ${leftOut.join(" ")}`,
    "Stop other programs, or choose the regions: npx meridian up --regions weur,enam,apac",
  );
}

const checkBrowser = ({ browser }: CloneInfo): CheckResult =>
  browser === undefined
    ? warning("browser", "none: tests of the dashboard are skipped", "Install one: npm run browser")
    : ok("browser", browser);
