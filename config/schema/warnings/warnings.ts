// Finds settings that are valid, but cannot do what their author expects. **Decided: these are warnings.** Stored
// versions may have them, and a path such as `/users/:id` can be meant literally. Each warning says what to write
// instead. Only commands run these checks, so the Worker carries none of them.

import { printable } from "../../runtime/text/printable.ts";
import type { Report } from "../rules.ts";
import type { Config } from "../schema.ts";
import { formatPath } from "../schema-errors.ts";
import { checkHiddenRules } from "./hidden-rules.ts";
import { checkNames } from "./literal-names.ts";
import { checkPaths } from "./literal-paths.ts";
import { checkOverridden } from "./overridden.ts";
import { checkQueryRoutes } from "./query-routes.ts";
import { checkResidency } from "./residency.ts";
import { checkReach } from "./unreachable.ts";
import { checkUnreadPages } from "./unread-pages.ts";
import { checkWarming } from "./warming.ts";

/** Returns a line for each valid setting that cannot work as intended. Each line begins with the setting's path. */
export function settingWarnings(config: Config): string[] {
  const byPlace = new Map<string, string>();
  const report: Report = (detail, ...path) => {
    const place = formatPath(path);
    // Only a setting's first warning is kept. The checks of syntax run first, because their warnings explain the
    // others.
    if (!byPlace.has(place)) byPlace.set(place, printable(`${place}: ${detail}`));
  };
  for (const check of [
    checkPaths,
    checkNames,
    checkReach,
    checkHiddenRules,
    checkQueryRoutes,
    checkOverridden,
    checkUnreadPages,
    checkResidency,
    checkWarming,
  ])
    check(config, report);
  return [...byPlace.values()];
}
