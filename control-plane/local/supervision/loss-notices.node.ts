// Tells the user that an origin relies on a header which a deployment may not get (config/runtime/http/lost-headers.ts).
// Every region reports that, and again after each restart; the user reads it once for each origin and header.

import { existsSync } from "node:fs";
import { type HeaderLoss, lossText } from "../../../config/runtime/http/lost-headers.ts";
import { readLogLine } from "../../../config/runtime/log-line.ts";
import { originBinding } from "../../../config/schema/origin-binding.ts";
import { readTextLeniently } from "../../input/read-text.node.ts";
import { wranglerFile } from "../../package/wrangler-file.node.ts";
import type { RuntimeLine } from "./runtime-lines.ts";

/** Returns a function to call with every line of every runtime. `file`: the project's wrangler configuration. */
export function lossNotices(notify: (text: string) => void, file?: string): (line: RuntimeLine) => void {
  const said = new Set<string>();
  return ({ message }) => {
    const { origin, loss } = (readLogLine(message) ?? {}) as { readonly origin?: string; readonly loss?: HeaderLoss };
    if (origin === undefined || loss === undefined || said.has(`${loss.kind} ${origin}`)) return;
    said.add(`${loss.kind} ${origin}`);
    if (isBound(origin, file ?? wranglerFile())) return;
    const { finding, advice } = lossText(loss);
    notify(`the origin "${origin}" ${finding}. ${advice}`);
  };
}

/**
 * Whether a deployment reaches the origin through a binding, which loses no headers. wrangler's file is searched as
 * text, because loading wrangler's parser would stall the front door.
 */
function isBound(origin: string, file: string): boolean {
  const settings = existsSync(file) ? readTextLeniently(file).replace(/(?:#|\/\/).*/g, "") : "";
  return settings.split(/["']/).includes(originBinding(origin));
}
