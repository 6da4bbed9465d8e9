// When a site counts as broken, by the requests that an edge has counted.

import { describe, expect, test } from "vitest";
import { mergeTops, type Tops } from "../../../../config/runtime/metrics/tops.ts";
import { epochMillis } from "../../../../config/runtime/units.ts";
import { siteProblemOf } from "../../../../control-plane/api/observe/site-problem.ts";
import { PathSums } from "../../../../edge/observe/path-sums.ts";
import { given, recorded, type SentRequest } from "../../../edge/observe/recorded.ts";

const [SITE, SECOND] = ["https://shop.example", "https://blog.example"];
const [MAX, FIRST] = ["Most requests fail", "The first page fails"];
const PAGES = "/a /b /c /d";
const PRODUCTS = "/p/sony-wh1000xm5-black /p/4006381333931";
const list = (end: string): string => Array.from({ length: 30 }, (_, index) => `/${index}${end}`).join(" ");

/** Who sends a URL's request in each turn. `isGuarded`: Meridian itself responds. */
type From = (turn: number) => SentRequest & { readonly isGuarded?: true };
const OWNER: From = () => ({});
const VISITORS: From = (turn) => ({ address: `198.51.100.${turn % 250}` });
const ROBOT: From = (turn) => ({ address: `2001:db8::${turn + 1}`, headers: { "user-agent": `Robot/${turn}` } });
const SCRIPT: From = () => ({ headers: { "user-agent": "curl/8" } });
const guarded =
  (from: From): From =>
  (turn) => ({ ...from(turn), isGuarded: true });

/** Requests for each of some URLs, or a pause in minutes. */
type Step = readonly [urls: string, times: number, status: number, from: From] | number;
const get = (urls: string, times: number, status = 200, from = OWNER): Step => [urls, times, status, from];

function errorAfter(steps: readonly Step[], servedPerListed = 1) {
  const tops: Tops = {};
  let now = 0;
  for (const step of steps) {
    now += typeof step === "number" ? step * 60_000 : 10;
    if (typeof step === "number") continue;
    const [urls, times, status, from] = step;
    const pushed: Tops = {};
    const sums = new PathSums(pushed);
    for (const url of urls.split(" ")) {
      const content = url.endsWith(".css") ? "file" : url.includes("/api/") ? "other" : "page";
      for (let turn = 0; turn < times; turn += 1) {
        const sent = { url: new URL(url, SITE).href, arrivedAt: now, ...from(turn) };
        sums.add(recorded(sent, { ...(!sent.isGuarded && given({})), status }), content);
      }
    }
    sums.flush();
    mergeTops(tops, pushed, Infinity);
  }
  const paths = Object.entries(tops.paths ?? {});
  return siteProblemOf({ paths, configured: [SITE, SECOND], servedPerListed }, epochMillis(now));
}

test.each([
  ["the origin refuses everything", [get(PAGES, 3, 403)], MAX],
  ["most pages are missing", [get("/", 10), get("/a /b", 9, 404)], MAX],
  ["pages have just broken", [get(`/ ${PAGES}`, 500), get(PAGES, 3, 404)], MAX],
  ["pages break, and their files work", [get(PAGES, 9), get(PAGES, 3, 404), get("/a.css", 900)], MAX],
  ["many rare pages break", [get(`/ ${list("")}`, 9), 60, get("/", 9), get(list(""), 1, 404)], MAX],
  ["masked URLs fail after a good morning", [get("/", 900), 9, get("/", 5), get(PRODUCTS, 20, 404)], MAX],
  ["masked URLs fail beside a scanner", [get("/", 5), get(list(".php"), 2, 404), get(PRODUCTS, 20, 404)], MAX],
  ["an API refuses every id", [get("/api/health", 2), get("/api/4006381333931", 20, 403)], MAX],
  ["a small second host fails", [get("/", 900), get(`${SECOND}/a`, 5, 404)], MAX],
  ["an unnamed host fails at several URLs", [get("/", 900), get("//new.example/ //new.example/a", 3, 404)], MAX],
  ["the first page has never worked", [get("/", 1, 404), get("/a", 99)], FIRST],
  ["the first page of a quiet site breaks", [get("/", 900), get("/", 2, 502), 30, get("/", 1, 502)], FIRST],
  ["a second host's first page breaks", [get(`/ ${SECOND}/`, 9), get(`${SECOND}/`, 3, 404)], FIRST],
])("a site is failing when %s", (_, steps, title) => expect(errorAfter(steps)?.title).toBe(title));

