// What an image's URL means on a route with `images`. A *rendition* is an image in one width and format (edge/images/).
// Invariant: it is stored under its original's URL, with a key of its own. So every purge of the original matches it. A
// URL counts as an image only by its path's ending, so pages on the same route keep their parameters `w` and `q`.

import { partsOfUrl } from "../../config/runtime/url/normal-url.ts";
import { INTERNAL_PREFIX } from "../../config/schema/reserved-headers.ts";
import type { Route } from "../../config/schema/schema.ts";
import type { HeadersList } from "../http/headers-list.ts";
import { withoutParameters } from "./twins.ts";

/**
 * The internal header for renditions. A request names width, format and quality in it, such as `640.webp.75`. A
 * response has `made`, or the reason why there is no rendition.
 */
export const IMAGE_HEADER = `${INTERNAL_PREFIX}image`;

const IMAGE_PATH = /\.(?:jpe?g|png|webp)$/i;
const WIDTH = /^[^?]*\?(?:[^&]*&)*?(?:w|width)=([^&]*)/;
/**
 * The query parameters that image components send for sizing. Only the width has an effect, so the others must not
 * multiply the renditions.
 */
const SIZING = /^(?:w|width|h|height|q|quality|f|fm|format|fit|auto|dpr|aspect_ratio)=/;

/** Whether an absolute URL names an image that the route resizes or converts. */
export const isImage = (url: string, { images }: Route): boolean =>
  images !== undefined && IMAGE_PATH.test(partsOfUrl(url).path);

/**
 * JPEG's media type. Only JPEGs are re-encoded when no width is requested, because other images could lose their exact
 * pixels or animation.
 */
export const JPEG = "image/jpeg";

/** The media type that an image's path suggests. */
export function typeByName(url: string): string {
  const ending = /\.(png|webp)$/i.exec(partsOfUrl(url).path)?.[1];
  return ending === undefined ? JPEG : `image/${ending.toLowerCase()}`;
}

/** Whether a rendition's name, such as `640.webp.75`, begins with a width. */
export const hasWidth = (rendition: string): boolean => !rendition.startsWith(".");

/**
 * The width in an image's URL, rounded up to one of the route's `images.widths`; undefined if the URL has no positive
 * width.
 */
export function widthIn(url: string, route: Route): number | undefined {
  if (route.images === undefined || !isImage(url, route)) return undefined;
  const [requestedWidth, { widths }] = [Number(WIDTH.exec(url)?.[1]), route.images];
  return requestedWidth > 0
    ? Math.min(...widths.filter((width) => width >= requestedWidth), Math.max(...widths))
    : undefined;
}

/**
 * Removes the sizing parameters from an image's URL or target. One without a width stays unchanged, because its `h` may
 * be a hash.
 */
export const withoutSize = (url: string): string => (WIDTH.test(url) ? withoutParameters(SIZING, url) : url);

/** The URL of an image's original. Any other URL stays as it is. */
export const originalUrl = (url: string, route: Route): string => (isImage(url, route) ? withoutSize(url) : url);

/** The rendition that a request between tiers names, if any. */
export const renditionIn = (headers: HeadersList, { images }: Route): string | undefined =>
  images && headers.get(IMAGE_HEADER);
