// What a purge of a list says about its sites, and which readings a limited token leaves out.

import { expect, test } from "vitest";
import { linesOfErrors, readingsNote, sendAllowed, sitesNote } from "../../../control-plane/api/list-batches.ts";
import { readList } from "../../../control-plane/lists/read-list.ts";

const scopesOf = (...lines) => readList(lines.join("\n")).scopes;

test("a purge of several sites counts the items of each, the rarest first", () => {
  const right = ["https://a.test/1#top", "//a.test/2", "prefix:https://a.test/3", "tag:a"];
  expect(sitesNote(scopesOf(...right))).toBeUndefined();
  expect(sitesNote(scopesOf(...right, "//products/7"))).toBe("This purge names 2 sites: products (1), a.test (3).");
});

test.each([
  ["https://a.test/news#top", { purged: ["https://a.test/news"] }],
  ["https://a.test/news/c#1.pdf", { purged: ["https://a.test/news/c", "https://a.test/news/c%231.pdf"] }],
  ["https://a.test/shop#top", { code: "host-not-allowed", errors: [{ pointer: "/urls/0" }, { pointer: "/urls/1" }] }],
  ["https://a.test/news/a /shop/b", { code: "host-not-allowed", errors: [{ pointer: "/urls/2" }] }],
])("a token for /news gets this for %s", async (url, result) => {
  const send = async (batch) => {
    const errors = batch.flatMap(({ value }, at) => (/\/news(?:\/|$)/.test(value) ? [] : { pointer: `/urls/${at}` }));
    return errors.length > 0
      ? { code: "host-not-allowed", errors }
      : { purged: [...new Set(batch.map(({ value }) => value))] };
  };
  expect(await sendAllowed(scopesOf(url), send, (sent) => sent)).toEqual(result);
});

test("a host that is named with both schemes is two sites", () => {
  const note = sitesNote(scopesOf("http://a.test/8", "http://a.test/7", "https://a.test/9"));
  expect(note).toBe("This purge names 2 sites: https://a.test (1), http://a.test (2).");
});

test("a refusal names the right line after longer readings were left out", async () => {
  const batch = scopesOf("https://a.test/news#top", "https://a.test/news/a", "https://a.test/shop");
  const send = async (sent) => {
    const first = sent.findIndex(({ value }) => !/\/news(?:\/|$)/.test(value));
    return { code: "host-not-allowed", errors: [{ pointer: `/urls/${first}` }] };
  };
  const { errors } = await sendAllowed(batch, send, (sent) => sent);
  expect(linesOfErrors(errors, batch)).toEqual(["/urls/3 is from line 3 of the list: https://a.test/shop"]);
});

test("a list says which lines give more than one scope", () => {
  expect(readingsNote(scopesOf("https://a.test/1"))).toBeUndefined();
  const note = readingsNote(scopesOf("https://a.test/1", "https://a.test/2#top", "https://a.test/3#top"));
  expect(note).toMatch(/^The list's line 2 .*2%23top\nThe same holds for 1 more\.$/);
});

test("a refused argument is quoted, although it has no line", () => {
  const batch = ["https://a.test/1", "https://b.test/2"].map((value) => ({ kind: "url", value }));
  expect(linesOfErrors([{ pointer: "/urls/1" }, { pointer: "/reason" }], batch)).toEqual([
    "/urls/1 is https://b.test/2",
  ]);
});
