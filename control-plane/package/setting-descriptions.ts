// Puts each setting's description into the package's declarations, where editors read it. A description is written
// once, as the comment of a member in config/schema/. The compiler drops those comments, because zod maps each shape.
// **Decided: the build adds comments, and changes no type.** Named interfaces would keep the comments too, but a user's
// `declaration: true` then fails (TS2883) on each interface that the package does not export.
// Both texts are read by their layout, which the formatter and the compiler fix.

/**
 * The comments before constants and their members, by path: `routeSchema.whenCutOff`. Indentation shows what a member
 * belongs to.
 */
export function commentsIn(sources: readonly string[]): ReadonlyMap<string, string> {
  const comments = new Map<string, string>();
  for (const text of sources) {
    let enclosing: { readonly indent: number; readonly name: string }[] = [];
    const parts = /^(?: *\/\*\*((?:(?!\*\/)[\s\S])*)\*\/\r?\n)?( *)(?:(?:export )?const )?(\w+)(?::| = |,$)/gm;
    for (const [, about, spaces = "", name = ""] of text.matchAll(parts)) {
      enclosing = [...enclosing.filter(({ indent }) => indent < spaces.length), { indent: spaces.length, name }];
      const comment = about?.replaceAll(/\s*\n\s*\*\s?/g, " ").trim();
      if (comment !== undefined) comments.set(enclosing.map((one) => one.name).join("."), comment);
    }
  }
  return comments;
}

/** The descriptions of each object's members. The key is the object's signature. */
export type Descriptions = ReadonlyMap<string, ReadonlyMap<string, string>>;

/** Identifies an object by the names of its members, because the compiler copies a type without its name. */
const signatureOf = (names: Iterable<string>): string => [...names].sort().join(", ");

/** The descriptions in the schema's source files. Throws if two described objects have the same members. */
export function descriptionsIn(sources: readonly string[]): Descriptions {
  const objects = new Map<string, Map<string, string>>();
  // The other files of the folder have comments too, but no settings.
  for (const [path, comment] of commentsIn(sources.filter((text) => text.includes(".strictObject(")))) {
    const dot = path.lastIndexOf(".");
    if (dot === -1) continue;
    const object = path.slice(0, dot);
    objects.set(object, (objects.get(object) ?? new Map()).set(path.slice(dot + 1), comment));
  }
  const descriptions = new Map<string, ReadonlyMap<string, string>>();
  for (const [object, members] of objects) {
    const signature = signatureOf(members.keys());
    if (descriptions.has(signature)) {
      throw new Error(`${object} has the same members as another schema (${signature}). Let both use one schema.`);
    }
    descriptions.set(signature, members);
  }
  return descriptions;
}

/** An object type in a declaration file. */
interface ObjectType {
  readonly names: string[];
  /** The member whose type contains this object. */
  readonly owner: Member | undefined;
  /** Whether the members are the values of an enum, and so no settings. */
  readonly isEnum: boolean;
}

interface Member {
  readonly name: string;
  readonly object: ObjectType;
}

/** The member that each line declares, if any. */
function membersOf(lines: readonly string[]): (Member | undefined)[] {
  const open: ObjectType[] = [];
  return lines.map((line) => {
    const closed = /^ *\}/.test(line) ? open.pop() : undefined;
    const [name, object] = [/^ +(\w+)\??: /.exec(line)?.[1], open.at(-1)];
    const member = name === undefined || object === undefined || object.isEnum ? undefined : { name, object };
    member?.object.names.push(member.name);
    if (line.endsWith("{"))
      open.push({ names: [], owner: member ?? closed?.owner, isEnum: line.endsWith("ZodEnum<{") });
    return member;
  });
}

/**
 * A declaration file with a comment before each setting. An object without comments of its own, such as `rateLimit`, is
 * described as a whole, so its members get that description.
 */
export function withDescriptions(declarations: string, descriptions: Descriptions): string {
  const describe = (member: Member | undefined): string | undefined =>
    member && (descriptions.get(signatureOf(member.object.names))?.get(member.name) ?? describe(member.object.owner));
  const lines = declarations.split("\n");
  const members = membersOf(lines);
  return lines
    .map((line, index) => {
      const description = describe(members[index]);
      return description === undefined
        ? line
        : line.replace(/^ */, (indent) => `${indent}/** ${description} */\n${indent}`);
    })
    .join("\n");
}
