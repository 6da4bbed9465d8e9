// Runs the recipes as their page prints them. Only the origin's address and the regions are replaced.

import { runInNewContext } from "node:vm";
import type { ConfigInput } from "../../config/schema/schema.ts";
import { withStaticRecipe } from "../bench/pages/recipes.node.ts";
import { type Running, startCdn } from "../fixtures/cluster.node.ts";
import { readPage } from "../manual/whole-configurations.ts";

const PAGE = "docs/reference/recipes.md";

/** The first block of code in this language under a recipe's heading. Throws if there is none. */
export function recipeCode(heading: string, language: string): string {
  const sections = readPage(PAGE).split(/^## /m);
  const section = sections.find((text) => text.startsWith(`${heading}\n`));
  const code = section?.split(`\`\`\`${language}\n`)[1]?.split("```")[0];
  if (code === undefined) throw new Error(`${PAGE} has no ${language} code under "${heading}"`);
  return code;
}

/** The text of a recipe's configuration, with the URL `site` as its origin. */
export const recipeConfiguration = (heading: string, site: string): string =>
  recipeCode(heading, "ts").replace(/url: "[^"]+"/, `url: "${site}"`);

/**
 * The text of a configuration with the guide's recipe for a static site. Its long leases are left out, because each
 * purge would wait a minute for them.
 */
export function staticSiteConfiguration(site: string): string {
  const routes = withStaticRecipe([{ name: "all", origin: "site" }]).map(({ edgeLeaseSeconds: _, ...route }) => route);
  const config = { origins: { site: { url: site, place: "weur" } }, regions: { weur: {} }, routes };
  return `export default ${JSON.stringify(config)};`;
}

/** Starts one region with a recipe's configuration, in front of `site`. */
export function startRecipe(heading: string, site: string): Promise<Running> {
  const code = recipeConfiguration(heading, site)
    .replace(/^import .*\n/m, "")
    .replace("export default defineConfig", "JSON.stringify");
  return startCdn({ input: { ...(JSON.parse(runInNewContext(code)) as ConfigInput), regions: { weur: {} } } });
}
