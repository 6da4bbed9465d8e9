// Lists processes with their parents and command lines, to find a region's runtime and to stop what a killed launcher
// left behind. A process is stopped only if its command line shows that it is ours, since pids are reused.

import { type ChildProcess, execFile } from "node:child_process";
import { subscribe, unsubscribe } from "node:diagnostics_channel";
import { readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import { callLauncher } from "../call-launcher.node.ts";
import type { RunRecord } from "../state/state-files.ts";

export interface Process {
  readonly pid: number;
  readonly parent: number;
  readonly command: string;
}

/** Notes the children that this process starts until `stop`. Miniflare does not reveal the pids of its runtimes. */
export function watchChildren(): { pidOf(sign: string): number | undefined; stop(): void } {
  const children: ChildProcess[] = [];
  const note = (message: unknown): void => void children.push((message as { readonly process: ChildProcess }).process);
  subscribe("child_process", note);
  return {
    pidOf: (sign) => children.findLast(({ spawnargs }) => spawnargs?.some((word) => word.endsWith(sign)))?.pid,
    stop: () => void unsubscribe("child_process", note),
  };
}

/** All processes of the machine that this user may see; none without a POSIX `ps` (Windows, slim containers). */
export async function listProcesses(): Promise<Process[]> {
  const listing = promisify(execFile)("ps", ["-A", "-ww", "-o", "pid=,ppid=,args="], { maxBuffer: 64 << 20 });
  const { stdout } = await listing.catch(() => ({ stdout: "" }));
  return stdout.split("\n").flatMap((line) => {
    const [, pid, parent, command] = /^\s*(\d+)\s+(\d+)\s+(.*)$/.exec(line) ?? [];
    return command === undefined ? [] : [{ pid: Number(pid), parent: Number(parent), command }];
  });
}

/**
 * Makes all of a process's writes to files fail, as on a full disk, or allows them again. Needs `prlimit` of
 * util-linux, but no privileges. The process must ignore SIGXFSZ, or a write kills it.
 */
export async function limitWrites(pid: number, allowed: "none" | "any"): Promise<void> {
  // Sets only the soft limit, since only root could raise a lowered hard limit again.
  const limit = `--fsize=${allowed === "none" ? "0" : "unlimited"}:`;
  await promisify(execFile)("prlimit", ["--pid", `${pid}`, limit]).catch((error: NodeJS.ErrnoException) => {
    throw error.code === "ENOENT"
      ? new Error("a full disk needs prlimit (util-linux), which this machine lacks")
      : error;
  });
}

/** Whether a process runs. One that has exited but was not reaped does not. */
export function isAlive(pid: number): boolean {
  try {
    process.kill(pid, 0);
  } catch (error) {
    // The process exists, but belongs to another user.
    return (error as NodeJS.ErrnoException).code === "EPERM";
  }
  return !isZombie(pid);
}

/** Whether a process has exited but was not reaped. In many containers, orphans are reaped late or never. */
function isZombie(pid: number): boolean {
  try {
    // The state follows the command's name, which stands in parentheses and may contain any character.
    return /\) [ZX] [^)]*$/.test(readFileSync(`/proc/${pid}/stat`, "latin1"));
  } catch {
    // This system has no /proc, or the process has just exited; the next check will tell.
    return false;
  }
}

/**
 * Whether the launcher of a recorded run is still running. Pids are reused, so the process must be older than the
 * record. A clock change can defeat that test, so a launcher that accepts `token` counts too.
 */
export async function isRunning(run: RunRecord, token: string | undefined): Promise<boolean> {
  const processes = await listProcesses();
  // If `ps` lists no processes, only the launcher's response decides.
  if (processes.length > 0) {
    const launcher = processes.find((candidate) => candidate.pid === run.launcherPid);
    if (launcher === undefined || launcher.pid === process.pid || !/\bnode\b/.test(launcher.command)) return false;
    const began = await beganAt(launcher.pid);
    if (began === undefined || began <= Date.parse(run.startedAt) + START_TOLERANCE_MILLIS) return true;
  }
  const { admin } = run;
  return (
    admin !== undefined &&
    callLauncher({ admin, token }, "GET", "/regions").then(
      () => true,
      () => false,
    )
  );
}

/** The margin for a process's start time. `ps` counts whole seconds from the boot, whose instant it only estimates. */
const START_TOLERANCE_MILLIS = 5_000;

/** When a process started, by this machine's clock; undefined if unknown. */
async function beganAt(pid: number): Promise<number | undefined> {
  try {
    const { stdout } = await promisify(execFile)("ps", ["-o", "lstart=", "-p", String(pid)], {
      env: { ...process.env, LC_ALL: "C", TZ: "UTC" },
    });
    const at = Date.parse(`${stdout.trim()} UTC`);
    return Number.isNaN(at) ? undefined : at;
  } catch {
    // The process has just exited, or this system's `ps` lacks `lstart`.
    return undefined;
  }
}

/** Stops the processes of a run whose launcher is gone. Returns their pids. */
export async function endLeftovers(run: RunRecord): Promise<number[]> {
  const processes = await listProcesses();
  const running = new Map(processes.map((candidate) => [candidate.pid, candidate.command]));
  const recorded = [
    ...[...Object.values(run.regions), run.bindingServer ?? {}].map(({ pid, sign }) => {
      // A region that was still starting has no recorded pid, so it is found by its command line.
      const isSigned = ({ command }: Process): boolean =>
        sign !== undefined && command.includes("workerd") && command.includes(sign);
      return { pid: pid ?? processes.find(isSigned)?.pid, sign: "workerd" };
    }),
    { pid: run.exampleOrigin?.pid, sign: "origin/example/" },
  ];
  const ours = recorded.flatMap(({ pid, sign }) =>
    pid !== undefined && running.get(pid)?.includes(sign) ? [pid] : [],
  );
  for (const pid of ours) process.kill(pid, "SIGKILL");
  // Wait until the killed processes have exited, so that their ports are free.
  for (let round = 0; round < 50 && ours.some(isAlive); round++) await sleep(20);
  return ours;
}
