// Distinguishes the command line's own colours from escape sequences in untrusted text, which could colour or hide
// output. Our sequences carry a random number, which no input can know, as their first parameter. When a line is
// written, `forTerminal` removes the number and escapes all other sequences.

import { randomInt } from "node:crypto";
import pc from "picocolors";
import { printable } from "../../../config/runtime/text/printable.ts";

export type Colours = ReturnType<typeof pc.createColors>;

const START = "\u001b[";
/** The prefix that marks our own colour sequences. They remain valid escape sequences, so tables give them no width. */
const MARKED = `${START}${randomInt(2 ** 47, 2 ** 48)};`;

/** Colours that `forTerminal` lets through. They leave text unchanged unless `isColorSupported`. */
export function ownColours({ isColorSupported }: Pick<Colours, "isColorSupported">): Colours {
  const colours = pc.createColors(isColorSupported);
  if (!isColorSupported) return colours;
  const marked = Object.entries(colours).map(([name, paint]) => {
    if (typeof paint !== "function") return [name, paint];
    const [open = "", close = ""] = paint(" ").replaceAll(START, MARKED).split(" ");
    // Reopens this colour after each nested one ends.
    return [name, (text: unknown) => `${open}${String(text).replaceAll(close, close + open)}${close}`];
  });
  return Object.fromEntries(marked) as Colours;
}

/**
 * Escapes the control characters in `text`, except for colours from `ownColours`, so that its width can be measured.
 * Printing still needs `forTerminal`.
 */
export const withOwnColoursOnly = (text: string): string => text.split(MARKED).map(printable).join(MARKED);

/** Prepares `text` for printing. Keeps the colours from `ownColours`, and escapes all other control characters. */
export const forTerminal = (text: string): string => text.split(MARKED).map(printable).join(START);
