// The relay's log. Programs ignore the relay's responses, so the log is the only place where a failure shows. Lines
// quote requests, so they are cut and made printable.

import { printable } from "../../config/runtime/text/printable.ts";
import { someOf } from "../../config/runtime/text/wording.ts";
import type { Receipt } from "../client/messages.ts";
import { textOf } from "../purge/scope.ts";
import type { Purge } from "./purge-forms.ts";

/** The maximum length of an event's text in a log line. */
const LINE_CHARACTERS = 1_000;
const QUOTED_CHARACTERS = 200;
/** The maximum number of scopes that a log line names. The receipt has all of them. */
const NAMED_SCOPES = 3;

/** `refused`: the relay has refused a request. `failed`: an accepted purge has not been carried out. */
export type RelayEvent = { readonly text: string } & (
  | { readonly kind: "listening"; readonly address: string }
  | { readonly kind: "purged"; readonly receipt: Receipt }
  | { readonly kind: "warning" | "refused" | "failed" | "stopped" }
);

export type RelayLog = (event: RelayEvent) => void;

const cut = (text: string, max: number): string => (text.length > max ? `${text.slice(0, max)}...` : text);

/** Truncates text from a request, to leave room for the rest of a log line. */
export const quoted = (text: string): string => cut(text, QUOTED_CHARACTERS);

/** Formats an event as a log line. The JSON format includes the whole receipt. `at`: an instant in ISO 8601. */
export function lineOf(event: RelayEvent, at: string, format: "text" | "json"): string {
  const text = cut(event.text, LINE_CHARACTERS).replaceAll("\n", " ");
  return printable(format === "json" ? JSON.stringify({ at, ...event, text }) : `${at} ${event.kind}: ${text}`);
}

/** Summarizes purges for the log, as in `tag a, tag b, tag c and 4 more`. */
export function summaryOf(purges: readonly Purge[]): string {
  const named = purges.slice(0, NAMED_SCOPES).map(({ scope }) => {
    const kind = scope.kind === "url" || scope.kind === "everything" ? "" : `${scope.kind} `;
    return kind + quoted(textOf(scope));
  });
  return someOf(named, purges.length);
}
