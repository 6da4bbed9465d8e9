// A release's public surface as facts that the next release must keep. A fact is a name, or one of these about a
// member of a JSON Schema:
//
//   a:string   it may have this type            a?   users may omit it (input)      a>=1   its least value or length
//   a=auto     it may have this value           a!   it is always there (output)    a<=8   its greatest

/** Facts, separated by spaces, by their place: `"command purge list": "--json --limit"`. */
export type Surface = Readonly<Record<string, string>>;

export interface JsonSchema {
  readonly [keyword: string]: unknown;
  readonly $ref?: string;
  readonly type?: string | readonly string[];
  readonly enum?: readonly unknown[];
  readonly anyOf?: readonly JsonSchema[];
  readonly oneOf?: readonly JsonSchema[];
  readonly allOf?: readonly JsonSchema[];
  readonly properties?: Readonly<Record<string, JsonSchema>>;
  readonly required?: readonly string[];
  readonly items?: JsonSchema;
  readonly additionalProperties?: JsonSchema | boolean;
}

const BOUNDS = { minimum: ">=", minItems: ">=", minLength: ">=", maximum: "<=", maxItems: "<=", maxLength: "<=" };

/** The facts of a schema, with one place for each object in it. `named` has the targets of its references. */
export function schemaSurface(
  title: string,
  root: JsonSchema,
  direction: "input" | "output",
  named: Readonly<Record<string, JsonSchema>> = {},
): Surface {
  const places = new Map<string, Set<string>>();
  const add = (place: string, fact: string): void => {
    places.set(place, (places.get(place) ?? new Set<string>()).add(fact.replaceAll(" ", "%20")));
  };
  const visit = (schema: JsonSchema | boolean | undefined, place: string, member: string): void => {
    if (typeof schema !== "object") return;
    const { $ref = "", anyOf = [], oneOf = [], allOf = [], properties = {}, required = [] } = schema;
    for (const part of [named[$ref.replace(/.*\//, "")], ...anyOf, ...oneOf, ...allOf]) visit(part, place, member);
    const values = schema.enum ?? ("const" in schema ? [schema.const] : []);
    for (const value of values) add(place, `${member}=${value}`);
    if (values.length === 0) {
      for (const type of [schema.type ?? []].flat()) add(place, `${member}:${type === "integer" ? "number" : type}`);
    }
    for (const [keyword, sign] of direction === "input" ? Object.entries(BOUNDS) : []) {
      if (keyword in schema) add(place, `${member}${sign}${schema[keyword]}`);
    }
    const inner = member === "" ? place : `${place}.${member}`;
    for (const [name, part] of Object.entries(properties)) {
      visit(part, inner, name);
      if (direction === "input" && !required.includes(name)) add(inner, `${name}?`);
      if (direction === "output" && required.includes(name)) add(inner, `${name}!`);
    }
    visit(schema.items, place, `${member}[]`);
    visit(schema.additionalProperties, place, `${member}.*`);
  };
  visit(root, title, "");
  return Object.fromEntries([...places].map(([place, facts]) => [place, [...facts].join(" ")]));
}

/** The places and facts of a release that `present` lacks. */
export function losses(released: Surface, present: Surface): string[] {
  return Object.entries(released).flatMap(([place, facts]) => {
    const remaining = present[place]?.split(" ");
    if (remaining === undefined) return [place];
    return facts.split(" ").flatMap((fact) => (fact === "" || holds(fact, remaining) ? [] : `${place}: ${fact}`));
  });
}

/** The losses whose name the upgrade page does not have in backticks. */
export function unannounced(released: Surface, present: Surface, page: string): string[] {
  const named = new Set(Array.from(page.matchAll(/`"?([^`\n]+?)"?`/g), ([, name]) => name));
  const nameOf = (loss: string): string | undefined => {
    const [place = "", fact] = loss.split(": ");
    if (fact !== undefined) return /[^<>]=(.+)/.exec(fact)?.[1] ?? /[\w-]+/.exec(fact)?.[0];
    // The members of a removed object go with it, so the outermost one counts.
    const isAround = (outer: string): boolean => place.startsWith(`${outer}.`) && !(outer in present);
    return (Object.keys(released).find(isAround) ?? place).match(/[\w-]+/g)?.at(-1);
  };
  return losses(released, present).filter((loss) => !named.has(nameOf(loss)));
}

/** Every place and fact that only one side has: `+ command up: --watch` is new, and `- command up: --port` is gone. */
export function differences(recorded: Surface, present: Surface): string[] {
  const [before, after] = [linesOf(recorded), linesOf(present)];
  return [
    ...[...before].filter((line) => !after.has(line)).map((line) => `- ${line}`),
    ...[...after].filter((line) => !before.has(line)).map((line) => `+ ${line}`),
  ];
}

const linesOf = (surface: Surface): ReadonlySet<string> =>
  new Set(
    Object.entries(surface).flatMap(([place, facts]) => [
      place,
      ...(facts.match(/[^ ]+/g) ?? []).map((fact) => `${place}: ${fact}`),
    ]),
  );

/** A bound also holds if it has become wider or is gone, and a value if any text is allowed. */
function holds(fact: string, present: readonly string[]): boolean {
  const [, bounded, limit] = /^(.*[<>]=)(.+)$/.exec(fact) ?? [];
  if (bounded === undefined) return present.includes(fact) || present.includes(fact.replace(/=.*/, ":string"));
  const limits = present.filter((one) => one.startsWith(bounded)).map((one) => Number(one.slice(bounded.length)));
  const isWider = (one: number): boolean => (bounded.endsWith("<=") ? one >= Number(limit) : one <= Number(limit));
  return limits.length === 0 || limits.some(isWider);
}
