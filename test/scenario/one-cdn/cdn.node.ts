// The CDN that the subjects of this folder share, in three regions. A subject adds its origin and its routes while its
// file is loaded, and the CDN starts after all have. Subjects share a host, so each keeps to paths of its own. They run
// one after the other, and cause no faults.

import { afterAll, beforeAll } from "vitest";
import type { ConfigInput } from "../../../config/schema/schema.ts";
import { type Running, startCdn } from "../../fixtures/cluster.node.ts";

const origins: ConfigInput["origins"] = {};
const routes: ConfigInput["routes"][number][] = [];

/** Runs while the tests do. */
export let cdn: Running;

/** Starts the CDN before the calling file's tests, and ends it after them. */
export function useOneCdn(): void {
  beforeAll(async () => {
    cdn = await startCdn({ input: { origins, regions: { weur: {}, enam: {}, apac: {} }, routes } });
  });
  afterAll(() => cdn?.end());
}

/** Adds an origin and its routes. Their names must differ from those of other subjects. */
export function addSite(
  name: string,
  origin: ConfigInput["origins"][string],
  own: readonly Omit<ConfigInput["routes"][number], "origin">[],
): void {
  origins[name] = origin;
  routes.push(...own.map((route) => ({ ...route, origin: name })));
}
