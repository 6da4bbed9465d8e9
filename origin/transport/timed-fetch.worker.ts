// Times one fetch, from its sending to its response headers, its failure or its abort. This is the only place that sees
// what an origin's own log sees: above it, a retry is one request, and a team's `fetchOrigin` may fetch twice or never.
// Invariant: a fetch is reported at most once, and never if it is aborted while it still waits for a connection.

import { now } from "../../config/runtime/time/timers.worker.ts";
import { between, type EpochMillis } from "../../config/runtime/units.ts";
import { failureOfStatus, type OriginError } from "../failure.ts";
import type { OriginFetch } from "../ports.ts";

/** Must be called when the request has got a connection. Returns its argument. */
export type AtSending = (init: RequestInit) => RequestInit;

interface Timing {
  readonly signal: AbortSignal;
  readonly errorOf: (thrown: unknown) => OriginError;
  readonly report: (fetch: OriginFetch) => void;
}

/** Runs `send`, and reports its fetch. Resolves and rejects as `send` does. */
export async function timedFetch(
  send: (atSending: AtSending) => Promise<Response>,
  { signal, errorOf, report }: Timing,
): Promise<Response> {
  let sentAt: EpochMillis | undefined;
  const end = (error: OriginError | undefined): void => {
    if (sentAt !== undefined) report({ took: between(sentAt, now()), error });
    sentAt = undefined;
  };
  // An abort is reported at once, because the platform may end an edge's request before the fetch rejects.
  const onAbort = (): void => end("cancelled");
  signal.addEventListener("abort", onAbort);
  try {
    const response = await send((init) => {
      if (!signal.aborted) sentAt = now();
      return init;
    });
    end(failureOfStatus(response.status));
    return response;
  } catch (thrown) {
    end(errorOf(thrown));
    throw thrown;
  } finally {
    signal.removeEventListener("abort", onAbort);
  }
}
