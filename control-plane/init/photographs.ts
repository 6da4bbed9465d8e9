// Mentions `images` in a comment, if `init` has found large photographs. It never writes the setting, because
// Cloudflare bills transformations, and a deployment needs a binding for them.

import { KiB } from "../../config/runtime/units.ts";
import { mediaTypeOf, pathOnly } from "../site/response.ts";
import { listed, type Seen } from "./seen.ts";
import type { AdvisedRoute } from "./wordpress.ts";

/** A photograph of this size counts as large. One that already fits a page's width is usually smaller. */
const LARGE_BYTES = 300 * KiB;

/**
 * A response's size. Without `Content-Length`, it is parsed from `body`, which for an image is a digest that starts
 * with the byte count.
 */
const bytesOf = ({ headers, body }: Seen): number => Number.parseInt(headers["content-length"] ?? body, 10);

/**
 * Whether a response is a large photograph that the setting `images` would resize. Only paths with an image's extension
 * count, so `/_next/image` does not.
 */
const isLargePhotograph = (one: Seen): boolean =>
  one.status === 200 &&
  /\.(?:jpe?g|png|webp)$/i.test(pathOnly(one.path)) &&
  mediaTypeOf(one) !== "text/html" &&
  bytesOf(one) >= LARGE_BYTES;

/**
 * Adds a comment that suggests `images` to the route for files, or else to the last route, which takes all other paths.
 */
export function withImagesNote(routes: readonly AdvisedRoute[], seen: readonly Seen[]): readonly AdvisedRoute[] {
  const large = seen.filter(isLargePhotograph);
  if (large.length === 0) return routes;
  const serving = routes.find(({ route }) => route.name === "files") ?? routes.at(-1);
  const note = `The site has large images: ${listed(large)}. With \`images: {}\` on this route, browsers get JPEGs as WebP, and ?w=640 selects a width. Cloudflare may bill that: see docs/guide/images.md.`;
  return routes.map((one) => (one === serving ? { ...one, notes: [...one.notes, note] } : one));
}
