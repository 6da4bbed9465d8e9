// Reads a sitemap (sitemaps.org protocol 0.9): the `<loc>` of each `<url>`, or of each `<sitemap>` of an index. It is a
// scanner rather than an XML library, because little is needed and much must be refused. Document types are an error,
// and so is every entity in a location except XML's own five. Elements of other vocabularies (`image:loc`) are ignored.
// Text that is not well-formed is invalid as a whole. A sitemap may also be plain text, with one URL on each line. The
// text comes in pieces, and only the wanted locations are retained.

import { LIMITS } from "../../../config/limits.ts";
import { KiB } from "../../../config/runtime/units.ts";

/** The longest line, text, tag or comment in a sitemap. */
export const SITEMAP_TOKEN_CHARACTERS = 256 * KiB;
/** The deepest nesting of elements that is accepted. A sitemap needs three levels. */
const SITEMAP_DEPTH = 8;

export interface Sitemap {
  readonly kind: "urls" | "index";
  /** The URLs that the reader's `skip` and `max` select, in order. */
  readonly locations: readonly string[];
  /** How many URLs follow the last one in `locations`. */
  readonly omitted: number;
}

/** Thrown for a response that is not a valid sitemap. The message says why. */
export class InvalidSitemap extends Error {}

/** The possible root elements, each with the element that contains a location. */
const ENTRIES: Readonly<Record<string, { readonly kind: Sitemap["kind"]; readonly entry: string }>> = {
  urlset: { kind: "urls", entry: "url" },
  sitemapindex: { kind: "index", entry: "sitemap" },
};

/**
 * Matches one XML token: text, CDATA, a comment, a processing instruction or a tag. Attributes may contain a quoted
 * `>`.
 */
