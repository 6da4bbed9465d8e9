// Turns the schema's issues into messages that give the field's path and say what it must be. The schema library's own
// messages list neither the known fields for an unknown one nor the alternatives of a union.

import type { z } from "zod";
import { expectationOf } from "../runtime/text/expectation.ts";
import { isSlip } from "../runtime/text/slip.ts";

export interface ConfigError {
  /** The field's path, such as `routes[2].key.query`, or "" for the whole configuration. */
  readonly path: string;
  /** What is wrong, and what the field must be. */
  readonly detail: string;
}

type Issue = z.core.$ZodIssue;
type Path = readonly PropertyKey[];

/** At least one error for each of the `issues` that `schema` found in `input`. */
export function describeIssues(issues: readonly Issue[], schema: z.ZodType, input: unknown): ConfigError[] {
  return issues
    .filter((issue) => !followsFromUnknownFields(issue, issues, input))
    .flatMap((issue) => describe(issue, issue.path, schema, input));
}

/** Whether an issue arises only because all of an object's fields are unknown. Those fields get errors of their own. */
function followsFromUnknownFields({ code, path }: Issue, issues: readonly Issue[], input: unknown): boolean {
  if (code !== "custom") return false;
  return issues.some(
    (other) =>
      other.code === "unrecognized_keys" &&
      formatPath(other.path) === formatPath(path) &&
      other.keys.length === Object.keys(valueAt(input, path) ?? {}).length,
  );
}

function describe(issue: Issue, path: Path, schema: z.ZodType, input: unknown): ConfigError[] {
  const at = (detail: string): ConfigError[] => [{ path: formatPath(path), detail }];
  const missing = valueAt(input, path) === undefined ? "is missing; it " : "";
  switch (issue.code) {
    case "unrecognized_keys":
      return issue.keys.map(
        (key) => misplacedField(key, path, schema) ?? unknownField(key, path, knownFields(schema, path)),
      );
    case "invalid_type": {
      const value = valueAt(input, path);
      if (path.at(-1) === "ttl" && typeof value === "number")
        return at(
          `must be an object. Write ttl: { pageSeconds: ${value} } for pages without a TTL, or { assetSeconds: ${value} } for such files`,
        );
      const known = issue.expected === "object" ? knownFields(schema, path) : [];
      const fields = known.length === 0 ? "" : `; its fields are ${known.join(", ")}`;
      return at(`${missing}must be ${expectation(issue)}${fields}`);
    }
    case "invalid_union": {
      // If the value has the shape of just one union member, report that member's errors; otherwise list all members.
      const fitting = isSwitch(issue.errors.at(-1))
        ? issue.errors.slice(0, -1)
        : issue.errors.filter((branch) => branch.every((inner) => inner.path.length > 0));
      const only = fitting.length === 1 ? fitting[0] : undefined;
      if (only !== undefined) return only.flatMap((inner) => describe(inner, [...path, ...inner.path], schema, input));
      // Check for misspelt fields, which make an object fit no member of the union.
      const known = knownFields(schema, path);
      const unknown = issue.errors.flat().flatMap((inner) => (inner.code === "unrecognized_keys" ? inner.keys : []));
      const typos = [...new Set(unknown)].filter((key) => !known.includes(key) && nearest(key, known) !== undefined);
      if (typos.length > 0) return typos.map((key) => unknownField(key, path, known));
      return at(`must be ${[...new Set(issue.errors.map(alternative))].join(" or ")}`);
    }
    case "custom":
      return at(issue.message);
    case "invalid_key":
      return issue.issues.flatMap((inner) =>
        at(inner.code === "custom" ? inner.message : `is not a valid name; it must be ${expectation(inner)}`),
      );
    default:
      return at(`${missing}must be ${expectation(issue)}`);
  }
}

/**
 * Whether a union's branch expects `false`, which switches an action off. Error messages ignore that branch, because
 * the user did not mean it.
 */
const isSwitch = ([issue]: readonly Issue[] = []): boolean =>
  issue?.code === "invalid_value" && issue.values.join() === "false";

