// The one rule: a column with any item is a list, and each of its filled cells is taken, quoted or refused.

import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { LIST_LIMITS } from "../../../control-plane/lists/limits.ts";
import { readList } from "../../../control-plane/lists/read-list.ts";
import { H, notes, PREFETCH, read, refused } from "./shown.ts";

test.each([
  ["a heading in another language", `上位のページ,クリック数\n${H}/a,3\n${H}/b,2`],
  ["a title above it", `"Internal - HTML"\n\n"Address","Status"\n"${H}/a","200"\n"${H}/b","200"\n`],
  ["Excel's separator line", `sep=;\nPages\nTitle;Address;Status\n"A; B";${H}/a;200\n;;\nC;${H}/b;`],
  ["comments, also a row's", `# ---\n"# Pages, by views",\nPage,Image\n/a,\n# /c,/c.jpg\n#/d,/d.jpg\n,/b`],
  ["a numbered heading", `#,URL\n# 1,${H}/a\n#2,${H}/b`],
  ["its heading twice", `url,n\n${H}/a,1\nurl,n\n${H}/b,1`],
  ["titles that look like items", `url,title\n${H}/a,Tag: news\n${H}/b,Host: h.test`],
  ["a title of two lines", `url,title\n${H}/a,"one\nhost: h.test"\n${H}/b,three`],
  ["tabs, and quotes that are text", `URL\tTitle\n${H}/a\t"Best" shoes\n${H}/b\thats`],
  ["two URLs in a cell", `url,note\n"${H}/a\n${H}/b",old`],
  ["Markdown", `| page | note |\n|---|---|\n| /a | old |\n| [b](/b) | |`],
])("a table is read with %s", (_what, text) => {
  expect(read(text)).toEqual(["/a", "/b"]);
});

