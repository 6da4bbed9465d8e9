// The exit codes of every command. Scripts rely on them, so they do not change. `main.node.ts` exits with 2 for
// commander's errors.

export const EXIT = {
  done: 0,
  failed: 1,
  usage: 2,
  /**
   * The command succeeded in part, such as a purge that not every region has applied, or a measurement with failed
   * probes.
   */
  partial: 3,
  /** `latency --fail-if`: slower than allowed. */
  slower: 4,
  /** `latency`: the address does not respond. */
  unreachable: 5,
  /** `latency`: the TLS handshake fails. */
  tls: 6,
  /** `latency`: the certificate is invalid. */
  certificate: 7,
  /** `latency`: the address only redirects. */
  redirects: 8,
} as const;

export type ExitCode = (typeof EXIT)[keyof typeof EXIT];
