// Reads a sitemap (sitemaps.org protocol 0.9): the `<loc>` of each `<url>`, or of each `<sitemap>` of an index. It is a
// scanner rather than an XML library, because little is needed and much must be refused. Document types are an error,
// and so is every entity except XML's own five. Nesting is limited, and memory is bounded by the text. Elements of
// other vocabularies (`image:loc`) are ignored. Text that is not well-formed is invalid as a whole. A sitemap
// may also be plain text, with one URL on each line.

import { PREFETCH_LIMITS } from "./limits.ts";

export type Sitemap =
  /** `locations` are distinct and in order, at most `most`; `omitted` counts those beyond that. */
  | { readonly kind: "urls" | "index"; readonly locations: readonly string[]; readonly omitted: number }
  | { readonly kind: "invalid"; readonly detail: string };

const invalid = (detail: string): Sitemap => ({ kind: "invalid", detail });

/** The possible root elements, each with the element that contains a location. */
const ENTRIES: Readonly<Record<string, { readonly kind: "urls" | "index"; readonly entry: string }>> = {
  urlset: { kind: "urls", entry: "url" },
  sitemapindex: { kind: "index", entry: "sitemap" },
};

/** Reads the text of a sitemap. */
export function readSitemap(text: string, most: number): Sitemap {
  if (/^\s*<(?:!doctype\s+)?html/i.test(text)) return invalid("it is an HTML page, not a sitemap");
  return /^\s*https?:\/\//i.test(text) ? readLines(text, most) : readXml(text, most);
}

function readLines(text: string, most: number): Sitemap {
  const locations = new Set<string>();
  let omitted = 0;
  for (const [line] of text.matchAll(/\S[^\r\n]*/g)) {
    const location = line.trimEnd();
    if (locations.size < most) locations.add(location);
    else if (!locations.has(location)) omitted += 1;
  }
  return { kind: "urls", locations: [...locations], omitted };
}

function readXml(text: string, most: number): Sitemap {
  const locations = new Set<string>();
  const open: string[] = [];
  let root: string | undefined;
  let omitted = 0;
  let content = "";
  let at = text.startsWith("\uFEFF") ? 1 : 0;
  while (at < text.length) {
    if (text[at] !== "<") {
      const end = indexOr(text, "<", at);
      const characters = plainText(text.slice(at, end));
      if (characters === undefined) return invalid("it has an entity that XML does not define");
      if (open.length === 0 && characters.trim() !== "") return invalid("it has text outside the root element");
      content += characters;
      at = end;
      continue;
    }
    const special = SPECIAL.find(({ begin }) => text.startsWith(begin, at));
    if (special !== undefined) {
      const end = text.indexOf(special.end, at + special.begin.length);
      if (end < 0) return invalid(`${special.begin} has no end`);
      if (special.isText) content += text.slice(at + special.begin.length, end);
      at = end + special.end.length;
      continue;
    }
    const tag = tagAt(text, at);
    if (tag === undefined)
      return invalid(text[at + 1] === "!" ? "document types are not supported" : "a tag is malformed");
    at = tag.end;
    if (tag.kind === "close") {
      if (open.at(-1) !== tag.name) return invalid(`</${tag.name}> closes nothing`);
      if (isLocation(open)) {
        const location = content.trim();
        if (location !== "" && locations.size < most) locations.add(location);
        else if (location !== "" && !locations.has(location)) omitted += 1;
      }
      open.pop();
    } else {
      if (open.length === 0 && root !== undefined) return invalid("it has two root elements");
      root ??= tag.name;
      if (tag.kind === "open") open.push(tag.name);
      if (open.length > PREFETCH_LIMITS.sitemapDepth) return invalid("elements are nested too deeply");
    }
    content = "";
  }
  if (root === undefined || open.length > 0) return invalid("it is incomplete");
  const entries = entriesOf(root);
  if (entries === undefined) return invalid(`the root element is ${root.slice(0, 64)}, not urlset or sitemapindex`);
  return { kind: entries.kind, locations: [...locations], omitted };
}

const SPECIAL = [
  { begin: "<?", end: "?>", isText: false },
  { begin: "<!--", end: "-->", isText: false },
  { begin: "<![CDATA[", end: "]]>", isText: true },
] as const;

/** The namespace prefix of a name, with its colon; empty if it has none. */
const prefixOf = (name: string): string => name.slice(0, name.indexOf(":") + 1);

function entriesOf(root: string): (typeof ENTRIES)[string] | undefined {
  const name = root.slice(prefixOf(root).length);
  return Object.hasOwn(ENTRIES, name) ? ENTRIES[name] : undefined;
}

/** The protocol's own elements have the root's prefix, or none. */
function isLocation([root = "", entry, name, ...deeper]: readonly string[]): boolean {
  const is = (written: string | undefined, own: string): boolean => written === own || written === prefixOf(root) + own;
  const entries = entriesOf(root);
  return entries !== undefined && deeper.length === 0 && is(entry, entries.entry) && is(name, "loc");
}

interface Tag {
  readonly kind: "open" | "close" | "empty";
  readonly name: string;
  readonly end: number;
}

/** The tag that begins at `start`. Attributes are skipped, including a quoted `>`. */
function tagAt(text: string, start: number): Tag | undefined {
  NAME.lastIndex = start;
  const match = NAME.exec(text);
  if (match === null) return undefined;
  const [whole, slash, name] = match as unknown as [string, string, string];
  let quote = "";
  for (let at = start + whole.length; at < text.length; at++) {
    const character = text[at] as string;
    if (quote !== "") quote = character === quote ? "" : quote;
    else if (character === '"' || character === "'") quote = character;
    else if (character === "<") return undefined;
    else if (character === ">") {
      const kind = slash === "/" ? "close" : text[at - 1] === "/" ? "empty" : "open";
      return { kind, name, end: at + 1 };
    }
  }
  return undefined;
}

const NAME = /<(\/?)([^\s<>/="'!?]+)/y;

const indexOr = (text: string, what: string, from: number): number => {
  const index = text.indexOf(what, from);
  return index < 0 ? text.length : index;
};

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