const TOKEN =
  /([^<]+)|<!\[CDATA\[(.*?)\]\]>|<!--.*?-->|<\?.*?\?>|<(\/?)([^\s<>/="'!?]+)(?=[\s/>])[^<>"']*(?:(?:"[^"]*"|'[^']*')[^<>"']*)*>/sy;

/** How many characters are needed to tell an XML sitemap from a list of URLs or an HTML page. */
const START_CHARACTERS = 32;

/** Reads the text of one sitemap. Its methods throw `InvalidSitemap`. */
export class SitemapReader {
  readonly #skip: number;
  readonly #max: number;
  readonly #locations: string[] = [];
  #count = 0;
  /** The unparsed end of the input: an incomplete line or token. */
  #rest = "";
  #format: "lines" | "xml" | undefined;
  readonly #open: string[] = [];
  #root: string | undefined;
  /** The text of the open element, if that is a location. */
  #location: string | undefined;

  /** Keeps at most `max` locations, after the first `skip`. */
  constructor(skip: number, max: number) {
    this.#skip = skip;
    this.#max = max;
  }

  add(piece: string): void {
    this.#rest += piece;
    this.#scan(false);
    if (this.#rest.length + (this.#location?.length ?? 0) > SITEMAP_TOKEN_CHARACTERS) {
      throw new InvalidSitemap("a line, text or tag is malformed or too long");
    }
  }

  end(): Sitemap {
    this.#scan(true);
    const locations = this.#locations;
    const omitted = Math.max(0, this.#count - this.#skip - locations.length);
    if (this.#format === "lines") return { kind: "urls", locations, omitted };
    if (this.#rest !== "") throw new InvalidSitemap("a tag is malformed or has no end");
    if (this.#root === undefined || this.#open.length > 0) throw new InvalidSitemap("it is incomplete");
    const entries = entriesOf(this.#root);
    if (entries !== undefined) return { kind: entries.kind, locations, omitted };
    throw new InvalidSitemap(`the root element is ${this.#root.slice(0, 64)}, not urlset or sitemapindex`);
  }

  #scan(isWhole: boolean): void {
    if (this.#format === undefined) {
      this.#rest = this.#rest.trimStart();
      if (this.#rest.length < START_CHARACTERS && !isWhole) return;
      if (/^<(?:!doctype\s+)?html/i.test(this.#rest)) throw new InvalidSitemap("it is an HTML page, not a sitemap");
      this.#format = /^https?:\/\//i.test(this.#rest) ? "lines" : "xml";
    }
    this.#rest = this.#format === "lines" ? this.#scanLines(this.#rest, isWhole) : this.#scanXml(this.#rest, isWhole);
  }

  #scanLines(text: string, isWhole: boolean): string {
    const lines = text.split(/[\r\n]/);
    const rest = isWhole ? "" : (lines.pop() ?? "");
    for (const line of lines) this.#found(line);
    return rest;
  }

  #scanXml(text: string, isWhole: boolean): string {
    for (let at = 0; ; at = TOKEN.lastIndex) {
      TOKEN.lastIndex = at;
      const [token, characters, data, slash, name] = TOKEN.exec(text) ?? [];
      if (token === undefined && /^<![^[-]/.test(text.slice(at, at + 3))) {
        throw new InvalidSitemap("document types are not supported");
      }
      // Text at the end of a piece waits for the next piece, which may complete an entity.
      const mayContinue = characters !== undefined && TOKEN.lastIndex === text.length && !isWhole;
      if (token === undefined || mayContinue) return text.slice(at);
      if (name === undefined) this.#addText(characters, data);
      else if (slash === "/") this.#close(name);
      else this.#begin(name, token.endsWith("/>"));
    }
  }

  #addText(characters = "", data = ""): void {
    if (this.#open.length === 0 && characters.trim() !== "") {
      throw new InvalidSitemap("it has text outside the root element");
    }
    if (this.#location === undefined) return;
    const plain = plainText(characters);
    if (plain === undefined) throw new InvalidSitemap("it has an entity that XML does not define");
    this.#location += plain + data;
  }

  #begin(name: string, isEmpty: boolean): void {
    const open = this.#open;
    if (open.length === 0 && this.#root !== undefined) throw new InvalidSitemap("it has two root elements");
    this.#root ??= name;
    if (!isEmpty) open.push(name);
    if (open.length > SITEMAP_DEPTH) throw new InvalidSitemap("elements are nested too deeply");
    this.#location = isLocation(open) ? "" : undefined;
  }

  #close(name: string): void {
    if (this.#open.pop() !== name) throw new InvalidSitemap(`</${name.slice(0, 64)}> closes nothing`);
    this.#found(this.#location ?? "");
    this.#location = undefined;
  }

  #found(text: string): void {
    // Truncates a long URL to one character beyond the limit, so that it is still refused later.
    const location = text.trim().slice(0, LIMITS.urlCharacters + 1);
    if (location === "") return;
    this.#count += 1;
    // The URL is copied, because a sliced string would keep its whole piece of the sitemap in memory.
    if (this.#count > this.#skip && this.#locations.length < this.#max) this.#locations.push([...location].join(""));
  }
}

/** The namespace prefix of a name, with its colon; empty if it has none. */
const prefixOf = (name: string): string => name.slice(0, name.indexOf(":") + 1);

function entriesOf(root: string): (typeof ENTRIES)[string] | undefined {
  const name = root.slice(prefixOf(root).length);
  return Object.hasOwn(ENTRIES, name) ? ENTRIES[name] : undefined;
}

/**
 * Whether the innermost open element is an entry's `<loc>`. Sitemap elements have the root's namespace prefix, or none.
 */
function isLocation([root = "", entry, name, ...deeper]: readonly string[]): boolean {
  const is = (written: string | undefined, own: string): boolean => written === own || written === prefixOf(root) + own;
  const entries = entriesOf(root);
  return entries !== undefined && deeper.length === 0 && is(entry, entries.entry) && is(name, "loc");
}

const ENTITIES: ReadonlyMap<string, string> = new Map([
  ["amp", "&"],
  ["lt", "<"],
  ["gt", ">"],
  ["quot", '"'],
  ["apos", "'"],
]);

const characterOf = (code: number): string | undefined => (code <= 0x10ffff ? String.fromCodePoint(code) : undefined);

/** Decodes entities. Undefined for an ampersand that begins none of XML's own (XML 1.0 sections 4.1 and 4.6). */
function plainText(text: string): string | undefined {
  if (!text.includes("&")) return text;
  let known = true;
  const plain = text.replaceAll(/&(?:#(\d{1,7})|#x([0-9a-f]{1,6})|(\w{1,8}))?;?/gi, (entity, decimal, hex, name) => {
    const code = decimal !== undefined ? Number(decimal) : hex !== undefined ? Number.parseInt(hex, 16) : undefined;
    const character = code === undefined ? ENTITIES.get(name ?? "") : characterOf(code);
    if (character === undefined || !entity.endsWith(";")) known = false;
    return character ?? "";
  });
  return known ? plain : undefined;
}
