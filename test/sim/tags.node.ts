// Finds the mutants' tags. A comment in the production code, `// mutant: NAME` on the line before a statement, marks a
// mechanism; mutants.ts has the change to that statement. So code may be renamed, moved and formatted without
// silently losing a mutant. If the wrong code needs names from the production code, the tag contains it, so that a
// rename covers it too: `// mutant: NAME, with CODE`.

import { readdirSync, readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";

/** One tag in the production code. */
export interface Tag {
  readonly name: string;
  /** Relative to the root. */
  readonly file: string;
  /** The position in the file at which the tagged statement begins. */
  readonly at: number;
  /** The wrong code, if the tag contains it. */
  readonly code: string | undefined;
}

const ROOT = fileURLToPath(new URL("../../", import.meta.url));
const FOLDERS = ["config", "control-plane", "edge", "origin"];
const TAG = /^ *\/\/ mutant: ([\w-]+)(?:, with (.+))?\n/gm;

/** The text of a file of the production code. */
export const sourceOf = (file: string): string => readFileSync(`${ROOT}${file}`, "utf8");

/** The tags in `text`, which is that of `file`. */
export function tagsIn(file: string, text: string): readonly Tag[] {
  return [...text.matchAll(TAG)].map(({ 0: line, 1: name = "", 2: code, index }) => {
    const rest = text.slice(index + line.length);
    // There may be more comments between a tag and its statement.
    const comments = /^(?: *\/\/.*\n)* */.exec(rest)?.[0] ?? "";
    return { name, file, at: index + line.length + comments.length, code };
  });
}

let tags: readonly Tag[] | undefined;

/** All tags of the production code, as it was at the first call. */
export function allTags(): readonly Tag[] {
  if (tags !== undefined) return tags;
  const files = FOLDERS.flatMap((folder) =>
    readdirSync(`${ROOT}${folder}`, { recursive: true, encoding: "utf8" }).map((path) => `${folder}/${path}`),
  );
  tags = files.filter((path) => path.endsWith(".ts")).flatMap((file) => tagsIn(file, sourceOf(file)));
  return tags;
}

/** The tag of a mutant. Throws unless exactly one tag has its name. */
export function tagOf(name: string): Tag {
  const named = allTags().filter((tag) => tag.name === name);
  const [tag] = named;
  if (tag === undefined || named.length !== 1) {
    throw new Error(
      `mutant ${name} has ${named.length} tags in the code, not one: ${named.map(({ file }) => file).join(", ")}`,
    );
  }
  return tag;
}
