// A version of the configuration's part that can change at run time: routes, with their actions, and origins. Regions,
// shards and secrets need a deployment. The compiled configuration is version 0. Every other version is an event in the
// hubs' logs, and never changes. docs/reference/operating.md explains how versions spread, and what happens to
// stored responses.
//
// An edge that has not heard from a shard for `versionHeldMillis` consults one before it redirects, refuses or
// bypasses. If it reaches none, it keeps its version. A shard that restarts while its hub is down cannot read an
// applied version, so other regions serve its requests. A rollback gets new keys, because the earlier responses may
// have missed changes. A failed canary returns to the earlier keys, which the other regions have used all along.

import type { RegionId } from "./geo/regions.ts";

/** The dot of the event that has the version, as `formatDot` writes it; "0" is the compiled configuration. */
export type VersionId = string;

export const COMPILED: VersionId = "0";

/** The comment of the versions that a local run makes from its configuration file. */
export const SAVED_COMMENT = "the saved file, applied by meridian up";

/** The version that each region uses; absent regions use the compiled one. */
export type ActiveVersions = Readonly<Partial<Record<RegionId, VersionId>>>;

export const versionIn = (active: ActiveVersions | undefined, region: RegionId): VersionId =>
  active?.[region] ?? COMPILED;

/**
 * The configuration version under which an edge handles a request, and the region that uses it. Both travel with the
 * request.
 */
export interface HandledUnder {
  readonly region: RegionId;
  readonly version: VersionId;
}

export interface VersionContent {
  /** JSON of `{ origins, routes }`, as they were written. */
  readonly settings: string;
  /**
   * The routes that keep their stored responses from the previous version, each with the version in which its rules
   * last changed. The rules of all other routes count as changed in this version.
   */
  readonly kept: Readonly<Record<string, VersionId>>;
  /**
   * The names of the bypass routes that cannot have cached responses: their URLs have not been cached since the
   * deployment. If absent, none is known.
   */
  readonly neverCached?: readonly string[];
}

export const versionContent = ({ settings, kept, neverCached }: VersionContent): VersionContent => ({
  settings,
  kept,
  ...(neverCached && { neverCached }),
});
