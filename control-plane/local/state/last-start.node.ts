// What `up` remembers of its previous start in a state folder, to decide between the configuration
// file and an applied version. A missing or damaged record is no error: then the version in use stays in use.

import { existsSync } from "node:fs";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import * as z from "zod";
import { parseJson } from "../../../config/runtime/parse-json.ts";
import { readTextLeniently } from "../../input/read-text.node.ts";

const schema = z.object({
  v: z.literal(1),
  /** In milliseconds since 1970. */
  startedAt: z.number(),
  /** The configuration file's path, and the options of `up` that change its routes and origins, as JSON. */
  startedWith: z.string(),
});

export type LastStart = z.output<typeof schema>;

const fileIn = (folder: string): string => join(folder, "last-start.json");

/** Reads the record of the previous start. Undefined if it is missing or damaged, as at the first start. */
export const readLastStart = (folder: string): LastStart | undefined =>
  existsSync(fileIn(folder)) ? schema.safeParse(parseJson(readTextLeniently(fileIn(folder)))).data : undefined;

export const writeLastStart = (folder: string, start: LastStart): Promise<void> =>
  writeFile(fileIn(folder), `${JSON.stringify(start)}\n`, { mode: 0o600 });
