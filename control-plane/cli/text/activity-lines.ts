// The lines that `meridian up` prints in a terminal while it runs: one for each request, and the `console.log` output
// of a team's own code. If a second has more lines than a person can read, the rest are summarized in one.

import { formatPlural } from "../../../config/runtime/text/wording.ts";
import { withoutSignature } from "../../../config/runtime/url/signed-url.ts";
import type { Activity } from "../../local/events.ts";
import { formatDuration } from "./measures.ts";

export const LINES_IN_A_SECOND = 25;
const TARGET_CHARACTERS = 100;
const LOG_CHARACTERS = 2_000;

/** One line of output. Its text may contain anything that a visitor has sent, so the printer must escape it. */
export interface ActivityLine {
  readonly tone: "hit" | "error" | "plain";
  readonly text: string;
}

/**
 * A request's outcome according to `Cache-Status`: `hit`, or the reason why not. A hit at the shield counts as a miss,
 * as in the hit ratio.
 */
function outcomeOf({ cacheStatus, code, status }: Extract<Activity, { kind: "request" }>): string {
  const member = cacheStatus?.split(", ").at(-1) ?? "";
  if (/;(?:hit|collapsed)\b/.test(member)) return "hit";
  if (/\bmeridian-shield;hit\b/.test(cacheStatus ?? "")) return "miss (shield hit)";
  const [, forwarded] = /;fwd=([\w-]+)/.exec(member) ?? [];
  const [, detail] = /;detail="?([\w-]+)/.exec(member) ?? [];
  if (forwarded === undefined) return detail ?? code ?? "served by Meridian";
  if (detail === "status") return status >= 500 ? "miss (origin error)" : `miss (status ${status})`;
  const isFirst = forwarded === "uri-miss" && (detail ?? "scout") === "scout";
  return `miss (${isFirst ? "first visit" : (detail ?? forwarded)})`;
}

function linesOf(activity: Activity): ActivityLine[] {
  if (activity.kind === "log") {
    const lines = activity.text.slice(0, LOG_CHARACTERS).split("\n");
    return lines.map((line) => ({ tone: "plain", text: `your code: ${line}` }));
  }
  const { method, status, took } = activity;
  const outcome = outcomeOf(activity);
  const target = withoutSignature(activity.target).slice(0, TARGET_CHARACTERS);
  const text = `${status}  ${formatDuration(took).padStart(7)}  ${outcome.padEnd(21)}  ${method} ${target}`;
  return [{ tone: status >= 400 ? "error" : outcome === "hit" ? "hit" : "plain", text }];
}

export class ActivityLines {
  #shown = 0;
  #omitted = { requests: 0, hits: 0, errors: 0, logs: 0 };

  /** Returns the lines to print for a request or a log message. Returns none beyond `LINES_IN_A_SECOND`. */
  add(activity: Activity): ActivityLine[] {
    const lines = linesOf(activity);
    if (this.#shown++ < LINES_IN_A_SECOND) return lines;
    this.#omitted[activity.kind === "log" ? "logs" : "requests"] += 1;
    if (lines[0]?.tone === "hit") this.#omitted.hits += 1;
    if (lines[0]?.tone === "error") this.#omitted.errors += 1;
    return [];
  }

  /**
   * Returns a line that counts the requests and log messages suppressed since the last call, if any. Call it once a
   * second.
   */
  endSecond(): ActivityLine[] {
    const { requests, hits, errors, logs } = this.#omitted;
    this.#shown = 0;
    this.#omitted = { requests: 0, hits: 0, errors: 0, logs: 0 };
    const parts = [
      requests > 0 &&
        `${formatPlural(requests, "more request")} (${formatPlural(hits, "hit")}, ${formatPlural(errors, "error")})`,
      logs > 0 && `${formatPlural(logs, "more line")} of your code`,
    ].filter(Boolean);
    return parts.length === 0
      ? []
      : [{ tone: errors > 0 ? "error" : "plain", text: `... and ${parts.join(", and ")}` }];
  }
}
