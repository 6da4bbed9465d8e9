// The processor time of a process. Unlike wall-clock time, it excludes other programs on the machine.

import { readdirSync, readFileSync } from "node:fs";

/**
 * The time for which the present threads of a process have run, in microseconds; undefined if the system does not
 * report it or the process has exited. The scheduler counts nanoseconds, whereas `/proc/PID/stat` has steps of 10 ms.
 */
export function cpuMicrosOf(pid: number): number | undefined {
  if (process.platform !== "linux") return undefined;
  try {
    const nanosOf = (thread: string) =>
      Number.parseInt(readFileSync(`/proc/${pid}/task/${thread}/schedstat`, "utf8"), 10);
    return readdirSync(`/proc/${pid}/task`).reduce((sum, thread) => sum + nanosOf(thread), 0) / 1000;
  } catch {
    // The process has exited.
    return undefined;
  }
}
