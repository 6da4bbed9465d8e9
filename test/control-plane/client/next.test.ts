// What a Next.js site's revalidations purge, and the tags of its pages. The calls are those that Next.js 16.5 makes.

import * as fc from "fast-check";
import { expect, test } from "vitest";
import { readPurgeValue } from "../../../control-plane/api/purges/purge-body.ts";
import { purgeForNext, purgeOfPage, purgeOfTags, withTags } from "../../../control-plane/client/next.ts";

const SITE = "https://www.example.com";

test.each<[string, Parameters<typeof purgeForNext>, ReturnType<typeof purgeForNext>]>([
  ['updateTag("posts")', [SITE, ["posts"]], { tags: ["posts"], prefixes: [], soft: false }],
  [
    'revalidateTag("posts", "max")',
    [SITE, ["posts"], { expire: 31536000 }],
    { tags: ["posts"], prefixes: [], soft: true },
  ],
  [
    'revalidateTag("posts", { expire: 0 })',
    [SITE, ["posts"], { expire: 0 }],
    { tags: ["posts"], prefixes: [], soft: false },
  ],
  ['revalidatePath("/blog/a")', [SITE, ["_N_T_/blog/a"]], { tags: [], prefixes: [`${SITE}/blog/a`], soft: false }],
  [
    'revalidatePath("/")',
    [SITE, ["_N_T_/", "_N_T_/index"]],
    { tags: [], prefixes: [`${SITE}/`, `${SITE}/index`], soft: false },
  ],
  ['revalidatePath("/", "layout")', [SITE, ["_N_T_/layout"]], { tags: [], prefixes: [`${SITE}/`], soft: false }],
  [
    'revalidatePath("/blog/[slug]", "page")',
    [SITE, ["_N_T_/blog/[slug]/page"]],
    { tags: [], prefixes: [`${SITE}/blog`], soft: false },
  ],
  [
    'revalidatePath("/(shop)/cart", "layout")',
    [SITE, ["_N_T_/(shop)/cart/layout"]],
    { tags: [], prefixes: [`${SITE}/`], soft: false },
  ],
])("%s purges what it names", (_call, given, purge) => {
  expect(purgeForNext(...given)).toEqual(purge);
});

const headerFor = (tags: readonly string[]): string[] =>
  String(withTags({ "x-next-cache-tags": tags.join() })["edge-cache-tag"]).split(",");

test("no tag or path makes the control API refuse the other tags of its purge", async () => {
  const text = fc.oneof(
    fc.string(),
    fc.string({ unit: "binary" }),
    fc.constantFrom("New York", "\ud800", "é".repeat(256)),
  );
  await fc.assert(
    fc.property(fc.constantFrom("", "_N_T_", "_N_T_/"), text, (start, rest) => {
      for (const purge of [purgeForNext, purgeOfTags]) {
        expect(readPurgeValue(purge(SITE, ["posts", start + rest]), {})).toMatchObject({ kind: "purge" });
      }
    }),
    { examples: [["_N_T_/", "*"]] },
  );
});

test("a page and a purge spell a tag alike", () => {
  expect(headerFor(["New York", "_N_T_/a"])).toEqual(["New%20York", "_N_T_/a"]);
  expect(purgeOfTags(SITE, ["New York", "_N_T_/a"]).tags).toEqual(["New%20York", "_N_T_/a", "next-any"]);
});

test("a page with too many tags gets the one that every revalidation purges", () => {
  expect(headerFor(Array.from({ length: 2000 }, (_, index) => `post-${index}`))).toEqual(["next-any"]);
});

test("a response keeps its own tags, however often it is read", () => {
  const headers = withTags(withTags({ "x-next-cache-tags": "posts", "edge-cache-tag": "own" }));
  expect(headers["edge-cache-tag"]).toBe("own,posts");
});

test("paths lie below the site's base path, and its root is no prefix", () => {
  const purge = purgeOfTags(`${SITE}/docs/`, ["_N_T_/", "_N_T_/a"]);
  expect(purge).toMatchObject({ urls: [`${SITE}/docs`], prefixes: [`${SITE}/docs/a`] });
});

test.each([
  ["/route-cache/PAGES/0a1b/$/blog/a", ["/blog/a"]],
  ["/blog/why?", ["/blog/why%3F"]],
  ["/index", ["/"]],
  ["/en-US/offer", ["/en-US/offer", "/offer"]],
])("res.revalidate() for the entry %s purges %j and the pages' data", (key, paths) => {
  expect(purgeOfPage(SITE, key).prefixes).toEqual([...paths, "/_next/data"].map((path) => SITE + path));
});
