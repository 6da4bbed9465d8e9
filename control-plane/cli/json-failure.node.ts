// Keeps the promise of `--json` for every command: a failure prints one JSON object too. Commands print their own where
// they know a better code. This prints one for the rest, such as usage errors, from what was said on standard error.

import { stripVTControlCharacters } from "node:util";
import { EXIT } from "./exit-codes.ts";

/** The end of standard error that becomes the failure's `detail`. */
const DETAIL_CHARACTERS = 8_192;

/** The failure of this process. A command that knows its `code` sets it. */
export interface JsonFailure {
  code?: string;
}

/** Watches the process's output, if these arguments ask for JSON. It prints the failure when the process exits. */
export function printFailureAsJson(words: readonly string[]): JsonFailure {
  const failure: JsonFailure = {};
  const own = words.includes("--") ? words.slice(0, words.indexOf("--")) : words;
  // Wrangler's options and output are its own.
  if (!own.includes("--json") || words[0] === "wrangler") return failure;
  let [hasResult, messages] = [false, ""];
  watch(process.stdout, () => {
    // `up` prints events, after which its start may still fail.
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

/** Messages come from commands, from commander and from the console, so the stream is the one place that has all. */
function watch(stream: NodeJS.WriteStream, onText: (text: string) => void): void {
  const write = stream.write.bind(stream) as (...parts: unknown[]) => boolean;
  stream.write = (chunk: unknown, ...rest: unknown[]): boolean => {
    onText(String(chunk));
    return write(chunk, ...rest);
  };
}
