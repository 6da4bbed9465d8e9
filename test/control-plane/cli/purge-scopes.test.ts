// A purge's scopes from its options, and in words.

import { expect, it } from "vitest";
import { describeScopes, gatherScopes } from "../../../control-plane/cli/purge-scopes.ts";

const gathered = (...url: string[]) => gatherScopes({ url }, undefined, (text) => text);

it("takes a pasted URL with and without its zero-width space", () => {
  expect(gathered("https://h/a\u200b")).toMatchObject({
    scopes: [{ value: "https://h/a" }, { value: "https://h/a%E2%80%8B" }],
  });
});

it.each([
  ["https://h/a,https://h/b", ["https://h/a", "https://h/a,https://h/b", "https://h/b"]],
  ["https://h/a,12,300", ["https://h/a,12,300", "https://h/a"]],
  ["https://h/w_1,h_2/a.jpg", ["https://h/w_1,h_2/a.jpg"]],
  ["https://h/a https://h/c\nhttps://h/d", ["https://h/a", "https://h/c", "https://h/d"]],
  ["'https://h/a'", ["https://h/a"]],
  ["https://h/a?b=size:9,tag:sale", ["https://h/a?b=size:9,tag:sale"]],
  ['https://h/a?b={"c":[1,2]}', ["https://h/a?b=%7B%22c%22:[1,2]%7D"]],
])("takes all that the argument %j may mean", (text, values) => {
  const scopes = values.map((value) => ({ kind: "url", value }));
  expect(gathered(text)).toMatchObject({ kind: "scopes", scopes, warnings: [] });
});

it.each(["see https://h/a", "https://h/a tag:b", "https://h/a h/b"])("refuses %j instead of cutting it", (text) => {
  expect(gathered(text)).toMatchObject({ kind: "invalid", code: "invalid-body" });
});

it("never shortens a prefix, which would cover more", () => {
  expect(gatherScopes({ prefix: ["/a,1", "/my files"] }, undefined, (path) => `https://h${path}`)).toMatchObject({
    scopes: [{ value: "https://h/a,1" }, { value: "https://h/my%20files" }],
  });
});

it("refuses a pattern, which would purge only a page of that name", () => {
  expect(gathered("https://h/g/*.css")).toMatchObject({ detail: expect.stringContaining("prefix https://h/g/") });
});

it("is described in one line", () => {
  const none = { urls: [], prefixes: [], tags: [], hosts: [], everything: false };
  expect(describeScopes({ ...none, urls: ["a", "b"], tags: ["t"] })).toBe("2 URLs, tag t");
  expect(describeScopes({ ...none, everything: true })).toBe("everything");
});

it.each([
  [{ tag: ["x", "https://h/a"] }, ["url https://h/a", "tag x", "tag https://h/a"], /as a URL too/],
  [{ tag: ["x", "https://h/a,b"] }, ["url https://h/a,b", "tag x"], /as a URL too/],
  [{ tag: ["x"], notEtag: ["v1", "https://h/a"] }, ["url https://h/a", "tag x"], /follows --not-etag/],
  [{ tag: ["x", "/a"] }, ["tag x", "tag /a"], /not purged as a URL.*write the whole URL/],
  [{ tag: ["/a", "x"] }, ["tag /a", "tag x"], /^$/],
])("loses no URL that an option has taken in %j", (options, scopes, warning) => {
  const read = gatherScopes(options, undefined, (text) => text);
  if (read.kind === "invalid") throw new Error(read.detail);
  expect(read.scopes.map(({ kind, value }) => `${kind} ${value}`)).toEqual(scopes);
  expect(read.warnings.join()).toMatch(warning);
});
