// Extracts the requested parts of a body: one part, or several in one multipart body (RFC 9110 sections 14.6, 15.3.7).
// Stored bytes are never copied. A body that can be opened at any offset is read only there. Any other body is read
// from the start, and cancelled after the last requested byte.

import type { HeadersList } from "../http/headers-list.ts";
import { multipartOf } from "../http/multipart.ts";
import type { ByteRange } from "../http/range.ts";
import type { Body, ByteSource } from "./source.ts";

export function lengthOf(body: Body): number | undefined {
  switch (body.kind) {
    case "none":
      return 0;
    case "bytes":
      return body.bytes.byteLength;
    case "stream":
      return body.length;
  }
}

export function partOf(body: Body, { first, last }: ByteRange): Body {
  switch (body.kind) {
    case "none":
      return body;
    case "bytes":
      return { kind: "bytes", bytes: body.bytes.subarray(first, last + 1) };
    case "stream": {
      const { openAt } = body;
      const open = () => (openAt === undefined ? slice(body.open(), first, last) : openAt({ first, last }));
      return { kind: "stream", length: last - first + 1, open };
    }
  }
}

/** Whether these parts can be read in this order. A plain stream cannot go back, as `bytes=500-599,0-99` needs. */
export const canReadInOrder = (body: Body, parts: readonly ByteRange[]): boolean =>
  body.kind !== "stream" ||
  body.openAt !== undefined ||
  parts.every((part, index) => index === 0 || part.first > (parts[index - 1]?.last ?? 0));

/** Several parts as one multipart body, with its content type and length. `boundary` must not occur in the bytes. */
export function partsOf(
  body: Body,
  parts: readonly ByteRange[],
  stored: { readonly headers: HeadersList; readonly length: number },
  boundary: string,
): { readonly body: Body; readonly contentType: string; readonly length: number } {
  const { heads, tail, contentType, length } = multipartOf(
    parts,
    stored.length,
    stored.headers.get("content-type"),
    boundary,
  );
  const open = (): ByteSource => {
    const forwardOnly = body.kind === "stream" && body.openAt === undefined ? forward(body.open()) : undefined;
    const sources = parts.flatMap((part, index) => [
      () => once(heads[index] as Uint8Array),
      () => forwardOnly?.part(part) ?? sourceOf(partOf(body, part)),
    ]);
    return chain([...sources, () => once(tail)], () => forwardOnly?.cancel());
  };
  return { body: { kind: "stream", length, open }, contentType, length };
}

/** Bytes `first` to `last` of a source, which is cancelled after them. */
function slice(source: ByteSource, first: number, last: number): ByteSource {
  const forwardOnly = forward(source);
  const part = forwardOnly.part({ first, last });
  let left = last - first + 1;
  return {
    async read() {
      if (left === 0) return undefined;
      const chunk = await part.read();
      left -= chunk?.byteLength ?? 0;
      if (left === 0) forwardOnly.cancel();
      return chunk;
    },
    cancel: () => forwardOnly.cancel(),
  };
}

/** Reads a source once from front to back, part by part. The parts must be in order. */
function forward(source: ByteSource) {
  let position = 0;
  let held: Uint8Array | undefined;
  return {
    part: ({ first, last }: ByteRange): ByteSource => ({
      async read() {
        while (position <= last) {
          const chunk = held ?? (await source.read());
          held = undefined;
          if (chunk === undefined) return undefined;
          const start = position;
          if (start + chunk.byteLength <= first) {
            position += chunk.byteLength;
            continue;
          }
          const end = Math.min(chunk.byteLength, last + 1 - start);
          if (end < chunk.byteLength) held = chunk.subarray(end);
          position = start + end;
          return chunk.subarray(Math.max(0, first - start), end);
        }
        return undefined;
      },
      cancel: () => source.cancel(),
    }),
    cancel: () => source.cancel(),
  };
}

/** Sources one after the other. Each is opened when the previous one has ended. */
function chain(sources: readonly (() => ByteSource)[], onEnd: () => void): ByteSource {
  let next = 0;
  let current: ByteSource | undefined;
  return {
    async read() {
      while (current !== undefined || next < sources.length) {
        current ??= sources[next++]?.();
        const chunk = await current?.read();
        if (chunk !== undefined) return chunk;
        current = undefined;
      }
      onEnd();
      return undefined;
    },
    cancel() {
      current?.cancel();
      onEnd();
    },
  };
}

export function concat(first: Uint8Array, second: Uint8Array): Uint8Array {
  const both = new Uint8Array(first.byteLength + second.byteLength);
  both.set(first);
  both.set(second, first.byteLength);
  return both;
}

export function once(bytes: Uint8Array): ByteSource {
  let left: Uint8Array | undefined = bytes;
  return {
    async read() {
      const chunk = left;
      left = undefined;
      return chunk;
    },
    cancel: () => undefined,
  };
}

export function sourceOf(body: Body): ByteSource {
  switch (body.kind) {
    case "none":
      return once(new Uint8Array());
    case "bytes":
      return once(body.bytes);
    case "stream":
      return body.open();
  }
}
