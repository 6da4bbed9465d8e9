// The two recipes of "Make your site faster", read from the guide, so that the benchmarks measure what owners paste.
// Each function throws if the guide lacks its recipe.

import { readFileSync } from "node:fs";
import type { ConfigInput } from "../../../config/schema/schema.ts";

export type Routes = ConfigInput["routes"];

const GUIDE = new URL("../../../docs/guide/geography.md", import.meta.url);

const section = (): string => /^## Make your site faster\n.*?(?=^## )/ms.exec(readFileSync(GUIDE, "utf8"))?.[0] ?? "";
const evaluate = <Value>(code: string): Value => new Function(`return ${code}`)();

function missing(what: string): never {
  throw new Error(`"Make your site faster" in docs/guide/geography.md has no ${what}`);
}

const routesToPaste = (): Routes =>
  [...section().matchAll(/^```ts\n(.*?)^```/gms)].flatMap(([, code]) => evaluate<Routes>(`[${code}]`));

/** For a static site: one route replaces those of `init` for files, and its last route gets another line of `ttl`. */
export function withStaticRecipe(routes: Routes): Routes {
  const files = routesToPaste().find(({ ttl }) => ttl !== undefined) ?? missing("route with a ttl");
  const line = /`([^`\n]*pageSeconds:[^`\n]*)`/.exec(section())?.[1] ?? missing("line with pageSeconds");
  return [files, ...routes.slice(-1).map((last) => ({ ...last, ...evaluate<object>(`{${line}}`) }))];
}

/** For an application: a first route for the `paths` of its public pictures. */
export function withPublicPictures(routes: Routes, paths: string[]): Routes {
  const pictures = routesToPaste().find(({ ttl }) => ttl === undefined) ?? missing("route without a ttl");
  return [{ ...pictures, match: { paths } }, ...routes];
}
