// Lists as people and their programs write them. A list gives all scopes that its author meant, or is refused with a line.

import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { purgeSpelling } from "../../../config/runtime/url/purge-spelling.ts";
import { decodeText } from "../../../control-plane/input/decode-text.web.ts";
import { LIST_LIMITS } from "../../../control-plane/lists/limits.ts";
import { type ListOptions, type ReadList, readList, readUrls } from "../../../control-plane/lists/read-list.ts";
import { parseUrlScope } from "../../../control-plane/purge/scope.ts";

const H = "https://h.test";

/** URLs without their site, and other scopes with their kind. */
function shown(list: ReadList): string[] {
  if (list.kind === "invalid") throw new Error(list.detail);
  return list.scopes.map(({ kind, value }) => (kind === "url" ? value.replace(H, "") : `${kind} ${value}`));
}
const read = (text: string, options: ListOptions = { site: H }): string[] => shown(readList(text, options));

test.each([
  [`${H}/a`, ["/a"]],
  ["//h.test/a", ["//h.test/a"]],
  ["/products/7", ["/products/7"]],
  [`url: ${H}/a`, ["/a"]],
  [`PREFIX:"${H}/a"`, [`prefix ${H}/a`]],
  ["tag:a:b", ["tag a:b"]],
  ["tag: a, b c # old", ["tag a", "tag b", "tag c"]],
  [`"tag: news",,`, ["tag news"]],
  ["host: [::1]", ["host [::1]"]],
  ["host:*.h.test", ["host *.h.test"]],
  [`${H}/café?a=1&b=*`, ["/caf%C3%A9?a=1&b=*"]],
  [`${H}/Mercury_(planet)`, ["/Mercury_(planet)"]],
  [`"${H}/a",`, ["/a"]],
  [`['${H}/a', "${H}/b"]`, ["/a", "/b"]],
  [`- <${H}/a>`, ["/a"]],
  [`2. **${H}/a**`, ["/a"]],
  [`“${H}/a”`, ["/a"]],
  [`[the page](${H}/a_(b))`, ["/a_(b)"]],
  [`${H}/a ${H}/b # two`, ["/a", "/b"]],
  [`M\t${H}/a\t200`, ["/a"]],
  [`\ufeff\u200e${H}/a`, ["/a"]],
  [`${H}/a\u2028${H}/b`, ["/a", "/b"]],
  [`${H}/"c/caf\\303\\251.html"`, ["/c/caf%C3%A9.html"]],
  [`URL\n\n${H}/a\n,,\nURL\n${H}/a`, ["/a"]],
  [`sep=;\nPages to purge\nTitle;Address;Status\n"A; B";${H}/a;200\n;;\nC;${H}/b;`, ["/a", "/b"]],
  [`"${H}/caf\\u00e9?a=1\\u0026b=2",`, ["/caf%C3%A9?a=1&b=2"]],
  [`const urls = ["${H}/a", '${H}/b'];`, ["/a", "/b"]],
  [`{"${H}/a", "${H}/b"}`, ["/a", "/b"]],
  [`2026-12-01 10:00 ${H}/a`, ["/a"]],
  [`R100\t${H}/a\t${H}/b`, ["/a", "/b"]],
  [`- [x] [/text](${H}/a)`, ["/a"]],
  [`urls:\n  - ${H}/a\n  - url: /b`, ["/a", "/b"]],
  [`updated ${H}/a`, ["/a"]],
  [`${H}/a tag:x,y`, ["/a", "tag x", "tag y"]],
  [`${H}/a\t#12\t${H}/b`, ["/a", "/b"]],
  [`${H}/a "moved to" ${H}/b`, ["/a", "/b"]],
  ["/a https://other.test/b", ["/a", "https://other.test/b"]],
  ["/ /a / /b", ["/", "/a", "/b"]],
  [`| page | note |\n|---|---|\n| /a | old |`, ["/a"]],
])("%j has one reading", (text, expected) => {
  expect(read(text)).toEqual(expected);
});

