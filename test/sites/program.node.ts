// Runs the real programs of the site tests. A server gets a process group of its own, so that stopping it also stops
// its workers. An error includes the program's last output.

import { spawn } from "node:child_process";
import { connect } from "node:net";
import { setTimeout as pause } from "node:timers/promises";

/** Where a program runs, and the variables that it gets in addition to this process's. */
export interface Surroundings {
  readonly cwd?: string;
  readonly env?: Readonly<Record<string, string | undefined>>;
}

/** A program that has been started. */
export interface Program {
  /** What it has printed on both streams. */
  output(): string;
  /** Waits until the condition holds. Throws if the program exits first. */
  until(condition: () => boolean | Promise<boolean>): Promise<void>;
  /** Waits for its exit and returns its standard output. Throws unless the exit code is 0. */
  result(): Promise<string>;
  /** Stops it with its children, and waits until they have closed their output. */
  stop(): Promise<void>;
}

const RETAINED_CHARACTERS = 1_000_000;
/** Servers wait for open connections after SIGTERM. After this time they are killed. */
const STOP_MILLIS = 15_000;

/** Process groups that an interrupted run must not leave behind. */
const running = new Set<number>();
process.on("exit", () => {
  for (const group of running) signal(group, "SIGTERM");
});
for (const name of ["SIGINT", "SIGTERM"] as const) {
  process.once(name, () => {
    for (const group of running) signal(group, "SIGTERM");
    process.kill(process.pid, name);
  });
}

function signal(group: number, name: NodeJS.Signals): void {
  try {
    process.kill(-group, name);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "ESRCH") throw error;
  }
}

/** Starts a program, without the variables by which it would know that it runs in a test. */
export function start(command: string, parameters: readonly string[], { cwd, env }: Surroundings = {}): Program {
  const inherited = Object.entries(process.env).filter(([name]) => !/^(?:NODE_ENV$|TEST$|VITEST|MERIDIAN_)/.test(name));
  const child = spawn(command, parameters, {
    cwd,
    env: { ...Object.fromEntries(inherited), ...env },
    detached: true,
    stdio: ["ignore", "pipe", "pipe"],
  });
  const group = child.pid ?? Number.NaN;
  if (child.pid !== undefined) running.add(group);
  let [both, standard] = ["", ""];
  const keep = (text: string): void => {
    both = (both + text).slice(-RETAINED_CHARACTERS);
  };
  child.stdout.setEncoding("utf8").on("data", (text: string) => {
    standard = (standard + text).slice(-RETAINED_CHARACTERS);
    keep(text);
  });
  child.stderr.setEncoding("utf8").on("data", keep);
  child.on("error", (error) => keep(error.message));
  const closed = new Promise((resolve) => child.on("close", resolve)).finally(() => running.delete(group));
  const failure = async (): Promise<Error> =>
    new Error(`${[command, ...parameters].join(" ")} exited with ${await closed}:\n${both.slice(-4000)}`);
  return {
    output: () => both,
    async until(condition) {
      while (!(await condition())) {
        if (!running.has(group)) throw await failure();
        await pause(100);
      }
    },
    async result() {
      if ((await closed) !== 0) throw await failure();
      return standard;
    },
    async stop() {
      if (!running.has(group)) return;
      signal(group, "SIGTERM");
      const kill = setTimeout(() => signal(group, "SIGKILL"), STOP_MILLIS);
      await closed;
      clearTimeout(kill);
    },
  };
}

/** Runs a program to its end and returns its standard output. Throws unless the exit code is 0. */
export const run = (...call: Parameters<typeof start>): Promise<string> => start(...call).result();

/** Starts a server, and waits until it accepts connections at this port of 127.0.0.1. */
export async function serve(port: number, ...call: Parameters<typeof start>): Promise<Program> {
  if (await isListening(port)) throw new Error(`port ${port} is in use`);
  const program = start(...call);
  await program.until(() => isListening(port));
  return program;
}

const isListening = (port: number): Promise<boolean> =>
  new Promise((resolve) => {
    const socket = connect(port, "127.0.0.1", () => {
      socket.destroy();
      resolve(true);
    }).on("error", () => resolve(false));
  });
