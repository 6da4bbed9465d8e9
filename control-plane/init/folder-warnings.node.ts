// Warns if the site's development server may serve `.meridian/`, which holds the control token.

import { existsSync, readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { isLoopback } from "../../config/runtime/url/loopback.ts";
import { readTextLeniently } from "../input/read-text.node.ts";
import { viteBaseOf } from "./programs.ts";
import type { FetchSite } from "./seen.ts";
import type { SiteSurvey } from "./survey.ts";

/**
 * The file that `init` requests to test whether the site's server exposes `.meridian/`. It always exists there, and is
 * no secret.
 */
const HARMLESS = ".meridian/.gitignore";

const IN_VITE =
  'Add "**/.meridian/**" to server.fs.deny in Vite\'s settings. That list replaces the default, so repeat ".env", ".env.*" and the others.';

/**
 * Warns if the site's server exposes the secrets in `.meridian/`. Also warns if `folder` has Vite settings that would
 * expose them.
 */
export async function servedState(
  fetchSite: FetchSite,
  survey: SiteSurvey,
  folder: string,
): Promise<readonly string[]> {
  const base = survey.seen.map(viteBaseOf).find((found) => found !== undefined);
  const risk = "serves .meridian/, with the token that controls the local run";
  if (await isServed(fetchSite, survey, join(folder, HARMLESS), base)) {
    const remedy = base === undefined ? "Deny that folder there, or install Meridian outside the served one." : IN_VITE;
    return [`${survey.origin} ${risk}. ${remedy}`];
  }
  const settings = readdirSync(folder).find((name) => /^vite\.config\.[cm]?[jt]s$/.test(name));
  if (base !== undefined || settings === undefined) return [];
  // No warning if the Vite settings mention `.meridian`, or SvelteKit, which serves only its own folders.
  const isClosed = /\.meridian|sveltekit/.test(readTextLeniently(join(folder, settings)));
  return isClosed ? [] : [`Vite's development server ${risk}. ${IN_VITE}`];
}

async function isServed(
  fetchSite: FetchSite,
  { origin, host }: SiteSurvey,
  file: string,
  base?: string,
): Promise<boolean> {
  if (!isLoopback(new URL(origin).hostname) || !existsSync(file)) return false;
  // Vite also serves files by their whole path, even if a framework serves the root.
  const paths = [`/${HARMLESS}`, ...(base === undefined ? [] : [`${base}@fs${pathToFileURL(file).pathname}`])];
  for (const path of paths) {
    const response = await fetchSite(path, { host, accept: "*/*" }).catch(() => undefined);
    // Compares the size, because an application may respond to every path with its page.
    if (response?.status === 200 && Number(response.headers["content-length"]) === statSync(file).size) return true;
  }
  return false;
}
