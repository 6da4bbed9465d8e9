// Every `detail` that a visitor can find in `Cache-Status` has a row in the reference.

import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { IMAGE_REASONS } from "../../config/runtime/explain/image-reasons.ts";
import { ROOT, readTree } from "../tidy/source-tree.ts";
import { kindOf, propertyOf, Tracer } from "./details.ts";
import { errorsIn, originErrors } from "./error-codes.ts";

const files = readTree(".ts").filter(({ path }) => path.startsWith("edge/"));

/** Where the expressions that the tracer cannot follow get their values. A new such expression needs a row. */
const SOURCES: Readonly<Record<string, (tracer: Tracer) => void>> = {
  ".askedAs": (tracer) => tracer.words.add("earlier-owner"),
  ".cause": (tracer) => tracer.property("cause", (object) => kindOf(object) === "compare"),
  ".code": (tracer) => {
    for (const error of [...errorsIn(files), ...originErrors()]) tracer.words.add(error.replace(/^\d+ /, ""));
  },
  // The detail of another outcome, which is followed there.
  ".detail": () => undefined,
  ".failure": (tracer) => tracer.type("ChangeFailure"),
  ".fallback": (tracer) => tracer.property("fallback"),
  ".foundIn": (tracer) => tracer.type("Hit", "from"),
  ".from": (tracer) => {
    tracer.type("Hit", "from");
    tracer.type("FoundCopy", "from");
  },
  ".kind": (tracer) => {
    tracer.type("ReadContent", "kind");
    tracer.type("NoSegment", "kind");
  },
  ".privateBy": (tracer) => tracer.property("privateBy"),
  ".reason": (tracer) => {
    tracer.property("reason", (object) => kindOf(object) === "unstored" || !!propertyOf(object, "isShareable"));
    for (const type of ["StoreRefusal", "PrivateReason", "Disagreement"]) tracer.type(type);
  },
  ".unkeyed": (tracer) => tracer.property("unkeyed", (_, path) => path.startsWith("edge/request/")),
  "invalidate()": (tracer) => tracer.type("ChangeFailure"),
};

/** Members of the types above that a condition keeps out of `detail`. */
const EXCLUDED = ["memory", "whole", "failed"];
/** Outcomes of a segment, a widened range or a replaced version. Meridian handles these itself, and sends the visitor another response. */
const INTERNAL = ["absent", "other-version", "replaced", "widened-range"];

const tracer = new Tracer(files).details();
for (const follow of Object.values(SOURCES)) follow(tracer);

const pageOf = (name: string): string => readFileSync(`${ROOT}docs/reference/${name}.md`, "utf8");

/** The words in the first column of a text's tables. */
const rowsOf = (text: string): string[] =>
  [...text.matchAll(/^\| `([\w-]+)`/gm)].map(([, word = ""]) => word.replace(/-\d{3}$/, "-STATUS"));

const [causes = "", images = ""] = pageOf("errors").split("\n## Original images\n");
const hits = rowsOf(pageOf("caching").split("\n## Details in Cache-Status\n")[1]?.split("\n## ")[0] ?? "");

test("the source of every detail is known (add a new one to SOURCES)", () => {
  expect([...tracer.open].sort()).toEqual(Object.keys(SOURCES).sort());
});

test("every detail is explained (add it to docs/reference/caching.md or config/runtime/explain/causes.ts)", () => {
  const known = new Set([...rowsOf(causes), ...hits, ...EXCLUDED, ...INTERNAL]);
  expect([...tracer.words].filter((word) => !known.has(word))).toEqual([]);
  expect(rowsOf(images)).toEqual(expect.arrayContaining(Object.keys(IMAGE_REASONS)));
});

test("the table of hits and the exceptions name only words of the source", () => {
  expect([...hits.slice(1), ...EXCLUDED, ...INTERNAL].filter((word) => !tracer.words.has(word))).toEqual([]);
});

test.each([
  ['const a = { kind: "hit", detail: b ? "one" : undefined };', ["one"]],
  ['const NEW = "one"; function f(why = NEW) { return { kind: "stale", detail: why }; } f("two");', ["one", "two"]],
  ['const why = () => "one"; const a = { kind: "failed", detail: why() };', ["one"]],
  ['const a = "meridian-edge;hit;detail=one"; // ;detail=two', ["one"]],
  ['const a = { kind: "invalid", detail: "A sentence." };', []],
])("finds the details of %j", (text, words) => {
  expect([...new Tracer([{ path: "edge/a.ts", text }]).details().words]).toEqual(words);
});
