// A site for stories whose owner changes its one route, by `config apply` or by a deployment. The Worker has what any
// such route may need: secrets, and an Images binding. The origin sends pictures (image-site.node.ts).

import { fileURLToPath } from "node:url";
import { replaceModule, type StartIsolate } from "../cost/isolate.node.ts";
import { ImageSite } from "./image-site.node.ts";

/** The Worker's secrets. */
export const SECRETS = { PASSWORD: "green-tea", URL_KEY: "key-one" };

/**
 * Lets the control API and the hubs that start later store a version with other guards than the deployed ones, as those
 * of 0.26 did. Such a version stays in use after an upgrade.
 */
export function storeGuardsLikeEarlierHubs(): void {
  const path = fileURLToPath(new URL("../../config/version/deployed-guards.ts", import.meta.url));
  replaceModule(path, { guardChanges: () => [] });
}

/** The route has `images` only if `options.route` says so. */
export function reconfiguredSite(
  start: StartIsolate,
  options: ConstructorParameters<typeof ImageSite>[1] = {},
): ImageSite {
  const site = new ImageSite(start, { ...options, route: { images: undefined, ...options.route } });
  site.bind(() => SECRETS);
  return site;
}
