// Limits of what is remembered and tried to find out who may share a URL's responses.

import { MiB } from "../../config/runtime/units.ts";

export const SHARING_LIMITS = {
  /** What an isolate remembers of shareable and private URLs: several thousand. It counts as memory for entries. */
  predictorBytes: 4 * MiB,
  /** A private URL that nobody has requested for this long needs a scout again. Long polls return sooner. */
  privateIdleMillis: 120_000,
  /** After this many private URLs of a path, and no shareable one, its new URLs are expected to be private. */
  privateUrlsOfPath: 3,
  /** A request waits for this many scouts of other kinds of visitors. Then it goes alone. */
  scoutWaits: 3,
  /** With this many scouts under way, a shard postpones the fills that follow them: so many at most, for so long. */
  burstScouts: 8,
  postponedFills: 128,
  postponedMillis: 2_000,
  /** If clients' own responses are cacheable but a shared fill's is not, the fill is tried again after this long. */
  fillRetriedMillis: 10_000,
  /** A response that was revalidated for one client's reload also answers the reloads of this long. */
  reloadSharedMillis: 1_000,
  /** Names of a visitor's cookies that travel with a shared fill, and their length. Others cannot be guest cookies. */
  cookieNames: 96,
  cookieNameCharacters: 96,
} as const;
