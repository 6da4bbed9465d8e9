// Reads the field "Visitor in". The API takes a country's code, and people type the name that the Countries panel shows.
// The names come from the browser, because the command line's tables of places would add 3 kB to the page.

const NAMES = new Intl.DisplayNames(["en"], { type: "region", fallback: "none" });
const LETTERS = [..."ABCDEFGHIJKLMNOPQRSTUVWXYZ"];
const CODES = LETTERS.flatMap((first) => LETTERS.map((second) => first + second));

/** The code of the country that `text` names in English. Any other text is returned as it is. */
export function placeFor(text: string): string {
  const code = CODES.find((one) => NAMES.of(one)?.toLowerCase() === text.toLowerCase());
  // A former code has its successor's name, as DD has Germany's. A locale replaces it by the present one.
  return (code && new Intl.Locale(`und-${code}`).region) ?? text;
}