test("a refusal has one line and one reason for each wrong cell", () => {
  const text = `Page\tImage\n${H}/a\t#REF!\nh.test/b\t${H}/b.jpg\n${H}/c\t${H}/c.jpg\nproducts/12\t${H}/*.jpg`;
  expect(refused(text).split("\n")).toEqual([
    expect.stringMatching(/^line 2, column "Image" \("#REF!"\): it is not a URL/),
    expect.stringMatching(/^line 3, column "Page" \("h.test.b"\): .*does not begin with https/),
    expect.stringMatching(/^line 5, column "Page" \("products.12"\): .*site's address/),
    expect.stringMatching(/^line 5, column "Image" .*no pattern/),
    'Columns with items: "Page", "Image". To choose, name each with --column.',
  ]);
});

test.each([
  [`type,value\nprefix,${H}/a\nurl,${H}/b`, /^line 2, .*write prefix: directly/],
  [`URL prefix,note\n${H}/a,old`, /^line 1 .*write prefix: directly/],
  [`url,n\n${H}/a,"1\n2"\nTotal,3`, /^line 4, column "url" \("Total"\)/],
  [`url,n\n${H}/a,"1\n${H}/b,2`, /^line 2 .*does not end/],
  [`url,status\n${H}/a,b,200`, /^line 2 .*double quotes/],
  [`title,url\nTea,${H}/a\nmore later`, /^line 3 .*no cell for a URL/],
  [`url,referrer\nh.test/a,https://other.test/`, /^line 2, column "url" .*no whole URLs.*\n.*--column/],
  [`url,query\n${H}/a,host:h.test`, /^line 2, column "query" .*search term/],
  [`a.html,200\n${H}/b,200`, /^line 1 .*If it is a heading/],
  [`#N/A\n${H}/b`, /^line 1 /],
  [`updated ${H}/a\n${H}/b`, /^line 1 /],
  [`h.test/a\n\nURL\n${H}/b`, /^line 1 /],
  [`Pages\nURL\n${H}/a`, /^line 2 .*delete the title above it/],
  ["URL", /^line 1 /],
])("%j is refused", (text, why) => {
  expect(refused(text)).toMatch(why);
});

test("whatever is skipped is quoted, except comments", () => {
  const text = `# today\nMy pages\nTitle,URL,Note\nTea,${H}/a,see ${H}/c\nDraft,,\n#${H}/d\nTitle,URL,Note`;
  expect(notes(text)).toEqual([
    'line 2 ("My pages"): skipped as a title or heading',
    'line 3 ("Title | URL | Note"): skipped as the heading; only these columns are read: "URL"',
    `line 4, column "Note" ("see ${H}/c"): skipped, because this column has no item`,
    `line 5 ("Draft"): skipped, because its URL's cell is empty`,
    `line 6 ("#${H}/d"): skipped as a comment`,
    'line 7 ("Title | URL | Note"): skipped as a title or heading',
  ]);
});

test("--column reads only the columns with these headings or numbers", () => {
  const text = `Anchor,Target URL,Image\nhttps://other.test/x,${H}/a,${H}/a.jpg\nclick here,${H}/b,`;
  expect(refused(text)).toContain("--column");
  expect(read(text, { columns: ["target url"] })).toEqual(["/a", "/b"]);
  expect(read(text, { columns: ["3", "Target URL"] })).toEqual(["/a", "/a.jpg", "/b"]);
  for (const name of ["Page", "0", "4"]) expect(refused(text, { columns: [name] })).toMatch(/^line 1 .*lacks/);
});

test("a list of prefixes has one column", () => {
  expect(read(`Prefix,Note\n${H}/a,old`, { usual: "prefix" })).toEqual([`prefix ${H}/a`]);
  expect(refused(`url,home\n${H}/a,${H}/`, { usual: "prefix" })).toContain("keep only the column");
});

test("a path is on the site before it in its row, but never on a referrer's", () => {
  expect(read(`url,image\n${H}/a,/a.jpg`, {})).toEqual(["/a", "/a.jpg"]);
  expect(read(`site,path\n${H},/a`, {})).toContain("/a");
  expect(refused("referrer,path\nhttps://search.test/,/a", {})).toContain("write the whole URL");
  expect(refused(`from,path\nhttps://search.test/x,/a\n${H}/b,/c`, {})).toContain("write the whole URL");
});

describe("JSON", () => {
  test.each([
    [`["${H}/caf\\u00e9", "https:\\/\\/h.test\\/a?b=1\\u0026c=2"]`, ["/caf%C3%A9", "/a?b=1&c=2"]],
    [`["${H}/w_1,h_2/a.jpg", "tag:news"]`, ["/w_1,h_2/a.jpg", "tag news"]],
    [
      `{"urls":["/a"],"prefixes":["${H}/b"],"tags":["host:c"],"hosts":["h.test"],"reason":"${H}/why"}`,
      ["/a", `prefix ${H}/b`, "tag host:c", "host h.test"],
    ],
    [`[{"title":"Host: h.test","url":"${H}/a","images":[{"src":"/a.png"}],"tags":["x"]}]`, ["/a", "/a.png"]],
    [`{"count":1,"results":[{"path":"/a"}]}`, ["/a"]],
    [`{"url":"${H}/a"}\n\n{"url":"${H}/b"}\n`, ["/a", "/b"]],
    [`[["${H}/a", 200], ["${H}/b", 404]]`, ["/a", "/b"]],
    ['```json\n[\n{\n"url"\n: "/a"\n}\n]\n```', ["/a"]],
    ["[]", []],
  ])("%s is read", (text, expected) => {
    expect(read(text)).toEqual(expected);
  });

  test.each([
    [`[\n"N/A",\n"${H}/a",\n"N/A"\n]`, /^line 2 .*\nline 4 /],
    [`[{"url": "/a", "image": "/b"},\n{"image": "/c",\n"url": false}]`, /^line 3, column "url" \("false"\)/],
    [`{\n"urls": ["/a"],\n"prefixs": ["/b"]\n}`, /^line 3 \("prefixs"\)/],
    [`{"data": {"prefixes": ["/b"]}}`, /write prefix:/],
    ['{"purge_everything": true}', /not a URL/],
    [`{"urls": ["/a"],\n"urls": ["/b"]}`, /^line 2 .*twice/],
    [`{"urls": ["/a",]}`, /^line 1 .*invalid JSON/],
    [`{"url": "/a"}\n{"url": "/b"`, /^line 2 .*invalid JSON/],
  ])("%j is refused", (text, why) => {
    expect(refused(text)).toMatch(why);
  });

  test("deep nesting does not overflow the stack", () => {
    expect(read(`${"[".repeat(20_000)}"/a"${"]".repeat(20_000)}`)).toEqual(["/a"]);
  });

  test("a record without its URL is quoted, also within a page of results", () => {
    const text = `{"results": [{"url": "/a"},\n{"url": null, "title": "Draft"}]}`;
    expect(notes(text)).toContainEqual(expect.stringMatching(/^line 2 \("Draft"\)/));
  });
});

describe("limits:", () => {
  test("further wrong cells and skipped rows are counted", () => {
    const { quotedErrors, quotedNotes } = LIST_LIMITS;
    const wrong = (count: number) => refused(`${H}/a\n${"TBD\n".repeat(count)}`).split("\n");
    expect(wrong(quotedErrors).at(-1)).toContain('("TBD")');
    expect(wrong(quotedErrors + 7).slice(quotedErrors)).toEqual(["line 102: 7 more wrong, from this line on"]);
    const skipped = notes(`url,title\n${H}/a,Tea\n${",Draft\n".repeat(quotedNotes + 2)}`);
    expect(skipped.slice(quotedNotes)).toEqual(["line 22: 3 more skipped, from this line on"]);
  });

  test("a list that is too long is refused at the first line beyond the limit", () => {
    const lines = Array.from({ length: LIST_LIMITS.listItems + 10 }, (_, index) => `tag:t${index}`);
    expect(refused(lines.join("\n"))).toMatch(
      /^line 100001 .*at most 100000 items; split it, or purge a prefix or a tag$/,
    );
  }, 60_000);

  test("a table's further columns do not count towards that limit, and its last row is judged like its first", () => {
    const rows = Array.from({ length: LIST_LIMITS.listItems / 2 + 1 }, (_, index) => `tag:a${index},"tag:b${index}"`);
    expect(read(`one,two\n${rows.join("\n")}`)).toHaveLength(LIST_LIMITS.listItems + 2);
    expect(refused(`one,two\n${rows.slice(-9_000).join("\n")}\nTBD,tag:c`)).toMatch(/^line 9002, column "one"/);
  }, 60_000);
});

describe("each cell of a list is taken, quoted or named in a refusal:", () => {
  const GOOD = [`${H}/N`, "/N", `${H}/N,1/a;b.jpg`, `${H}/N?a=1;2`];
  const WRONG = ["TBD N", "#REF!N", "h.test/N", "products/N", "http:/h.test/N", "=A2&N", "Fehler:N", `see ${H}/N`];
  const shape = fc.oneof({ arbitrary: fc.constantFrom(...GOOD), weight: 8 }, fc.constantFrom(...WRONG, "", "", ""));
  const titles = fc.constantFrom("Tea", "Tea, hats; more", 'A 5" nail', "Tag: news", "12");
  // The last row makes both columns lists. N becomes a name that only this cell has.
  const tables = fc
    .array(fc.tuple(shape, titles, shape), { maxLength: 6 })
    .map((rows) => [...rows, [`${H}/N`, "Hats", `${H}/N`]])
    .map((rows) => rows.map((row, y) => row.map((cell, x) => (x === 1 ? cell : cell.replace(/N/, `c${y}x${x}`)))));
  const csv = (separator: string) => (rows: string[][]) =>
    rows.map((row) => row.map((one) => (/[",;|]/.test(one) ? `"${one.replaceAll('"', '""')}"` : one)).join(separator));
  const FORMATS: Record<string, (rows: string[][], heading: string[][]) => string[]> = {
    ...Object.fromEntries([..."\t,;|"].map((one) => [one, (rows, heading) => csv(one)([...heading, ...rows])])),
    "JSON Lines": (rows) => rows.map(([page, title, image]) => JSON.stringify({ page, title, image })),
    lines: (rows, heading) => [
      ...heading.map(() => "URL"),
      ...rows.flatMap(([page = "", , image = ""]) => [page, image]),
    ],
  };

  test.each(Object.entries(FORMATS))("%j", async (_name, write) => {
    const seen = { list: 0, invalid: 0 };
    const headings = fc.constantFrom([], [["Seite", "Titel", "Bild"]]);
    const property = fc.property(tables, headings, fc.constantFrom({ site: H }, PREFETCH), (rows, heading, options) => {
      const text = write(rows, heading).join("\n");
      const cells = rows.flatMap(([page = "", , image = ""]) => [page, image]).filter(Boolean);
      const good = cells.filter((cell) => cell.startsWith(H) || cell.startsWith("/"));
      const wrong = cells.filter((cell) => !good.includes(cell));
      const list = readList(text, options);
      seen[list.kind] += 1;
      const said = list.kind === "list" ? notes(text, options).join("\n") : list.detail;
      // Only a row above the first item can pass for a heading or title. A refusal of another row need not quote it.
      const isAbove = (cell: string): boolean =>
        text.lastIndexOf("\n", text.indexOf(good[0] ?? "")) > text.indexOf(cell);
      for (const cell of wrong) if (list.kind === "list" || !isAbove(cell)) expect(said, text).toContain(cell);
      if (list.kind === "invalid") return void expect(wrong, `${text}\n${said}`).not.toEqual([]);
      expect(
        wrong.filter((cell) => !isAbove(cell)),
        text,
      ).toEqual([]);
      const [taken, meant] = [read(text, options), good.map((cell) => cell.replace(H, ""))];
      expect(taken, text).toEqual(options === PREFETCH ? meant : expect.arrayContaining(meant));
      expect(
        taken.filter((scope) => !scope.startsWith("/")),
        text,
      ).toEqual([]);
    });
    await fc.assert(property, { seed: 202, numRuns: 300 });
    expect(Math.min(seen.list, seen.invalid)).toBeGreaterThan(30);
  });
});

describe("only the beginning of a list beyond the limit is read:", () => {
  const urls = Array.from({ length: 115_000 }, (_, index) => `${H}/${index}`);

  // Each list ends with an error, which a reader of the whole list would name.
  test.each([
    ["lines", `${urls.join("\n")}\nwrong`],
    ["JSON", `{"results":[${urls.map((url) => `{"url":"${url}"}`)},wrong]}`],
  ])("%s", (_, text) => expect(refused(text)).toMatch(/^line \d+.*at most 100000 items[^\n]*$/));

  test("an export whose beginning ends within a cell is read whole", () => {
    expect(read(`Pictures,Name\n${`"${H}/a\n${H}/a\n${H}/b",tea\n`.repeat(37_000)}`)).toEqual(["/a", "/b"]);
  });

  test("a long list of few URLs is read whole", () => {
    expect(read(`${`${H}/a\n`.repeat(115_000)}${H}/b`)).toEqual(["/a", "/b"]);
  });
});