/** The error for a field that belongs one level deeper, such as a route's `redirect` in its `actions`. */
function misplacedField(key: string, path: Path, schema: z.ZodType): ConfigError | undefined {
  const known = knownFields(schema, path);
  const places = known.filter((field) => knownFields(schema, [...path, field]).includes(key));
  if (places.length === 0 || nearest(key, known) !== undefined) return undefined;
  return {
    path: formatPath([...path, key]),
    detail: `is unknown here; use ${places.map((field) => `${field}.${key}`).join(" or ")}`,
  };
}

const unknownField = (key: string, path: Path, known: readonly string[]): ConfigError => ({
  path: formatPath([...path, key]),
  detail: `is unknown; ${nearest(key, known) ?? `known fields are ${known.join(", ")}`}`,
});

/** The words that follow "must be" in an issue's message. */
const expectation = (issue: Issue): string => expectationOf(issue) ?? issue.message;

/** Describes what one branch of a union expects, from that branch's issues. */
function alternative(branch: readonly Issue[]): string {
  const missing = branch.find((issue) => issue.code === "invalid_type" && issue.path.length > 0);
  return missing === undefined ? branch.map(expectation).join(" and ") : `an object with ${formatPath(missing.path)}`;
}

function valueAt(input: unknown, path: Path): unknown {
  let value = input;
  for (const step of path) {
    if (typeof value !== "object" || value === null || !Object.hasOwn(value, step)) return undefined;
    value = (value as Record<PropertyKey, unknown>)[step];
  }
  return value;
}

/** The fields that the schema knows at `path`, over all alternatives. */
function knownFields(schema: z.ZodType, path: Path): string[] {
  let current: readonly Definition[] = [definitionOf(schema)];
  for (const step of path) {
    current = current.flatMap(alternatives).flatMap((definition) => {
      const inner = definition.shape?.[String(step)] ?? definition.valueType ?? definition.element;
      return inner === undefined ? [] : [definitionOf(inner)];
    });
  }
  const ends = current.flatMap(alternatives);
  return ends.flatMap((definition) => Object.keys(definition.shape ?? definition.keyType?.def?.entries ?? {}));
}

/** The parts of the schema library's own description of a schema (`def`) that are used here. */
interface Definition {
  readonly innerType?: z.ZodType;
  readonly options?: readonly z.ZodType[];
  readonly shape?: Readonly<Record<string, z.ZodType>>;
  readonly valueType?: z.ZodType;
  readonly element?: z.ZodType;
  readonly keyType?: { readonly def?: { readonly entries?: Readonly<Record<string, string>> } };
}

const definitionOf = (schema: z.ZodType): Definition => schema.def as Definition;

/** Unwraps optionals, defaults and unions, and returns the schemas inside. */
function alternatives(definition: Definition): Definition[] {
  if (definition.innerType !== undefined) return alternatives(definitionOf(definition.innerType));
  if (definition.options !== undefined) return definition.options.map(definitionOf).flatMap(alternatives);
  return [definition];
}

/** Maps other tools' names for a field to Meridian's. */
const OTHER_NAMES: ReadonlyMap<string, string> = new Map([
  ["header", "fields"],
  ["headers", "fields"],
  ["country", "countries"],
  ["geo", "countries"],
  ["backend", "origin"],
  ["backends", "origins"],
]);

/** Suggests the known field that `key` probably means, if `key` is a typo or another tool's name for it. */
function nearest(key: string, known: readonly string[]): string | undefined {
  const match = known.find((field) => isSlip(key.toLowerCase(), field.toLowerCase()));
  if (match !== undefined) return `did you mean ${match}?`;
  const own = OTHER_NAMES.get(key.toLowerCase());
  return own !== undefined && known.includes(own) ? `use ${own}` : undefined;
}

/** Formats a field's path as in code, such as `routes[2].key`. The empty path gives "". */
export function formatPath(path: readonly PropertyKey[]): string {
  let text = "";
  for (const step of path) {
    if (typeof step === "number") text += `[${step}]`;
    else if (/^[A-Za-z_$][\w$]*$/.test(String(step))) text += text === "" ? String(step) : `.${String(step)}`;
    else text += `[${JSON.stringify(String(step))}]`;
  }
  return text;
}
