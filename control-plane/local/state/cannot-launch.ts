// The error for a start that fails for a reason that the user can fix. Any other error is a bug and keeps its own type.

/** A failed start that the user can fix. Exit code 2 means wrong usage or configuration. */
export class CannotLaunch extends Error {
  readonly exitCode: 1 | 2;

  constructor(exitCode: 1 | 2, ...lines: readonly string[]) {
    super(lines.join("\n"));
    this.exitCode = exitCode;
  }
}
