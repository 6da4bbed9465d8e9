// The relay's unsent purges on disk: a file with one line for each. New lines are appended, and synchronized before the
// relay responds to their requests. Sent lines stay until they are half of the file, which is then replaced in one
// step. So a crash loses nothing that was acknowledged, and at worst repeats some purges. All calls are synchronous, so
// no purge can arrive while the file is being replaced. The file's modification time is set to the arrival of its
// oldest unsent purge, because the stored lines have no timestamp.

import {
  closeSync,
  existsSync,
  fsyncSync,
  mkdirSync,
  openSync,
  renameSync,
  statSync,
  utimesSync,
  writeFileSync,
} from "node:fs";
import { dirname } from "node:path";
import { MiB, type Millis, millis } from "../../config/runtime/units.ts";
import { readTextLeniently } from "../input/read-text.node.ts";
import { EVERYTHING, type ParsedScope, parsePrefixScope, parseTagScope, parseUrlScope } from "../purge/scope.ts";
import { type Backlog, keyOf } from "./backlog.ts";
import type { Purge } from "./purge-forms.ts";

/**
 * How far the journal may grow beyond twice the backlog's size before it is rewritten. Duplicate lines pile up while
 * nothing is sent.
 */
const SLACK_BYTES = MiB;

const PARSERS: ReadonlyMap<string, (text: string) => ParsedScope> = new Map([
  ["url", parseUrlScope],
  ["prefix", parsePrefixScope],
  ["tag", parseTagScope],
  ["everything", () => ({ kind: "scope", scope: EVERYTHING })],
]);

/** Reads a journal's purges, and counts its damaged lines. Throws if an existing file cannot be read. */
export function readJournal(file: string): { readonly purges: readonly Purge[]; readonly damaged: number } {
  // A last line without a newline is ignored: a crash interrupted its write, so its request was never acknowledged.
  const lines = existsSync(file) ? readTextLeniently(file).split("\n").slice(0, -1) : [];
  const purges = lines.flatMap((line): Purge[] => {
    const [, severity, kind = "", value = ""] = /^(hard|soft) (\w+)(?: (\S+))?$/.exec(line) ?? [];
    const parsed = PARSERS.get(kind)?.(value);
    return parsed?.kind === "scope" ? [{ scope: parsed.scope, severity: severity === "soft" ? "soft" : "hard" }] : [];
  });
  return { purges, damaged: lines.length - purges.length };
}

/** How long the purges in a journal have waited. For a file of an earlier release, it is the time since the last write. */
export const ageOfJournal = (file: string): Millis =>
  millis(existsSync(file) ? Math.max(0, Math.round(Date.now() - statSync(file).mtimeMs)) : 0);

/** Keeps a backlog in a file. Each method throws the system's error if the disk fails. */
export class Journal {
  readonly #file: string;
  readonly #backlog: Pick<Backlog, "all" | "characters">;
  readonly #oldestAge: () => Millis;
  /**
   * The file's size without line ends. Infinite after a failed write, which may have left half a line: that forces a
   * rewrite.
   */
  #characters = Number.POSITIVE_INFINITY;

  constructor(file: string, backlog: Pick<Backlog, "all" | "characters">, oldestAge: () => Millis = () => millis(0)) {
    this.#oldestAge = oldestAge;
    this.#file = file;
    this.#backlog = backlog;
    this.rewrite();
  }

  /** Returns once these purges, which the backlog already has, are on the disk. */
  append(purges: readonly Purge[]): void {
    const before = this.#characters;
    if (before > 2 * this.#backlog.characters + SLACK_BYTES || !existsSync(this.#file)) this.rewrite();
    else {
      this.#characters = Number.POSITIVE_INFINITY;
      this.#characters = before + write(this.#file, "a", purges);
      this.#backdate();
    }
  }

  /** Removes sent purges if they are most of the file. */
  compact(): void {
    if (this.#characters > 2 * this.#backlog.characters) this.rewrite();
  }

  /** Replaces the file by the backlog. */
  rewrite(): void {
    const folder = dirname(this.#file);
    this.#characters = Number.POSITIVE_INFINITY;
    mkdirSync(folder, { recursive: true, mode: 0o700 });
    const characters = write(`${this.#file}.new`, "w", this.#backlog.all);
    renameSync(`${this.#file}.new`, this.#file);
    // Syncs the folder, so that the rename is durable. Windows cannot open a folder to do that.
    if (process.platform !== "win32") synchronized(folder, "r", () => undefined);
    this.#characters = characters;
    this.#backdate();
  }

  #backdate(): void {
    try {
      utimesSync(this.#file, new Date(), new Date(Date.now() - this.#oldestAge()));
    } catch {
      // Some network volumes refuse to set file times. The purges are stored, and only their age after a restart is too
      // low.
    }
  }
}

function write(file: string, flags: "a" | "w", purges: readonly Purge[]): number {
  const text = purges.map((purge) => `${keyOf(purge)}\n`).join("");
  synchronized(file, flags, (descriptor) => writeFileSync(descriptor, text));
  return text.length - purges.length;
}

function synchronized(path: string, flags: string, change: (descriptor: number) => void): void {
  const descriptor = openSync(path, flags, 0o600);
  try {
    change(descriptor);
    fsyncSync(descriptor);
  } finally {
    closeSync(descriptor);
  }
}
