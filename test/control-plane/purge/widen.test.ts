// A list of changed scopes stays within its limit, covers all of them, and spares what it can.

import * as fc from "fast-check";
import { expect, test } from "vitest";
import type { Scope } from "../../../control-plane/purge/event.ts";
import { PurgeSet } from "../../../control-plane/purge/purge-set.ts";
import { purgeTarget } from "../../../control-plane/purge/purge-target.ts";
import { bytesOf, widened } from "../../../control-plane/purge/widen.ts";

const LIMIT = { scopes: 8, bytes: 600 };
const url = (path: string, host = "a.test"): Scope => ({ kind: "url", url: `https://${host}${path}` });
const prefix = (path: string): Scope => ({ kind: "prefix", prefix: `https://a.test${path}` });
const nine = (make: (index: number) => Scope): Scope[] => Array.from({ length: 9 }, (_, index) => make(index));

test.each<[string, Scope[], Scope[]]>([
  ["repetitions count once", nine(() => url("/a")), [url("/a")]],
  ["a flood becomes its deepest path", [url("/"), ...nine((n) => url(`/a/b/${n}`))], [url("/"), prefix("/a/b/")]],
  ["so does one of queries", [url("/ab"), ...nine((n) => url(`/a?${n}`))], [url("/ab"), prefix("/a")]],
  ["a long URL becomes its path", [url("/b"), url(`/a?${"x".repeat(600)}`)], [url("/b"), prefix("/a")]],
  ["other sites are spared", [url("/", "b.test"), ...nine((n) => url(`/${n}`))], [url("/", "b.test"), prefix("/")]],
  ["a prefix absorbs later URLs", [prefix("/a/"), url("/a/1"), url("/a")], [prefix("/a/"), url("/a")]],
  ["tags become everything", nine((n) => ({ kind: "tag", tag: `t${n}` })), [{ kind: "everything" }]],
])("%s", (_, scopes, expected) => {
  expect(widened(scopes, LIMIT)).toEqual(expected);
});

test("a list that grows scope by scope stays within the limit, and its purge invalidates every changed response", async () => {
  const path = fc.array(fc.constantFrom("a", "ab", "b", "c", "x".repeat(90)), { maxLength: 5 });
  const urls = fc
    .tuple(fc.constantFrom("https://a.test", "http://a.test", "https://b.test:8443"), path, fc.constantFrom("", "?q=1"))
    .map(([site, segments, query]) => `${site}/${segments.join("/")}${query}`);
  await fc.assert(
    fc.property(fc.array(urls, { maxLength: 60, size: "max" }), (changed) => {
      let list: readonly Scope[] = [];
      for (const url of changed) list = widened([...list, { kind: "url", url }], LIMIT);
      expect(list.length).toBeLessThanOrEqual(LIMIT.scopes);
      expect(bytesOf(list)).toBeLessThanOrEqual(LIMIT.bytes);
      const purges = new PurgeSet();
      const vector = { "weur.aaaa": 1 };
      purges.merge({ v: 1, vector, records: list.map((scope) => ({ scope, soft: {}, hard: vector })) });
      for (const url of changed) expect(purges.verdict(purgeTarget(url, []), {})).toBe("hard");
    }),
  );
});
