// A body that is stored or streaming, and how to read, watch or discard it.

import type { ByteRange } from "../http/range.ts";

/** The bytes of a body. `read` returns the next chunk, or undefined at the end; it rejects if the body fails. */
export interface ByteSource {
  /** `max`: the largest chunk to read from another process. A caller that raises it must count that memory. */
  read(max?: number): Promise<Uint8Array | undefined>;
  cancel(): void;
}

export type Body =
  | { readonly kind: "none" }
  | { readonly kind: "bytes"; readonly bytes: Uint8Array }
  | {
      readonly kind: "stream";
      /** The length in bytes, if known. A body that ends earlier is truncated. */
      readonly length: number | undefined;
      open(): ByteSource;
      /** Opens only these bytes, any number of times. Absent if the body must be read from its start. */
      readonly openAt?: (range: ByteRange) => ByteSource;
      /** The runtime's own stream of the same bytes, which is used when no code inspects them. */
      readonly native?: unknown;
    };

/** Cancels a body that will not be sent, so that its source does not wait for a reader. */
export function discard(body: Body): void {
  if (body.kind === "stream") body.open().cancel();
}

export const NO_BODY: Body = { kind: "none" };

export const unsized = (source: ByteSource): Body => ({ kind: "stream", length: undefined, open: () => source });

/** Wraps `source`, and calls `onEnd` once when it has ended, failed or been cancelled. */
export function watched(source: ByteSource, onEnd: () => void): ByteSource {
  let isNotified = false;
  const notify = () => {
    if (!isNotified) onEnd();
    isNotified = true;
  };
  return {
    async read() {
      try {
        const chunk = await source.read();
        if (chunk === undefined) notify();
        return chunk;
      } catch (cause) {
        notify();
        throw cause;
      }
    },
    cancel() {
      source.cancel();
      notify();
    },
  };
}
