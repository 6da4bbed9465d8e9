// Where `doctor` begins if nobody names a page. An image server or an API may have nothing at `/`, so `init` keeps the
// address that it was given as the origin's `checkPath`. Among several origins that path is a health check, which shows
// nothing of the site.

import { originGroup } from "../../config/schema/origin-group.ts";
import type { Config } from "../../config/schema/schema.ts";

/** The path and query of the first page of the origin with this name. */
export function firstPathOf(name: string, config: Pick<Config, "origins">): string {
  const groups = Object.keys(config.origins).map((each) => originGroup(each, config));
  const hasOthers = groups.some((group) => group.length > 1 && group.includes(name));
  const path = config.origins[name]?.checkPath ?? "/";
  // As a reference, a path with two slashes would name another host.
  return hasOthers || path.startsWith("//") ? "/" : path;
}
