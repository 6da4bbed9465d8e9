// What Meridian uses of papaparse, which comes without types. The published types depend on Node and the DOM, which the
// code that parses lists may not use.

declare module "papaparse" {
  interface ParsedRow {
    readonly data: string[];
    readonly errors: readonly unknown[];
    /** `cursor`: the offset in the text after this row. */
    readonly meta: { readonly cursor: number };
  }
  interface ParseOptions {
    readonly delimiter: string;
    readonly quoteChar: string;
    readonly newline: "\n";
    readonly fastMode: boolean;
    readonly step: (row: ParsedRow, parser: { abort(): void }) => void;
  }
  const papa: { parse(text: string, options: ParseOptions): void };
  export default papa;
}