test.each([
  ["the first page was repaired", [get("/", 9, 502), get("/", 1)]],
  ["half of the broken pages work again", [get(PAGES, 90, 404), get("/a /b", 1)]],
  ["visitors have left the broken pages", [get(PAGES, 9, 404), 3, get("/", 9)]],
  ["its errors are long ago", [get("/", 1), get(PAGES, 9, 404), 15.1]],
  ["one of its pages was deleted", [get(PAGES, 50), get("/a", 9, 404)]],
  ["some products are missing", [get(PRODUCTS, 9, 404), get(PRODUCTS, 90), get(PRODUCTS, 1, 404)]],
  ["a robot was refused at the first page", [get(`/ ${PAGES}`, 90), get("/", 20, 403)]],
  ["a robot guesses passwords", [get("/", 5), get("/api/login", 90, 429)]],
  ["an API has no first page", [get("/api/a", 9), get("/", 3, 404)]],
  ["an idle host has no first page", [get("/", 9), get(`${SECOND}/`, 1, 404)]],
  ["a scanner tries many paths", [get("/", 5), get(list(""), 2, 404)]],
  ["a scanner repeats its list", [get("/", 5), get(`${list(".php")} /admin /backup`, 9, 404)]],
  ["a scanner returns every hour", [get("/", 5), ...[1, 2, 3, 4, 5].flatMap(() => [60, get(list(""), 1, 404)])]],
  ["a scanner tries random paths", [get("/", 5), get("/5f4dcc3b5aa765d6 /5f4dcc3b5aa765d6.html", 90, 404)]],
  ["a scanner sends another host", [get("/", 5), get("http://203.0.113.7/", 90, 404)]],
  ["only a scanner came", [get(list(""), 1, 404)]],
])("a site is not failing when %s", (_, steps) => expect(errorAfter(steps)).toBeUndefined());

describe.each([401, 403, 429])("refusals with %i", (status) => {
  const visits = get(`/ ${PAGES}`, 6, 200, VISITORS);
  const refuse = (urls: string, times: number, from: From): Step => get(urls, times, status, from);

  test.each([
    ["a few visitors", [get("/", 30, 200, VISITORS), refuse("/", 5, guarded(VISITORS))]],
    ["a robot at one URL", [visits, refuse("/", 500, ROBOT)]],
    ["a robot at all URLs", [visits, refuse(`/ ${PAGES} ${list("")}`, 20, ROBOT)]],
    ["a robot that was served at first", [visits, get(PAGES, 5, 200, ROBOT), refuse(PAGES, 99, guarded(ROBOT))]],
    ["a robot before any visitor", [refuse(`/ ${PAGES}`, 99, guarded(ROBOT))]],
    ["a robot at night", [visits, 30, refuse(PAGES, 99, ROBOT)]],
    ["a robot at an unvisited first page", [get(PAGES, 6, 200, VISITORS), refuse("/", 9, ROBOT)]],
    ["a robot, and a few visitors elsewhere", [visits, refuse("/staff", 6, VISITORS), refuse(PAGES, 99, ROBOT)]],
    ["a robot after a repair", [refuse(PAGES, 9, VISITORS), visits, refuse(PAGES, 99, ROBOT)]],
    ["one client of an API", [get("/api/a", 9, 200, VISITORS), refuse("/api/a", 99, ROBOT)]],
    ["an owner who tries a guard", [get("/", 9), refuse("/", 99, guarded(OWNER))]],
    ["a script at the owner's address", [get("/", 9), refuse("/", 99, SCRIPT)]],
  ])("do not count as a failure for %s", (_, steps) => expect(errorAfter(steps)).toBeUndefined());

  test.each([
    ["everybody", [visits, refuse(PAGES, 9, VISITORS)]],
    ["everybody, by a guard", [visits, refuse(PAGES, 9, guarded(VISITORS))]],
    ["everybody, and last a robot", [visits, refuse(PAGES, 9, VISITORS), refuse(PAGES, 99, ROBOT)]],
    [
      "everybody, each at another URL",
      [visits, 9, ...[1, 2, 3, 4, 5].map((one) => refuse(`/${one}`, 3, () => VISITORS(one)))],
    ],
    ["the origin's only visitor", [get("/", 9), refuse("/", 20, OWNER)]],
  ])("count as a failure for %s", (_, steps) => expect(errorAfter(steps)?.title).toBe(MAX));

  test("of a robot hide no outage", () => {
    expect(errorAfter([visits, get(PAGES, 3, 502), refuse("/x", 500, ROBOT)])?.title).toBe(MAX);
  });
});

test("a failure names the worst URL, unless a large site's unlisted URLs outweigh it", () => {
  const steps = [get("/", 10), get("/a", 5, 404), get("/b", 9, 502)];
  expect(errorAfter(steps)?.detail).toBe(
    `${SITE}/b responds with 502. In the last minutes, 2 URLs of this host have failed.`,
  );
  expect(errorAfter(steps, 2)).toBeUndefined();
});

test.each([
  [[get("/", 9), get("/", 3, 502), 0.99], FIRST, undefined],
  [[get("/", 9), get("/", 3, 502), 1.01], "The first page failed 1 min ago", true],
  [[get("/", 9), get("/", 3, 502), 150], "The first page failed 2 h ago", true],
  [[get(PAGES, 3, 502), 5.5], "Most requests failed 5 min ago", true],
  [[get(PAGES, 9, 502), 2, get("/rare", 1, 502)], MAX, undefined],
])("a failure that has not recurred for a minute is given with its age: %#", (steps, title, isPast) => {
  const problem = errorAfter(steps);
  expect([problem?.title, problem?.isPast]).toEqual([title, isPast]);
});

test("one host's past failure does not hide another host's present one", () => {
  const steps = [get(`/ ${SECOND}/`, 9), get("/", 3, 502), 30, get(`${SECOND}/`, 3, 404)];
  expect(errorAfter(steps)).toMatchObject({ site: SECOND, title: FIRST });
});
