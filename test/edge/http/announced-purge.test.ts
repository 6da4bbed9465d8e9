// What `X-Cache-Invalidate` purges. The first values are in the forms that Ghost 6 sends.

import { expect, test } from "vitest";
import { ANNOUNCED_PATHS, announcedPurge } from "../../../edge/http/announced-purge.ts";
import { headersOf } from "./exchange.ts";

const SITE = "https://blog.example";

const ALIASES = { "www.blog.example": "blog.example", "www.other.example": "other.example" };

/** The paths of the purge. A prefix ends in an asterisk. */
function purged(value: string, method = "PUT", status = 200): string[] | undefined {
  const headers = headersOf({ "x-cache-invalidate": value });
  const purge = announcedPurge(method, `${SITE}/ghost/api/admin/posts/1/`, { status, headers }, ALIASES);
  return purge && [...purge.urls, ...purge.prefixes.map((prefix) => `${prefix}*`)].map((url) => url.replace(SITE, ""));
}

test.each([
  ["/*", ["/*"]],
  ["/p/1/", ["/p/1/"]],
  ["/p/1/, /p/1/?member_status=free", ["/p/1/", "/p/1/?member_status=free"]],
  ["/a,/b,/a", ["/a", "/b"]],
  ["/tags/a,b", ["/tags/a,b"]],
  ["/tag/*, /rss/", ["/rss/", "/tag/*"]],
  ["/tag/n*/rss/", ["/tag/*"]],
  ["/search?*", ["/search*"]],
  [`${SITE}/café#top`, ["/caf%C3%A9"]],
  ["https://www.blog.example/a, https://www.blog.example/tag/*", ["/a", "/tag/*"]],
  ["/a, https://www.other.example/*, http://www.blog.example/b, https://www.blog.example:8443/c", ["/a"]],
])("%s purges %j", (value, paths) => {
  expect(purged(value)).toEqual(paths);
});

test.each(["", "true", "https://other.example/*", "//other.example/*", "/\\other.example/*", `${SITE}:8443/*`])(
  "%j names nothing on the request's own site",
  (value) => {
    expect(purged(value)).toBeUndefined();
  },
);

test("only an unsafe request that succeeds announces a purge", () => {
  for (const method of ["POST", "PUT", "DELETE"]) expect(purged("/*", method, 204)).toEqual(["/*"]);
  for (const method of ["GET", "HEAD", "OPTIONS", "QUERY"]) expect(purged("/*", method)).toBeUndefined();
  for (const status of [400, 500]) expect(purged("/*", "PUT", status)).toBeUndefined();
});

test("too many paths purge the site", () => {
  const paths = Array.from({ length: ANNOUNCED_PATHS }, (_, index) => `/${index}`);
  expect(purged(paths.join(", "))).toEqual(paths);
  expect(purged([...paths, "/more"].join(", "))).toEqual(["/*"]);
});
