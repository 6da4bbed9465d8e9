// A site on virtual time whose owner changes its one route, by `config apply` or by a deployment.
// The origin sends pictures, and the Worker has an Images binding (image-site.node.ts).

import { fileURLToPath } from "node:url";
import { withSiteActions } from "../../config/schema/site-actions.ts";
import { compiledText } from "../../config/version/compiled.ts";
import { neverCachedRoutes, settingsText, unchangedRoutes, withSettings } from "../../config/version/settings.ts";
import { replaceModule, type StartIsolate } from "../cost/isolate.node.ts";
import { ImageSite } from "./image-site.node.ts";

/** The Worker's secrets. */
export const SECRETS = { PASSWORD: "green-tea", URL_KEY: "key-one" };

type Options = ConstructorParameters<typeof ImageSite>[1];

type Site = Pick<ImageSite, "platform" | "until">;

const configWith = ({ platform }: Site, route: object): object => ({
  ...platform.parts.config,
  routes: [{ name: "all", origin: "site", ...route }],
});

/**
 * Lets the hubs that start later store a version with other guards than the deployed ones, as those of 0.26 did. Such a
 * version stays in use after an upgrade.
 */
export function storeGuardsLikeEarlierHubs(): void {
  const path = fileURLToPath(new URL("../../config/version/deployed-guards.ts", import.meta.url));
  replaceModule(path, { guardChanges: () => [] });
}

/** `config apply` on the first deployment, as the control API sends it to a hub. */
export async function applyRoute(site: Site, route: object): Promise<void> {
  const before = withSiteActions(JSON.parse(compiledText(site.platform.parts.config)).config);
  const settings = settingsText(configWith(site, route));
  const after = withSettings(before, settings).config;
  const { settled } = await site.until(site.platform.beginLook("hub:enam", "/rollout"));
  const routes = { kept: unchangedRoutes(before, after), neverCached: neverCachedRoutes(before, after) };
  const command = { v: 1, by: "test", settings, ...routes, replaces: settled };
  await site.until(site.platform.command("enam", "/versions", command));
}

export class ReconfiguredSite extends ImageSite {
  /** The route has `images` only if `options.route` says so. */
  constructor(start: StartIsolate, options: Options = {}) {
    super(start, { ...options, route: { images: undefined, ...options.route } });
    const envOf = this.platform.env.bind(this.platform);
    this.platform.env = (...args) => ({ ...envOf(...args), ...SECRETS });
  }

  apply(route: object): Promise<void> {
    return applyRoute(this, route);
  }

  /** The objects restart, and keep their disks. The caller sends later visitors to new isolates. */
  deploy(route: object): void {
    this.platform.deploy(configWith(this, route));
  }
}
