// One line as an item: its readings, or the reason why it is none.

import { describe, expect, test } from "vitest";
import { H, notes, PREFETCH, read, refused } from "./shown.ts";

test.each([
  [`${H}/a`, ["/a"]],
  ["//h.test/a", ["//h.test/a"]],
  ["/products/7", ["/products/7"]],
  [`url: ${H}/a`, ["/a"]],
  [`PREFIX:"${H}/a"`, [`prefix ${H}/a`]],
  [`TAG:a:b\n${H}/a`, ["tag a:b", "/a"]],
  ["tag: a # old", ["tag a"]],
  [`"tag: news",,`, ["tag news"]],
  ["host: [::1]", ["host [::1]"]],
  ["host:*.h.test", ["host *.h.test"]],
  [`${H}/café?a=1&b=*`, ["/caf%C3%A9?a=1&b=*"]],
  [`${H}/Mercury_(planet)`, ["/Mercury_(planet)"]],
  [`"${H}/a",`, ["/a"]],
  [`- <${H}/a>`, ["/a"]],
  [`2. **${H}/a**`, ["/a"]],
  [`“${H}/a”`, ["/a"]],
  [`[the page](${H}/a_(b))`, ["/a_(b)"]],
  [`${H}/a ${H}/b # two`, ["/a", "/b"]],
  [`\ufeff\u200e${H}/a`, ["/a"]],
  [`${H}/a\u2028${H}/b`, ["/a", "/b"]],
  [`${H}/"c/caf\\303\\251.html"`, ["/c/caf%C3%A9.html"]],
  [`2026-12-01 10:00 ${H}/a`, ["/a"]],
  [`R100\t${H}/a\t${H}/b`, ["/a", "/b"]],
  [`- [x] [/text](${H}/a)`, ["/a"]],
  ["/a https://other.test/b", ["/a", "https://other.test/b"]],
])("%j has one reading", (text, expected) => {
  expect(read(text)).toEqual(expected);
});

describe("a line with several readings is purged under all, and prefetched only under the first:", () => {
  test.each([
    [`${H}/2,`, ["/2", "/2,"]],
    [`${H}/w_1,h_2/a.jpg`, ["/w_1,h_2/a.jpg", "/w_1"]],
    [`url:${H}/tea,12345`, ["/tea,12345", "/tea"]],
    [`${H}/2\u200b`, ["/2", "/2%E2%80%8B"]],
    [`${H}/my file.pdf`, ["/my%20file.pdf", "/my"]],
    [`${H}/a,New shoes`, ["/a", "/a,New%20shoes"]],
    [`Shoes,${H}/a,200`, ["/a", "/a,200"]],
    [`${H}/a#top`, ["/a", "/a%23top"]],
    [`${H}/a?x=1&amp;y=2`, ["/a?x=1&y=2", "/a?x=1&amp;y=2"]],
    [`${H}/a.`, ["/a.", "/a"]],
    [`${H}/cafe\u0301`, ["/cafe%CC%81", "/caf%C3%A9"]],
    [`${H}/cafÃ©`, ["/caf%C3%83%C2%A9", "/caf%C3%A9"]],
    [`${H}/a,/`, ["/a,/", "/a", "/"]],
    [`${H}/a${H}/b`, [`/a${H}/b`, "/a", "/b"]],
  ])("%j", (text, expected) => {
    expect(read(text)).toEqual(expect.arrayContaining(expected));
    expect(read(text, PREFETCH)).toEqual([expected[0]]);
  });
});

test.each([
  ["h.test/b", "does not begin with https://"],
  ["products/7.html", "put the site's address before it"],
  ["everything", "it is not a URL, a path"],
  ["#today", "put a space after the #"],
  ["tag:", "1 to 1024 characters"],
  ["tag: café", "visible ASCII"],
  ["tag: a, b", "without comma or space"],
  [`${H}/g/*.css`, `Purge the prefix ${H}/g/`],
  [`${H}/search?*`, `Purge the prefix ${H}/search`],
  [`updated ${H}/b`, "other text before its URL"],
  [`${H}/b tag:x`, "unclear where the URL ends"],
  [`${H}/b, h.test/c`, "unclear where the URL ends"],
  [`${H}/b,www.h.test/c`, "unclear where the URL ends"],
  [`${H}/b htps://h.test/c`, "unclear where the URL ends"],
  [`<url><loc>${H}/b</loc></url>`, "--sitemap"],
  [`'${H}/caf\\xe9'`, "escapes"],
  ["https://user:secret@h.test/", "user name"],
  ["/b", "otherwise write the whole URL"],
  [`\x1b[01;31m${H}/b\x1b[m`, "--color=never"],
])("%j refuses the list with its line", (line, why) => {
  const detail = refused(`# today\n\n${H}/a\n${line}\n`, {});
  expect(detail).toMatch(/^line 4 \P{Cc}*$/u);
  expect(detail).toContain(why);
});

