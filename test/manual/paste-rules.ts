// Finds the commands in pages, help texts and messages, and what would change their meaning at a prompt.
// The rules need no shell. They also find what zsh and bash would both misread, such as a note or `<placeholder>`.

const PROGRAM = String.raw`(?:[A-Z_]+=\S+ )*(?:npx|npm|pnpm|curl|git|node|export|unset) `;

const matches = (text: string, pattern: RegExp): string[] => [...text.matchAll(pattern)].map(([, one = ""]) => one);

/** The commands of a page's shell blocks, and those in its sentences and tables. */
export function commandsOfPage(text: string): string[] {
  const blocks = [...text.matchAll(/^ *```(sh|bash|zsh|shell|console)\n(.*?)^ *```/gms)];
  const inBlocks = blocks.flatMap(([, language, block = ""]) =>
    matches(block, language === "console" ? /^ *\$ ((?:.*\\\n)*.*)/gm : /^ *((?:.*\\\n)*.+)/gm),
  );
  const spans = matches(text.replaceAll(/^ *```.*?^ *```/gms, ""), /`([^`\n]+)`/g);
  const inline = spans.filter((span) => new RegExp(`^${PROGRAM}`).test(span));
  return [...inBlocks, ...inline.map((span) => span.replaceAll("\\|", "|"))];
}

/** The indented commands of a help text. */
export const commandsOfHelp = (text: string): string[] => matches(text, new RegExp(`^ +(${PROGRAM}.*)`, "gm"));

/** The commands in a source file's messages, each up to the end of its sentence or string. `X` replaces what is computed. */
export function commandsOfSource(text: string): string[] {
  const code = text.replaceAll(/^ *(?:\/\/|\/?\*).*/gm, "").replaceAll(/\$\{(?:[^{}]|\{[^{}]*\})*\}/g, "X");
  const commands = matches(code, /\b((?:npx (?:--no-install )?meridian|npm run|curl -\w+) (?:'[^'\n]*'|[^"`'\\\n])*)/g);
  // A single space before a bracket continues the sentence, as does a closing bracket.
  return commands.map((command) =>
    command
      .replaceAll(/'[^']*'|(?:[.,;:](?: |$)|(?<! ) \(|\)|<\/code>).*/g, (part) => (part.startsWith("'") ? part : ""))
      .trim(),
  );
}

const RULES: readonly (readonly [problem: string, pattern: RegExp])[] = [
  ["zsh takes a comment for arguments", /(?:^|\s)#/],
  ["a note follows the command", /\S {2,}[^\s\\]/],
  ["a pattern needs quotes", /[*?[\]{}]/],
  ["a bracket needs quotes", /[()]/],
  ["zsh replaces =word by a program's path", /\s=\S/],
  ["a placeholder is read as a redirection", /<[^\s<>][^<>]*>/],
  ["an ampersand within a word ends the command", /[^\s&>]&[^\s&]/],
  ["a quote is not closed", /['"`]/],
];

/** Why a command cannot be pasted into an interactive zsh or bash. Empty if it can. */
export function pasteProblems(command: string): string[] {
  let recallsHistory = false;
  const unquoted = command
    .replaceAll(/\\\n */g, "")
    .replaceAll(/\\.|'[^']*'|"(?:\\.|[^"\\])*"|!/g, (part) => {
      // Double quotes do not protect an exclamation mark.
      recallsHistory ||= /^(?:!|".*!)/.test(part);
      return "X";
    })
    .replaceAll(/\$\{\w+\}|\$\?|\{\d+\.\.\d+\}/g, "X")
    .replaceAll(/[$<]\(([^()]*)\)/g, "$1");
  const problems = RULES.filter(([, pattern]) => pattern.test(unquoted)).map(([problem]) => problem);
  return recallsHistory ? [...problems, "an exclamation mark recalls an earlier command"] : problems;
}
