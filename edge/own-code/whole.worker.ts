// Shows a 304 or a 206 to `fetchOrigin` as the 200 that it stands for, as Varnish does with a 304. A hook that gives
// each 200 with HTML a lifetime of three seconds would otherwise miss the 304, whose own lifetime would then be stored.
// A 304 lacks most headers, so a stored response keeps those that the origin sent before the hook changed them.

import { KiB } from "../../config/runtime/units.ts";
import type { HookedAttempt } from "../../origin/own-code.worker.ts";
import { Fields } from "../http/fields.ts";
import { readContentRange } from "../http/range.ts";
import { mergeNotModified } from "../http/validate.ts";
import { byteStream, copyHeaders, type View, withBody } from "./decoded.worker.ts";

/** The origin's headers as JSON. Like every internal field, it reaches no client. */
const ORIGINAL_FIELD = "meridian-internal-original";
/** Longer headers are not kept twice. Such a response is fetched again when it has expired. */
const ORIGINAL_CHARACTERS = 8 * KiB;

export const CONDITIONS = ["if-none-match", "if-modified-since"] as const;
export const RANGE = ["range", "if-range"] as const;

/** Notes the origin's headers in the hook's result. A cookie was meant for one response only. */
export function keepOriginal(original: Headers, result: Headers): void {
  const text = JSON.stringify([...original].filter(([name]) => name !== "set-cookie"));
  const hasValidator = original.has("etag") || original.has("last-modified");
  if (hasValidator && text.length <= ORIGINAL_CHARACTERS) result.set(ORIGINAL_FIELD, text);
}

/** What `keepOriginal` has noted in the response that an attempt revalidates. */
export function originalOf({ stored }: HookedAttempt): Fields | undefined {
  try {
    return Fields.from(JSON.parse(stored?.get(ORIGINAL_FIELD) ?? ""));
  } catch {
    // The response was stored without the hook, or the hook has made its body.
    return undefined;
  }
}

/** The view of a 304 or a 206. Its body cannot be read. */
export function asWhole(response: Response, original: Fields | undefined): View {
  const { status, headers } = response;
  const fields = Fields.from(headers);
  const whole = status === 304 && original !== undefined ? mergeNotModified({ fields: original }, { fields }) : fields;
  const read = (): Promise<never> => Promise.reject(new Error("the origin has not sent the whole body"));
  const body = byteStream({ read, cancel: () => undefined });
  const shown = withBody(body, { status: 200, headers: [...whole] });
  // The cache compares the origin's present tag with the stored one.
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
