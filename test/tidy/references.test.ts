// Everything that documents, comments and messages name is in the repository, and what shipped pages link to is in the package.

import { readFileSync } from "node:fs";
import { describe, expect, test } from "vitest";
import { deadCitations, deadReferences, unshippedLinks } from "./reference-rules.ts";
import { filePaths, ROOT, readTree } from "./source-tree.ts";

describe("references", () => {
  test("lead to files and headings that exist", () => {
    expect(deadReferences(filePaths())(readTree(".ts", ".tsx", ".mjs", ".md"))).toEqual([]);
  });

  const dead = deadReferences(["edge/hashing/ring.ts", "README.md"]);
  test.each([
    ["a comment", "edge/a.ts", "// The ring is in ring.ts and edge/hashing/ring.ts.", 0],
    ["a comment that names a file that is gone", "edge/a.ts", "// See ring/owner.ts.", 1],
    ["code, which the compiler checks", "edge/a.ts", 'import "./gone.ts";', 0],
    ["a comment that cites a document from elsewhere", "edge/a.ts", "// DESIGN section 4 says why.", 1],
    [
      "a document",
      "README.md",
      "`edge/hashing/ring.ts`, [ring](edge/hashing) and [here](#what-it-is)\n\n## What it is?\n",
      0,
    ],
    ["a document with a dead link", "README.md", "[ring](edge/rings/README.md)", 1],
    ["a document with a dead anchor", "README.md", "[here](#what-it-was)\n\n## What it is\n", 1],
    ["a code block, which shows a user's files", "README.md", "```\ncat gone.ts\n```", 0],
  ])("are read in %s", (_what, path, text, count) => {
    expect(dead([{ path, text }])).toHaveLength(count);
  });
});

describe("messages and comments", () => {
  test("cite only pages and headings that exist", () => {
    const code = readTree(".ts", ".tsx", ".mjs", ".php", ".toml", ".yaml", ".yml");
    expect(deadCitations(readTree(".md"))(code)).toEqual([]);
  });

  const dead = deadCitations([{ path: "docs/a.md", text: "## Host names\n" }]);
  test.each([
    ['say("See docs/a.md#host-names.")', 0],
    ['say("See docs/b.md.")', 1],
    ['say("See docs/a.md#hosts.")', 1],
    [`say('See "Host names" in docs/a.md.')`, 0],
    [`say('See "Hosts" in docs/a.md.')`, 1],
    ['// a.md, "Host\n// names"', 0],
    ['// a.md,\n// "Hosts"', 1],
    ["# See node_modules/meridian/docs/a.md", 0],
  ])("such as %j have %i dead citations", (text, count) => {
    expect(dead([{ path: "edge/a.ts", text }])).toHaveLength(count);
  });
});

describe("the package's pages", () => {
  test("link only to files of the package", () => {
    const { files } = JSON.parse(readFileSync(`${ROOT}package.json`, "utf8")) as { files: string[] };
    expect(unshippedLinks(filePaths(), files)(readTree(".md"))).toEqual([]);
  });

  const unshipped = unshippedLinks(["docs/a.md", "edge/a.css", "edge/a.ts", "test/a.md"], ["docs", "edge/*.css"]);
  test.each([
    ["a shipped file", "docs/a.md", "[style](../edge/a.css)", 0],
    ["a file that only a clone has", "docs/a.md", "[code](../edge/a.ts)", 1],
    ["a picture that only a clone has", "README.md", "![picture](edge/a.ts)", 1],
    ["anything, from a page that is not shipped", "test/a.md", "[code](../edge/a.ts)", 0],
  ])("are checked for a link to %s", (_what, path, text, count) => {
    expect(unshipped([{ path, text }])).toHaveLength(count);
  });

  test("have no workflow in which npx could fetch a stranger's package", () => {
    const examples = readTree(".md").flatMap(({ text }) => text.match(/^ *```ya?ml\n.*?^ *```/gms) ?? []);
    const workflows = [...examples, ...readTree(".yml").map(({ text }) => text)];
    const commands = workflows.flatMap((text) => text.match(/\bnpx .*/g) ?? []);
    expect(commands).not.toEqual([]);
    expect(commands.filter((command) => /\bnpx (?!--no-install )/.test(command))).toEqual([]);
  });

  test("never tell a user to run wrangler without Meridian, which could act on the site's own Worker", () => {
    const bare = /npx wrangler\b|(?<!meridian )\bwrangler (?:rollback|secret|deploy|delete)\b/;
    const pages = readTree(".md", ".yaml").filter(({ path }) => !path.startsWith("test/"));
    expect(pages.filter(({ text }) => bare.test(text.replaceAll(/\s+/g, " "))).map(({ path }) => path)).toEqual([]);
  });
});
