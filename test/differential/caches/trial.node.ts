// Tries one real cache: starts new origins and the cache in front of them, plays the sites, and stops both.

import { setTimeout as sleep } from "node:timers/promises";
import { type Cache, originsOf, play, type Run } from "../play.ts";
import { serveOrigins } from "./origin-server.node.ts";

/** Starts a cache in front of the origins' server. */
export type StartCache = (originPort: number) => Promise<Omit<Cache, "expire"> & { stop(): Promise<void> }>;

/**
 * The short lifetime of a second has certainly ended after this time, also in nginx, which counts whole seconds from a
 * response's arrival. A longer wait changes no result, and the other sites go on meanwhile.
 */
const EXPIRY_MILLIS = 2200;

/** The runs of so many sites, whose seeds count up from `firstSeed`. */
export async function tryCache(start: StartCache, firstSeed: number, sites: number): Promise<Run[]> {
  const origins = originsOf(firstSeed, sites);
  const server = await serveOrigins(origins);
  try {
    const cache = await start(server.port);
    return await play(origins, { ...cache, expire: () => sleep(EXPIRY_MILLIS) }).finally(() => cache.stop());
  } finally {
    server.stop();
  }
}
