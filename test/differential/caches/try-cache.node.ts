// Tries one real cache: starts new origins and the cache in front of them, plays the sites, and stops both.

import { setTimeout as sleep } from "node:timers/promises";
import { type Cache, originsOf, play, type Run } from "../play.ts";
import type { Site } from "../sites/site.ts";
import { serveOrigins } from "./origin-server.node.ts";

/** Starts a cache in front of the server of these sites' origins. */
export type StartCache = (
  originPort: number,
  sites: readonly Site[],
) => Promise<Omit<Cache, "expire"> & { stop(): Promise<void> }>;

/**
 * The short lifetime of a second has certainly ended after this time, also in nginx, which counts whole seconds from a
 * response's arrival. A longer wait changes no result, and the other sites go on meanwhile.
 */
const EXPIRY_MILLIS = 2200;

/** The runs of these sites, whose seeds must differ. */
export async function tryCache(start: StartCache, sites: readonly Site[]): Promise<Run[]> {
  const origins = originsOf(sites);
  const server = await serveOrigins(origins);
  try {
    const cache = await start(server.port, sites);
    // The requests of `init` are no part of the load.
    for (const { arrivals } of origins.values()) arrivals.length = 0;
    return await play(origins, { ...cache, expire: () => sleep(EXPIRY_MILLIS) }).finally(() => cache.stop());
  } finally {
    server.stop();
  }
}
