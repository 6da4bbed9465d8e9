// When a site counts as broken, and when a purge as mistaken.

import { expect, test } from "vitest";
import { emptyPurgeText } from "../../../../control-plane/api/observe/purge-effect.ts";
import { siteFaultOf } from "../../../../control-plane/api/observe/site-fault.ts";

const SITE = "https://shop.example";

/** A URL whose last `failed` requests got `status`. */
const row = (path: string, requests: number, status = 200, failed = status < 400 ? 0 : requests) => ({
  url: path.startsWith("/") ? SITE + path : path,
  status,
  requests,
  errors: status >= 500 ? failed : 0,
  clientErrors: status >= 500 ? 0 : failed,
});
const scan = (times: number, end: string) =>
  Array.from({ length: 200 }, (_, index) => row(`/${index}${end}`, times, 404));

test.each([
  ["no route matches most requests", [row("/", 306, 404), row("/blog/tea", 130)], "Most requests fail"],
  ["the origin refuses everything", [row("/a", 5, 403), row("/b", 5, 403)], "Most requests fail"],
  ["most pages are missing", [row("/", 10), row("/a", 9, 404), row("/b", 9, 404)], "Most requests fail"],
  ["the first page fails", [row("/", 1, 404), row("/a", 99)], "The first page fails"],
  ["the first page has just broken", [row("/", 900, 502, 3)], "The first page fails"],
  ["the first page was repaired", [row("/", 10, 200, 9)], undefined],
  ["a robot was refused at the first page", [row("/", 900, 403, 20)], undefined],
  ["a scanner tries many paths", [row("/", 5), ...scan(2, "")], undefined],
  ["a scanner returns for files", [row("/", 5), ...scan(9, ".php")], undefined],
  ["a scanner tries random paths", [row("/", 5), row("/…", 900, 404)], undefined],
  ["a scanner sends another host", [row("/", 5), row("http://203.0.113.7/", 90, 404)], undefined],
  ["only a scanner came", scan(1, ""), undefined],
])("a site's fault when %s", (_, urls, title) => {
  const sum = (name: "requests" | "errors" | "clientErrors"): number => urls.reduce((all, one) => all + one[name], 0);
  const total = {
    requests: sum("requests"),
    errors: sum("errors"),
    clientErrors: sum("clientErrors"),
    pages: { requests: 1 },
  };
  expect(siteFaultOf({ sites: [SITE], total, urls })?.title).toBe(title);
});

test.each([
  [`${SITE}/a`, 1, undefined],
  [`${SITE}/a`, undefined, undefined],
  [`${SITE}/a`, 0, expect.stringMatching(/^Nothing in memory matched it\. It was not cached/)],
  ["http://shop.example/a", 0, `Nothing in memory matched it. Check the scheme: visitors use ${SITE}.`],
  ["https://shop.test/a", undefined, `It may have matched nothing. Check the host: visitors use ${SITE}.`],
])("a purge of %s with %s entries", (url, entries, text) => {
  const scopes = { urls: [url], prefixes: [], tags: [], hosts: [], everything: false };
  expect(emptyPurgeText({ scopes, regions: [{ region: "weur", state: "applied", entries }] }, [SITE])).toEqual(text);
});
