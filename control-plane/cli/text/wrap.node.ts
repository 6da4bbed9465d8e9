// Fits text to a terminal by breaking lines between words. It never breaks what a user may paste: a URL, a quoted value,
// a command, or code. The terminal folds those itself, so a copy has no line break. Callers mark code with `verbatim`.
// Messages that also appear in JSON cannot carry a mark, so they indent code by four spaces, as Markdown does.

/** A Unicode noncharacter. It begins a line that `wrap` must leave alone. */
const MARK = "\ufdd0";
// biome-ignore lint/suspicious/noControlCharactersInRegex: a colour begins with the escape character
const COLOUR = /\u001b\[[\d;]*m/g;
const DOUBLE_WIDTH = /[\u2e80-\ua4cf\uac00-\ud7a3\uff01-\uff60\p{Emoji_Presentation}]/gu;
/** A sentence is not code. A line with a deeper indent continues the text beside a label. */
const CODE = /^ {4,11}(?![A-Z].*\.$)\S/;
/** An indented command. */
const EXAMPLE = /^ {2}(?:[A-Z_]+=\S+ |\S.* (?:&&|\|) )?(?:npx|curl) /;
/** What the rest of a line hangs below: a short label with its gap, or else the indent with any bullet. */
const LABEL = /^(?:.{1,39}[^:]|.{1,16}) {2}(?=\S)|^ *(?:->? |\+ )?/;
/** A command or options after a colon; a command in a sentence; quoted text; a number with its unit. */
const PHRASE = new RegExp(
  [
    /(?<=: +)(?:npx |npm |curl |--)(?:"[^"]*"|'[^']*'|.)*?(?=[.,;] | {2}| \(|$)/,
    /npx meridian (?:.{1,45}?(?=[.,;)](?: |$)|$)|\S+(?: --\S+)*)/,
    /`[^`]*`|(?<!\w)"[^"]{0,70}"|\d (?:%|m?s\b)/,
  ]
    .map(({ source }) => source)
    .join("|"),
  "g",
);

/** The columns that one line takes. */
export const widthOf = (line: string): number => [...line.replace(COLOUR, "").replace(DOUBLE_WIDTH, "  ")].length;

/** The width to fit. Undefined for a file, a pipe, `--json`, and a terminal that reports no size. */
export const columnsOf = (
  stream: { readonly isTTY?: boolean; readonly columns?: number },
  words: readonly string[] = process.argv,
): number | undefined => (stream.isTTY === true && !words.includes("--json") && stream.columns) || undefined;

/** Marks whole lines, so that the terminal writes them as they are. */
export const verbatim = (text: string, { columns }: { readonly columns?: number | undefined }): string =>
  columns === undefined ? text : MARK + text.replaceAll("\n", `\n${MARK}`);

/** `text` within `columns`. */
export function wrap(text: string, columns = Number.POSITIVE_INFINITY): string {
  return text
    .split("\n")
    .flatMap((line) => {
      if (line.startsWith(MARK)) return line.slice(MARK.length);
      return EXAMPLE.test(line) || CODE.test(line.replace(COLOUR, "")) ? line : wrapProse(line, columns);
    })
    .join("\n");
}

/** Joins the unindented lines of a sentence, which would otherwise wrap raggedly. A gap precedes a command, which ends its line. */
export const joinSentences = (text: string): string => text.replace(/^(?!.* {2})(\S.*[^.:\n])\n(?=[!-~])/gm, "$1 ");

/** One line of prose as lines. Only a line with a single word or phrase is wider than `columns`. */
export function wrapProse(line: string, columns: number): string[] {
  if (2 * line.length <= columns || widthOf(line) <= columns) return [line];
  const indent = widthOf(LABEL.exec(line.replace(COLOUR, ""))?.[0] ?? "");
  const [first = "", ...words] = wordsOf(line);
  const lines: string[] = [];
  let current = first;
  for (const word of words) {
    const width = widthOf(word);
    if (width === 0 || widthOf(current) + 1 + width <= columns || !/[^ >-]/.test(current.replace(COLOUR, ""))) {
      current += ` ${word}`;
    } else {
      lines.push(current.trimEnd());
      current = " ".repeat([indent, 4].find((depth) => depth + width <= columns) ?? 0) + word;
    }
  }
  return [...lines, current];
}

/** Splits at each space outside a phrase. Colours contain no spaces, so the plain line has the same spaces in order. */
function wordsOf(line: string): string[] {
  const plain = line.replace(COLOUR, "");
  const gaps = plain.replace(PHRASE, (phrase) => phrase.replaceAll(" ", "\n")).match(/[ \n]/g) ?? [];
  let index = 0;
  return line.replaceAll(" ", () => (gaps[index++] === " " ? "\n" : " ")).split("\n");
}
