// What the applications in `apps/` have in common: a working copy to build in, and pages that have one heading and
// that mark themselves once their scripts run.

import { cp, rm, writeFile } from "node:fs/promises";
import type { Page } from "playwright-core";
import { ROOT } from "../tidy/source-tree.ts";

/** The folder of the applications, with their installed packages. */
export const APPS = `${ROOT}test/sites/apps`;

/** Makes a clean copy of an application and returns its folder, which git and the project's checks ignore. */
export async function workingCopy(name: string): Promise<string> {
  const folder = `${APPS}/dist/${name}`;
  await rm(folder, { recursive: true, force: true });
  await cp(`${APPS}/${name}`, folder, { recursive: true });
  await writeFile(`${folder}/package.json`, '{ "private": true, "type": "module" }');
  // Bundlers would otherwise use Meridian's own.
  await writeFile(`${APPS}/dist/tsconfig.json`, "{}");
  return folder;
}

/** Loads a page, and returns its heading once its scripts run. */
export async function load(page: Page, path: string): Promise<string> {
  await page.goto(path);
  await page.waitForSelector("body[data-hydrated]");
  return page.innerText("h1");
}

/** Loads a page with what it prefetches, and returns its heading. */
export async function open(page: Page, path: string): Promise<string> {
  await load(page, path);
  await page.waitForLoadState("networkidle");
  return page.innerText("h1");
}

/** Follows the link of this name, and returns the heading of its page, which contains the name. */
export async function follow(page: Page, name: string): Promise<string> {
  await page.getByRole("link", { name }).click();
  return page.getByRole("heading", { name }).innerText();
}

/** Fills the page's form, and presses the button of this name. */
export async function submit(page: Page, name: string, values: Readonly<Record<string, string>>): Promise<void> {
  for (const [field, value] of Object.entries(values)) await page.fill(`[name=${field}]`, value);
  await page.getByRole("button", { name }).click();
}

/** Loads a page and submits its form, which loads another page. Returns that page's heading, or its text if it has none. */
export async function send(
  page: Page,
  path: string,
  button: string,
  values: Readonly<Record<string, string>>,
): Promise<string> {
  await load(page, path);
  const loaded = page.waitForEvent("load");
  await submit(page, button, values);
  await loaded;
  return page.locator("h1, pre").first().innerText();
}
