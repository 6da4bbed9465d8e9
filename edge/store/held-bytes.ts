// How many bytes of memory a stored item takes: its body, and every string and structure kept because of it. Clients
// choose most of those strings, so an attacker could fill an isolate with anything not counted here. The constants are
// measured, not derived: test/edge/store/held-bytes.test.ts fills a store with each kind of item and compares the
// count with the live heap. They err on the high side, since an isolate that exceeds its memory is terminated.

import type { PurgeTarget } from "../../control-plane/purge/purge-target.ts";
import type { HeadersList } from "../http/headers-list.ts";
import type { CopyGrant } from "../tier/wire.ts";
import type { Entry } from "./entry.ts";

/** An item's objects: itself, its bucket, its places in the maps and in the LRU. */
const ITEM_BYTES = 1_000;
/** A response: status, terms, the list of fields, and the view of a body. */
const RESPONSE_BYTES = 700;
/** A field line in addition to its characters: the pair, two string headers, a slot in the list. */
const LINE_BYTES = 144;
/**
 * A string in addition to its characters: its own header, that of the copy it is a piece of, and the slot that refers
 * to it.
 */
const STRING_BYTES = 64;
/** A substring of a text that is kept anyway. */
const PIECE_BYTES = 40;
/** One dot of a vector; the names of hubs are shared. */
const DOT_BYTES = 32;

/** Bytes that an item takes under these names. Never less than 1, as `lru-cache` requires. */
export function bytesHeld(
  item: Entry & Pick<CopyGrant, "cleared">,
  { key, url, vary }: { readonly key: string; readonly url: string; readonly vary: readonly string[] },
  variant: string,
): number {
  const names = stringBytes(key) + stringBytes(url) + stringsBytes(vary) + stringBytes(variant);
  const own = ITEM_BYTES + names + targetBytes(item.target, url) + DOT_BYTES * Object.keys(item.seen).length;
  return own + entryBytes(item) + (item.cleared === undefined ? 0 : STRING_BYTES + stringBytes(item.cleared.tokens));
}

const entryBytes = ({ response, body, segments }: Entry): number =>
  RESPONSE_BYTES +
  headerBytes(response.headers) +
  (body?.byteLength ?? 0) +
  (segments === undefined ? 0 : 2 * JSON.stringify(segments).length);

/** Prefixes are pieces of the URL and refer to it; parents of hosts are strings of their own. */
function targetBytes({ url, tags, prefixes, hosts }: PurgeTarget, listedAs: string): number {
  const own = url === listedAs ? 0 : stringBytes(url);
  return own + stringsBytes(tags) + PIECE_BYTES * prefixes.length + stringsBytes(hosts);
}

function headerBytes(headers: HeadersList): number {
  let sum = 0;
  for (const [name, value] of headers) sum += LINE_BYTES + characterBytes(name) + characterBytes(value);
  return sum;
}

const stringsBytes = (texts: readonly string[]): number => texts.reduce((sum, text) => sum + stringBytes(text), 0);

const stringBytes = (text: string): number => STRING_BYTES + characterBytes(text);

/** The runtime stores a string in one byte per character, unless one of its characters needs two. */
const characterBytes = (text: string): number => (/[\u0100-\uffff]/.test(text) ? 2 * text.length : text.length);
