// Writes a user's file atomically: after a crash or on a full disk, it has all of its old content or all of the new.
// The file keeps its mode and owner, symbolic links to it stay links, and no temporary file remains.
// What cannot be replaced is written in place: a device, a pipe, a mounted or hard-linked file, or one in a read-only folder.

import { randomUUID } from "node:crypto";
import {
  accessSync,
  chmodSync,
  chownSync,
  constants,
  lstatSync,
  readlinkSync,
  realpathSync,
  renameSync,
  rmSync,
  type Stats,
  statSync,
  writeFileSync,
} from "node:fs";
import { dirname, isAbsolute, join, sep } from "node:path";

/**
 * Errors of the atomic replacement after which a plain write may still succeed. If that fails too, its error names the
 * user's path.
 */
const NOT_REPLACEABLE = ["EACCES", "EPERM", "EROFS", "EBUSY", "EXDEV", "ENOENT", "ENOTSUP", "EINVAL"];

/**
 * Matches paths of open descriptors, such as `/dev/stdout`. They are written in place, because their holder would not
 * see a new file.
 */
const DESCRIPTOR = /^\/(?:dev\/(?:std|fd\/)|proc\/)/;

/** Replaces or creates the file at `path`. Throws the system's error, also if the file is read-only. */
export function replaceFile(path: string, content: string | Uint8Array): void {
  const old = statSync(path, { throwIfNoEntry: false });
  const isReplaceable = old === undefined || (old.isFile() && old.nlink <= 1);
  if (isReplaceable && !DESCRIPTOR.test(path)) {
    try {
      writeAndRename(targetOf(path), content, old);
      return;
    } catch (error) {
      if (!NOT_REPLACEABLE.includes((error as NodeJS.ErrnoException).code ?? "")) throw error;
    }
  }
  writeFileSync(path, content);
}

/** Follows symbolic links, also to a file that does not exist yet. The caller's `stat` has ruled out a loop. */
function targetOf(path: string): string {
  if (!lstatSync(path, { throwIfNoEntry: false })?.isSymbolicLink()) return path;
  const link = readlinkSync(path);
  // `path.join` is avoided because it would resolve `..` textually, which is wrong after a symlinked folder.
  return targetOf(isAbsolute(link) ? link : dirname(path) + sep + link);
}

function writeAndRename(file: string, content: string | Uint8Array, old: Stats | undefined): void {
  // Throws for a read-only file, which a rename would replace regardless.
  if (old !== undefined) accessSync(file, constants.W_OK);
  const temporary = join(realpathSync.native(dirname(file)), `.meridian-${randomUUID()}.tmp`);
  try {
    writeFileSync(temporary, content, { flag: "wx", flush: true, mode: old === undefined ? 0o666 : 0o600 });
    if (old !== undefined) {
      chownSync(temporary, old.uid, old.gid);
      chmodSync(temporary, old.mode);
    }
    renameSync(temporary, file);
  } finally {
    rmSync(temporary, { force: true });
  }
}
