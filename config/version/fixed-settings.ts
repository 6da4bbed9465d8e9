// The settings that no version can change: all but routes, origins and actions. The control API names each by a digest,
// so that `meridian config` can say which settings of a file need a deployment. **Decided: no value leaves the CDN.** A
// collector's URL may contain a key, and every token that may read gets this response.

import { isJsonObject } from "../runtime/parse-json.ts";
import { type Config, configSchema } from "../schema/schema.ts";

/** For each setting that only a deployment can change, the SHA-256 of its value with all defaults, in hex. */
export type FixedSettings = Readonly<Record<string, string>>;

/** Computes the digests of the settings that cannot change at run time. The order of an object's members is ignored. */
export async function fixedSettings(
  config: Config,
  sha256: (text: string) => string | Promise<string>,
): Promise<FixedSettings> {
  const names = Object.keys(configSchema.shape).filter((name) => !["origins", "routes", "actions"].includes(name));
  const digestOf = async (name: string): Promise<readonly [string, string]> => {
    const text = JSON.stringify([name, config[name as keyof Config]], inOrder);
    return [name, await sha256(text)];
  };
  return Object.fromEntries(await Promise.all(names.map(digestOf)));
}

const inOrder = (_name: string, value: unknown): unknown =>
  isJsonObject(value)
    ? Object.fromEntries(Object.entries(value).sort(([one], [other]) => (one < other ? -1 : 1)))
    : value;
