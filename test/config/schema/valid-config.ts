// A configuration with its defaults, or its errors, for tests that begin with a written one.

import type { Config } from "../../../config/schema/schema.ts";
import { type Validation, validate } from "../../../config/schema/validate.ts";

/** The configuration of a validation. Throws the errors of an invalid one. */
export function configFrom(result: Validation): Config {
  if (result.kind === "invalid") throw new Error(JSON.stringify(result.errors));
  return result.config;
}

export const validConfig = (input: unknown): Config => configFrom(validate(input));

/** The errors as "path: detail". */
export function errorsIn(input: unknown): string[] {
  const result = validate(input);
  return result.kind === "valid" ? [] : result.errors.map(({ path, detail }) => `${path}: ${detail}`);
}
