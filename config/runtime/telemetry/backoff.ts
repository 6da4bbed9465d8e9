// How long a receiver of logs, traces or metrics is left alone after a failure: a pause that doubles with each failure
// in a row, or the receiver's `Retry-After` if that is longer (OTLP/HTTP, "Throttling"). It has no timer. A sender
// consults it when there is something to send, so an outage keeps no isolate or object awake.

/**
 * The pause after a failed delivery doubles from `first` to `max`. A receiver's `Retry-After` counts up to `retryAfter`,
 * so that a wrong one does not stop telemetry for hours.
 */
const EXPORT_PAUSE_MILLIS = { first: 5_000, max: 60_000, retryAfter: 600_000 };

/** The pause for one receiver. Instants are milliseconds since 1970. */
export class Backoff {
  #failures = 0;
  #until = 0;

  /** When the pause ends, and telemetry may be sent again. */
  get until(): number {
    return this.#until;
  }

  /**
   * Starts a pause after a failed delivery. `random`, from 0 to 1, scales the pause from half to full, so that isolates
   * do not retry together.
   */
  failed(now: number, random: number, retryAfterMillis = 0): void {
    const { first, max, retryAfter } = EXPORT_PAUSE_MILLIS;
    const own = Math.min(max, first * 2 ** this.#failures) * (0.5 + random / 2);
    this.#failures += 1;
    this.#until = Math.max(this.#until, Math.ceil(now + Math.max(own, Math.min(retryAfter, retryAfterMillis))));
  }

  /** Resets the exponential backoff after the receiver has responded. A pause that has already begun still applies. */
  responded(): void {
    this.#failures = 0;
  }
}

/** The milliseconds that `Retry-After` demands, as seconds or a date (RFC 9110 section 10.2.3); 0 if it is invalid. */
export function retryAfterOf(value: string | null, now: number): number {
  if (value === null) return 0;
  if (/^\d+$/.test(value)) return Number(value) * 1_000;
  return value.endsWith(" GMT") ? Math.max(0, Date.parse(value) - now) || 0 : 0;
}
