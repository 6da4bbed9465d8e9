// The headers by which browsers negotiate content. Prefetch sends them to store the variants that visitors will
// request, and `meridian doctor` to see a site as visitors do. A browser's Accept depends on what it will do with the
// response: the request's destination (Fetch standard, section 2.2.5).

/** What a browser uses a response for, as in `Sec-Fetch-Dest`. */
export type Destination = "document" | "image" | "style" | "script" | "font" | "empty";

/**
 * The distinct `Accept` values of current Chrome, of Chrome before it had JPEG XL, of Safari and of Firefox, in this
 * order.
 */
export const BROWSER_ACCEPT: Readonly<Record<Destination, readonly [string, ...string[]]>> = {
  document: [
    "text/html,application/xhtml+xml,application/xml;q=0.9,image/jxl,image/avif,image/webp,image/apng,*/*;q=0.8,application/signed-exchange;v=b3;q=0.7",
    "text/html,application/xhtml+xml,application/xml;q=0.9,image/avif,image/webp,image/apng,*/*;q=0.8,application/signed-exchange;v=b3;q=0.7",
    "text/html,application/xhtml+xml,application/xml;q=0.9,*/*;q=0.8",
  ],
  image: [
    "image/jxl,image/avif,image/webp,image/apng,image/svg+xml,image/*,*/*;q=0.8",
    "image/avif,image/webp,image/apng,image/svg+xml,image/*,*/*;q=0.8",
    "image/webp,image/avif,image/jxl,image/heic,image/heic-sequence,video/*;q=0.8,image/png,image/svg+xml,image/*;q=0.8,*/*;q=0.5",
    "image/avif,image/webp,image/png,image/svg+xml,image/*;q=0.8,*/*;q=0.5",
  ],
  style: ["text/css,*/*;q=0.1"],
  script: ["*/*"],
  font: ["*/*"],
  empty: ["*/*"],
};

/** The Accept-Language of a browser in American English. */
export const BROWSER_LANGUAGE = "en-US,en;q=0.9";

/**
 * The User-Agent of fills. Browsers get the responses, so origins must not take a fill for a robot, which they may
 * refuse or serve without streaming. Detectors such as isbot flag a User-Agent of a single word, or with a single word
 * in its parentheses.
 */
export const FILL_AGENT = "Mozilla/5.0 (compatible; Meridian)";

/**
 * The User-Agents of fills on a route with `key.device`. They contain the words by which sites detect phones and
 * tablets.
 */
export const DEVICE_AGENTS = {
  mobile: `${FILL_AGENT} (Linux; Android 10; K) Mobile Safari/537.36`,
  tablet: `${FILL_AGENT} (Linux; Android 10; Tablet) Safari/537.36`,
  desktop: FILL_AGENT,
  bot: FILL_AGENT,
} as const;

/** The header lines of a browser without cookies that opens a URL. Explanations assume them by default. */
export const NAVIGATION_LINES: readonly string[] = [
  "Accept-Encoding: gzip, deflate, br, zstd",
  `Accept: ${BROWSER_ACCEPT.document[0]}`,
  `Accept-Language: ${BROWSER_LANGUAGE}`,
  "User-Agent: Mozilla/5.0",
];

/** The destination for which browsers usually request a response with this Content-Type. */
export function destinationOf(contentType: string): Destination {
  if (/^(?:text\/html|application\/xhtml)/i.test(contentType)) return "document";
  if (/^image\//i.test(contentType)) return "image";
  return /^text\/css/i.test(contentType) ? "style" : "empty";
}
