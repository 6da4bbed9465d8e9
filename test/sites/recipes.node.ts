// Runs the recipes as their page prints them. Only the origin's address and the regions are replaced.

import { readFileSync } from "node:fs";
import { runInNewContext } from "node:vm";
import type { ConfigInput } from "../../config/schema/schema.ts";
import { type Running, startCdn } from "../fixtures/cluster.node.ts";
import { ROOT } from "../tidy/source-tree.ts";

const PAGE = "docs/reference/recipes.md";

/** The first block of code in this language under a recipe's heading. Throws if there is none. */
export function recipeCode(heading: string, language: string): string {
  const sections = readFileSync(ROOT + PAGE, "utf8").split(/^## /m);
  const section = sections.find((text) => text.startsWith(`${heading}\n`));
  const code = section?.split(`\`\`\`${language}\n`)[1]?.split("```")[0];
  if (code === undefined) throw new Error(`${PAGE} has no ${language} code under "${heading}"`);
  return code;
}

/** The text of a recipe's configuration, with the URL `site` as its origin. */
export const recipeConfiguration = (heading: string, site: string): string =>
  recipeCode(heading, "ts").replace(/url: "[^"]+"/, `url: "${site}"`);

/** Starts one region with a recipe's configuration, in front of `site`. */
export function startRecipe(heading: string, site: string): Promise<Running> {
  const code = recipeConfiguration(heading, site)
    .replace(/^import .*\n/m, "")
    .replace("export default defineConfig", "JSON.stringify");
  return startCdn({ input: { ...(JSON.parse(runInNewContext(code)) as ConfigInput), regions: { weur: {} } } });
}
