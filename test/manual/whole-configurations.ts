// Most examples of the manual show only the members of `defineConfig` that their task needs. Tests run whole files, so
// this puts each such example into the configuration that a reader already has.

import { readFileSync } from "node:fs";
import { CAMPAIGN_PARAMETERS } from "../../config/schema/campaign-parameters.ts";
import { ROOT, readTree } from "../tidy/source-tree.ts";
import { MIGRATED_SITES } from "./migrated-sites.ts";

const EXCERPT = /^```ts\n\/\/ In meridian\.config\.ts\n(.*?)^```/gms;

/** The members of the reader's configuration. An example replaces those that it shows. */
const MEMBERS = {
  origins: '{ site: { url: "https://origin.example.com", place: "weur" } }',
  regions: "{ enam: {}, weur: {}, apac: {} }",
  routes: '[{ name: "all", origin: "site" }]',
};

function wholeFile(excerpt: string): string {
  const unchanged = Object.entries(MEMBERS).filter(([name]) => !new RegExp(`^${name}: `, "m").test(excerpt));
  const members = [...unchanged.map(([name, value]) => `${name}: ${value},`), ...excerpt.trimEnd().split("\n")];
  return [
    "// meridian.config.ts",
    'import { defineConfig } from "meridian";',
    ...(/\bcampaigns\b/.test(excerpt) ? [`const campaigns = ${JSON.stringify(CAMPAIGN_PARAMETERS)};`] : []),
    "export default defineConfig({",
    ...members.map((line) => `  ${line}`),
    "});",
  ].join("\n");
}

const completed = (page: string): string =>
  page.replaceAll(EXCERPT, (_, excerpt: string) => `\`\`\`ts\n${wholeFile(excerpt)}\n\`\`\``);

/** The text of a page, with a whole file in place of each excerpt of a configuration. */
export const readPage = (path: string): string => completed(readFileSync(ROOT + path, "utf8"));

/** The page on migration, with the site that stands for each table below its heading. */
const withMigratedSites = (page: string): string =>
  page.replaceAll(/^## (.+)\n/gm, (line, heading: string) =>
    heading in MIGRATED_SITES ? `${line}\`\`\`ts\n// In meridian.config.ts${MIGRATED_SITES[heading]}\`\`\`\n` : line,
  );

/** All Markdown files, completed as by `readPage`, and with the migrated sites. */
export const readPages = (): { readonly path: string; readonly text: string }[] =>
  readTree(".md").map(({ path, text }) => ({
    path,
    text: completed(path === "docs/reference/migration.md" ? withMigratedSites(text) : text),
  }));
