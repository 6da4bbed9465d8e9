// Prints a JSON schema as a TypeScript type, for the reference page and the published client's declarations. It throws
// on a keyword that it does not know, so that no part of a type is lost by oversight. Everything is readonly: callers
// pass literals, and nobody changes responses.

/** A JSON schema (draft 2020-12), as zod and the OpenAPI document have it. */
export type JsonSchema = Readonly<Record<string, unknown>>;

/** JSON Schema keywords that do not affect the TypeScript type. The most useful ones are printed as comments. */
const NOT_IN_TYPES = new Set(
  "$schema $defs id title description example examples default pattern format minimum maximum exclusiveMinimum minLength maxLength minItems maxItems propertyNames discriminator".split(
    " ",
  ),
);

/** The declaration of a type, with descriptions, defaults and bounds as comments. */
export const declarationOf = (name: string, schema: JsonSchema): string =>
  `${commentOf(schema, "")}export type ${name} = ${typeText(schema)};\n`;

/** Prints a JSON schema as a TypeScript type. A `$ref` becomes a type name. */
export function typeText(schema: JsonSchema, indent = ""): string {
  const { $ref, const: constant, enum: values, anyOf, oneOf, type, items, properties, required, ...rest } = schema;
  const { additionalProperties, ...others } = rest;
  const unknown = Object.keys(others).find((keyword) => !NOT_IN_TYPES.has(keyword));
  if (unknown !== undefined) throw new Error(`the keyword ${unknown} has no type`);
  if (typeof $ref === "string") return $ref.replace(/^.*\//, "");
  if (constant !== undefined) return JSON.stringify(constant);
  if (Array.isArray(values)) return values.map((value) => JSON.stringify(value)).join(" | ");
  const choices = anyOf ?? oneOf;
  if (Array.isArray(choices)) return choices.map((choice) => typeText(choice, indent)).join(" | ");
  if (Array.isArray(type)) return type.map((each) => typeText({ ...schema, type: each }, indent)).join(" | ");
  switch (type) {
    case undefined:
      return "unknown";
    case "integer":
      return "number";
    case "array": {
      const item = typeText((items ?? {}) as JsonSchema, indent);
      return `readonly ${/^\w+$/.test(item) ? item : `(${item})`}[]`;
    }
    case "object":
      return properties === undefined
        ? `Readonly<Record<string, ${typeText((additionalProperties || {}) as JsonSchema, indent)}>>`
        : membersText(properties as Readonly<Record<string, JsonSchema>>, new Set(required as string[]), indent);
    default:
      return String(type);
  }
}

function membersText(
  properties: Readonly<Record<string, JsonSchema>>,
  required: ReadonlySet<string>,
  indent: string,
): string {
  const inner = `${indent}  `;
  const lines = Object.entries(properties).map(([name, schema]) => {
    // An optional member also accepts `undefined`, because JSON omits such members.
    const [mark, also] = required.has(name) ? ["", ""] : ["?", " | undefined"];
    return `${commentOf(schema, inner)}${inner}readonly ${name}${mark}: ${typeText(schema, inner)}${also};\n`;
  });
  return `{\n${lines.join("")}${indent}}`;
}

function commentOf(schema: JsonSchema, indent: string): string {
  const text = [schema.description, constraintsOf(schema)].filter(Boolean).join(". ");
  return text === "" ? "" : `${indent}/** ${text.replaceAll("*/", "*\\/")} */\n`;
}

/** A value's bounds and default, in words. The safe-integer maximum, which Zod gives every integer, is omitted. */
export function constraintsOf(schema: JsonSchema): string {
  const { minimum, maximum, maxItems, maxLength, default: otherwise } = schema;
  const max = maximum === Number.MAX_SAFE_INTEGER ? undefined : maximum;
  return [
    max === undefined ? "" : `${minimum ?? ""} to ${max}`,
    maxItems === undefined ? "" : `At most ${maxItems} items`,
    maxLength === undefined ? "" : `At most ${maxLength} characters`,
    otherwise === undefined ? "" : `Default: ${JSON.stringify(otherwise)}`,
  ]
    .filter((constraint) => constraint !== "")
    .join(". ");
}