describe("a line with several readings is purged under all, and prefetched under the first:", () => {
  test.each([
    [`${H}/2,`, ["/2", "/2,"]],
    [`${H}/w_1,h_2/a.jpg`, ["/w_1,h_2/a.jpg", "/w_1"]],
    [`${H}/a;jsessionid=1;`, ["/a;jsessionid=1", "/a", "/a;jsessionid=1;"]],
    [`${H}/2,${H}/3`, ["/2", `/2,${H}/3`, "/3"]],
    [`${H}/2\u200b`, ["/2", "/2%E2%80%8B"]],
    [`${H}/my file.pdf`, ["/my%20file.pdf", "/my"]],
    [`${H}/a (updated today)`, ["/a"]],
    [`PURGE ${H}/a HTTP/1.1`, ["/a"]],
    [`${H}/a?b={"c":1,"d":["e","f"]}`, ["/a?b=%7B%22c%22:1,%22d%22:[%22e%22,%22f%22]%7D"]],
    [`Shoes,${H}/a,200\nHats,${H}/w_1,h_2/a.jpg`, ["/a", "/w_1,h_2/a.jpg"]],
    [`Shoes,${H}/w_1,h_2/a.jpg`, ["/w_1", "/w_1,h_2/a.jpg"]],
    [`${H}/a,12,300`, ["/a", "/a,12,300"]],
    [`${H}/a;Shoes;1,5`, ["/a"]],
    [`${H}/a,New shoes`, ["/a"]],
    [`${H}/@52.1,13.4`, ["/@52.1,13.4"]],
    [`<${H}/a|page>`, ["/a%7Cpage", "/a"]],
    [`${H}/a#top`, ["/a", "/a%23top"]],
    [`${H}/a?x=1&amp;y=2`, ["/a?x=1&y=2", "/a?x=1&amp;y=2"]],
    [`(${H}/a).`, ["/a).", "/a)", "/a"]],
    [`${H}/cafe\u0301`, ["/cafe%CC%81", "/caf%C3%A9"]],
    [`${H}/cafÃ©`, ["/caf%C3%A9", "/caf%C3%83%C2%A9"]],
  ])("%j", (text, expected) => {
    expect(read(text)).toEqual(expect.arrayContaining(expected));
    expect(shown(readUrls(text))[0]).toBe(expected[0]);
  });

  test("a file's name with a word in quotes", () => {
    expect(read(`${H}/my 'new' file.pdf`)).toContain("/my%20'new'%20file.pdf");
  });

  test("a tag in quotes", () => {
    expect(read('tag: "news"')).toEqual(["tag news", 'tag "news"']);
  });
});

test.each([
  ["h.test/b", "does not begin with https://"],
  ["products/7.html", "not a scope"],
  ["everything", "not a scope"],
  ["tag:", "no value"],
  ["tag: café", "visible ASCII"],
  [`${H}/g/*.css`, `Purge the prefix ${H}/g/`],
  [`${H}/search?*`, `Purge the prefix ${H}/search`],
  [`prefx: ${H}/blog`, "unclear what the text beside its URL means"],
  [`prefix,${H}/blog`, "unclear what the text beside its URL means"],
  [`purge --prefix ${H}/blog`, "unclear what the text beside its URL means"],
  ["About Host: example", "not a scope"],
  [`${H}/b, h.test/c`, "does not begin with https://"],
  [`${H}/b htps://h.test/c`, "does not begin with https://"],
  ['192.0.2.1 - - [01/Dec/2026:10:00:00 +0000] "GET /b HTTP/1.1" 200 5 "https://search.test/" "a; b"', "access log"],
  [`2026-12-01\t10:00:00\tGET\t/b\t200\thttps://search.test/`, "access log"],
  ["/b https://other.test/b 301", "redirects"],
  [`Redirect permanent /b ${H}/c`, "redirects"],
  [`<url><loc>${H}/b</loc></url>`, "--sitemap"],
  [`'${H}/caf\\xe9'`, "escapes"],
  ["https://user:secret@h.test/", "user name"],
  ["/b", "otherwise write the whole URL"],
  [`\x1b[01;31m${H}/b\x1b[m`, "--color=never"],
])("%j refuses the list with its line", (line, why) => {
  const { detail } = readList(`# today\n\n${H}/a\n${line}\n`) as { detail: string };
  expect(detail).toMatch(/^line 4 \P{Cc}*$/u);
  expect(detail).toContain(why);
});

