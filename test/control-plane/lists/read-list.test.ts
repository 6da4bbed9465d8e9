// Lists as people and their programs write them. A list gives all scopes that its author meant, or is refused with a line.

import fc from "fast-check";
import { describe, expect, test } from "vitest";
import { decodeText } from "../../../config/runtime/decode-text.web.ts";
import { purgeSpelling } from "../../../config/runtime/spelling/purge-spelling.ts";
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
    [`<${H}/a|page>`, ["/a%7Cpage", "/a"]],
    [`${H}/a#top`, ["/a", "/a%23top"]],
    [`${H}/a?x=1&amp;y=2`, ["/a?x=1&y=2", "/a?x=1&amp;y=2"]],
    [`see (${H}/a).`, ["/a).", "/a)", "/a"]],
    [`${H}/cafe\u0301`, ["/cafe%CC%81", "/caf%C3%A9"]],
    [`${H}/cafÃ©`, ["/caf%C3%A9", "/caf%C3%83%C2%A9"]],
  ])("%j", (text, expected) => {
    expect(read(text)).toEqual(expect.arrayContaining(expected));
    expect(shown(readUrls(text))[0]).toBe(expected[0]);
  });

  test("a tag in quotes", () => {
    expect(read('tag: "news"')).toEqual(["tag news", 'tag "news"']);
  });
});

test.each([
  ["h.test/b", "unclear"],
  ["products/7.html", "not a scope"],
  ["everything", "not a scope"],
  ["tag:", "no value"],
  ["tag: café", "visible ASCII"],
  [`${H}/g/*.css`, `Purge the prefix ${H}/g/`],
  [`${H}/search?*`, `Purge the prefix ${H}/search`],
  [`prefx: ${H}/blog`, "unclear"],
  [`prefix,${H}/blog`, "unclear"],
  [`${H}/b,h.test/c`, "unclear"],
  [`${H}/b htps://h.test/c`, "unclear"],
  ["https://user:secret@h.test/", "user name"],
  ["/b", "for a deployment, write the whole URL"],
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

test("a row with more columns than its heading is refused, because a comma may have split its URL", () => {
  expect(readList(`url,status\n${H}/a,b,200`)).toMatchObject({ detail: expect.stringMatching(/^line 2 .*quotes/) });
});

test("a list of tags has no comments and no heading, and one of prefixes needs no kind", () => {
  expect(read("page\n#1", { usual: "tag" })).toEqual(["tag page", "tag #1"]);
  expect(read(`${H}/a`, { usual: "prefix" })).toEqual([`prefix ${H}/a`]);
});

test("only URLs can be requested", () => {
  expect(readUrls(`${H}/a\ntag: news`)).toMatchObject({ detail: expect.stringMatching(/^line 2:/) });
});

test("a list that is too long is refused at the first line beyond the limit", () => {
  const lines = Array.from({ length: LIST_LIMITS.listItems + 10 }, (_, index) => `tag:t${index}`);
  expect(readList(lines.join("\n"))).toMatchObject({ detail: expect.stringMatching(/^line 100001 .*at most 100000/) });
});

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
    sentences: each((one) => `Please purge ${H}${one}.`),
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

  test.each(Object.entries(FORMS))("has all its scopes, or is refused: %s", (_name, write) => {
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
    fc.assert(property, { seed: 28, numRuns: 200 });
    // Refusing everything would be no reading at all.
    expect(readWhole).toBeGreaterThan(150);
  });
});
