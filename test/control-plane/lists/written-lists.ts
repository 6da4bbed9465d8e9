// Writes a known set of items in the forms that people and their programs use, among titles, times and other columns.

import * as fc from "fast-check";

const SITE = "https://h.test";

const word = fc.constantFrom("a", "shoes", "7", "café", "w_1,h_2", "a;b", "it's", "(b)", "a.html", "a%20b", "x|y");
const query = fc.constantFrom(
  ...["", "", "", "/", "?a=1&b=2", "?ids=1,2", `?to=a,${SITE}/b`, `?next=${SITE}/b`],
  ...['?input={"id":1,"lang":"de"}', "?facets=brand:acme,tag:sale", "?$filter=Name in ('a','b')", "?q=red tag:sale"],
  `?input={"to": "${SITE}/b"}`,
);
const url = fc
  .tuple(fc.array(word, { minLength: 1, maxLength: 2 }), query)
  .map(([words, end]) => `${SITE}/${words.join("/")}${end}`);

/** What a page's author may write. Beside ordinary titles, none of these is a scope. */
const title = fc.constantFrom(
  ...["Shoes", "Shoes, new", "Shoes / Men", 'A 5" nail', "Host: example", "Tag: news - My Blog", "host: example"],
  ...["host:example", "All about tag:news", `prefix: ${SITE}/`, "Shoes | www.h.test", "# 1"],
);

export interface Row {
  readonly url: string;
  readonly second: string;
  readonly tag: string;
  readonly title: string;
}

/** Two rows or more. The last title is an ordinary one. */
export const rows: fc.Arbitrary<Row[]> = fc
  .array(fc.record({ url, second: url, tag: fc.constantFrom("p-7", "a:b", "News"), title }), {
    minLength: 2,
    maxLength: 4,
  })
  .map((all) => all.map((row, index) => (index === all.length - 1 ? { ...row, title: "Hats" } : row)));

/** A text, and the items that its author means. */
export interface Written {
  readonly text: string;
  readonly urls: readonly string[];
  readonly tags: readonly string[];
}

type Member = keyof Row;
type Form = (rows: readonly Row[]) => Written;

const TIME = "2026-12-26T10:00:00Z";

const form =
  (members: readonly Member[], write: (rows: readonly Row[]) => string): Form =>
  (all) => ({
    text: write(all),
    urls: all.flatMap((row) => members.filter((one) => one === "url" || one === "second").map((one) => row[one])),
    tags: members.includes("tag") ? all.map(({ tag }) => tag) : [],
  });

/** Nothing delimits a URL on a line, so its spaces are escaped. */
const lines =
  (members: readonly Member[], write: (row: Row) => string): Form =>
  (all) =>
    form(members, (escaped) => escaped.map(write).join("\n"))(
      all.map((row) => ({ ...row, url: row.url.replaceAll(" ", "%20"), second: row.second.replaceAll(" ", "%20") })),
    );

function table(separator: string, heading: string, columns: readonly (Member | "time")[]): Form {
  const cell = (text: string): string => (/[",;|]/.test(text) ? `"${text.replaceAll('"', '""')}"` : text);
  const textOf = (row: Row, column: Member | "time"): string =>
    column === "time" ? TIME : column === "tag" ? `tag:${row.tag}` : row[column];
  const names = heading === "" ? [] : [heading.replaceAll(",", separator)];
  return form(
    columns.filter((column) => column !== "time"),
    (all) => [...names, ...all.map((row) => columns.map((one) => cell(textOf(row, one))).join(separator))].join("\n"),
  );
}

const TABLES = [
  ["Title,URL,Changed", ["title", "url", "time"]],
  ["Seite,Titel", ["url", "title"]],
  ["time,url,image_url", ["time", "url", "second"]],
  ["old_url,new_url", ["url", "second"]],
  ["url,de,h1", ["url", "second", "title"]],
  ["de,fr", ["url", "second"]],
  ["url,tag,h1", ["url", "tag", "title"]],
  ["", ["title", "url", "time"]],
  ["", ["url", "title"]],
  ["", ["time", "url", "second"]],
  ["", ["url", "tag"]],
] as const;

const json = (members: readonly Member[], write: (rows: readonly Row[]) => unknown): Form =>
  form(members, (all) => JSON.stringify(write(all), undefined, 1));

/** The forms that are read. */
export const FORMS: Readonly<Record<string, Form>> = {
  URL: lines(["url"], (row) => row.url),
  "updated URL": lines(["url"], (row) => `updated ${row.url}`),
  "PURGE URL": lines(["url"], (row) => `PURGE ${row.url}`),
  "GET URL": lines(["url"], (row) => `GET ${row.url}`),
  "curl's arguments": lines(["url"], (row) => `curl -X PURGE ${row.url}`),
  "a sentence": lines(["url"], (row) => `Please purge ${row.url}.`),
  "time URL": lines(["url"], (row) => `${TIME} ${row.url}`),
  "a line of a log": lines(["url"], (row) => `[${TIME}] INFO published ${row.url} (200)`),
  "URL tag:x": lines(["url", "tag"], (row) => `${row.url} tag:${row.tag}`),
  "URL tag: x": lines(["url", "tag"], (row) => `${row.url} tag: ${row.tag}`),
  "tag:x URL": lines(["url", "tag"], (row) => `tag:${row.tag} ${row.url}`),
  "PURGE tag:x": lines(["url", "tag"], (row) => `PURGE ${row.url}\nPURGE tag:${row.tag}`),
  "URL -> URL": lines(["url", "second"], (row) => `${row.url} -> ${row.second}`),
  "URL URL 301": lines(["url", "second"], (row) => `${row.url} ${row.second} 301`),
  "URL, then a title in quotes": lines(["url"], (row) => `${row.url} "${row.title.replace(/"|www/g, "")}"`),
  ...Object.fromEntries(
    [",", ";", "\t"].flatMap((separator) =>
      TABLES.map(([heading, columns]) => [
        `a table of ${columns.join(separator)} under ${JSON.stringify(heading)}`,
        table(separator, heading, columns),
      ]),
    ),
  ),
  "JSON strings": json(["url", "tag"], (all) => all.flatMap((row) => [row.url, `tag:${row.tag}`])),
  "a purge's body": json(["url", "tag"], (all) => ({
    urls: all.map((row) => row.url),
    tags: all.map((row) => row.tag),
  })),
  "JSON records": json(["url", "second"], (all) => all.map((row) => ({ h1: row.title, url: row.url, de: row.second }))),
  "a page of nested records": json(["url", "second"], (all) => ({
    next: "https://api.test/pages?page=2",
    results: all.map((row) => ({ h1: row.title, url: row.url, images: [{ src: row.second }] })),
  })),
};

/** An XML sitemap, which only `prefetch --sitemap` reads. */
export const sitemap: Form = form(["url"], (all) => {
  const entries = all.map(
    (row) => `<url><loc>${row.url.replaceAll("&", "&amp;")}</loc><lastmod>${TIME}</lastmod></url>`,
  );
  return `<?xml version="1.0"?>\n<urlset>\n${entries.join("\n")}\n</urlset>`;
});