test.each([
  ["/a/ /b/", "prefix"],
  [`${H}/a/,/b/\n/c/`, "prefix"],
  ["prefix:/a/ /b/", "url"],
  ['["prefix:/a/;prefix:/b/"]', "url"],
  ["tag:a|tag:b", "url"],
] as const)("%j is refused, because its second item would be lost in the first", (text, usual) => {
  expect(refused(text, { usual, site: H })).toContain("a line of its own");
});

test.each([
  `prefix:"${H}/iiif/200,/"`,
  `{"prefixes": ["${H}/iiif/200,/"]}`,
  `["prefix:${H}/iiif/200,/"]`,
  `[{"name": "Tea", "scope": "prefix:${H}/iiif/200,/"}]`,
  `Name,Scope\nTea,"prefix:${H}/iiif/200,/"`,
  `Name\tScope\nTea\t"prefix:${H}/iiif/200,/"`,
])("a prefix in quotes is one item, although it has a comma before a slash: %j", (text) => {
  expect(read(text)).toEqual([`prefix ${H}/iiif/200,/`]);
});

test("the advice to use quotes is given only where quotes help", () => {
  expect(refused("Name\tScope\nTea\tprefix:/a/,/b/")).toContain("in quotes");
  expect(refused('["prefix:/a/ /b/"]')).not.toContain("in quotes");
});

test("whole URLs on one line are a prefix each", () => {
  expect(read(`${H}/a/ ${H}/b/`, { usual: "prefix" })).toEqual([`prefix ${H}/a/`, `prefix ${H}/b/`]);
});

test.each(["tag:a # old", "tag: a # old"])("the first line %j is an item, and no heading", (line) => {
  expect(read(`${line}\n${H}/a`)).toEqual(["tag a", "/a"]);
});

test("two tags on the first line, or in each cell of a column, are refused and not skipped", () => {
  expect(refused(`tag:a tag:b\n${H}/a`)).toMatch(/^line 1 /);
  expect(refused(`url,tags\n${H}/a,tag:a tag:b`)).toMatch(/^line 2, column "tags" /);
});

test("any number of spaces separates two URLs, and a URL with 30,000 of them is too long", () => {
  expect(read(`${H}/a${" ".repeat(30_000)}${H}/b`)).toEqual(["/a", "/b"]);
  expect(refused(`${H}/a${" ".repeat(30_000)}b`)).toContain("at most 8192 characters");
});

describe("a prefetch", () => {
  test.each([
    ["tag:news", "only URLs can be requested"],
    ["//h.test/a", "only URLs with https://"],
    [`${H}/*`, "List each URL"],
    [`${H}/a (updated)`, "unclear where the URL ends"],
    [`${H}/a,12`, "it may be a row or one URL"],
  ])("refuses %j", (text, why) => {
    expect(refused(text, PREFETCH)).toContain(why);
  });

  test.each(["/caf%c3%a9/", "/%7Eana", "/fonts?family=Tea|Cup", "/a?f={b}", "/a[1]"])(
    "requests %s as the site links it",
    (path) => expect([read(H + path, PREFETCH), read(path, PREFETCH)]).toEqual([[path], [path]]),
  );

  test("requests both spellings of a page, which one purge covers", () => {
    const list = `${H}/caf%c3%a9\n${H}/caf%C3%A9`;
    expect(read(list, PREFETCH)).toEqual(["/caf%c3%a9", "/caf%C3%A9"]);
    expect(read(list)).toEqual(["/caf%C3%A9"]);
  });

  test.each([`${H}/café`, `${H.toUpperCase()}/café#cups`, `${H}/"caf\\303\\251"`])(
    "escapes %s as a browser does",
    (text) => expect(read(text, PREFETCH)).toEqual(["/caf%C3%A9"]),
  );

  test("takes whole lines if the list cannot be a table", () => {
    const paths = ["/about", "/film/tea,12345", "/iiif/200,/0/a.jpg"];
    expect(read(paths.map((path) => H + path).join("\n"), PREFETCH)).toEqual(paths);
  });

  test("a comma after a query still separates cells in a purge, and in a prefetch that names its column", () => {
    expect(read(`${H}/?p=1,120\n${H}/?p=2,87`, { ...PREFETCH, columns: ["1"] })).toEqual(["/?p=1", "/?p=2"]);
    expect(read(`${H}/?p=1,"tag:a"\n${H}/?p=2,"tag:b"`)).toContain("tag a");
  });

  test("a folder's prefix may have a note after it", () => {
    expect(read(`prefix:${H}/blog/ (all posts)`)).toContain(`prefix ${H}/blog/`);
  });

  test("takes only a row's cell, once a heading or --column shows that it is a table", () => {
    expect(refused(`${H}/a,12`, PREFETCH)).toContain("--column 1");
    expect(read(`Seite,Klicks\n${H}/a,12`, PREFETCH)).toEqual(["/a"]);
    expect(read(`${H}/a,12`, { ...PREFETCH, columns: ["1"] })).toEqual(["/a"]);
    expect(read(`"${H}/a,12"`, PREFETCH)).toEqual(["/a,12"]);
  });
});

