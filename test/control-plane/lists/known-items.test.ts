// A purge takes all that it is given, and nothing wider, in whatever form a known set of items is written.

import * as fc from "fast-check";
import { expect, test } from "vitest";
import { scopesOfArguments } from "../../../control-plane/cli/purge-scopes.ts";
import { readList } from "../../../control-plane/lists/read-list.ts";
import type { Listed } from "../../../control-plane/lists/scopes.ts";
import { parseUrlScope } from "../../../control-plane/purge/scope.ts";
import { FORMS, rows, sitemap } from "./written-lists.ts";

const RUNS = { seed: 45, numRuns: 100 };

const normal = (url: string): string =>
  (parseUrlScope(url.replaceAll(" ", "%20")) as { scope: { url: string } }).scope.url;
const valuesOf = (scopes: readonly Listed[]): string[] => scopes.map(({ value }) => value);
const surelyMeant = (scopes: readonly Listed[]): Set<string> =>
  new Set(valuesOf(scopes.filter(({ kind, isAlternative, isAside }) => kind === "url" && !isAlternative && !isAside)));

test.each(Object.entries(FORMS))("all items are taken, and no wider scope, from %s", async (name, write) => {
  const property = fc.property(rows, (all) => {
    const { text, urls, tags } = write(all);
    const list = readList(text);
    if (list.kind === "invalid") throw new Error(`${list.detail}\n${text}`);
    expect(valuesOf(list.scopes), text).toEqual(expect.arrayContaining(urls.map(normal)));
    const wider = list.scopes.filter(({ kind }) => kind !== "url").map(({ kind, value }) => `${kind} ${value}`);
    const meant = tags.map((tag) => `tag ${tag}`);
    expect(meant, text).toEqual(expect.arrayContaining(wider));
    // Without a heading, `?a=1,tag:b` may be one cell or two. Then the reader must say which it took.
    const isSaid = name.endsWith('tag under ""') && list.warnings.some(({ why }) => why.includes("part of the query"));
    if (!isSaid) expect(wider, text).toEqual(expect.arrayContaining(meant));
    // A format has delimited these, so a prefetch gets exactly the URLs too.
    if (/under "\w|JSON|body|records/.test(name))
      expect(surelyMeant(list.scopes), text).toEqual(new Set(urls.map(normal)));
  });
  await fc.assert(property, RUNS);
});

test("each argument is one URL", async () => {
  const property = fc.property(rows, (all) => {
    const urls = all.map(({ url }) => url);
    const read = scopesOfArguments(urls, "url", (text) => text);
    if (read.kind === "invalid") throw new Error(read.detail);
    expect(surelyMeant(read.scopes)).toEqual(new Set(urls.map(normal)));
    expect(read.scopes.filter(({ kind }) => kind !== "url")).toEqual([]);
  });
  await fc.assert(property, RUNS);
});

test("a sitemap is refused with its line, and with the option that reads it", async () => {
  const property = fc.property(rows, (all) => {
    expect(readList(sitemap(all).text)).toMatchObject({ detail: expect.stringMatching(/^line 1 .*--sitemap/) });
  });
  await fc.assert(property, RUNS);
});
