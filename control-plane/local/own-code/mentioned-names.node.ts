// Finds the names by which a team's own code may read a variable: in meridian.worker.ts and all that it imports, but not in
// Meridian's code, comments, types or unused code. The code is searched and not run. `env` can be passed on under any
// name, so every property and every whole string counts. A name that the code computes is not found.

import { existsSync } from "node:fs";
import type { BuildSettings } from "../../../config/deployment/platform-settings.ts";
import { buildOwnCode, minified } from "../bundle/own-build.node.ts";

/**
 * Matches a name in minified code: `.NAME`, `"NAME"` or `{NAME:local}`. The minifier turns `{ NAME }` into the last
 * form.
 */
const MENTION = /(?<!\.)\.([\w$]+)|(?<=["'`])([\w$.-]+)(?=["'`])|[{,]([\w$]+):/g;

/** The names that the code in `ownFile` mentions; none if there is no such file, or it does not build. */
export async function mentionedNames(ownFile: string, settings?: BuildSettings): Promise<ReadonlySet<string>> {
  // A build error is ignored here. The build of the whole script reports it, and stops the deployment.
  const code = existsSync(ownFile)
    ? await buildOwnCode(ownFile, { ...settings, keepNames: false }).then(minified, () => "")
    : "";
  return new Set([...code.matchAll(MENTION)].map(([, one, two, three]) => one ?? two ?? three ?? ""));
}
