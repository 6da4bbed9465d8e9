// The requests that a site sends to the relay.

import * as fc from "fast-check";
import {
  parsePrefixScope,
  parseTagScope,
  parseUrlScope,
  textOf as scopeText,
} from "../../control-plane/purge/scope.ts";
import { PURGE_METHODS, translate } from "../../control-plane/relay/purge-forms.ts";
import { readHead } from "../../control-plane/relay/request-head.ts";
import { tagsOfPattern } from "../../control-plane/relay/tag-patterns.ts";
import { textOf } from "./inputs.ts";
import { must, mustEqual, type Target, target } from "./target.ts";

const names = fc.constantFrom("Host", "X-Host", "X-Url", "X-Purge-Method", "Cache-Tags", "xkey", "Content-Length");
const values = textOf("a", "a.test", ":80", ".*", "regex", "(^|,)", "(,|$)", "^(", ")$", "|", "\\", "0");
const requests = fc
  .tuple(
    fc.constantFrom(...PURGE_METHODS),
    fc.constantFrom("/", "http://", "http://a.test/", ""),
    textOf("a", "/", ".*", "*", "?", "%", ".."),
    fc.array(fc.tuple(names, values), { maxLength: 3 }),
  )
  .map(([method, start, rest, headers]) =>
    [`${method} ${start}${rest} HTTP/1.1`, ...headers.map((header) => header.join(": ")), "", ""].join("\r\n"),
  )
  .map((text) => Buffer.from(text).toString("latin1"));

const PARSERS = { url: parseUrlScope, prefix: parsePrefixScope, tag: parseTagScope };
const tags = fc.array(fc.stringMatching(/^[!-+\--~]{0,8}[a-z]$/), { minLength: 1, maxLength: 5 });

export const RELAY: readonly Target[] = [
  target("a request to the relay", fc.tuple(requests, fc.subarray(["a.test", "b.test:8080"])), ([text, given]) => {
    const read = readHead(text);
    if (read.kind !== "head") return;
    const result = translate(read.head, { given, api: "local", port: 6081 });
    if (result.kind === "refused") return;
    must(result.purges.length > 0, "it is accepted without a purge");
    for (const purge of result.purges) {
      const { scope } = purge;
      if (scope.kind === "everything" || scope.kind === "host") must(given.length === 0, "it leaves the sites");
      else
        mustEqual(PARSERS[scope.kind](scopeText(scope)), { kind: "scope", scope }, "the API would read another scope");
      const host = scope.kind === "url" || scope.kind === "prefix" ? scopeText(scope).split("/")[2] : undefined;
      must(host === undefined || given.length === 0 || given.includes(host), "it leaves the sites", host);
    }
  }),
  target("a pattern of escaped tags", tags, (listed) => {
    const escaped = listed.map((tag) => tag.replace(/\W/g, "\\$&"));
    const patterns = [`(^|,)(${escaped.join("|")})(,|$)`, escaped.map((tag) => `((^|,)${tag}(,|$))`).join("|")];
    for (const pattern of patterns) mustEqual(tagsOfPattern(pattern), listed, "other tags are read");
  }),
];