test.each(["news", "page.html", "tag: page", "URL prefix", "Host"])("%j on the first line is no heading", (first) => {
  const list = readList(`${first}\n${H}/a`);
  expect(list.kind === "invalid" ? list.detail : list.scopes.length).toSatisfy(
    (one) => one === 2 || /^line 1 /.test(one),
  );
});

const refused = (text: string, options: ListOptions = { site: H }): string => {
  const list = readList(text, options);
  return list.kind === "invalid" ? list.detail : `read as ${shown(list).join(" ")}`;
};

describe("of a table, the URLs count", () => {
  const TITLES = [
    "Tag: news - My Blog",
    "Host: h.test",
    "host:h.test",
    `prefix: ${H}/`,
    "Shoes / Men",
    "Shoes | www.h.test",
    "Prefix and suffix rules",
    "GET /x HTTP/1.1",
    "One; two, three\tfour",
    'A 5" nail\nhost: h.test\n',
    "# 1",
  ];
  const cell = (text: string): string => `"${text.replaceAll('"', '""')}"`;

  test.each(TITLES)("beside the title %j, before or after it and with any separator", (title) => {
    for (const separator of [",", ";", "\t", "|"]) {
      const rows = [
        ["Address", "Title 1"],
        [`${H}/a`, title],
        [`${H}/b,c`, title],
      ].map((row) => row.map(cell));
      expect(read(rows.map((row) => row.join(separator)).join("\n"))).toEqual(["/a", "/b,c"]);
      expect(read(rows.map((row) => row.toReversed().join(separator)).join("\n"))).toEqual(["/a", "/b,c"]);
    }
  });

  test.each(TITLES)("and without a heading, the title %j among others names no scope either", (title) => {
    for (const written of [cell(title), ...(/["\n,]/.test(title) ? [] : [title])]) {
      for (const row of [`${H}/a,TITLE`, `TITLE,${H}/a`, `TITLE\t${H}/a\t200`]) {
        const text = `${row.replace("TITLE", written)}\n${row.replace("TITLE", "Hats")}`;
        const list = readList(text, { site: H });
        expect(list.kind === "list" ? list.scopes.filter(({ kind }) => kind !== "url") : [], text).toEqual([]);
      }
    }
  });

  test.each([
    ["a heading in another language", `上位のページ,クリック数\n${H}/a,3\n${H}/b,2`],
    ["dates in the heading", `Páginas,1/12/26 - 7/12/26 Clics\n${H}/a,3\n${H}/b,2`],
    ["a title above it", `"Internal - HTML"\n\n"Address","Status"\n"${H}/a","200"\n"${H}/b","200"\n`],
    ["comments, also a row's", `# ---\n# Pages, by views\nPage path,Views\n/a,3\n#/c,1\n/b,2`],
    ["a numbered heading", `#,URL\n1,${H}/a\n2,${H}/b`],
    ["its heading twice", `url,n\n${H}/a,1\nurl,n\n${H}/b,1`],
    ["two columns of them", `id,url,image_url\n1,${H}/a,${H}/b`],
    ["a few redirect targets", `Seite;Ziel\n${H}/a;\n${H}/a;${H}/b\n${H}/a;`],
    ["a row that has only the second", `url,de\n${H}/a,\n,${H}/b`],
    ["a row that begins with a number", `id,url\n#1,${H}/a\n#2,${H}/b`],
    ["no heading", `Shoes,${H}/a,200\n"Hats, new",${H}/b,200`],
    ["no heading, and a title of two lines", `${H}/a,"one\ntwo"\n${H}/b,three`],
    ["tabs, and quotes that are text", `URL\tTitle\n${H}/a\t"Best" shoes\n${H}/b\thats`],
    ["two URLs in a cell", `url,note\n"${H}/a\n${H}/b",old`],
  ])("with %s", (_what, text) => {
    expect(read(text)).toEqual(["/a", "/b"]);
  });

  test.each([
    [`type,value\nprefix,${H}/a\nurl,${H}/b`, /^line 1 .*begin each line with prefix:/],
    [`prefix,note\n${H}/a,old`, /^line 1 .*begin each line with prefix:/],
    [`url,n\n${H}/a,"1\n2"\nTotal,3`, /^line 4 .*"Total,3".*if it is a total/],
    [`url,n\n${H}/a,"1\n${H}/b,2`, /^line 2 .*does not end/],
    [`url,referrer\nh.test/a,https://other.test/`, /^line 2, column "url" /],
    [`url,image\n${H}/*.css,${H}/a`, /^line 2, column "url" .*no pattern/],
    [`a.html,200\n${H}/b,200`, /^line 1 /],
    [`news,200\n${H}/b,200`, /^line 1 /],
    [`Seiten\n${H}/a`, /^line 1 .*If it is a heading or a title, delete it/],
  ])("and %j is refused", (text, why) => {
    expect(refused(text)).toMatch(why);
  });
});

describe("what looks like an item and is not taken gets a warning with its place:", () => {
  const warned = (list: ReadList): string =>
    (list.kind === "list" ? list.warnings : []).map((one) => one.detail).join("\n");

  test.each([
    [`url,n\n${H}/a,1\n,2`, /^line 3 .*is empty/],
    [`Handle,Title,Image Src\nhat,Hat,\ntea,Tea,${H}/a\ntea,,`, /^line 2 .*is empty.* 1 more/],
    [`url,h1\n${H}/a,Host: example`, /^line 2, column "h1" \("Host: example"\): .*may be a title/],
    [`url,more\n${H}/a,tag: x\n${H}/a,Hats\n${H}/a,tag: y`, /^line 2, column "more" .*The list has 1 more like it$/],
    [`url,note\n${H}/a,see ${H}/b`, /^line 2, column "note" .*no whole URL/],
    [`url,image\n${H}/a,h.test/my file.jpg`, /^line 2, column "image" .*not taken.*no whole URL/],
    [`url,title\n${H}/a,tag:café`, /^line 2, column "title" .*may be a title/],
    [`url,query\n${H}/a,shoes\n${H}/a,host:h.test`, /^line 3, column "query" .*may be a title/],
    [`url,image\n${H}/a,${H}/*.jpg`, /^line 2, column "image" .*no pattern/],
    [`url,de\n${H}/a,\nb.html,${H}/a`, /^line 3, column "url" /],
    [`Pages of ${H}/b\nurl,n\n${H}/a,1`, /^line 1 .*no whole URL/],
    [`${H}/a Tag: news - My Blog`, /^line 1 .*may be a title/],
    [`${H}/a "Hats"\n${H}/a host: example`, /^line 2 .*may be a title/],
    [`{"urls": ["/a"],\n"image": "${H}/b"}`, /^line 2 \("image"\)/],
    [`[{"url": "/a",\n"h1": "Host: example"}]`, /^line 2, column "h1" /],
  ])("%j", (text, warning) => {
    const list = readList(text, { site: H });
    expect(shown(list)).toEqual(["/a"]);
    expect(warned(list)).toMatch(warning);
  });

  test.each([
    ["img/a.jpg", "/img/a.jpg"],
    ["h.test/a.jpg", "/a.jpg"],
  ])("%s, which is purged at the root of its row's site, and not prefetched", (cell, path) => {
    for (const text of [`url,image\n${H}/a,${cell}`, `image,url\n${cell},${H}/a`]) {
      expect(read(text, {}).toSorted()).toEqual(["/a", path]);
      expect(warned(readList(text))).toMatch(/^line 2, column "image" .*from the root of its row's site/);
      expect(shown(readUrls(text))).toEqual(["/a"]);
    }
  });

  test("two URLs without a line end between them, which a purge takes both", () => {
    const list = readList(`${H}/0\n${H}/a${H}/b/${H}/(c)${H}/d`);
    expect(shown(list)).toEqual(expect.arrayContaining(["/a", "/b/", "/(c)", "/d"]));
    expect(warned(list)).toMatch(/^line 2 .*without a line end/);
    expect(warned(readList(`${H}/a?next=${H}/b`))).toBe("");
  });

  test("a scope at the end of a query", () => {
    expect(warned(readList(`${H}/a?b=1,tag:c`))).toMatch(/^line 1 .*part of the query/);
  });

  test("another host's URL or a tag beside the URLs that are requested", () => {
    const text = `referrer,url,image,more\nhttps://search.test/,${H}/a,${H}/a.jpg,tag:x`;
    expect(read(text)).toEqual(["https://search.test/", "/a", "/a.jpg", "tag x"]);
    expect(shown(readUrls(text))).toEqual(["/a", "/a.jpg"]);
    expect(warned(readUrls(text))).toMatch(/^line 2 \("https:..search.test."\): it is not requested.* 1 more/);
  });

  test("a further column in a list of prefixes, whose cells are only URLs", () => {
    const list = readList(`url,home\n${H}/a,${H}/`, { usual: "prefix" });
    expect(shown(list)).toEqual([`prefix ${H}/a`, "/"]);
    expect(warned(list)).toMatch(/^line 2, column "home" /);
  });

  test("and the warnings of many columns have a limit", () => {
    const list = readList(`url${",c".repeat(100).replace(/c/g, (_, at) => `c${at}`)}\n${H}/a${",a/b.jpg".repeat(100)}`);
    expect(list.kind === "list" && list.warnings.length).toBe(21);
  });
});

test("a path is on the site before it in its row, but never on a referrer's", () => {
  expect(read(`url,image\n${H}/a,/a.jpg`, {})).toEqual(["/a", "/a.jpg"]);
  expect(read(`site,path\n${H},/a`, {})).toContain("/a");
  expect(read(`${H}/a /b`, {})).toEqual(["/a", "/b"]);
  expect(refused("referrer,path\nhttps://search.test/,/a", {})).toMatch(/write the whole URL/);
});

test("a path before its row's URL is on that row's site, which only adds a reading", () => {
  const text = `image,page\n/a.jpg,${H}/a\n/b.jpg,https://de.test/b`;
  expect(read(text, {})).toEqual(["/a.jpg", "/a", "https://de.test/b.jpg", "https://de.test/b"]);
  expect(read(text)).toEqual(expect.arrayContaining(["/b.jpg", "https://de.test/b.jpg"]));
  expect(read(`site,image,page\nhttps://img.test,/a.jpg,${H}/a`, {})).toContain("https://img.test/a.jpg");
  expect(read(`[{"image":"/a.jpg","url":"${H}/a"}]`, {})).toEqual(["/a.jpg", "/a"]);
});

test.each([
  ["a column of titles", `url,title\n${H}/a,Hats\n${H}/a,CELL`],
  ["a table without a heading", `${H}/a,Hats\n${H}/a,CELL`],
  ["titles before the URLs", `Hats\t${H}/a\nCELL\t${H}/a`],
  ["JSON records", `[{"url":"${H}/a","title":"Hats"},{"url":"${H}/a","title":"CELL"}]`],
])("in %s, an exact tag or prefix counts, and no host does", (_where, text) => {
  const beside = (cell: string): string[] =>
    read(text.replace("CELL", cell)).filter((scope) => !scope.startsWith("/a"));
  expect(beside("tag:tea")).toEqual(["tag tea"]);
  expect(beside(`prefix:${H}/blog/`)).toEqual([`prefix ${H}/blog/`]);
  for (const title of ["host:h.test", "Tag:tea", "tag: tea", "tag:tea for two"])
    expect(beside(title), title).toEqual([]);
});

describe("JSON", () => {
  test.each([
    [`["${H}/caf\\u00e9", "https:\\/\\/h.test\\/a?b=1\\u0026c=2"]`, ["/caf%C3%A9", "/a?b=1&c=2"]],
    [`["${H}/w_1,h_2/a.jpg", "tag:news"]`, ["/w_1,h_2/a.jpg", "tag news"]],
    [
      `{"urls":["/a"],"prefixes":["${H}/b"],"tags":["c"],"hosts":["h.test"],"reason":"${H}/why"}`,
      ["/a", `prefix ${H}/b`, "tag c", "host h.test"],
    ],
    [`{"files":[{"url":"${H}/a","headers":{"Origin":"https://other.test"}}]}`, ["/a"]],
    [`[{"title":"Host: h.test","url":"${H}/a","image":"${H}/a.png","tags":["x"]}]`, ["/a", "/a.png"]],
    [`{"count":1,"results":[{"path":"/a"}]}`, ["/a"]],
    [`{"url":"${H}/a","tags":["x"]}`, ["/a"]],
    [`{"url":"${H}/a"}\n\n{"url":"${H}/b"}\n`, ["/a", "/b"]],
    [`[["${H}/a", 200], ["${H}/b", 404]]`, ["/a", "/b"]],
    [`{"data": {"urls": ["/a"]}}`, ["/a"]],
    ['```json\n[\n{\n"url": "/a"\n}\n]\n```', ["/a"]],
    ["[]", []],
  ])("%s is read as JSON", (text, expected) => {
    expect(read(text)).toEqual(expected);
  });

  test("has its URLs whole, even with another one in a query", () => {
    expect(shown(readUrls(`["${H}/a?to=1,${H}/b"]`))).toEqual([`/a?to=1,${H}/b`]);
  });

  test.each([
    [`[\n"${H}/a",\n"b.html"\n]`, /^line 3 \("b.html"\)/],
    [`[\n"${H}/a",\n"${H}/*.css"\n]`, /^line 3 .*no pattern/],
    [`{\n"urls": ["/a"],\n"prefixs": ["/b"]\n}`, /^line 3 \("prefixs"\).*unclear/],
    [`{"urls": ["/a"], "more": {"prefixes": ["/b"]}}`, /"more".*unclear/],
    [`{"prefix": ["/b"]}`, /unclear/],
    [`{"prefix": "/b"}`, /prefix:/],
    ['{"purge_everything": true}', /--everything/],
    [`{"urls": ["/a"],\n"urls": ["/b"]}`, /^line 2 .*twice/],
    [`{"urls": ["/a",]}`, /^line 1 .*not valid JSON/],
    [`{"url": "/a"}\n{"url": "/b"`, /^line 2 .*not valid JSON/],
    [`[{"url": "/a"},\n{"title": "b"}]`, /^line 2 .*no URL/],
    ["[7]", /not a URL/],
  ])("%j is refused", (text, why) => {
    expect(refused(text)).toMatch(why);
  });
});

test.each([
  ["PK\x03\x04\x14\x00", /workbook.*CSV/],
  ["\x1f\x8b\x08\x00", /gzip; unpack/],
])("a file that begins with %j is named for what it is", (start, what) => {
  expect(decodeText(Buffer.from(start, "latin1"))).toMatchObject({ detail: expect.stringMatching(what) });
});

test("a row with more columns than its heading is refused, because a comma may have split its URL", () => {
  expect(readList(`url,status\n${H}/a,b,200`)).toMatchObject({ detail: expect.stringMatching(/^line 2 .*quotes/) });
});

test("a list of tags has no comments and no heading, and one of prefixes needs no kind", () => {
  expect(read("page\n#1", { usual: "tag" })).toEqual(["tag page", "tag #1"]);
  expect(read(`${H}/a`, { usual: "prefix" })).toEqual([`prefix ${H}/a`]);
});

test("only URLs can be requested", () => {
  expect(readUrls(`${H}/a\ntag: news`)).toMatchObject({ detail: expect.stringMatching(/^line 2 \("tag:news"\):/) });
});

test("a list that is too long is refused at the first line beyond the limit", () => {
  const lines = Array.from({ length: LIST_LIMITS.listItems + 10 }, (_, index) => `tag:t${index}`);
  expect(readList(lines.join("\n"))).toMatchObject({ detail: expect.stringMatching(/^line 100001 .*at most 100000/) });
});

test("a table's further columns do not count towards that limit", () => {
  const rows = Array.from({ length: LIST_LIMITS.listItems / 2 + 1 }, (_, index) => `${H}/${index},${H}/de/${index}`);
  expect(read(`url,de\n${rows.join("\n")}`)).toHaveLength(LIST_LIMITS.listItems + 2);
}, 60_000);

describe("a list in any form", () => {
  const word = fc.constantFrom(
    "a",
    "shoes",
    "7",
    "café",
    "東京",
    "w_1,h_2",
    "a;b",
    "it's",
    "(b)",
    "a.html",
    "a%20b",
    "می\u200cرود",
    "x|y",
  );
  const path = fc
    .tuple(
      fc.array(word, { minLength: 1, maxLength: 3 }),
      fc.constantFrom("", "", "/", "?a=1&b=2", "?ids=1,2", `?to=a,${H}/b`),
    )
    .map(([words, end]) => `/${words.join("/")}${end}`);

  const octal = (text: string): string =>
    [...Buffer.from(text)].map((byte) => (byte > 127 ? `\\${byte.toString(8)}` : String.fromCharCode(byte))).join("");
  const cell = (text: string, separator: string): string => (text.includes(separator) ? `"${text}"` : text);
  const each = (write: (path: string, index: number) => string) => (paths: string[]) => paths.map(write);
  const table = (separator: string, heading: boolean) => (paths: string[]) => [
    ...(heading ? [["Title", "URL", "Status"].join(separator)] : []),
    ...paths.map((one) => ['"Shoes, ""new"""', cell(H + one, separator), "200"].join(separator)),
    separator.repeat(2),
  ];
  const FORMS: Readonly<Record<string, (paths: string[]) => string[]>> = {
    plain: each((one) => H + one),
    paths: each((one) => one),
    quoted: each((one) => `"${H}${one}"`),
    "single quotes": each((one) => `  '${H}${one}',`),
    "trailing comma": each((one) => `${H}${one},`),
    "empty columns": each((one) => `${H}${one};;`),
    "zero-width space": each((one) => `\u200b${H}${one}\u200b `),
    bullets: each((one, index) => `${index + 1}. ${H}${one}`),
    "full stops": each((one) => `${H}${one}.`),
    counts: each((one, index) => `     ${index + 1} ${H}${one}`),
    slack: each((one) => `<${H}${one}>`),
    markdown: each((one) => `- [page](${H}${one})`),
    html: each((one) => `${H}${one.replaceAll("&", "&amp;")}#top`),
    git: each((one) => (octal(one) === one ? H + one : `${H}/"${octal(one.slice(1))}"`)),
    "one line": (paths) => [paths.map((one) => H + one).join(", ")],
    "one word": (paths) => [paths.map((one) => H + one).join(",")],
    json: (paths) =>
      JSON.stringify(
        paths.map((one) => H + one),
        undefined,
        2,
      ).split("\n"),
    ...Object.fromEntries(
      [",", ";", "\t"].flatMap((one) =>
        [true, false].map((heading) => [`table ${one} ${heading}`, table(one, heading)]),
      ),
    ),
  };
  const saved = fc.constantFrom(
    (text: string) => Buffer.from(text),
    (text: string) => Buffer.from(`\ufeff${text}`),
    (text: string) => Buffer.from(`\ufeff${text}`, "utf16le"),
    (text: string) => Buffer.from(text, /[\u0100-\uffff]/.test(text) ? "utf8" : "latin1"),
  );

  test.each(Object.entries(FORMS))("has all its scopes, or is refused: %s", async (_name, write) => {
    let readWhole = 0;
    const lineEnd = fc.constantFrom("\n", "\r\n", "\r");
    const property = fc.property(fc.array(path, { minLength: 1, maxLength: 4 }), lineEnd, saved, (paths, end, save) => {
      const decoded = decodeText(save(write(paths).join(end)));
      const list = decoded.kind === "text" ? readList(decoded.text, { site: H }) : undefined;
      if (list?.kind !== "list") return;
      readWhole += 1;
      const meant = paths.map((one) => (parseUrlScope(H + one) as { scope: { url: string } }).scope.url);
      expect(list.scopes.map(({ value }) => purgeSpelling(value))).toEqual(
        expect.arrayContaining(meant.map(purgeSpelling)),
      );
    });
    await fc.assert(property, { seed: 28, numRuns: 200 });
    // Refusing everything would be no reading at all.
    expect(readWhole).toBeGreaterThan(150);
  });
});

test("a list of URLs to request gets no advice to purge", () => {
  expect(readUrls(`${H}/*`)).toMatchObject({
    why: "a URL names one page, and * is no pattern. List each URL, or write %2A for a real asterisk",
  });
});
