// The headers of every request that `latency` sends to a site: those of a browser with an empty cache and no cookies.
// Routes, hits, redirects and streaming depend on them, so other headers would measure a wait that no visitor has.

import { BROWSER_ACCEPT, BROWSER_LANGUAGE, type Destination } from "../../config/runtime/http/browser-headers.ts";
import { MEASURING_AGENT } from "../../config/runtime/metrics/measuring-agent.ts";

type RequestHeaders = Readonly<Record<string, string>>;

const headersFor = (destination: Destination): RequestHeaders => ({
  "user-agent": MEASURING_AGENT,
  accept: BROWSER_ACCEPT[destination][0],
  "accept-encoding": "gzip, deflate, br, zstd",
  "accept-language": BROWSER_LANGUAGE,
  "sec-fetch-dest": destination,
});

/** The headers with which a browser opens a URL. */
export const MEASURING_HEADERS: RequestHeaders = {
  ...headersFor("document"),
  "sec-fetch-mode": "navigate",
  "sec-fetch-site": "none",
};

/** The headers with which a browser loads a page, or a file of the page `referer`. */
export function browserHeaders(destination: Destination, referer: string): RequestHeaders {
  if (destination === "document") return MEASURING_HEADERS;
  const mode = destination === "font" ? "cors" : "no-cors";
  return { ...headersFor(destination), "sec-fetch-mode": mode, "sec-fetch-site": "same-origin", referer };
}
