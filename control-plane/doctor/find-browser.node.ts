// Finds the browser for tests of pages: Debian's chromium or another that is installed.

import { accessSync, constants } from "node:fs";
import { delimiter, join } from "node:path";
import { chromium } from "playwright-core";

/** The headless shell comes first. It has the same engine, and opens a page in a fraction of the time. */
const NAMES = ["chromium-headless-shell", "chromium", "chromium-browser", "google-chrome", "google-chrome-stable"];

const isExecutable = (path: string): boolean => {
  try {
    accessSync(path, constants.X_OK);
    return true;
  } catch {
    return false;
  }
};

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
