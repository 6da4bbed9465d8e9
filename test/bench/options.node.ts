// Checks the options of the benchmarks that start local runs. A wrong option ends the process with its reason and the
// usage, before anything has started.

import { existsSync } from "node:fs";
import { join } from "node:path";

/** Returns what `read` returns. If that throws, the process ends with the message and `help`. */
export function readOptions<Options>(help: string, read: () => Options): Options {
  try {
    return read();
  } catch (error) {
    console.error(`${(error as Error).message}\n${help}`);
    process.exit(2);
  }
}

/** The value of the option `name`. Throws unless it is a whole number from `min` up. */
export function wholeNumber(name: string, text: string, min: number): number {
  if (!/^\d+$/.test(text) || Number(text) < min) throw new Error(`--${name} takes a whole number from ${min} up`);
  return Number(text);
}

/** Returns `folder`. Throws unless it has Meridian's sources. */
export function checkoutAt(folder: string): string {
  if (!existsSync(join(folder, "control-plane"))) throw new Error(`${folder} is no checkout`);
  return folder;
}
