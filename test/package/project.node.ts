// A user's folder outside the checkout, with spaces in its path. Its commands run as in the user's terminal: with the
// machine's own Node, and without the variables that `npm run` sets.

import {
  cpSync,
  linkSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  realpathSync,
  type Stats,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { cp } from "node:fs/promises";
import { tmpdir } from "node:os";
import { delimiter, join } from "node:path";
import { pathToFileURL } from "node:url";
import { type Program, run, start } from "../sites/program.node.ts";
import { filePaths, ROOT } from "../tidy/source-tree.ts";

const OF_NPM_RUN = /^npm_(?!config_(?:registry|cache|cafile|userconfig|\w*proxy)$)/;
const env = {
  ...Object.fromEntries(
    Object.keys(process.env)
      .filter((name) => OF_NPM_RUN.test(name))
      .map((name) => [name, undefined]),
  ),
  PATH: process.env.PATH?.split(delimiter)
    .filter((folder) => !folder.includes("node_modules"))
    .join(delimiter),
  npm_config_prefer_offline: "true",
  npm_config_audit: "false",
  // A cancelled test removes its installation. npx must not then fetch and run another package named `meridian`.
  npm_config_yes: "false",
  CLOUDFLARE_CF_FETCH_ENABLED: "false",
  WRANGLER_SEND_METRICS: "false",
  NO_COLOR: "1",
};

/** A command line that starts Meridian as npx would. npx itself takes a second, and install.test.ts covers it. */
export const withoutNpx = (line: string): string =>
  line.replaceAll(/npx (?:--no-install )?meridian/g, "node_modules/.bin/meridian");

/** A new folder for packages and projects. The caller removes it. */
export const makeScratch = (): string => realpathSync(mkdtempSync(join(tmpdir(), "meridian-install-")));

/** Packs the checkout, and returns the tarball's path. */
export async function tarballIn(scratch: string): Promise<string> {
  const name = await run("npm", ["pack", "--silent", "--pack-destination", scratch], { cwd: ROOT, env });
  return join(scratch, name.trim());
}

/** Commits the checkout's files as they are to a new repository, and returns its URL. */
export async function gitUrlIn(scratch: string): Promise<string> {
  const cwd = join(scratch, "repository");
  for (const path of filePaths()) cpSync(ROOT + path, join(cwd, path));
  const commit = "-c user.name=Test -c user.email=test@example.com -c commit.gpgsign=false commit -m Test";
  for (const words of ["init", "add .", commit]) await run("git", words.split(" "), { cwd });
  return `git+${pathToFileURL(cwd)}`;
}

/** Makes the folder `to` like `from`, with a hard link for each file. */
function linkFiles(from: string, to: string): void {
  mkdirSync(to);
  for (const entry of readdirSync(from, { withFileTypes: true })) {
    const [source, target] = [join(from, entry.name), join(to, entry.name)];
    if (entry.isDirectory()) linkFiles(source, target);
    else if (entry.isSymbolicLink()) symlinkSync(readlinkSync(source), target);
    else linkSync(source, target);
  }
}

/** A user's folder. */
export class Project {
  readonly folder: string;
  /** Variables for its commands, in addition to the terminal's. */
  variables: Readonly<Record<string, string | undefined>> = {};

  constructor(folder: string) {
    this.folder = folder;
    mkdirSync(folder, { recursive: true });
  }

  /**
   * Copies all that is in another folder. Its packages have hundreds of megabytes and must not be changed, so their
   * files are shared. Symbolic links stay as they are, so those of node_modules/.bin lead into the copy.
   */
  async copyFrom(folder: string): Promise<void> {
    const packages = join(folder, "node_modules");
    await cp(folder, this.folder, { recursive: true, filter: (path) => path !== packages });
    linkFiles(packages, join(this.folder, "node_modules"));
  }

  /** Starts a command line. It is split at spaces, and `more` is not. */
  start(line: string, ...more: readonly string[]): Program {
    const [command = "", ...words] = line.split(" ");
    return start(command, [...words, ...more], { cwd: this.folder, env: { ...env, ...this.variables } });
  }

  /** Runs a command line, and returns all that it printed. Throws unless the exit code is 0. */
  async run(line: string, ...more: readonly string[]): Promise<string> {
    const program = this.start(line, ...more);
    await program.result();
    return program.output();
  }

  /** Runs a server during `work`, which begins when the server says that it is ready. */
  async serving(line: string, work: () => Promise<void>): Promise<void> {
    const server = this.start(line);
    try {
      await server.until(() => /Meridian is ready|Ready on/.test(server.output()));
      await work();
    } finally {
      await server.stop();
    }
  }

  read = (path: string): string => readFileSync(join(this.folder, path), "utf8");
  write = (path: string, text: string | Uint8Array): void => writeFileSync(join(this.folder, path), text);

  /** Every file in node_modules. */
  installed(): (readonly [path: string, stats: Stats])[] {
    return readdirSync(join(this.folder, "node_modules"), { recursive: true, withFileTypes: true })
      .filter((entry) => entry.isFile())
      .map(({ parentPath, name }) => join(parentPath, name))
      .map((path) => [path, statSync(path)]);
  }
}

/** Whether a request for this URL is served from the cache. */
export async function isHit(url: string): Promise<boolean> {
  const response = await fetch(url);
  await response.arrayBuffer();
  return /;hit/.test(response.headers.get("cache-status") ?? "");
}
