// Recognizes what a user may paste from a message, and what must therefore stay on one line. A message can also appear
// in JSON, where it carries no markup. So its writer follows these conventions, as in Markdown.

/** Code is indented by 4 to 11 spaces, and is no sentence. Deeper indents continue a line of prose. */
const CODE = /^ {4,11}(?![A-Z].*\.$)\S/;

/** An example is indented by two spaces. A variable or a pipe may precede its command: `  TOKEN=x npx meridian top`. */
const EXAMPLE = /^ {2}(?:[A-Z_]+=\S+ |\S.* (?:&&|\|) )?(?:npx|curl|curl\.exe) /;

/** Whether a whole line is to be pasted. `plain` is the line without its colours. */
export const isPasteable = (line: string, plain: string): boolean => EXAMPLE.test(line) || CODE.test(plain);

const PHRASES = {
  /** `Run: npm install meridian` or `Add: --canary none`, up to the next punctuation, gap or bracket. */
  afterColon: /(?<=: +)(?:npx |npm |curl(?:\.exe)? |--)(?:"[^"]*"|'[^']*'|.)*?(?=[.,;] | {2}| \(|$)/,
  /** `Then run npx meridian config apply.`, up to near punctuation. Without that, one word and its options. */
  inSentence: /npx meridian (?:.{1,45}?(?=[.,;)](?: |$)|$)|\S+(?: --\S+)*)/,
  inBackticks: /`[^`]*`/,
  inQuotes: /(?<!\w)"[^"]{0,70}"/,
  /** `80 %` or `12 ms`. */
  withUnit: /\d (?:%|m?s\b)/,
} as const;

/** Matches the parts of a line of prose that must not be broken. */
export const PHRASE: RegExp = new RegExp(
  Object.values(PHRASES)
    .map(({ source }) => source)
    .join("|"),
  "g",
);
