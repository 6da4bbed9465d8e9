// The path that probes and the clients of `meridian chaos` request. They write it into the request as it is, so it is
// escaped here: the runtime responds with 400 to characters such as `<`, which browsers and `fetch` never send
// unescaped.

import { isPlain } from "../../config/runtime/text/printable.ts";

/** `text` as a browser sends it. Undefined unless it begins with `/`, and has no fragment and no control character. */
export function requestPath(text: string): string | undefined {
  if (!text.startsWith("/") || text.includes("#") || !isPlain(text)) return undefined;
  // The URL parser would read a backslash as a slash, and drop spaces at the end.
  const { pathname, search } = new URL(`http://host${text.replace(/[\\ ]/g, encodeURIComponent)}`);
  return `${pathname}${search}`;
}
