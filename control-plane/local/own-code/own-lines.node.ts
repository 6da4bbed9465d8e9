// Turns log lines about a team's own code into notices: its exceptions, with places in its source files, and the
// warning about changed URLs. One instance serves all regions of a run, so the user reads each once. The source map
// comes with the script, so the places stay right while files are edited.

import { SourceMap, type SourceOrigin } from "node:module";
import { resolve } from "node:path";
import { unescape as unescapePath } from "node:querystring";
import { readLogLine } from "../../../config/runtime/log-line.ts";
import { moduleFile, withDocumentPaths } from "../../package/locations.node.ts";
import type { Script } from "../bundle/bundle.node.ts";
import { Repetition, type RuntimeLine } from "../supervision/runtime-lines.ts";

/** The length at which an exception is cut off on the screen. The region's log has all of it. */
const EXCEPTION_CHARACTERS = 500;

const IN_SCRIPT = /\bworker\.js:(\d+):(\d+)/g;
const UNCAUGHT = /^uncaught exception; source = .*?; stack = /;
const OF_MERIDIAN = ["edge/", "origin/", "control-plane/", "config/runtime/"].map(moduleFile);

const isOwn = (place: string): boolean =>
  !/node_modules|^joined:/.test(place) && !OF_MERIDIAN.some((folder) => resolve(place).startsWith(folder));

/**
 * Whether a log line was printed by the team's own code. That excludes Meridian's JSON lines, and the runtime's, which
 * have a known prefix or a native stack.
 */
export const isOwnLog = ({ level, message }: RuntimeLine): boolean =>
  ["log", "info", "warn", "debug"].includes(level) &&
  readLogLine(message) === undefined &&
  !UNCAUGHT.test(message) &&
  !/^(?:NOSENTRY |workerd\/|kj\/|(?:\w+ = )?\S+\.(?:rs|c\+\+|h):\d+: )|\nstack: .*@[\da-f]+/.test(message);

export class OwnLines {
  readonly #notify: (text: string) => void;
  /** The script's source map, kept as text until it is first needed. */
  #map: SourceMap | string | undefined;
  #said = new Repetition();
  #hasWarned = false;

  constructor(notify: (text: string) => void) {
    this.#notify = notify;
  }

  /** Sets the script whose source map applies to later log lines. */
  use({ map }: Script): void {
    this.#map = map;
    this.#said = new Repetition();
  }

  /** Replaces positions in the bundled script (`worker.js:LINE:COLUMN`) with those in the source files. */
  withSourcePlaces(text: string): string {
    return text.replaceAll(IN_SCRIPT, (place, line, column) => this.#placeOf(line, column) ?? place);
  }

  /** Reports a log line to the user if it is about the team's own code. Returns whether it is. */
  take({ level, message }: RuntimeLine): boolean {
    const logged = readLogLine(message);
    if (logged?.message === "own code changed a URL") {
      if (!this.#hasWarned) this.#notify(withDocumentPaths(String(logged.problem)));
      this.#hasWarned = true;
      return true;
    }
    const isCaught = logged?.message === "own code failed";
    if (!isCaught && (logged !== undefined || (level !== "error" && !UNCAUGHT.test(message)))) return false;
    const stack = isCaught ? String(logged.problem) : message.replace(UNCAUGHT, "");
    const places = [...stack.matchAll(IN_SCRIPT)].flatMap(([, line, column]) => this.#placeOf(line, column) ?? []);
    const own = [...new Set(places.filter(isOwn))];
    if (!isCaught && own.length === 0) return false;
    const [error = ""] = stack.split(/\n\s+at /, 1);
    const subject = isCaught ? `your ${logged.handler} failed` : "error in your code";
    const where = own.length === 0 ? "" : ` (at ${own.join(", called from ")})`;
    const text = `${subject}: ${error.replaceAll(/\s+/g, " ").slice(0, EXCEPTION_CHARACTERS)}${where}`;
    if (this.#said.shouldPrint(text, performance.now())) this.#notify(text);
    return true;
  }

  #placeOf(line: string | undefined, column: string | undefined): string | undefined {
    if (typeof this.#map === "string")
      this.#map = new SourceMap(JSON.parse(Buffer.from(this.#map, "base64").toString()));
    const found: Partial<SourceOrigin> = this.#map?.findOrigin(Number(line), Number(column)) ?? {};
    return found.fileName && `${unescapePath(found.fileName)}:${found.lineNumber}`;
  }
}
