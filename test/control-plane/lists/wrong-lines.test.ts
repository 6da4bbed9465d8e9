// Lists with spreadsheets' errors and other wrong lines. No row is lost silently, and comments and headings still pass.

import { describe, expect, test } from "vitest";
import { listsOf } from "../../../control-plane/dashboard/form-lists.ts";
import { type ListOptions, readList, readUrls } from "../../../control-plane/lists/read-list.ts";

const H = "https://h.test";
const [A, B] = [`${H}/a`, `${H}/b`];

function refused(text: string, options?: ListOptions): string {
  const list = readList(text, options);
  return list.kind === "invalid" ? list.detail : expect.unreachable(`accepted: ${text}`);
}

function accepted(text: string, options?: ListOptions): { values: string[]; warnings: string[] } {
  const list = readList(text, options);
  if (list.kind === "invalid") return expect.unreachable(`${text}: ${list.detail}`);
  const values = list.scopes.filter(({ isAlternative }) => !isAlternative).map(({ value }) => value);
  return { values, warnings: list.warnings.map(({ detail }) => detail) };
}

const linesIn = (detail: string): number[] => [...detail.matchAll(/line (\d+)/g)].map(([, line]) => Number(line));

describe.each([
  ..."#N/A #DIV/0! #NAME? #ERROR! #REF! #NV #WERT! #Н/Д #ДЕЛ/0! #¡VALOR! #¿NOMBRE? #N/D! #YOK #HIÁNYZIK".split(" "),
  ..."#NENÍ_K_DISPOZICI #Δ/Υ #ADRESSE! #スピル! #溢出! Err:502".split(" "),
])("the error %s", (error) => {
  test("refuses the list in place of a URL, in any row", () => {
    const rows: ((url: string) => string)[] = [
      (url) => url,
      (url) => `"${url}"`,
      (url) => `${url},,`,
      (url) => `${url}\tTea`,
      (url) => `Tea;${url}`,
      (url) => `${url};"Tea, green"`,
      (url) => `Home page,${url}`,
      (url) => `#12,${url},3`,
      (url) => `| Tea | ${url} |`,
    ];
    for (const row of rows) {
      for (const heading of [[], [row("URL").replace("#12", "Order").replace(",3", ",Visits")]]) {
        for (const at of [0, 1, 2]) {
          const text = [...heading, ...[A, B].toSpliced(at, 0, error).map(row)].join("\n");
          const detail = refused(text);
          expect(linesIn(detail), text).toEqual([heading.length + at + 1]);
          expect(detail).toContain(error);
        }
      }
    }
  });

  test("is ignored among titles and numbers", () => {
    for (const text of [
      `URL,Visits\n${A},${error}\n${B},3`,
      `Title;URL\n${error};${A}\nTea;${B}`,
      `${error}\t${A}\n${error}\t${B}`,
      `${A}\t${error}\n${B}\t3`,
    ]) {
      expect(accepted(text), text).toEqual({ values: [A, B], warnings: [] });
    }
  });

  test("gets a warning in a further column of URLs", () => {
    for (const heading of ["", "URL\tImage\n"]) {
      const { values, warnings } = accepted(`${heading}${A}\t${A}.png\n${B}\t${error}`);
      expect(values).toEqual([A, `${A}.png`, B]);
      expect(warnings).toEqual([expect.stringContaining(`("${error}"): it is a spreadsheet's error`)]);
    }
  });

  test("refuses the list in the main column, even beside an image's URL", () => {
    expect(linesIn(refused(`URL,Image\n${A},${A}.png\n${error},${B}.png`))).toEqual([3]);
  });
});

test("a translation of Err:502 among URLs is refused like any other wrong line", () => {
  expect(linesIn(refused(`${A}\nFehler:502\n${B}`))).toEqual([2]);
});

test("an error is no prefix, host or tag, but a tag may look similar", () => {
  expect(linesIn(refused(`${A}\n#N/A`, { usual: "prefix" }))).toEqual([2]);
  expect(linesIn(refused("h.test\n#N/A", { usual: "host" }))).toEqual([2]);
  expect(linesIn(refused("news\n#N/A\nErr:502", { usual: "tag" }))).toEqual([2, 3]);
  expect(refused('{"tags": ["news", "#N/A"]}')).toContain("spreadsheet's error");
  expect(accepted("#NEWS\nproduct:502", { usual: "tag" })).toEqual({ values: ["#NEWS", "product:502"], warnings: [] });
  expect(accepted(`${A}\ttag:502\n${B}\ttag:503`).values).toEqual(expect.arrayContaining(["502", "503"]));
});

