// What an image's URL means on a route with `images`. A *rendition* is an image in one width and format (edge/images/).
// Invariant: it is stored under its original's URL, with a key of its own. So every purge of the original matches it.
// Only the path's ending decides, so pages on the same route keep their `w` and `q`.

import { partsOfUrl } from "../../config/runtime/url/normal-url.ts";
import { INTERNAL_PREFIX } from "../../config/schema/reserved-headers.ts";
import type { Route } from "../../config/schema/schema.ts";
import type { HeadersList } from "../http/headers-list.ts";
import { withoutParameters } from "./twins.ts";

/** In a request: width, format and quality, such as `640.webp.75`. In a response: `made`, or why there is none. */
export const IMAGE_HEADER = `${INTERNAL_PREFIX}image`;

const IMAGE_PATH = /\.(?:jpe?g|png|webp)$/i;
const WIDTH = /^[^?]*\?(?:[^&]*&)*?(?:w|width)=([^&]*)/;
/** What image components send with a width. The others have no effect, so they must not multiply the renditions. */
const SIZING = /^(?:w|width|h|height|q|quality|f|fm|format|fit|auto|dpr|aspect_ratio)=/;

/** Whether a route transforms what an absolute URL names. */
export const isImage = (url: string, { images }: Route): boolean =>
  images !== undefined && IMAGE_PATH.test(partsOfUrl(url).path);

/** The only format that is converted without a width. The others may be lossless or animated. */
export const JPEG = "image/jpeg";

/** The media type that an image's path suggests. */
export function typeByName(url: string): string {
  const ending = /\.(png|webp)$/i.exec(partsOfUrl(url).path)?.[1];
  return ending === undefined ? JPEG : `image/${ending.toLowerCase()}`;
}

/** Whether a value of `IMAGE_HEADER` in a request has a width. */
export const hasWidth = (rendition: string): boolean => !rendition.startsWith(".");

/** The width in an image's URL, rounded up to one of the route's; undefined if it has no positive number. */
export function widthIn(url: string, route: Route): number | undefined {
  if (route.images === undefined || !isImage(url, route)) return undefined;
  const [requestedWidth, { widths }] = [Number(WIDTH.exec(url)?.[1]), route.images];
  return requestedWidth > 0
    ? Math.min(...widths.filter((width) => width >= requestedWidth), Math.max(...widths))
    : undefined;
}

/** An image's URL or target without its size. Without a width it stays whole, because an `h` may then be a hash. */
export const withoutSize = (url: string): string => (WIDTH.test(url) ? withoutParameters(SIZING, url) : url);

/** The URL of an image's original. Any other URL stays as it is. */
export const originalUrl = (url: string, route: Route): string => (isImage(url, route) ? withoutSize(url) : url);

/** The rendition that a request between tiers names, if any. */
export const renditionIn = (headers: HeadersList, { images }: Route): string | undefined =>
  images && headers.get(IMAGE_HEADER);
