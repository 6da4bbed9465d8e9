// Empties a stopped region's cache if the team's `fetchOrigin` hook has changed since it was filled. Each region
// records a digest of its hook and variables, and has no record without a hook. **Decided: the shards' files are
// deleted.** They hold only responses. A purge would have to wait for the hubs, and would miss a region that next runs
// without the others.

import { existsSync, mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { readTextLeniently } from "../../input/read-text.node.ts";

/** The notice for the user when the cache was emptied. */
export const EMPTIED = "emptied the cache, because fetchOrigin or its variables have changed";

/**
 * Empties a region's cache unless it was filled under the `fetchOrigin` hook with this digest. `digest` is undefined
 * without a hook.
 */
export function prepareCacheFor(digest: string | undefined, regionFolder: string): "kept" | "emptied" {
  const [record, shards] = [join(regionFolder, "fetch-origin.digest"), join(regionFolder, "do", "meridian-Shard")];
  if (digest === (existsSync(record) ? readTextLeniently(record) : undefined)) return "kept";
  const outcome = existsSync(shards) ? "emptied" : "kept";
  // The digest's file changes last, so that an interrupted deletion is repeated at the next start.
  rmSync(shards, { recursive: true, force: true });
  mkdirSync(regionFolder, { recursive: true });
  if (digest === undefined) rmSync(record);
  else writeFileSync(record, digest, { mode: 0o600 });
  return outcome;
}
