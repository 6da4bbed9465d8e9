// Visitors in Chromium, each with a cookie jar of their own and with analytics cookies, as most real visitors have.
// A journey is made directly and through Meridian. Its result must be the same, and so must the errors on its way.

import { randomInt } from "node:crypto";
import type { Browser, BrowserContextOptions, Page } from "playwright-core";
import { expect } from "vitest";
import { findBrowser } from "../../control-plane/doctor/find-browser.node.ts";
import { startBrowser } from "../fixtures/browser.node.ts";

/** A site's two addresses, without a final slash, and the browser that visits them. */
export interface Ways {
  readonly browser: Browser;
  readonly direct: string;
  readonly through: string;
}

/** Opens an empty page for a new visitor. Its `goto` takes paths. */
export type NewVisitor = (options?: BrowserContextOptions) => Promise<Page>;

/** What visitors do at the address `base`. It returns what they saw, without that address and without random values. */
export type Journey<Seen> = (newVisitor: NewVisitor, base: string) => Promise<Seen>;

/** Starts Chromium. Throws if there is none: these tests are never skipped. */
export function openBrowser(): Promise<Browser> {
  const executable = findBrowser();
  if (executable === undefined) throw new Error("no Chromium was found: `npm run browser` installs one");
  return startBrowser(executable);
}

/** Makes a journey at one address. `errors` are the responses with a status from 400, and the pages' exceptions. */
export async function travel<Seen>(
  browser: Browser,
  base: string,
  journey: Journey<Seen>,
): Promise<{ readonly seen: Seen; readonly errors: readonly string[] }> {
  const pages: Page[] = [];
  const errors = new Set<string>();
  const newVisitor: NewVisitor = async (options = {}) => {
    const context = await browser.newContext({ baseURL: base, locale: "en-US", ...options });
    context.setDefaultTimeout(60_000);
    if (options.storageState === undefined) {
      await context.addCookies([
        { url: base, name: "_ga", value: `GA1.1.${randomInt(2 ** 31)}.1790000000` },
        { url: base, name: "_fbp", value: `fb.1.1790000000000.${randomInt(2 ** 31)}` },
      ]);
    }
    context.on("weberror", (error) => errors.add(error.error().message.replaceAll(base, "")));
    context.on("response", (response) => {
      if (response.status() >= 400) errors.add(`${response.status()} ${new URL(response.url()).pathname}`);
    });
    const page = await context.newPage();
    pages.push(page);
    return page;
  };
  try {
    const seen = await journey(newVisitor, base);
    for (const page of pages) {
      if (page.url().startsWith("http")) expect(new URL(page.url()).origin, "where the journey ended").toBe(base);
    }
    return { seen, errors: [...errors].sort() };
  } catch (cause) {
    throw new Error(`the journey failed at ${base}; errors on its way: ${[...errors].join(", ") || "none"}`, { cause });
  } finally {
    await Promise.all(pages.map((page) => page.context().close()));
  }
}

/**
 * Makes a journey directly and then through Meridian, and expects equal results. It returns the result, which the test
 * must check too: two failures can be equal.
 */
export async function bothWays<Seen>({ browser, direct, through }: Ways, journey: Journey<Seen>): Promise<Seen> {
  const directly = await travel(browser, direct, journey);
  expect(await travel(browser, through, journey), "through Meridian, compared with directly").toEqual(directly);
  return directly.seen;
}