test.each(["#TODO", "#NEWS", "#EN/DE", "#OLD_ONES", "#N/A Tea"])("the comment %s passes with a warning", (comment) => {
  for (const text of [`${A}\n${comment}\n${B}`, `URL,Title\n${comment}\n${A},Tea\n${B},Hats`]) {
    expect(accepted(text)).toEqual({ values: [A, B], warnings: [expect.stringMatching(/^line 2 .* as a comment/)] });
  }
});

test.each(["# N/A", "#today", "#OPS-1234", "#TODO remove", "#旧页面", "#URLS", `#${H}/c,#N/A`, "# Tea,#N/A"])(
  "the comment %s passes silently",
  (comment) => expect(accepted(`${comment}\n${A}\n${comment}\n${B}`)).toEqual({ values: [A, B], warnings: [] }),
);

test("a heading gets a warning only if it looks like a part of a path", () => {
  const warningsOf = (name: string): string[] =>
    [`${name}\n${A}`, `${name},Title\n${A},Tea`].flatMap((text) => accepted(text).warnings);
  expect(warningsOf("landing-page")).toEqual(Array(2).fill(expect.stringContaining("taken for a heading")));
  expect(["page", "Landing page", "landing page", "page_url", "page url"].flatMap(warningsOf)).toEqual([]);
});

describe("a refusal", () => {
  const cells = [A, "htp://h.test/a", B, `${H}/c/*`, "#REF!", "see above"];

  test.each([
    ["lines", cells.join("\n"), [2, 4, 5, 6]],
    ["a table", ["URL,Title", ...cells.map((cell) => `${cell},Tea`)].join("\n"), [3, 5, 6, 7]],
    ["a table without a heading", cells.map((cell) => `${cell}\tTea`).join("\n"), [2, 4, 5, 6]],
    ["JSON", JSON.stringify(cells, null, 1), [3, 5, 6, 7]],
  ])("names all wrong rows of %s, with their text", (_, text, lines) => {
    expect(linesIn(refused(text))).toEqual(lines);
    for (const cell of ["htp://h.test/a", `${H}/c/*`, "#REF!", "see above"]) expect(refused(text)).toContain(cell);
  });

  test("names 21 lines, and counts the rest", () => {
    expect(refused("#N/A\n".repeat(21))).toMatch(/line 21 \("#N\/A"\)$/);
    expect(refused("#N/A\n".repeat(35))).toMatch(/line 21 \("#N\/A"\), and 14 more$/);
  });

  test("names all lines that a prefetch cannot request", () => {
    expect(readUrls(`tag:a\n${A}\ntag:b`)).toMatchObject({
      detail: expect.stringMatching(/^line 1 .*line 3 \("tag:b"\)$/),
    });
  });
});

test("a part of a URL such as w:500 is no error, so no URL is cut at its commas", () => {
  const [listing, picture] = [`${H}/p,1,2`, `${H}/i?t=a,w:500,q:80`];
  const purged = [{ value: listing }, { value: picture }].map((scope) => expect.objectContaining(scope));
  expect(readList(`url:${listing}\nurl:${picture}`)).toMatchObject({ scopes: expect.arrayContaining(purged) });
  const filtered = `${H}/s?f=a;Size:500;b`;
  expect(readUrls(`url:${filtered}`)).toMatchObject({ scopes: [{ value: filtered }], warnings: [] });
});

describe("the dashboard's form", () => {
  const typed = (urls: string) => ({ urls, prefixes: "", tags: "", hosts: "" });

  test("quotes every wrong line", () => {
    expect(listsOf(typed(`${A}\n#N/A\n#REF!`)).refusals).toMatchObject([
      { line: 2, why: expect.stringMatching(/^"#N\/A": .*line 3 \("#REF!"\)$/) },
    ]);
  });

  test("completes paths as soon as it knows a site", () => {
    const texts = typed("/a");
    expect(listsOf(texts).refusals).toMatchObject([{ why: expect.stringContaining("no site is known") }]);
    expect(listsOf(texts, H)).toMatchObject({ scopes: [{ value: A }], hasPaths: true });
  });

  test("leaves a path with the site of its row", () => {
    const { scopes, hasPaths } = listsOf(typed(`Site,Path\nhttps://other.test,/a`), H);
    expect(scopes.map(({ value }) => value)).toContain("https://other.test/a");
    expect(scopes.map(({ value }) => value)).not.toContain(A);
    expect(hasPaths).toBe(false);
  });
});
