// Turns a file system error's code and path into a message with advice, for the user of a local run.

export interface FileError {
  readonly code?: string;
  readonly path?: string;
}

/** Describes the error for `path`, with advice; undefined if it is not a file system error. */
export function describeFileError({ code, path = "a file of the state folder" }: FileError): string | undefined {
  switch (code) {
    case "EACCES":
    case "EPERM":
      return `${path}: this user may not read or write it. Change its owner (chown), or keep the state elsewhere: npx meridian up --state FOLDER`;
    case "EROFS":
      return `${path}: its file system is read-only. Keep the state elsewhere: npx meridian up --state FOLDER`;
    case "ENOSPC":
    case "EDQUOT":
      return `${path}: no space left on the device. Free space, or keep the state elsewhere: npx meridian up --state FOLDER`;
    case "ENOTDIR":
    case "EEXIST":
      return `${path}: a file is in place of a folder. Move it away, or keep the state elsewhere: npx meridian up --state FOLDER`;
    case "EISDIR":
      return `${path}: a folder is in place of a file. Move it away, or keep the state elsewhere: npx meridian up --state FOLDER`;
    case "EIO":
    case "EBUSY":
    case "ENAMETOOLONG":
    case "ELOOP":
      return `${path}: the system cannot use it (${code}). Keep the state elsewhere: npx meridian up --state FOLDER`;
    default:
      return undefined;
  }
}
