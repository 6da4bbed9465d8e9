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

const ratioIn = (results: Results, own: string, rival: string): number => meanOf(results, own) / meanOf(results, rival);

/** A phase's table for the page of measurements, and the sentence below it. */
function phaseText(title: string, results: Results, omitted?: string): string {
  const rows = [...results].flatMap(([name, played]) => {
    const [mean, , p95] = figuresOf(played, "clockMillis").map(Math.round);
    return name === omitted ? [] : `| ${name} | ${mean} | ${p95} | ${played.origin.requests.toLocaleString("en")} |`;
  });
  const ratio = (own: string, rival: string): string => ratioIn(results, own, rival).toFixed(2);
  const result = `The defaults take ${ratio(ROWS.defaults, ROWS.none)} of the time without a CDN, and ${ratio(ROWS.defaults, ROWS.nginx)} of nginx's. The recipe takes ${ratio(ROWS.recipe, ROWS.nginxRecipe)} of nginx's.`;
  return [`| ${title}, ms | mean | p95 | origin requests |`, "|---|---|---|---|", ...rows, "", result].join("\n");
}

/** The README's reader knows of no defaults and no recipe. */
const README_ROWS = {
  [ROWS.none]: "no CDN",
  [ROWS.defaults]: "Meridian, as `init` configures it",
  [ROWS.nginx]: "nginx with the same TTLs",
  [ROWS.recipe]: "Meridian with [long TTLs and a prefetch](docs/guide/geography.md#make-your-site-faster)",
  [ROWS.nginxRecipe]: "nginx with those too",
};

const FRACTIONS = { "a tenth": 0.1, "a fifth": 0.2, "a quarter": 0.25, "a third": 1 / 3, "two fifths": 0.4, half: 0.5 };

/** A ratio of times in words, such as "a third longer". */
function inWords(ratio: number): string {
  const difference = Math.abs(ratio - 1);
  if (difference < 0.05) return "as long";
  const [[nearest]] = Object.entries(FRACTIONS).toSorted(
    ([, one], [, other]) => Math.abs(one - difference) - Math.abs(other - difference),
  );
  const fraction = difference > 0.55 ? `${Math.round(100 * difference)} %` : nearest;
  return `${fraction} ${ratio > 1 ? "longer" : "less"}`;
}

function readmeText(afterBuild: Results, warm: Results): string {
  const rows = Object.entries(README_ROWS).map(([row, label]) => {
    const [first, later] = [afterBuild, warm].map((results) => Math.round(meanOf(results, row)));
    return `| ${label} | ${first} ms | ${later} ms | ${afterBuild.get(row).origin.requests.toLocaleString("en")} |`;
  });
  const [first, later] = [afterBuild, warm].map((results) => inWords(ratioIn(results, ROWS.defaults, ROWS.nginx)));
  const result = `With the configuration that \`init\` writes, a page takes about ${first} than behind nginx after a build, and ${later} once the caches are warm.`;
  const head = "| mean page view | after a build | once warm | origin requests after the build |";
  return [head, "|---|---|---|---|", ...rows, "", result.replace("as long than", "as long as")].join("\n");
}

/** Replaces the table whose first cell is `title`, and the line that follows it. */
function replaceTable(file: string, title: string, replacement: string): void {
  const table = new RegExp(`^\\| ${title} \\|.*?\\n\\n[^\\n]*`, "ms");
  const text = readFileSync(ROOT + file, "utf8");
  if (!table.test(text)) throw new Error(`${file} has no table "${title}".`);
  writeFileSync(ROOT + file, text.replace(table, replacement));
}

/** Nothing expires after a build, so the row that serves expired files belongs only to the warm table. */
export function publish(afterBuild: Results, warm: Results): void {
  const [page, first, later] = ["docs/internals/measurements.md", "page view after a build", "warm page view"];
  replaceTable(page, `${first}, ms`, phaseText(first, afterBuild, ROWS.nginxExpired));
  replaceTable(page, `${later}, ms`, phaseText(later, warm));
  replaceTable("README.md", "mean page view", readmeText(afterBuild, warm));
}
