// Writes the static site's race into the README and the page of measurements. Both get times by the clock, which has
// every wait and all computing.

import { readFileSync, writeFileSync } from "node:fs";
import { ROOT } from "../../tidy/source-tree.ts";
import { figuresOf, type Played } from "./tables.node.ts";

export const ROWS = {
  none: "no CDN",
  defaults: "Meridian's defaults",
  nginx: "nginx with the same TTLs",
  nginxExpired: "nginx that also serves expired files",
  recipe: "Meridian's recipe",
  nginxRecipe: "nginx with the recipe's TTLs and prefetch",
} as const;

type Results = ReadonlyMap<string, Played>;

const meanOf = (results: Results, row: string): number => figuresOf(results.get(row), "clockMillis")[0];

/** A phase's table, and the sentence below it. */
function textOf(title: string, results: Results, omitted?: string): string {
  const rows = [...results].flatMap(([name, played]) => {
    const [mean, , p95] = figuresOf(played, "clockMillis").map(Math.round);
    return name === omitted ? [] : `| ${name} | ${mean} | ${p95} | ${played.origin.requests.toLocaleString("en")} |`;
  });
  const ratio = (own: string, rival: string): string => (meanOf(results, own) / meanOf(results, rival)).toFixed(2);
  const result = `By the clock, the defaults take ${ratio(ROWS.defaults, ROWS.none)} of the time without a CDN, and ${ratio(ROWS.defaults, ROWS.nginx)} of nginx's. The recipe takes ${ratio(ROWS.recipe, ROWS.nginxRecipe)} of nginx's.`;
  return [`| ${title}, ms | mean | p95 | origin requests |`, "|---|---|---|---|", ...rows, "", result].join("\n");
}

function replaceTable(file: string, title: string, results: Results, omitted?: string): void {
  const table = new RegExp(`^\\| ${title}, ms .*?\\n\\nBy the clock[^\\n]*`, "ms");
  const text = readFileSync(ROOT + file, "utf8");
  if (!table.test(text)) throw new Error(`${file} has no table "${title}".`);
  writeFileSync(ROOT + file, text.replace(table, textOf(title, results, omitted)));
}

/** Nothing expires after a build, so the row that serves expired files belongs only to the warm table. */
export function publish(afterBuild: Results, warm: Results): void {
  for (const file of ["README.md", "docs/internals/measurements.md"])
    replaceTable(file, "page view after a build", afterBuild, ROWS.nginxExpired);
  replaceTable("docs/internals/measurements.md", "warm page view", warm);
}
