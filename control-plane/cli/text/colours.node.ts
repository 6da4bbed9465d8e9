// Tells this command line's colours from those in foreign text, which could colour or hide output. Until a line is
// written, each sequence of ours has a random number as its first parameter, which no input can know. `forTerminal`
// removes the number, and escapes every other sequence.

import { randomInt } from "node:crypto";
import pc from "picocolors";
import { printable } from "../../../config/runtime/text/printable.ts";

export type Colours = ReturnType<typeof pc.createColors>;

const START = "\u001b[";
/** A marked sequence is still a colour's, so tables give it no width. */
const MARKED = `${START}${randomInt(2 ** 47, 2 ** 48)};`;

/** Colours that `forTerminal` lets through. They leave text unchanged unless `isColorSupported`. */
export function ownColours({ isColorSupported }: Pick<Colours, "isColorSupported">): Colours {
  const colours = pc.createColors(isColorSupported);
  if (!isColorSupported) return colours;
  const marked = Object.entries(colours).map(([name, paint]) => {
    if (typeof paint !== "function") return [name, paint];
    const [open = "", close = ""] = paint(" ").replaceAll(START, MARKED).split(" ");
    // The end of an inner colour must not end the outer one.
    return [name, (text: unknown) => `${open}${String(text).replaceAll(close, close + open)}${close}`];
  });
  return Object.fromEntries(marked) as Colours;
}

/** `text` with foreign control characters escaped and our colours still marked: it has the width that it will have. */
export const withOwnColoursOnly = (text: string): string => text.split(MARKED).map(printable).join(MARKED);

/** `text` as it is written: with our colours, and with all other control characters escaped. */
export const forTerminal = (text: string): string => text.split(MARKED).map(printable).join(START);
