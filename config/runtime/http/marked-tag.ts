// The entity tag of a body whose encoding Meridian has changed: the origin's `"v1"` becomes `W/"v1~meridian"`. It is weak,
// because the bytes are not the origin's. The mark tells it from an origin's own weak tag, so the change can be undone
// without any state. Clients keep these tags, so the mark must never change.

const MARK = "~meridian";
/**
 * Matches an ETag that ends in `~meridian`, also without `W/` or quotes: some clients remove `W/` for `If-Match`, and
 * some servers send no quotes.
 */
const MARKED = new RegExp(`^(?:[Ww]/)?(.*)${MARK}("?)$`);
/** Matches an ETag in a list, or in the brackets of WebDAV's `If` (RFC 4918 section 10.4). */
const TAG = /(?:[Ww]\/)?"[^"]*"|[^\s,[\]]+/g;

/**
 * Appends `~meridian` to a strong ETag and leaves it strong, for a body whose encoding may still change. Idempotent.
 */
export const markedStrong = (tag: string): string => unmarked(tag).replace(/"?$/, `${MARK}$&`);

/** The ETag for a re-encoded body: `"v1"` becomes `W/"v1~meridian"`. */
export const marked = (tag: string): string => `W/${markedStrong(tag)}`;

/** Restores the origin's ETags in a header's value: `W/"v1~meridian"` becomes `"v1"`. */
export const unmarked = (value: string): string =>
  value.includes(MARK) ? value.replace(TAG, (tag) => tag.replace(MARKED, "$1$2")) : value;
