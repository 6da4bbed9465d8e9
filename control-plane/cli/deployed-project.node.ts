// Guesses whether a project has a deployment, for which a command may have been meant. It only searches the text of
// wrangler's file, because loading wrangler would slow every command down. A wrong guess costs or saves one line.
// It cannot see routes that only Cloudflare's dashboard has.

import { dirname } from "node:path";
import { recordedTrials } from "../deploy/trial/record.node.ts";
import { readText } from "../input/read-text.node.ts";
import { findStateFolder } from "../local/installation.node.ts";
import { wranglerFile } from "../package/wrangler-file.node.ts";

/** A comment in TOML, or a line of comment in JSON. */
const COMMENT = /#.*|^\s*\/\/.*/gm;
/** The key `route` or `routes` with any value but an empty list, or a TOML table of that name. */
const ROUTES = /(?:^|[\s{,.])"?routes?"?\s*[=:]\s*(?!\[\s*\])\S|[[.]routes?\]/;

/** Whether the text of a wrangler file has a route, in any environment. */
export const hasRoutes = (text: string): boolean => ROUTES.test(text.replace(COMMENT, ""));

/** Whether the project at or above `folder` has routes or a trial. */
export function isDeployed(folder: string): boolean {
  const state = findStateFolder(folder);
  try {
    const file = readText(wranglerFile(dirname(state)));
    return (file.kind !== "unreadable" && hasRoutes(file.text)) || recordedTrials(state).length > 0;
  } catch {
    // A file that cannot be read must not stop a purge.
    return false;
  }
}
