// Finds the browser for tests of pages: Debian's chromium or another that is installed.

import { delimiter, join } from "node:path";
import { chromium } from "playwright-core";
import { isExecutable } from "../monitoring/programs.node.ts";

/** The headless shell comes first. It has the same engine, and opens a page in a fraction of the time. */
const NAMES = ["chromium-headless-shell", "chromium", "chromium-browser", "google-chrome", "google-chrome-stable"];

/**
 * The browser's program: MERIDIAN_BROWSER, on the search path, or what playwright-core installed; undefined if there is
 * none.
 */
export function findBrowser(): string | undefined {
  const folders = [...(process.env.PATH ?? "").split(delimiter), "/usr/bin", "/usr/local/bin"];
  const candidates = NAMES.flatMap((name) => folders.map((folder) => join(folder, name)));
  return [process.env.MERIDIAN_BROWSER ?? "", ...candidates, chromium.executablePath()].find(
    (path) => path !== "" && isExecutable(path),
  );
}
