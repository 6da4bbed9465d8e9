// Reading sitemaps, which are untrusted input.

import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import {
  InvalidSitemap,
  SITEMAP_TOKEN_CHARACTERS,
  SitemapReader,
} from "../../../../control-plane/api/prefetch/sitemap.ts";

const urlset = (inside: string): string =>
  `<?xml version="1.0" encoding="UTF-8"?>\n<urlset xmlns="http://www.sitemaps.org/schemas/sitemap/0.9">${inside}</urlset>`;
const url = (location: string): string => `<url><loc>${location}</loc><lastmod>2026-01-01</lastmod></url>`;

function readPieces(pieces: Iterable<string>, max: number, skip: number) {
  const reader = new SitemapReader(skip, max);
  try {
    for (const piece of pieces) reader.add(piece);
    return reader.end();
  } catch (error) {
    if (error instanceof InvalidSitemap) return { kind: "invalid" };
    throw error;
  }
}

/** Also checks that the text reads the same if it arrives character by character. */
function read(text: string, max = 10, skip = 0) {
  const whole = readPieces([text], max, skip);
  expect(readPieces(text, max, skip)).toEqual(whole);
  return whole;
}

describe("a sitemap", () => {
  test.each<[string, string, readonly string[]]>([
    [
      "plain",
      urlset(url("https://a.example/") + url("https://a.example/b")),
      ["https://a.example/", "https://a.example/b"],
    ],
    ["with blanks around", urlset(url("\n  https://a.example/ \n")), ["https://a.example/"]],
    [
      "with escapes",
      urlset(url("https://a.example/?b=1&amp;c=&#50;&#x33;&lt;&gt;&quot;&apos;")),
      ["https://a.example/?b=1&c=23<>\"'"],
    ],
    ["with character data", urlset(url("<![CDATA[https://a.example/?b&c]]>")), ["https://a.example/?b&c"]],
    [
      "with a byte order mark and comments",
      `\uFEFF<!-- a > b --><!-- -->${urlset(`<!--<url>-->${url("https://a.example/")}`)}`,
      ["https://a.example/"],
    ],
    [
      "with an entity of HTML outside its locations",
      urlset("<url><loc>https://a.example/</loc><news:title>a&nbsp;b</news:title></url>"),
      ["https://a.example/"],
    ],
    [
      "with attributes that hold a >",
      urlset(`<url a="x>y" b='"'><loc>https://a.example/</loc></url>`),
      ["https://a.example/"],
    ],
    [
      "with pictures, which have locations of their own",
      urlset(
        `<url><loc>https://a.example/</loc><image:image><image:loc>https://b.example/p.png</image:loc></image:image></url>`,
      ),
      ["https://a.example/"],
    ],
    [
      "with a location elsewhere",
      urlset(`<loc>https://no.example/</loc><url><x><loc>https://no.example/</loc></x></url>`),
      [],
    ],
    [
      "of plain text",
      "\uFEFFhttps://a.example/?a&b \r\n\r\nhttps://a.example/b",
      ["https://a.example/?a&b", "https://a.example/b"],
    ],
    [
      "with a namespace prefix",
      "<s:urlset><s:url><s:loc>https://a.example/</s:loc><i:loc>no</i:loc></s:url></s:urlset>",
      ["https://a.example/"],
    ],
    ["that is empty", urlset(""), []],
    ["of one empty element", "<urlset/>", []],
  ])("%s is read", (_what, text, locations) => {
    expect(read(text)).toEqual({ kind: "urls", locations, omitted: 0 });
  });

  const FIVE = [..."abcde"].map((path) => `https://a.example/${path}`);

  test.each([urlset(FIVE.map(url).join("")), FIVE.join("\n")])("gives a part, and counts the rest", (text) => {
    expect(read(text, 2, 1)).toEqual({ kind: "urls", locations: FIVE.slice(1, 3), omitted: 2 });
    expect(read(text, 2, 9)).toEqual({ kind: "urls", locations: [], omitted: 0 });
  });

  test.each(["<urlset><!--", "<urlset><url><loc>", "https://a.example/"])("is refused if %s never ends", (start) => {
    const reader = new SitemapReader(0, 10);
    reader.add(start);
    expect(() => reader.add("a".repeat(SITEMAP_TOKEN_CHARACTERS + 1))).toThrow("too long");
  });

  test("of sitemaps is an index", () => {
    const text =
      "<sitemapindex><sitemap><loc>https://a.example/1.xml</loc></sitemap><url><loc>no</loc></url></sitemapindex>";
    expect(read(text)).toEqual({ kind: "index", locations: ["https://a.example/1.xml"], omitted: 0 });
  });

  test.each<[string, string]>([
    ["nothing", ""],
    ["a page", "<html><body>Not found<br></body></html>"],
    ["another root", "<rss><url><loc>https://a.example/</loc></url></rss>"],
    ["a root that objects have", "<constructor></constructor>"],
    ["a document type", `<!DOCTYPE urlset [<!ENTITY a "b">]>${urlset(url("https://a.example/"))}`],
    ["an entity that XML lacks", urlset(url("https://a.example/&file;"))],
    ["an entity that objects have", urlset(url("https://a.example/&toString;"))],
    ["an entity without its end", urlset(url("https://a.example/?a=1&amp"))],
    ["a bare ampersand", urlset(url("https://a.example/?a=1&b=2"))],
    ["a character beyond Unicode", urlset(url("https://a.example/&#x110000;"))],
    ["a missing end", urlset(url("https://a.example/")).slice(0, -5)],
    ["a comment without its end", `${urlset("")}<!--`],
    ["a wrong end", urlset("<url><loc>https://a.example/</url></loc>")],
    ["two roots", urlset("") + urlset("")],
    ["text around", `hello ${urlset("")}`],
    ["elements too deep", `<urlset>${"<a>".repeat(9)}${"</a>".repeat(9)}</urlset>`],
  ])("with %s is invalid as a whole", (_what, text) => {
    expect(read(text).kind).toBe("invalid");
  });
});

test("whatever the text, reading it ends with a result", async () => {
  const piece = fc.constantFrom(
    "<urlset>",
    "</urlset>",
    "<url>",
    "</url>",
    "<loc>",
    "</loc>",
    "<!--",
    "-->",
    "<![CDATA[",
    "]]>",
    "&amp;",
    "&",
    "<",
    ">",
    "/",
    '"',
    "x",
    " ",
  );
  await fc.assert(
    fc.property(fc.array(piece, { maxLength: 60 }), (pieces) => {
      expect(["urls", "index", "invalid"]).toContain(read(pieces.join(""), 5).kind);
    }),
    { numRuns: 2000 },
  );
});

test("every URL escaped for XML is read back unchanged", async () => {
  const escaped = (text: string): string => text.replace(/[&<>"']/g, (character) => `&#${character.codePointAt(0)};`);
  await fc.assert(
    fc.property(fc.array(fc.webUrl({ withQueryParameters: true }), { maxLength: 8 }), (urls) => {
      const text = urlset(urls.map((one) => url(escaped(one))).join(""));
      expect(read(text)).toEqual({ kind: "urls", locations: urls, omitted: 0 });
    }),
  );
});
