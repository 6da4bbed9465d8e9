// Tells static files from pages and API responses. A file is the same for every visitor, so logged-in users share it.
// The URL's extension is only a guess (`/users/vue.js` may be a page), which the response's type has to confirm.

import { isEventStream } from "../../config/runtime/event-stream.ts";
import type { Fields } from "../http/fields.ts";

const EXTENSIONS: ReadonlySet<string> = new Set(
  [
    "css js mjs wasm woff woff2 ttf otf eot",
    "png jpg jpeg gif webp avif jxl svg ico bmp tif tiff",
    "mp4 m4v m4a m4s webm mkv mov avi ts mp3 aac ogg opus flac wav",
    "pdf zip gz tgz bz2 xz zst tar 7z rar iso img bin dmg exe msi apk deb rpm jar whl",
  ].flatMap((line) => line.split(" ")),
);

/** Whether the path of an absolute URL ends like that of a static file. */
export function namesFile(url: string): boolean {
  const query = url.indexOf("?");
  const end = query < 0 ? url.length : query;
  return EXTENSIONS.has(url.slice(url.lastIndexOf(".", end) + 1, end).toLowerCase());
}

const PAGE_TYPES = /^(?:text\/(?:html|xml|x-component)|application\/(?:[\w.-]+\+)?(?:json|xml))\b/i;

/** Whether a response is a success, and neither a page nor data. */
export const holdsFile = ({ status, fields }: { readonly status: number; readonly fields: Fields }): boolean =>
  status < 300 && !PAGE_TYPES.test(fields.get("content-type") ?? "");

/**
 * `file`: a static file, by its extension. `download`: the same as a navigation. `embedded`: an image, script or the
 * like without an extension. `events`: an event stream. `page`: anything else, API responses included.
 */
export type RequestPurpose = "file" | "download" | "embedded" | "events" | "page";

const EMBEDDED = /^(?:image|style|script|font|audio|video|track)$/;

/** What a request asks for. */
export function purposeOf(url: string, fields: Fields): RequestPurpose {
  const accept = fields.get("accept") ?? "";
  const comma = accept.indexOf(",");
  if (isEventStream(comma < 0 ? accept : accept.slice(0, comma))) return "events";
  if (namesFile(url)) return fields.get("sec-fetch-mode") === "navigate" ? "download" : "file";
  return EMBEDDED.test(fields.get("sec-fetch-dest") ?? "") ? "embedded" : "page";
}
