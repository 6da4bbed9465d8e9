// Preconditions of a start: no other run in the same folder, and no leftovers of an earlier one. What cannot be fixed
// here is an error with advice, and so is a port in use or a file that cannot be used.

import { formatPlural } from "../../../config/runtime/text/wording.ts";
import { CannotLaunch } from "../state/cannot-launch.ts";
import { describeFileError, type FileError } from "../state/file-errors.ts";
import type { StateFolder } from "../state/state-folder.node.ts";
import { endLeftovers, isRunning } from "../supervision/processes.node.ts";
import { PortInUse } from "./free-ports.node.ts";

/**
 * Stops processes that a killed run left behind, and returns whether there were any. Throws `CannotLaunch` if a run is
 * active in this folder.
 */
export async function clearLeftovers(folder: StateFolder, notice: (text: string) => void): Promise<"none" | "ended"> {
  const before = await folder.takeLeftRun();
  if (before === undefined) return "none";
  if (await isRunning(before, await folder.readToken())) {
    throw new CannotLaunch(
      1,
      `Meridian is already running here (process ${before.launcherPid}, ${before.frontDoor}). ` +
        "Stop it with Ctrl-C, or start a second one: npx meridian up --port 9787 --state .meridian/second",
    );
  }
  const ended = await endLeftovers(before);
  await folder.removeRun();
  if (ended.length === 0) return "none";
  notice(`stopped ${formatPlural(ended.length, "process", "processes")} left over from an earlier run`);
  return "ended";
}

/** Converts a port or file error into a `CannotLaunch` with advice. Other errors are returned unchanged. */
export function cannotLaunch(error: unknown): unknown {
  if (error instanceof PortInUse) return Object.assign(new CannotLaunch(1, error.message), { cause: error });
  const words = error instanceof CannotLaunch ? undefined : describeFileError(error as FileError);
  return words === undefined ? error : new CannotLaunch(1, words);
}
