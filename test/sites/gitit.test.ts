// Gitit, a wiki that sends no lifetimes and cannot purge. Its owner answers the two questions of `init`, and does
// nothing else.

import { mkdir, mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { gunzipSync } from "node:zlib";
import { request } from "undici";
import { afterAll, beforeAll, expect, test } from "vitest";
import { NAVIGATION_LINES } from "../../config/runtime/http/browser-headers.ts";
import { requirePackages } from "./debian.node.ts";
import { freePorts, type Meridian, meridianBefore } from "./meridian.node.ts";
import { serve } from "./program.node.ts";

const BROWSER = Object.fromEntries(
  NAVIGATION_LINES.map((line) => line.split(": ")).map(([name, value]) => [name.toLowerCase(), value]),
);
const FEED_READER = { "user-agent": "Feedbin", accept: "application/atom+xml" };
const IMAGE = { ...BROWSER, accept: "image/*", "sec-fetch-mode": "no-cors", "sec-fetch-dest": "image" };
const PAGES = ["Assam", "Ceylon", "Mate"];
const COUNTRIES = ["DE", "JP"];

const ports = await freePorts();
const direct = `http://127.0.0.1:${ports.site}`;
let cdn: Meridian;
let login: string;

async function send(url: string, headers = {}, form?: Record<string, string>) {
  const body = form && new URLSearchParams(form).toString();
  const sent = { ...BROWSER, "accept-encoding": "gzip", ...headers };
  const options = form && {
    method: "POST",
    body,
    headers: { ...sent, "content-type": "application/x-www-form-urlencoded" },
  };
  const response = await request(url, options ?? { headers: sent });
  const isHit = `${response.headers["cache-status"]}`.includes(";hit");
  const bytes = Buffer.from(await response.body.arrayBuffer());
  const text = `${response.headers["content-encoding"] === "gzip" ? gunzipSync(bytes) : bytes}`;
  return { status: response.statusCode, headers: response.headers, text, isHit };
}

/** Saves a page as the wiki's form does. */
async function save(site: string, page: string, editedText: string): Promise<void> {
  const form = await send(`${site}/_edit/${page}`, { cookie: login });
  const sha1 = /value="([\da-f]{40})"/.exec(form.text)?.[1] ?? "";
  const saved = await send(
    `${site}/${page}`,
    { cookie: login },
    { editedText, logMsg: editedText, sha1, update: "Save" },
  );
  expect(saved.status, saved.text).toBe(303);
}

/** The last of several visits: the first ones teach the cache. */
async function visit(path: string, headers = {}) {
  for (const _ of [1, 2, 3]) await send(cdn.url + path, headers);
  return send(cdn.url + path, headers);
}

/**
 * Removes the menu's link to a random page, so that `init` writes the same settings in every run. The link redirects.
 * If its target repeats by chance, `init` mistakes it for a language redirect, and sets `variantHeaders`.
 */
async function removeRandomLink(folder: string): Promise<void> {
  const menu = await readFile("/usr/share/gitit/data/templates/sitenav.st", "utf8");
  await mkdir(join(folder, "templates"));
  await writeFile(join(folder, "templates/sitenav.st"), menu.replace(/^.*\/_random.*\n/m, ""));
}

beforeAll(async () => {
  await requirePackages(["gitit", "git"]);
  const folder = await mkdtemp(join(tmpdir(), "meridian-gitit-"));
  const settings = `address: 127.0.0.1\nport: ${ports.site}\nuse-feed: yes\nfeed-refresh-time: 0\n`;
  await writeFile(join(folder, "wiki.conf"), settings);
  await removeRandomLink(folder);
  const env = { GIT_COMMITTER_NAME: "Wiki", GIT_COMMITTER_EMAIL: "wiki@example.com", LANG: "C.UTF-8" };
  const wiki = await serve(ports.site, "gitit", ["-f", "wiki.conf"], { cwd: folder, env });
  const account = { username: "ann", email: "ann@example.com", password: "secret-1", password2: "secret-1" };
  const registered = await send(`${direct}/_register`, {}, { ...account, register: "Register" });
  [login] = `${registered.headers["set-cookie"]}`.split(";");
  for (const page of PAGES) await save(direct, page, `About ${page}`);
  expect((await send(direct)).text).not.toContain("/_random");
  return () => wiki.stop().finally(() => rm(folder, { recursive: true, force: true }));
});
beforeAll(async () => {
  cdn = await meridianBefore(direct, ports.cdn, ["--cache-pages", "--editors", "/"], "weur,apac");
});
afterAll(() => cdn?.stop());

test("pages become hits", async () => {
  for (const page of PAGES) expect(await visit(`/${page}`), page).toMatchObject({ status: 200, isHit: true });
});

test("prefetch and explain take the route that browsers take", async () => {
  await save(direct, "Keemun", "Smoky");
  await cdn.command("prefetch", `${cdn.url}/Keemun`, "--wait");
  expect((await send(`${cdn.url}/Keemun`, { "accept-encoding": "gzip, deflate, br, zstd" })).isHit).toBe(true);
  expect(JSON.parse(await cdn.command("explain", `${cdn.url}/Keemun`, "--json")).route).toBe("all");
});

test("an editor gets their own pages, and guests never get those", async () => {
  expect(await visit("/_edit/Mate", { cookie: login })).toMatchObject({ status: 200, isHit: false });
  expect((await visit("/_edit/Mate")).status).toBe(307);
});

test("three seconds after an edit, its page, the list and the feed are new in two regions, and files are hits", async () => {
  const watched = COUNTRIES.flatMap((country) =>
    [
      ["/Ceylon", {}, "Bright"],
      ["/_index", {}, "Darjeeling"],
      ["/_feed/", FEED_READER, "Bright"],
    ].map(([path, headers, text]) => ({ path, text, headers: { ...headers, "meridian-from": country } })),
  );
  const logos = COUNTRIES.map((country) => ({ ...IMAGE, "meridian-from": country }));
  // The feed is no page, so it has no lifetime.
  for (const { path, headers } of watched) expect((await visit(path, headers)).isHit, path).toBe(path !== "/_feed/");
  for (const headers of logos) await visit("/img/logo.png", headers);

  await save(cdn.url, "Darjeeling", "Muscatel");
  await save(cdn.url, "Ceylon", "Bright");
  // This is the promise under test, not a wait for something to happen.
  await pause(3_000);
  for (const { path, headers, text } of watched)
    expect((await send(cdn.url + path, headers)).text, path).toContain(text);
  for (const headers of logos) expect((await send(`${cdn.url}/img/logo.png`, headers)).isHit).toBe(true);
  expect(await cdn.command("purge", "list")).toMatch(
    /route:all.*pages of 127\.0\.0\.1|pages of 127\.0\.0\.1.*route:all/,
  );
});
