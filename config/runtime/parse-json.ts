// Parses untrusted JSON without throwing, and checks its basic shape before a schema validates it.

/** Parses JSON; undefined if it is invalid. */
export function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch (problem) {
    if (problem instanceof SyntaxError) return undefined;
    throw problem;
  }
}

export type JsonMembers = Readonly<Record<string, unknown>>;

/** Whether a value is an object as JSON has them: no list, promise or map. */
export const isJsonObject = (value: unknown): value is JsonMembers =>
  Object.prototype.toString.call(value) === "[object Object]";
