// What a purge of a list says about its sites, and which readings a limited token leaves out.

import { expect, test } from "vitest";
import { sendAllowed, sitesNote } from "../../../control-plane/api/list-batches.ts";
import { readList } from "../../../control-plane/lists/read-list.ts";

const scopesOf = (...lines) => readList(lines.join("\n")).scopes;

test("a purge of several sites counts the items of each, the rarest first", () => {
  const right = ["https://a.test/1#top", "http://a.test/2", "prefix:https://a.test/3", "tag:a"];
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
    return errors.length > 0 ? { code: "host-not-allowed", errors } : { purged: batch.map(({ value }) => value) };
  };
  expect(await sendAllowed(scopesOf(url), send, (sent) => sent)).toEqual(result);
});
