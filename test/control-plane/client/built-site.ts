// A build's folder and a fake control API for it, for the tests of `purge --prefetch` and of the Action.
// The folder is served at https://h/docs/.

import { mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { temporaryFolder } from "../../fixtures/scoped.node.ts";
import { RECEIPT, type Responder } from "../cli/fake-api.ts";

const HASHED = ["assets/@[id].CqogUay8.js", "assets/app-4f2aB9c1.css", "assets/thé #1-Dk3_x9Qa.mjs"];
const OTHERS = ["index.html", "config.js", "a-4f2aB9c1.js.map", ".cache/a-4f2aB9c1.js", "node_modules/a-4f2aB9c1.js"];

/** The hashed files' URLs, as a browser spells them. */
export const BUILD_URLS = [
  "https://h/docs/assets/@[id].CqogUay8.js",
  "https://h/docs/assets/app-4f2aB9c1.css",
  "https://h/docs/assets/th%C3%A9%20%231-Dk3_x9Qa.mjs",
];

/** Writes a folder that lasts until the test ends. */
export function writeBuild(files: readonly string[] = [...HASHED, ...OTHERS]): string {
  const folder = temporaryFolder();
  for (const file of files) {
    mkdirSync(dirname(join(folder, file)), { recursive: true });
    writeFileSync(join(folder, file), "");
  }
  return folder;
}

interface Origin {
  /** A URL whose response is no immutable file. */
  readonly unmarked?: string | undefined;
  /** Changes to the prefetch's last line. */
  readonly counts?: object;
}

export const buildApi =
  ({ unmarked = "", counts }: Origin = {}): Responder =>
  ({ url, body }) => {
    if (url === "/v1/prefetch") {
      const ended = { kind: "ended", warm: 3, unstored: 0, passedOver: 0, failed: 0, bytes: 9, left: [], omitted: 0 };
      return { status: 200, body: `${JSON.stringify({ ...ended, ...counts })}\n` };
    }
    const { dryRun, keepImmutable, prefixes } = body as { dryRun?: true; keepImmutable?: true; prefixes: string[] };
    if (!dryRun) return { status: 200, body: { ...RECEIPT, state: "complete" } };
    const entries = prefixes.filter((prefix) => !keepImmutable || prefix === unmarked).length;
    const { scopes } = RECEIPT;
    return { status: 200, body: { dryRun, soft: false, scopes, entries, bytes: 0, regions: [], missing: [] } };
  };
