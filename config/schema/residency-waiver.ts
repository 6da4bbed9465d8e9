// `residency: false` marks a route as an intended exception from a later route's residency (open-guards.ts). **Decided:
// only the check of a file reads it.** It is left out of whatever is deployed, stored or hashed. So adding it ends no
// applied version, and nodes that lack this form can read every version.

import { isJsonObject } from "../runtime/parse-json.ts";

/** Whether a route, as it is written, has `residency: false`. `route` may be any value. */
export const waivesResidency = (route: unknown): boolean => isJsonObject(route) && route.residency === false;

/** The route without `residency: false`. Any other route stays the same object. */
export function withoutWaiver<Of>(route: Of): Of {
  if (!waivesResidency(route)) return route;
  const { residency: _waived, ...rest } = route as Of & { readonly residency: false };
  return rest as Of;
}
