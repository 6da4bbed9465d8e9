// `.meridian/`: a local installation's persistent files, and the record of the current run. Secrets are readable by
// their owner only and created at the first start; `run.json` exists for as long as the run. **Decided: damaged files**
// are moved aside under a new name and recreated, with a notice.

import { hash, randomBytes } from "node:crypto";
import { constants, copyFile, mkdir, readdir, rename, rm, stat, writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { RegionId } from "../../../config/runtime/geo/regions.ts";
import type { TokenRecord } from "../../access/access.ts";
import { readTextLeniently } from "../../input/read-text.node.ts";
import { PROJECT } from "../../package/locations.node.ts";
import { CannotLaunch } from "./cannot-launch.ts";
import { describeFileError, type FileError } from "./file-errors.ts";
import { checkFolderFormat, unknownFormat } from "./folder-format.node.ts";
import { type CheckedFile, checkRun, checkSecret, type RunRecord } from "./state-files.ts";

export const DEFAULT_STATE_FOLDER: string = PROJECT.state;

const codeOf = (error: unknown): string | undefined => (error as NodeJS.ErrnoException).code;

const ignoreAbsence = (error: unknown): undefined => {
  if (codeOf(error) !== "ENOENT") throw error;
};

/** The consequences of replacing a damaged secret. */
const COSTS = {
  token: "Scripts that used the old one need the new one.",
  "cluster-key": "Receipts from before verify only with the old key (npx meridian purge verify --key).",
} as const;

/** The state folder at `path`, created on the first write. `notice` is called for each repair. */
export class StateFolder {
  readonly path: string;
  readonly #notice: (text: string) => void;

  constructor(path: string, notice: (text: string) => void = () => undefined) {
    this.path = path;
    this.#notice = notice;
  }

  /**
   * Creates the folder, and removes incomplete files that an interrupted run left behind. Throws `CannotLaunch` for the
   * folder of a newer release.
   */
  async prepare(): Promise<void> {
    checkFolderFormat(this.path);
    await mkdir(this.path, { recursive: true, mode: 0o700 });
    for (const name of ["logs", "state", "geo", "access"]) await this.#folder(name);
    for (const name of await readdir(this.path)) {
      if (name.endsWith(".new")) await rm(join(this.path, name), { recursive: true, force: true });
    }
  }

  /** The admin token, created at the first start. */
  token = (): Promise<string> => this.#secret("token");

  /** The key that signs traffic between this installation's processes. */
  clusterKey = (): Promise<string> => this.#secret("cluster-key");

  /** The admin token's record, the only one in a local run's API_TOKENS. */
  async adminRecord(): Promise<TokenRecord> {
    return { name: "admin", sha256: hash("sha256", await this.token()), scopes: ["admin"] };
  }

  regionState = (region: RegionId): string => join(this.path, "state", region);
  requestLog = (): string => join(this.path, "logs", "requests.ndjson");
  regionLog = (region: RegionId): string => join(this.path, "logs", `${region}.log`);

  /**
   * Copies an address database to a folder that regions may read. Returns the folder, in which it is `addresses.mmdb`.
   */
  async keepGeoDatabase(file: string): Promise<string> {
    const folder = join(this.path, "geo");
    const copy = join(folder, "addresses.mmdb");
    // Replace an incomplete copy, or a folder in its place.
    await rm(copy, { recursive: true, force: true });
    await copyFile(file, copy, constants.COPYFILE_FICLONE);
    return folder;
  }

  /** Reads the `run.json` that an earlier run left behind. A damaged one is moved aside. */
  async takeLeftRun(): Promise<RunRecord | undefined> {
    const found = await this.#read("run.json", checkRun);
    if (found === undefined || found.kind === "good") return found?.value;
    if (found.kind === "refused") throw unknownFormat(join(this.path, "run.json"), found.detail);
    await this.#setAside("run.json", whatIsWrong(found), "It was the record of an earlier run.");
    return undefined;
  }

  /** The admin token; undefined before the first start, and if it is damaged, since the next start replaces it. */
  async readToken(): Promise<string | undefined> {
    const found = await this.#read("token", checkSecret);
    return found?.kind === "good" ? found.value : undefined;
  }

  async writeRun(run: RunRecord): Promise<void> {
    await this.#replace("run.json", `${JSON.stringify(run, null, 2)}\n`, "It was no record of this run.");
  }

  async removeRun(): Promise<void> {
    for (const name of ["run.json", "run.json.new"]) await rm(join(this.path, name), { force: true });
  }

  /** Removes `run.json` only if it is this process's record, and not another run's in the same folder. */
  async removeOwnRun(): Promise<void> {
    const found = await this.#read("run.json", checkRun);
    if (found?.kind === "good" && found.value.launcherPid === process.pid) await this.removeRun();
  }

  /** Gives a file or folder a new name in the same folder. Returns the new path. */
  async moveAside(path: string): Promise<string> {
    const aside = `${path}.damaged-${new Date().toISOString().replaceAll(/[-:.]/g, "")}`;
    await rename(path, aside);
    return aside;
  }

  /** Renames a companion of a file that was moved aside, such as SQLite's `-wal`. Does nothing if it is missing. */
  async moveAsideWith(path: string, aside: string): Promise<void> {
    await rename(path, aside).catch(ignoreAbsence);
  }

  async #secret(name: keyof typeof COSTS): Promise<string> {
    const found = await this.#read(name, checkSecret);
    if (found?.kind === "good") return found.value;
    if (found !== undefined) await this.#setAside(name, whatIsWrong(found), `A new one was created. ${COSTS[name]}`);
    const secret = randomBytes(32).toString("base64url");
    await writeFile(join(this.path, name), `${secret}\n`, { mode: 0o600, flag: "wx" });
    return secret;
  }

  async #setAside(name: string, why: string, consequence: string): Promise<void> {
    const path = join(this.path, name);
    this.#notice(`${path} ${why} and was moved to ${await this.moveAside(path)}. ${consequence}`);
  }

  /**
   * Replaces a file atomically, so that readers never see part of it. A folder in its place is moved aside, with a
   * notice that states `consequence`. Errors name the file, not the temporary one.
   */
  async #replace(name: string, text: string, consequence: string): Promise<void> {
    const file = join(this.path, name);
    try {
      await rm(`${file}.new`, { recursive: true, force: true });
      await writeFile(`${file}.new`, text, { mode: 0o600 });
      if ((await stat(file).catch(ignoreAbsence))?.isDirectory()) {
        await this.#setAside(name, "was a folder in place of a file", consequence);
      }
      await rename(`${file}.new`, file);
    } catch (error) {
      throw Object.assign(error as Error, { path: file });
    }
  }

  /** Creates a subfolder. A file in its place is not ours and is moved aside. */
  async #folder(name: string): Promise<void> {
    const path = join(this.path, name);
    try {
      await mkdir(path, { recursive: true, mode: 0o700 });
    } catch (error) {
      if (codeOf(error) !== "EEXIST" && codeOf(error) !== "ENOTDIR") throw error;
      await this.#setAside(name, "was a file in place of a folder", "A new folder was created.");
      await mkdir(path, { recursive: true, mode: 0o700 });
    }
  }

  /**
   * Reads a file and validates it with `check`; undefined if it is missing. Throws `CannotLaunch` if it is unreadable.
   */
  async #read<Value>(
    name: string,
    check: (text: string) => CheckedFile<Value>,
  ): Promise<CheckedFile<Value> | undefined> {
    const path = join(this.path, name);
    try {
      return check(readTextLeniently(path));
    } catch (error) {
      if (codeOf(error) === "ENOENT") return undefined;
      if (codeOf(error) === "EISDIR") return { kind: "damaged", detail: "it is a folder" };
      const words = describeFileError({ ...(error as FileError), path });
      throw words === undefined ? error : new CannotLaunch(1, words);
    }
  }
}

type Bad = Exclude<CheckedFile<unknown>, { kind: "good" }>;

const whatIsWrong = (found: Bad): string => (found.kind === "empty" ? "was empty" : `was damaged (${found.detail})`);
