// Chooses the page at which `doctor` begins without `--url`. An image server or an API may have nothing at `/`, so
// `init` saves the path that it was given as the origin's `checkPath`. In a group of several origins that path is a
// health check, so `/` is used instead.

import { originGroup } from "../../config/schema/origin-group.ts";
import type { Config } from "../../config/schema/schema.ts";

/** The path and query of the first page of the origin with this name. */
export function firstPathOf(name: string, config: Pick<Config, "origins">): string {
  const groups = Object.keys(config.origins).map((each) => originGroup(each, config));
  const hasOthers = groups.some((group) => group.length > 1 && group.includes(name));
  const path = config.origins[name]?.checkPath ?? "/";
  // A path that starts with `//` would resolve to another host.
  return hasOthers || path.startsWith("//") ? "/" : path;
}
