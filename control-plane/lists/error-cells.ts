// Recognises what a spreadsheet writes in place of a failed formula, such as `#N/A`, in any language. Such a cell
// begins like a comment, but stands for an item that is missing from the list. A comment such as `#NEWS` has nearly the
// same form, so only a mark or a known name makes an error. Other words in capitals are comments, with a warning.

/** A word in capitals, or in a script that has none. It may contain what `#DIV/0!` and `#¡VALOR!` contain. */
const WORD = String.raw`#[¡¿]?[\p{Lu}\p{Lo}][\p{Lu}\p{Lo}\p{Lm}\p{M}/_.0]*`;
/** Most errors end in `!` or `?`. Most translations of `#N/A` have two letters around a slash. */
const MARKED = String.raw`${WORD}[!?]|#\p{Lu}[/.]\p{Lu}\.?`;
/** The errors without a mark: `#N/A` in German, Turkish, Hungarian, Czech and Slovak, and a cell that still loads. */
const UNMARKED = "#(?:NV|YOK|HIÁNYZIK|NENÍ_K_DISPOZICI|NEDOSTUPN[ÝÉ]|GETTING_DATA)";
/** Translations of `Err:502` are left out, because a tag or a part of a URL, such as `Size:500`, has their form. */
const ERROR = new RegExp(String.raw`^(?:${MARKED}|${UNMARKED}|Err:5\d\d)$`, "u");
const LIKE_AN_ERROR = new RegExp(String.raw`^(?:#\p{Lu}[\p{Lu}/_.]+(?:[\t,;|]|$)|(?:${MARKED}|${UNMARKED}) )`, "u");

/** No error has more characters. */
const ERROR_CHARACTERS = 40;

export const ERROR_CELL = "it is a spreadsheet's error; correct the formula, or delete the row";
export const ERROR_OR_COMMENT = `${ERROR_CELL}. If it is a comment, put a space after the #`;
export const ERROR_SKIPPED = "it is a spreadsheet's error, so a URL may be missing";
export const AS_COMMENT =
  "it is skipped as a comment, but may be a spreadsheet's error; to confirm, put a space after the #";

const bare = (cell: string): string => cell.trim().replace(/^"(.*)"$/, "$1");

export const isErrorCell = (cell: string): boolean => cell.length <= ERROR_CHARACTERS && ERROR.test(bare(cell));

/** Whether any cell of a line is an error, whichever separator the line has. */
export const hasErrorCell = (line: string): boolean => /#|Err:/.test(line) && line.split(/[\t,;|]/).some(isErrorCell);

/** Whether a comment could be an error that is not known here, such as `#FEHLT`, or one with words after it. */
export const mayBeErrorCell = (comment: string): boolean => LIKE_AN_ERROR.test(comment.slice(0, ERROR_CHARACTERS));
