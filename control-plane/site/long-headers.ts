// How many bytes of response headers the commands read. Node's default of 16 KiB is too little for a page with a
// thousand tags, which the cache accepts. Every client that requests a site takes its limit from here.

import { KiB } from "../../config/runtime/units.ts";

/**
 * The maximum size of headers that the cache accepts from an origin (`ORIGIN_HEADER_BYTES`). A check must not accept
 * more.
 */
export const DIRECT_HEADER_BYTES = 96 * KiB;

/** The limit for responses through Meridian, which adds headers to the origin's. */
export const DELIVERED_HEADER_BYTES = 160 * KiB;

/** Options for undici's clients. Over HTTP/2 they refuse a header of 95 kB, or 200 short ones, under any limit. */
export const LONG_HEADERS = { maxHeaderSize: DELIVERED_HEADER_BYTES, allowH2: false } as const;
