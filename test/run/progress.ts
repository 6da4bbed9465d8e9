// A reporter for `npm test`, which lists only failures: it prints a line for each tenth of the files.

import type { Reporter, TestSpecification } from "vitest/node";

export default class Progress implements Reporter {
  #all = 0;
  #ended = 0;

  onTestRunStart(files: readonly TestSpecification[]): void {
    this.#all = files.length;
    console.log(`Running ${this.#all} test files ...`);
  }

  onTestModuleEnd(): void {
    if (++this.#ended % Math.ceil(this.#all / 10) === 0)
      console.log(`${this.#ended} of ${this.#all} files (${Math.round(process.uptime())} s)`);
  }
}
