// Ensures that with `--json` a failing command prints a JSON object too. Some commands print their own, with a specific
// code. For other failures, such as usage errors, this file builds one from the text on standard error.

import { stripVTControlCharacters } from "node:util";
import { EXIT } from "./exit-codes.ts";

/** At most this many characters from the end of standard error become the failure's `detail`. */
const DETAIL_CHARACTERS = 8_192;

/** The error code for the JSON output, if the failing command has a specific one. */
export interface JsonFailure {
  code?: string;
}

/** If the arguments include `--json`, prints a JSON error when the process fails without having printed a result. */
export function printFailureAsJson(words: readonly string[]): JsonFailure {
  const failure: JsonFailure = {};
  const own = words.includes("--") ? words.slice(0, words.indexOf("--")) : words;
  // After `meridian wrangler`, `--json` is wrangler's option, so nothing is added.
  if (!own.includes("--json") || words[0] === "wrangler") return failure;
  let [hasResult, messages] = [false, ""];
  watch(process.stdout, () => {
    // The output of `up` does not count as a result, because its start may still fail.
    hasResult = words[0] !== "up";
  });
  watch(process.stderr, (text) => {
    messages = (messages + text).slice(-DETAIL_CHARACTERS);
  });
  process.on("exit", (exit) => {
    if (exit === EXIT.done || hasResult) return;
    const code = failure.code ?? (exit === EXIT.usage ? "usage" : "failed");
    const detail = stripVTControlCharacters(messages).replace(/^(?:error: |meridian: |\(see --help\)$)/gm, "");
    process.stdout.write(`${JSON.stringify({ error: { code, detail: detail.trim() } })}\n`);
  });
  return failure;
}

/**
 * Passes all writes on a stream to `onText`. Patching the stream also catches the output of commander and `console`.
 */
function watch(stream: NodeJS.WriteStream, onText: (text: string) => void): void {
  const write = stream.write.bind(stream) as (...parts: unknown[]) => boolean;
  stream.write = (chunk: unknown, ...rest: unknown[]): boolean => {
    onText(String(chunk));
    return write(chunk, ...rest);
  };
}
