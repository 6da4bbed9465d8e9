// References in documents, comments and messages: named files, folders and headings exist, and links have a target.

import { matchesGlob } from "node:path";
import type { Rule, SourceFile } from "./source-tree.ts";

/** Names with a folder or a known ending, as documents and comments write them. */
const PATH =
  /(?<![\w/.@:-])((?:\.{1,2}\/)*(?:[\w@-]+\/)*[\w.-]*\w\.(?:ts|tsx|mjs|md|toml|json|css|html|yaml))(?![\w/-])/g;
/** Names that look like documents of the project but are not. */
const FOREIGN = /\b(?:DESIGN|INTERFACE|PLATFORM|FIELD|NEXT)(?:\.md\b|\s+section|\s+")/;

/** Files that a user creates, or that a tool writes. */
const NOT_OURS =
  /^(?:my|your|their|example|other|sub|a|b|c|x|y|\d+|page|pages|index|app|site|report|urls|scopes|token|tokens|run|package-lock|pnpm-workspace|tsconfig|openapi|receipt|keys|_payload|__data|x\.\w+|node|wrangler|meridian\.config(?=\.json)|sitemap\w*|style|main)\.\w+$|^(?:https?|node_modules|dist|\.meridian|\.wrangler)\b/;

const LINK = /\[[^\]]*\]\(([^)\s]+)\)/g;

/** The comments of code, line by line; the whole text of a document, without its code blocks. */
function prose({ path, text }: SourceFile): string {
  if (path.endsWith(".md")) return text.replaceAll(/^```[\s\S]*?^```/gm, "");
  return text
    .split("\n")
    .filter((line) => /^\s*(?:\/\/|\/?\*)/.test(line))
    .join("\n");
}

/** References to files that do not exist. `paths`: all files of the project. */
export const deadReferences =
  (paths: readonly string[]): Rule =>
  (files) => {
    const names = new Set(paths.flatMap((path) => suffixesOf(path)));
    const headings = new Map(files.map((file) => [file.path, anchorsOf(file.text)]));
    return files.flatMap((file) => {
      const text = prose(file);
      const dead = new Set<string>();
      for (const [, path = ""] of text.matchAll(PATH)) {
        const name = path.replace(/^(?:\.{1,2}\/)+/, "");
        if (!NOT_OURS.test(name) && !names.has(name)) dead.add(path);
      }
      const foreign = FOREIGN.exec(text)?.[0];
      if (foreign !== undefined) dead.add(foreign);
      if (file.path.endsWith(".md")) for (const target of deadLinks(file, text, paths, headings)) dead.add(target);
      return [...dead].map((path) => `${file.path} names ${path}, which is not in this repository`);
    });
  };

/** A page, with an anchor or a quoted heading if it has one: `PAGE#tags`, `PAGE, "Tags"` or `"Tags" in PAGE`. */
const CITATION =
  /(?:"(?<before>[A-Z][^"\n]+)" in )?(?<![\w-])(?<page>(?:\.?[\w-]+\/)*[\w-]+\.md)\b(?:#(?<anchor>[\w-]+)|[,:] "(?<after>[A-Z][^"\n]+)")?/g;

/** Pages and headings that the messages and comments of code cite, and that none of `pages` has. */
export const deadCitations =
  (pages: readonly SourceFile[]): Rule =>
  (files) => {
    const targets = new Set(pages.flatMap(targetsIn));
    return files.flatMap((file) =>
      citationsIn(file)
        .filter((target) => !targets.has(target))
        .map((target) => `${file.path} cites ${target}, which does not exist`),
    );
  };

/** Every name of a page, alone and with each of its anchors. */
function targetsIn({ path, text }: SourceFile): string[] {
  const anchors = [...anchorsOf(text)];
  const names = suffixesOf(`node_modules/meridian/${path}`);
  return names.flatMap((name) => [name, ...anchors.map((anchor) => `${name}#${anchor}`)]);
}

function citationsIn(file: SourceFile): string[] {
  // A test's strings name made-up pages.
  const text = file.path.endsWith(".test.ts") ? prose(file) : file.text;
  if (!text.includes(".md")) return [];
  const unwrapped = text.replaceAll(/\n *(?:\/\/|\*) /g, " ");
  return [...unwrapped.matchAll(CITATION)].map(({ groups: { page = "", anchor, before, after } = {} }) => {
    const heading = anchor ?? before ?? after;
    return heading === undefined ? page : `${page}#${anchorOf(heading)}`;
  });
}

/** Links that are dead in the installed package. `patterns`: `files` of package.json. npm adds three files by itself. */
export const unshippedLinks =
  (paths: readonly string[], patterns: readonly string[]): Rule =>
  (pages) => {
    const globs = ["README.md", "LICENSE", "package.json", ...patterns.flatMap((one) => [one, `${one}/**`])];
    const isShipped = (path: string): boolean => globs.some((glob) => matchesGlob(path, glob));
    const shippedPaths = paths.filter(isShipped);
    const shippedPages = pages.filter(({ path }) => isShipped(path));
    const headings = new Map(shippedPages.map((page) => [page.path, anchorsOf(page.text)]));
    return shippedPages.flatMap((page) =>
      deadLinks(page, prose(page), shippedPaths, headings).map(
        (target) => `${page.path} links to ${target}, which is not in the package`,
      ),
    );
  };

/** `hub/log/ledger.ts` may be called `log/ledger.ts` or `ledger.ts`. */
const suffixesOf = (path: string): string[] => {
  const parts = path.split("/");
  return parts.map((_, index) => parts.slice(index).join("/"));
};

/** Links of a document that point to a missing file or heading. */
function deadLinks(
  { path: from }: SourceFile,
  text: string,
  paths: readonly string[],
  headings: ReadonlyMap<string, ReadonlySet<string>>,
): string[] {
  const targets = [...text.matchAll(LINK)].map(([, target = ""]) => target);
  return targets.filter((target) => {
    if (/^(?:https?|mailto):/.test(target)) return false;
    const [file = "", anchor] = target.split("#");
    const resolved = file === "" ? from : new URL(file, `file:///${from}`).pathname.slice(1).replace(/\/$/, "");
    if (anchor !== undefined) return headings.get(resolved)?.has(anchor) !== true;
    return !paths.some((path) => path === resolved || path.startsWith(`${resolved}/`));
  });
}

/** The anchors that GitHub creates for a document's headings. */
const anchorsOf = (text: string): ReadonlySet<string> =>
  new Set([...text.matchAll(/^#{1,6} (.+)$/gm)].map(([, heading = ""]) => anchorOf(heading)));

const anchorOf = (heading: string): string =>
  heading
    .toLowerCase()
    .replaceAll(/[^\w\- ]/g, "")
    .replaceAll(" ", "-");
