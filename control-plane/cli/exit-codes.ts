// The exit codes of every command. Scripts rely on them, so they do not change. `main.node.ts` exits with 2 for
// commander's errors.

/** A command's result. */
export const EXIT = {
  done: 0,
  failed: 1,
  usage: 2,
  /** Some of it was done: a purge that not every region has applied, a measurement with failed probes. */
  partial: 3,
  /** `latency --fail-if`: slower than allowed. */
  slower: 4,
  /** `latency`: the address does not respond, its TLS or its certificate fails, or it only redirects. */
  unreachable: 5,
  tls: 6,
  certificate: 7,
  redirects: 8,
} as const;

export type ExitCode = (typeof EXIT)[keyof typeof EXIT];
