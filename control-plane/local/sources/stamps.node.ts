// Tells when files were saved, by comparing what `stat` says about them. **Decided: the files are polled.** They are few,
// and the system's notifications miss files that are replaced by renaming, that do not exist yet, or that are on a
// container's mounted folder. Invariant: a file is stamped before it is read, so a save during a reload is never missed.

import { statSync } from "node:fs";

/** The `stat` values by which a change of a file is detected. All are 0 if the file does not exist. */
export interface Stamp {
  readonly ino: number;
  readonly size: number;
  readonly mtimeMs: number;
}

/** Each watched file's `stat` values, by absolute path. */
export type Stamps = Map<string, Stamp>;

/**
 * The interval at which files are polled. A change counts once two polls agree, because editors write in several steps.
 */
export const LOOK_MILLIS = 100;
/**
 * For how many polls a file must stay empty or absent before that counts as a change. Editors truncate a file, or move
 * it away, before they write it.
 */
export const LOOKS_AT_NOTHING = 10;

const ABSENT: Stamp = { ino: 0, size: 0, mtimeMs: 0 };

function stampOf(file: string): Stamp {
  try {
    const found = statSync(file, { throwIfNoEntry: false });
    return found?.isFile() ? { ino: found.ino, size: found.size, mtimeMs: found.mtimeMs } : ABSENT;
  } catch {
    // The path is not accessible. Reading the file reports why.
    return ABSENT;
  }
}

/** Records a file's `stat` values, unless `stamps` already has the file. Returns whether it exists. */
export function stamp(stamps: Stamps, file: string): boolean {
  const found = stamps.getOrInsertComputed(file, () => stampOf(file));
  return found !== ABSENT;
}

/** When the latest of these files was saved, in milliseconds since 1970. */
export const lastSaved = (stamps: Stamps): number => Math.max(0, ...[...stamps.values()].map(({ mtimeMs }) => mtimeMs));

/** Polls a set of files for changes. */
export class WatchedFiles {
  stamps: Stamps;
  #changes = "";
  #equalLooks = 0;

  constructor(stamps: Stamps) {
    this.stamps = stamps;
  }

  /** Returns the files that have changed, once all of them have stopped changing. Each save is returned once. */
  look(): readonly string[] {
    const changed = [...this.stamps].flatMap(([file, before]) => {
      const present = stampOf(file);
      return JSON.stringify(present) === JSON.stringify(before) ? [] : [[file, present] as const];
    });
    const changes = JSON.stringify(changed);
    this.#equalLooks = changes === this.#changes ? this.#equalLooks + 1 : 0;
    this.#changes = changes;
    if (this.#equalLooks < (changed.some(([, { size }]) => size === 0) ? LOOKS_AT_NOTHING : 1)) return [];
    for (const [file, present] of changed) this.stamps.set(file, present);
    return changed.map(([file]) => file);
  }
}
