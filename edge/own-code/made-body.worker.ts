// Makes the headers of a hook's result true for a body that is not the origin's. `new Response(text, response)` copies
// the origin's length and ETag. With those, the cache would cut the new body short, or join it with a range of the old.

import { marked } from "../../config/runtime/http/marked-tag.ts";
import { failureOfStatus } from "../../origin/failure.ts";
import { sourceOf } from "../body/body-parts.ts";
import { watched } from "../body/source.ts";
import { bodyOf } from "../tier/message.worker.ts";
import { byteStream, withBody } from "./decoded.worker.ts";

const OF_THE_BYTES = [
  "etag",
  "last-modified",
  "accept-ranges",
  "content-md5",
  "digest",
  "content-digest",
  "repr-digest",
];

/**
 * Returns the hook's response `made`, without the validators that it copied from the origin's `received` headers.
 * `onEnd` is called once its body has ended or was cancelled, and `onError` if it fails.
 */
export async function withMadeBody(
  made: Response,
  received: readonly Headers[],
  { onEnd, onError }: { readonly onEnd: () => void; readonly onError: (error: unknown) => void },
): Promise<Response> {
  const headers = new Headers(made.headers);
  dropValidators(headers, received);
  const encoding = headers.get("content-encoding");
  // Only a response that comes straight from `fetch` has a URL, and a length that can be trusted.
  if (made.url === "" || encoding !== null) headers.delete("content-length");

  const source = watched(sourceOf(bodyOf(made.body, null)), onEnd);
  // In a Worker, Content-Encoding gzip or br tells the runtime to compress a plain body. So drop the header, unless the
  // first bytes show that the hook has gzipped the body itself.
  const ahead = encoding === "gzip" ? [await source.read()] : [];
  if (encoding === "br" || (encoding === "gzip" && !isZipped(ahead[0]))) headers.delete("content-encoding");
  const read = async (): Promise<Uint8Array | undefined> => {
    try {
      const chunk = ahead.shift() ?? (await source.read());
      if (chunk === undefined || chunk instanceof Uint8Array) return chunk;
      throw new TypeError("the chunks of a body must be Uint8Arrays");
    } catch (error) {
      onError(error);
      throw error;
    }
  };
  if (made.body === null) onEnd();
  // A 521 from the hook's own `fetch` of another server must not count against this origin.
  const status = failureOfStatus(made.status) === undefined ? made.status : 502;
  return withBody(made.body && byteStream({ read, cancel: source.cancel }), { status, headers });
}

/**
 * Removes validators such as ETag from `headers` if they were copied from `others`, which describe different bodies.
 */
export function dropValidators(headers: Headers, others: readonly Headers[]): void {
  for (const name of OF_THE_BYTES) {
    const value = headers.get(name);
    const theirs = others.flatMap((one) => one.get(name) ?? []);
    if (theirs.some((one) => value === one || value === `W/${one}` || value === marked(one))) headers.delete(name);
  }
}

/** Whether bytes begin with gzip's magic number (RFC 1952 section 2.3.1). */
const isZipped = (start: Uint8Array | undefined): boolean => start?.[0] === 0x1f && start[1] === 0x8b;
