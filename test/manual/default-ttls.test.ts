// The guide's table of default TTLs says what the cache decides for each kind of response.

import { readFileSync } from "node:fs";
import { describe, expect, test } from "vitest";
import { dateIn, decide, policyWith } from "../edge/http/exchange.ts";
import { ROOT } from "../tidy/source-tree.ts";

type Sent = Record<string, string>;

const DAY = 86_400;
const guide = readFileSync(`${ROOT}docs/guide/caching.md`, "utf8");
const section = guide.split(/^## /m).find((text) => text.startsWith("What is cached")) ?? "";
const [, ...rows] = [...section.matchAll(/^\| (.+) \| (.+) \| (.+) \|$/gm)].map(
  ([, kind = "", ttl = "", setting = ""]) => ({ kind, ttl, setting: /`ttl\.(\w+)`/.exec(setting)?.[1] }),
);

const rendered = (type: string, ageSeconds = 365 * DAY): Sent => ({
  "content-type": type,
  "last-modified": dateIn(-ageSeconds),
});
const file = (type: string, ageSeconds?: number): Sent => ({ ...rendered(type, ageSeconds), "accept-ranges": "bytes" });
const picture = (cacheControl: string): Sent => ({ ...file("image/png"), "cache-control": cacheControl });
const page = (cacheControl: string): Sent => ({ ...file("text/html"), "cache-control": cacheControl });

/** Responses of each row's kind, by the row's first cell. */
const EXAMPLES: Record<string, readonly Sent[]> = {
  "`max-age=600` or `s-maxage=600`": [page("max-age=600"), picture("s-maxage=600")],
  "an image, a font or a video": ["image/png", "image/svg+xml", "font/woff2", "video/mp4"].map((type) => file(type)),
  "a script, a style sheet or a download": ["text/javascript", "text/css", "application/pdf"].map((type) => file(type)),
  "HTML from a file server, such as nginx or a bucket": [file("text/html")],
  "JSON from a file server": [file("application/json")],
  "HTML from an application": [rendered("text/html")],
  "JSON from an application": [rendered("application/json")],
  "HTML with `max-age=0`": [page("max-age=0")],
  "an image or a script with `max-age=0`": [picture("max-age=0")],
  "`no-cache`": [page("no-cache"), picture("no-cache, max-age=600")],
  "`private` or `no-store`": [page("private, max-age=600"), picture("no-store")],
};

const SECONDS: Record<string, number> = {
  none: 0,
  "five minutes": 300,
  "ten minutes": 600,
  "an hour": 3600,
  "a day": DAY,
};
const secondsIn = (text: string): number | undefined =>
  SECONDS[new RegExp(Object.keys(SECONDS).join("|")).exec(text)?.[0] ?? ""];

/** For how many seconds the cache serves a response without asking the origin. */
function freshSeconds(headers: Sent, ttl: object = {}): number {
  const decision = decide(headers, { policy: policyWith({ ttl }) });
  return decision.kind === "store" && !decision.freshness.alwaysRevalidate ? decision.freshness.freshFor / 1000 : 0;
}

test("each row of the guide's table has examples here", () => {
  expect(rows.map(({ kind }) => kind)).toEqual(Object.keys(EXAMPLES));
});

describe.each(rows)("$kind", ({ kind, ttl, setting }) => {
  const examples = EXAMPLES[kind] ?? [];

  test("gets the table's TTL on a route without settings", () => {
    for (const headers of examples) expect(freshSeconds(headers)).toBe(secondsIn(ttl));
  });

  test("gets the TTL of the setting that the table names, or of no setting if it names none", () => {
    const all = ["edgeSeconds", "pageSeconds", "assetSeconds", "defaultSeconds", "fileSeconds"];
    for (const name of setting ? [setting] : all) {
      for (const headers of examples) expect(freshSeconds(headers, { [name]: 777 })).toBe(setting ? 777 : 0);
    }
  });
});

test("a young file gets the TTL of the guide's example", () => {
  const [, hours, minutes] = /changed (\d+) hours ago is cached for (\d+) minutes/.exec(section) ?? [];
  expect(freshSeconds(file("image/png", Number(hours) * 3600))).toBe(Number(minutes) * 60);
});