describe("a field for tags", () => {
  test.each([
    ["tea\n# old\nproduct:502", ["tea", "product:502"]],
    ["tea  hats", ["tea", "hats"]],
    ["tea, hats,shoes,", ["tea", "hats", "shoes"]],
    ['["tea", "#1"]', ["tea", "#1"]],
    ['"#1"', ["#1", '"#1"']],
    ['"host:h.test"\n"/a"', ["host:h.test", '"host:h.test"', "/a", '"/a"']],
  ])("reads %j as tags, and as nothing wider", (text, tags) => {
    expect(read(text, { usual: "tag" })).toEqual(tags.map((tag) => `tag ${tag}`));
  });

  test.each([
    "Tag,Title\nproduct-1,Tea",
    "product-1\tTea",
    "product-1;Tea",
    "product-1,Green tea",
    "| product-1 | Tea |",
    "tea hats\nshoes",
    "[tea, hats]",
    "#N/A",
    '[{"tag": "product-1", "title": "Tea"}]',
    '["product-1", "Tea"]\n["product-2", "Hats"]',
  ])("refuses %j", (text) => {
    expect(refused(text, { usual: "tag" })).toMatch(/^line 1 /);
  });
});

describe("an item that can name no page refuses its list:", () => {
  test.each([
    [`https://${H}/a`, "twice"],
    [`${H}${H}/a`, "twice"],
    [`prefix:http://${H}/a`, "twice"],
    ["/reset/…", "masked"],
    [`${H}/products/#N/A`, "#N/A is a spreadsheet's error"],
    [`prefix:${H}/#N/A`, "spreadsheet's error"],
    [`${H}/img/#REF!.jpg`, "spreadsheet's error"],
    ["/a?page=#DIV/0!", "spreadsheet's error"],
    ["/#NAME?/reviews", "spreadsheet's error"],
    ["/a/#WERT!", "spreadsheet's error"],
    [`${H}/a?token=…`, "masked"],
    [`tag:a;${H}/tea`, "several items"],
    [`prefix:${H}/ products`, "unclear"],
  ])("%s", (text, why) => expect(refused(`${H}/first\n${text}`)).toMatch(new RegExp(`^line 2 .*${why}`)));

  test.each([`${H}/a`, "/a", "tag:a"])("%s among tags", (text) => {
    expect(refused(`tea\n${text}`, { usual: "tag" })).toMatch(/^line 2 .*only tags/);
  });
});

test.each([`/go?to=${H}/a`, "/web/2020/https://other.test/a"])("%s has another URL, and is a page", (path) => {
  expect(read(H + path)[0]).toBe(path);
});

test.each(["#FAQ", "#I/O", "#!/cart", "#/cart?step=2", "#Why?"])(
  "%s is a fragment, and no spreadsheet's error",
  (end) => {
    expect(read(`${H}/a${end}`)[0]).toBe("/a");
  },
);

test("a spreadsheet's error beside a URL does not refuse that URL", () => {
  expect(read(`${H}/a,#N/A\n${H}/b`)).toEqual(expect.arrayContaining(["/a", "/b"]));
});

test("a comma in a query belongs to its URL in a prefetch", () => {
  const paths = ["/a?fields=id,name", "/b?auto=format,compress"];
  expect(read(paths.map((path) => H + path).join("\n"), PREFETCH)).toEqual(paths);
});

test("a list says how many of its items repeat an earlier one", () => {
  expect(notes("/a\n/b#top\n/c")).toEqual([]);
  expect(notes("/a\n/b\n/a\n/b#top")).toEqual([
    'line 3 ("/a"): repeats an earlier item, like 1 more; each counts once',
  ]);
});
