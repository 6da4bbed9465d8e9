// `deploy` asks only for the secrets that `secretNames` lists, so that must know every setting that names one.

import { expect, test } from "vitest";
import * as z from "zod";
import { actionsSchema } from "../../../config/schema/action-schema.ts";
import { secretName } from "../../../config/schema/rules.ts";
import { type Config, configSchema } from "../../../config/schema/schema.ts";
import { secretNames } from "../../../config/schema/secrets.ts";

/** A value that has all of a schema's settings for secrets. Each secret is named by its path, and added to `paths`. */
function withSecrets(schema: z.core.$ZodType, path: string, paths: string[]): unknown {
  const below = (inner: z.core.$ZodType, step = ""): unknown => withSecrets(inner, path + step, paths);
  if (schema === secretName) {
    paths.push(path);
    return path;
  }
  if (schema instanceof z.ZodObject)
    return Object.fromEntries(Object.entries(schema.shape).map(([name, inner]) => [name, below(inner, `.${name}`)]));
  if (schema instanceof z.ZodRecord) return { any: below(schema.valueType, ".*") };
  if (schema instanceof z.ZodArray) return [below(schema.element, "[]")];
  if (schema instanceof z.ZodUnion) return schema.options.map((option) => below(option)).find(Boolean);
  if (schema instanceof z.ZodPipe) return below(schema.in) ?? below(schema.out);
  const { innerType } = schema._zod.def as { readonly innerType?: z.core.$ZodType };
  return innerType && below(innerType);
}

test("config/schema/secrets.ts knows every setting and action that names a secret", () => {
  const paths: string[] = [];
  // A checked configuration has the site's actions in its routes.
  const { actions: _ofSite, ...settings } = configSchema.shape;
  const checked = z.object({ ...settings, routes: z.array(z.object({ actions: actionsSchema })) });
  const config = withSecrets(checked, "config", paths) as Config;
  expect(paths).toContain("config.routes[].actions.signed.keys.*");
  expect(secretNames(config).toSorted()).toEqual(paths.toSorted());
});
