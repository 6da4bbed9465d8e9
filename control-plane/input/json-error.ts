// Finds the first error in a JSON text (RFC 8259), with its position. `JSON.parse` often gives no position, and
// silently keeps only the last of duplicate keys, which would drop a rule.

const BLANKS = /[ \t\n\r]*/y;
// biome-ignore lint/suspicious/noControlCharactersInRegex: JSON allows none in a text.
const TEXT_PART = /[^"\\\x00-\x1f]+|\\["\\/bfnrt]|\\u[0-9a-fA-F]{4}/y;
const LITERAL = /true|false|null|-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?/y;

/** The first syntax error or duplicate key; undefined if there is none. */
export function jsonError(text: string) {
  const scanner = new Scanner(text);
  const detail = scanner.scan();
  if (detail === undefined) return undefined;
  const lines = text.slice(0, scanner.at).split("\n");
  return { line: lines.length, column: (lines.at(-1)?.length ?? 0) + 1, detail };
}

/** Scans a JSON text. Its methods return an error's description, or undefined; `at` is then the error's position. */
class Scanner {
  at = 0;
  readonly #text: string;
  /** The unclosed objects (with their keys so far) and arrays, innermost last. */
  readonly #open: (Set<string> | "list")[] = [];

  constructor(text: string) {
    this.#text = text;
  }

  scan(): string | undefined {
    do {
      const depth = this.#open.length;
      const error = this.#name() ?? this.#value() ?? (this.#open.length > depth ? undefined : this.#afterValue());
      if (error !== undefined) return error;
    } while (this.#open.length > 0);
    this.#match(BLANKS);
    return this.at === this.#text.length ? undefined : this.#expected("the end of the file");
  }

  #name(): string | undefined {
    const names = this.#open.at(-1);
    if (!(names instanceof Set)) return undefined;
    if (!this.#take('"')) return this.#expected("a name in double quotes");
    const start = this.at - 1;
    const error = this.#restOfText();
    if (error !== undefined) return error;
    const name = JSON.parse(this.#text.slice(start, this.at)) as string;
    if (names.has(name)) {
      this.at = start;
      return `${JSON.stringify(name)} comes twice in one object, and the first would be ignored: join the two`;
    }
    names.add(name);
    return this.#take(":") ? undefined : this.#expected('":"');
  }

  /** Reads a simple value, or the opening bracket of an object or array. */
  #value(): string | undefined {
    if (this.#take('"')) return this.#restOfText();
    if (this.#take("{")) {
      if (!this.#take("}")) this.#open.push(new Set());
    } else if (this.#take("[")) {
      if (!this.#take("]")) this.#open.push("list");
    } else if (!this.#match(LITERAL)) return this.#expected("a value");
    return undefined;
  }

  /** Closes objects and lists, up to the next comma. */
  #afterValue(): string | undefined {
    while (this.#open.length > 0 && !this.#take(",")) {
      const end = this.#open.pop() === "list" ? "]" : "}";
      if (!this.#take(end)) return this.#expected(`"," or "${end}"`);
    }
    return undefined;
  }

  #restOfText(): string | undefined {
    while (this.#text[this.at] !== '"') {
      if (this.#match(TEXT_PART)) continue;
      return this.#text[this.at] === "\\" ? "a backslash must be written twice" : this.#expected("a closing quote");
    }
    this.at += 1;
    return undefined;
  }

  #expected(what: string): string {
    const code = this.#text.codePointAt(this.at);
    if (code === undefined) return `expected ${what}, but the file ends`;
    const found = String.fromCodePoint(code);
    const shown = /[!-~]/.test(found) ? found : `U+${code.toString(16).toUpperCase().padStart(4, "0")}`;
    const hint = /[/\]}]/.test(found) ? " (JSON has no comments, and no comma after the last item)" : "";
    return `expected ${what}, but found ${shown}${hint}`;
  }

  #take(sign: string): boolean {
    this.#match(BLANKS);
    const isThere = this.#text[this.at] === sign;
    if (isThere) this.at += 1;
    return isThere;
  }

  #match(pattern: RegExp): boolean {
    pattern.lastIndex = this.at;
    const isThere = pattern.test(this.#text);
    if (isThere) this.at = pattern.lastIndex;
    return isThere;
  }
}
