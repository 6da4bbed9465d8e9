// Finds U+FFFD in settings and their names. A decoder writes it for bytes that it cannot read, so the setting is not
// what its author wrote: a route for such a path matches no request, and protects nothing.

import { type ConfigError, formatPath } from "./schema-errors.ts";

const LOST = "\uFFFD";
const DETAIL = "has U+FFFD in place of a lost character: save its file as UTF-8, and write that character again";

/** Returns an error for each name or value that contains U+FFFD. `settings` must match the schema. */
export function lostCharacters(settings: object): ConfigError[] {
  const errors: ConfigError[] = [];
  const visit = (parent: object, path: readonly PropertyKey[]): void => {
    for (const [name, value] of Array.isArray(parent) ? parent.entries() : Object.entries(parent)) {
      const isLost = [name, value].some((text) => typeof text === "string" && text.includes(LOST));
      if (isLost) errors.push({ path: formatPath([...path, name]), detail: DETAIL });
      else if (typeof value === "object" && value !== null) visit(value, [...path, name]);
    }
  };
  visit(settings, []);
  return errors;
}
