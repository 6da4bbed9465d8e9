// The step of the Action's guide that lists what a push changed, run as printed: with real git, in a checkout of one
// commit as a runner makes it, and with the options that a runner gives bash.

import { execFileSync } from "node:child_process";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { beforeEach, expect, test } from "vitest";
import { temporaryFolder } from "../../fixtures/scoped.node.ts";
import { ROOT } from "../../tidy/source-tree.ts";

const SITE = "https://www.example.com";
const guide = readFileSync(`${ROOT}docs/reference/purging.md`, "utf8");
const STEP = (/^ {2}run: \|\n(.*?)^```/ms.exec(guide)?.[1] ?? "exit 1").replaceAll(/^ {4}/gm, "");
const ENVIRONMENT = { PATH: `${dirname(process.execPath)}:${process.env.PATH}`, GIT_CONFIG_NOSYSTEM: "1", SITE };

let folder: string;
let first: string;

const git = (...words: string[]): string =>
  execFileSync("git", ["-c", "user.name=Ann", "-c", "user.email=ann@shop.example", ...words], {
    cwd: join(folder, "site"),
    env: ENVIRONMENT,
    encoding: "utf8",
    stdio: "pipe",
  }).trim();

/** Writes these files, and commits all changes. */
function commit(...files: string[]): string {
  for (const file of files) {
    mkdirSync(dirname(join(folder, "site", file)), { recursive: true });
    writeFileSync(join(folder, "site", file), `${file}\n`, { flag: "a" });
  }
  git("add", "--all");
  git("commit", "--quiet", "--message", "Change the site");
  return git("rev-parse", "HEAD");
}

/** The step's outputs after a push from `before`: paths of URLs, and prefixes. */
function listed(before: string): { readonly paths: string[]; readonly prefixes: string | undefined } {
  const [cwd, outputs] = [join(folder, "checkout"), join(folder, "outputs")];
  git("clone", "--quiet", "--depth=1", `file://${folder}/site`, cwd);
  const env = { ...ENVIRONMENT, BEFORE: before, GITHUB_OUTPUT: outputs };
  execFileSync("bash", ["--noprofile", "--norc", "-eo", "pipefail", "-c", STEP], { cwd, env, stdio: "pipe" });
  const text = readFileSync(outputs, "utf8");
  const urls = /^urls<<END\n(.*)\nEND\n$/s.exec(text)?.[1]?.split("\n").filter(Boolean) ?? [];
  return { paths: urls.map((url) => url.replace(SITE, "")).sort(), prefixes: /^prefixes=(.*)\n$/.exec(text)?.[1] };
}

beforeEach(() => {
  folder = temporaryFolder();
  mkdirSync(join(folder, "site"));
  git("init", "--quiet");
  first = commit("public/old.css", "public/gone.css", "public/same.css");
});

test("all commits of a push count, with removed files and both names of a renamed one", () => {
  git("mv", "public/old.css", "public/new.css");
  commit();
  git("rm", "--quiet", "public/gone.css");
  commit("public/last.css", "publication/notes.txt");
  expect(listed(first)).toEqual({ paths: ["/gone.css", "/last.css", "/new.css", "/old.css"] });
});

test("a page is listed under each of its addresses", () => {
  commit("public/index.html", "public/blog/index.html", "public/reindex.html");
  const paths = ["/", "/blog", "/blog/", "/blog/index.html", "/index.html", "/reindex", "/reindex.html"];
  expect(listed(first)).toEqual({ paths });
});

test("every name of a file becomes the path that requests it", () => {
  const names = ["größe.css", "日本/語.css", 'a "b".css', "100%.css", "c#?.css", "d\nEND\n.css", "$(e)\\.css"];
  commit(...names.map((name) => `public/${name}`));
  const requested = listed(first).paths.map((path) => decodeURIComponent(new URL(path, SITE).pathname));
  expect(requested.sort()).toEqual(names.map((name) => `/${name}`).sort());
});

test("a push that changes no page lists nothing", () => {
  commit("README.md");
  expect(listed(first)).toEqual({ paths: [] });
});

/** Replaces a commit by another one, and returns the one that no branch has any more. */
function forcePush(): string {
  const withdrawn = commit("public/withdrawn.css");
  git("reset", "--quiet", "--hard", first);
  commit("public/instead.css");
  return withdrawn;
}

test("a force push lists what it withdrew", () => {
  expect(listed(forcePush())).toEqual({ paths: ["/instead.css", "/withdrawn.css"] });
});

test.each<[string, () => string]>([
  ["a branch's first push", () => "0".repeat(40)],
  ["a manual run", () => ""],
  [
    "a force push whose earlier commit is gone",
    () => {
      const withdrawn = forcePush();
      git("reflog", "expire", "--expire=now", "--all");
      git("prune", "--expire=now");
      return withdrawn;
    },
  ],
  [
    "more changes than a variable can hold",
    () => {
      commit(...Array.from({ length: 200 }, (_, index) => `public/${"ü".repeat(100)}${index}.css`));
      return first;
    },
  ],
])("the whole site is purged after %s", (_, push) => {
  expect(listed(push())).toEqual({ paths: [], prefixes: `${SITE}/` });
});
