// How many bytes of response headers the commands read. Node's default of 16 KiB is too little for a page with a
// thousand tags, which the cache accepts. Every client that requests a site takes its limit from here.

import { KiB } from "../../config/runtime/units.ts";

/**
 * The maximum size of headers that the cache accepts from an origin (`ORIGIN_HEADER_BYTES`). A check must not accept
 * more.
 */
export const DIRECT_HEADER_BYTES = 96 * KiB;

/** The maximum header size of a response through Meridian, which adds headers to the origin's. */
export const DELIVERED_HEADER_BYTES = 160 * KiB;

/**
 * Options that let undici's clients read long headers. HTTP/2 is off, because there undici refuses a 95 kB header, or
 * 200 short headers, whatever `maxHeaderSize` is.
 */
export const LONG_HEADERS = { maxHeaderSize: DELIVERED_HEADER_BYTES, allowH2: false } as const;
