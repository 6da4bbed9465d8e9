// A client's request as one line, for `meridian tail` and `meridian logs`. The most important columns come first, and
// those of variable length last.

import { HIT_TEXTS } from "../../../config/runtime/metrics/hit-source.ts";
import { millis } from "../../../config/runtime/units.ts";
import type { TailEvent } from "../../api/observe/tail.ts";
import type { Terminal } from "../terminal.node.ts";
import { formatDuration } from "./measures.ts";
import { verbatim, widthOf } from "./wrap.node.ts";

type ShownRequest = Omit<Extract<TailEvent, { readonly kind: "request" }>, "kind">;

/** The terminal width that fits all columns, given a short URL. */
const FULL_WIDTH = 120;

export const isNarrow = ({ columns = FULL_WIDTH }: Terminal): boolean => columns < FULL_WIDTH;

/** `notes` are further cells at the line's end. */
export function requestText(request: ShownRequest, terminal: Terminal, notes: readonly string[] = []): string {
  const { colours, columns } = terminal;
  const { at, region, status, outcome, tookMillis, method, host, path, client, country, cause, hitFrom } = request;
  const code = status >= 500 ? colours.red(`${status}`) : status >= 400 ? colours.yellow(`${status}`) : `${status}`;
  const isStored = ["hit", "stale", "revalidated"].includes(outcome);
  const aligned = [
    colours.dim(at.slice(11, isNarrow(terminal) ? 19 : 23)),
    region.padEnd(4),
    code,
    isStored ? colours.green(outcome.padEnd(11)) : outcome.padEnd(11),
    formatDuration(millis(tookMillis)).padStart(7),
    method.padEnd(4),
  ].join(columns ? " " : "  ");
  const visitor = colours.dim([client, country].filter((part) => part !== undefined).join(" "));
  const tier = hitFrom === undefined ? "" : HIT_TEXTS[hitFrom];
  const cells = [aligned, `${host}${path}`, ...(isNarrow(terminal) ? [cause ?? ""] : [visitor, cause ?? tier])];
  return verbatim(joinCells([...cells, ...notes], columns), terminal);
}

/** Joins cells into a line. A cell that does not fit starts a new, indented line. */
function joinCells([first = "", ...cells]: readonly string[], columns = Number.POSITIVE_INFINITY): string {
  const lines = [first];
  for (const cell of cells) {
    const longer = `${lines.at(-1)}  ${cell}`;
    if (widthOf(longer) <= columns) lines.splice(-1, 1, longer);
    else lines.push(`    ${cell}`);
  }
  return lines.join("\n").trimEnd();
}
