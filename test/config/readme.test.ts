// The recipes for routes are accepted by the configuration, and the commands that documents name exist.

import { readFileSync } from "node:fs";
import { runInNewContext } from "node:vm";
import { describe, expect, test } from "vitest";
import { validate } from "../../config/schema/validate.ts";
import { ROOT, readTree } from "../tidy/source-tree.ts";

const [, page = ""] = readFileSync(`${ROOT}docs/reference/recipes.md`, "utf8").split("## Routes for common sites");
const recipes = [...page.matchAll(/^```ts\n([\s\S]*?)^```/gm)].map(([, text = ""]) => text);

describe("each route for a common site", () => {
  test("is found in its own code block", () => expect(recipes.length).toBeGreaterThanOrEqual(4));

  test.each(recipes)("is a valid route: %s", (text) => {
    const route = runInNewContext(`(${text})`);
    const origins = { site: { url: "https://origin.example" } };
    const regions = { weur: {}, eeur: {}, enam: {} };
    const checked = validate({ origins, regions, routes: [JSON.parse(JSON.stringify(route))] });
    expect(checked).toMatchObject({ kind: "valid" });
  });
});

describe("the README", () => {
  const readme = readFileSync(`${ROOT}README.md`, "utf8");

  test("shows a valid configuration", () => {
    const [, text] = /^export default defineConfig(\(.*?^\}\));$/ms.exec(readme) ?? [];
    expect(validate(JSON.parse(JSON.stringify(runInNewContext(`${text}`))))).toMatchObject({ kind: "valid" });
  });

  test("has at most 1,000 words", () => expect(readme.trim().split(/\s+/).length).toBeLessThanOrEqual(1000));
});

describe("documents name", () => {
  const documents = readTree(".md");
  const named = (pattern: RegExp): Set<string> =>
    new Set(documents.flatMap(({ text }) => [...text.matchAll(pattern)].map(([, name = ""]) => name)));

  test("only npm scripts that exist", () => {
    const { scripts } = JSON.parse(readFileSync(`${ROOT}package.json`, "utf8")) as { readonly scripts: object };
    const names = [...named(/npm run (?:-s )?([a-z][\w:-]*)/g)];
    expect(names.length).toBeGreaterThan(5);
    expect(names.filter((name) => !(name in scripts))).toEqual([]);
  });

  test("only settings of a route that exist", () => {
    const settings = readFileSync(`${ROOT}docs/reference/settings.md`, "utf8");
    const names = [...named(/`((?:actions|key|match|ttl)\.\w+)(?!\.ts|\w)/g)];
    expect(names.length).toBeGreaterThan(15);
    const exists = (name: string) => {
      const [part, setting] = name.split(".");
      const title = part === "actions" ? part : `routes[].${part}`;
      const section = settings.split(/^## /m).find((text) => text.startsWith(`\`${title}\``));
      return section?.includes(`| \`${setting}\` |`);
    };
    expect(names.filter((name) => !exists(name))).toEqual([]);
  });

  test("only commands that `meridian` has", () => {
    const commands = readTree(".node.ts").filter(({ path }) => path.startsWith("control-plane/cli/commands/"));
    const known = new Set(
      commands.flatMap(({ text }) => [...text.matchAll(/command\("([a-z-]+)/gi)].map(([, name = ""]) => name)),
    );
    const names = [...named(/npx (?:--no-install )?meridian ([a-z][\w-]*)/g)];
    expect(names.length).toBeGreaterThan(5);
    expect(names.filter((name) => !known.has(name))).toEqual([]);
  });
});
