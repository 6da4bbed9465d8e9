// The password with which the doctor's visitors pass `actions.password`. It comes from an environment variable.
// Invariant: the configuration file names that variable, so a remote API cannot select any other.

import { coversHost } from "../../../config/deployment/public-routes.ts";
import type { Config } from "../../../config/schema/schema.ts";
import { layersOf } from "../../../config/schema/site-actions.ts";

/**
 * The name of the secret with the password for a route and host in the configuration `file`. The route's password
 * overrides the site's.
 */
export function passwordSecret(file: Config, routeName: string, host: string): string | undefined {
  const route = file.routes.find(({ name }) => name === routeName);
  const layers = route && layersOf(route);
  const names = [host, ...(Object.hasOwn(file.aliases, host) ? [file.aliases[host] as string] : [])];
  const covers = (pattern: string): boolean => names.some((name) => coversHost({ pattern }, name));
  return [layers?.route.password, layers?.site.password].find((rule) => rule && (rule.hosts?.some(covers) ?? true))
    ?.secret;
}
