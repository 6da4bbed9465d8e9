// TiddlyWiki's server, whose page contains all notes and whose client saves a note whole. So a visitor who gets an old
// page overwrites newer edits for good. It runs behind the configuration of `init`, before and after one round of advice.

import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Browser } from "playwright-core";
import { afterAll, beforeAll, expect, test } from "vitest";
import { followAdvice } from "./advice.node.ts";
import { APPS } from "./app.node.ts";
import { freePorts, type Meridian, meridianBefore } from "./meridian.node.ts";
import { run, serve } from "./program.node.ts";
import { openBrowser, travel } from "./visitors.node.ts";

const ports = await freePorts();
const direct = `http://127.0.0.1:${ports.site}`;
let browser: Browser;
let cdn: Meridian;

beforeAll(async () => {
  const folder = await mkdtemp(join(tmpdir(), "meridian-tiddlywiki-"));
  const command = [`${APPS}/node_modules/tiddlywiki/tiddlywiki.js`, folder];
  await run(process.execPath, [...command, "--init", "server"]);
  const listen = ["--listen", "host=127.0.0.1", `port=${ports.site}`, "use-browser-cache=yes"];
  const wiki = await serve(ports.site, process.execPath, [...command, ...listen]);
  return () => wiki.stop().finally(() => rm(folder, { recursive: true, force: true }));
});
beforeAll(async () => {
  browser = await openBrowser();
  cdn = await meridianBefore(direct, ports.cdn);
});
afterAll(() => Promise.all([browser?.close(), cdn?.stop()]));

/** The note's text at the origin; empty if there is no note. */
async function savedNote(): Promise<string> {
  const note = await (await fetch(`${direct}/recipes/default/tiddlers/Note`)).text();
  return note && JSON.parse(note).text;
}

/** A new visitor opens the wiki, and appends a word to the note. The wiki's own client saves it. */
async function append(word: string): Promise<void> {
  await travel(browser, cdn.url, async (newVisitor) => {
    const page = await newVisitor();
    await Promise.all([page.waitForResponse(/tiddlers\.json/), page.goto("/")]);
    await page.evaluate(`$tw.wiki.setText("Note", "text", null, $tw.wiki.getTiddlerText("Note", "") + "${word};")`);
    await expect.poll(savedNote).toContain(word);
  });
}

test("no edit is lost, before or after the advice", async () => {
  for (const word of ["one", "two", "three"]) await append(word);
  expect(await savedNote()).toBe("one;two;three;");
  const advised = await followAdvice(cdn);
  cdn = advised.cdn;
  expect(advised.changes, "changes to the origin").toEqual([]);
  for (const word of ["four", "five", "six"]) await append(word);
  expect(await savedNote()).toBe("one;two;three;four;five;six;");
});
