// Finds a key that one object of a configuration's module has twice. JavaScript keeps the last value without a word, so
// a pasted `key: { ... }` vanishes if the route has another below it. Only the source shows that. In JSON it is an error.

import { printable } from "../../../config/runtime/text/printable.ts";
import { sourceOf } from "../../package/import-configuration.node.ts";

/** A line for each repeated key in these files, with both places. Never rejects. */
export async function repeatedKeys(files: Iterable<string>): Promise<string[]> {
  const modules = [...files].filter((file) => !/\.json$/i.test(file));
  const found = modules.map((file) =>
    repeatedIn(file).catch(({ message }: Error) => [`${file}: was not checked for repeated keys: ${message}`]),
  );
  return (await Promise.all(found)).flat().map((line) => printable(line));
}

async function repeatedIn(file: string): Promise<string[]> {
  // esbuild is imported here, so that commands which read no configuration do not load it.
  const { transform } = await import("esbuild");
  const { warnings } = await transform(sourceOf(file), { loader: /ts$/i.test(file) ? "ts" : "js" });
  return warnings
    .filter(({ id }) => id === "duplicate-object-key")
    .map(({ text, location, notes: [first] }) => {
      const [key = "a key"] = /".*"/.exec(text) ?? [];
      const why = `line ${location?.line} sets it again in the same object`;
      return `${file}:${first?.location?.line}: ${key} has no effect, because ${why}; merge the two into one`;
    });
}
