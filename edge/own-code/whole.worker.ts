// Shows a 304 or a 206 to `fetchOrigin` as the 200 that it stands for, as Varnish does with a 304. A hook that gives
// each 200 with HTML a lifetime of three seconds would otherwise miss the 304, whose own lifetime would then be stored.
// A 304 lacks most headers, so a stored response keeps those that the origin sent before the hook changed them.

import { KiB } from "../../config/runtime/units.ts";
import type { HookedAttempt } from "../../origin/transport/own-code.worker.ts";
import { HeadersList } from "../http/headers-list.ts";
import { readContentRange } from "../http/range.ts";
import { HOOK_HEADERS, mergeNotModified } from "../http/validate.ts";
import { byteStream, copyHeaders, type View, withBody } from "./decoded.worker.ts";

/**
 * The maximum size of the origin's unedited headers, which are saved so that `fetchOrigin` can see them after a 304. A
 * response with larger headers is refetched instead of revalidated.
 */
const ORIGINAL_CHARACTERS = 8 * KiB;

export const CONDITIONS = ["if-none-match", "if-modified-since"] as const;
export const RANGE = ["range", "if-range"] as const;

/** Returns an origin's response headers. For a 304, merges in `original`, the headers saved from the full response. */
export function wholeHeaders({ status, headers }: Response, original: HeadersList | undefined): HeadersList {
  const received = HeadersList.from(headers);
  return status === 304 && original !== undefined
    ? mergeNotModified({ headers: original }, { headers: received })
    : received;
}

/**
 * Saves the origin's unedited headers inside `result`, so that `fetchOrigin` can see them after a later 304. Set-Cookie
 * is not saved, because it is meant for one response only.
 */
export function keepOriginal(original: HeadersList, result: Headers): void {
  const text = JSON.stringify([...original].filter(([name]) => name !== "set-cookie"));
  if (!(original.has("etag") || original.has("last-modified")) || text.length > ORIGINAL_CHARACTERS) return;
  result.set(HOOK_HEADERS.added, [...result.keys()].filter((name) => !original.has(name)).join(" "));
  result.set(HOOK_HEADERS.original, text);
}

/** Returns the origin's unedited headers, as saved with the cached response that is being revalidated. */
export function originalOf({ stored }: HookedAttempt): HeadersList | undefined {
  try {
    return HeadersList.from(JSON.parse(stored?.get(HOOK_HEADERS.original) ?? ""));
  } catch {
    // The response was stored without the hook, or the hook has made its body.
    return undefined;
  }
}

/** Presents a 304 or a 206 to the hook as a 200, whose body cannot be read. */
export function asWhole(response: Response, original: HeadersList | undefined): View {
  const { status, headers } = response;
  const whole = wholeHeaders(response, original);
  const read = (): Promise<never> => Promise.reject(new Error("the origin has not sent the whole body"));
  const body = byteStream({ read, cancel: () => undefined });
  const shown = withBody(body, { status: 200, headers: [...whole] });
  // Show the ETag that the origin has just sent, because the cache compares it with the stored one.
  if (headers.has("etag")) copyHeaders(["etag"], headers, shown.headers);
  const total = readContentRange(whole.get("content-range"))?.total;
  if (total !== undefined) shown.headers.set("content-length", `${total}`);
  shown.headers.delete("content-range");
  shown.headers.delete("content-encoding");

  const restore = (result: Response): Response => {
    const restored = withBody(response.body, { status, headers: result.headers });
    copyHeaders(["content-range", "content-length", "content-encoding"], headers, restored.headers);
    return restored;
  };
  return { shown, body, restore };
}
