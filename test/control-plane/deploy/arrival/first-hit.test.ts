// The hit with which a deployment at a terminal ends.

import { expect, test } from "vitest";
import { reportHit } from "../../../../control-plane/deploy/arrival/first-hit.ts";

const SITE = "https://www.example.com";
const PAGE =
  '<script src="https://other.example/a.js"></script><a href="/about">x</a><link rel="stylesheet" href="/a.css">';

/** Each URL's responses in order, of which the last repeats: `hit`, the cause of a miss, a status, or a redirect's target. */
async function report(responses: Readonly<Record<string, readonly (string | number)[]>>) {
  const requestedPaths: string[] = [];
  const lines = await reportHit(`${SITE}/`, {
    pause: async () => undefined,
    async visit({ href }) {
      const path = href.replace(SITE, "");
      const own = responses[path] ?? [];
      const word = own[requestedPaths.filter((one) => one === path).length] ?? own.at(-1) ?? 404;
      requestedPaths.push(path);
      const isRedirect = `${word}`.includes("/");
      const status = typeof word === "number" ? word : isRedirect ? 302 : 200;
      const member = word === "hit" || status !== 200 ? "hit" : `fwd=uri-miss;detail=${word}`;
      const headers = { "content-type": "text/html", "cache-status": `meridian-shard;${member}`, location: `${word}` };
      return { status, headers, setCookies: [], body: PAGE, isWhole: true };
    },
  });
  return { lines, requestedPaths };
}

test("the first page is requested until it is a hit, also while the new regions are cut off", async () => {
  const { lines } = await report({ "/": [...Array(6).fill("cut-off"), "scout", "new", "hit"] });
  expect(lines).toEqual([`${SITE}/ is a hit (Cache-Status: meridian-shard;hit).`]);
});

test("a page that cannot be cached is reported with its reason, and a file of the same site shows the hit", async () => {
  const { lines, requestedPaths } = await report({ "/": ["private"], "/a.css": ["scout", "hit"] });
  expect(lines[0]).toContain(`${SITE}/ gave no hit: the origin marks it as private.`);
  expect(lines[1]).toContain(`Its file ${SITE}/a.css is a hit`);
  expect([...new Set(requestedPaths)]).toEqual(["/", "/a.css"]);
});

test("a redirect is followed only within the site", async () => {
  expect((await report({ "/": ["/en/"], "/en/": ["hit"] })).lines.join()).toContain(`${SITE}/en/ is a hit`);
  expect((await report({ "/": ["https://other.example/"] })).requestedPaths).toEqual(["/"]);
});

test.each([["cut-off"], ["no-store"], [404], ["/"]])(
  "a site that always responds with %s is never said to give a hit",
  async (word) => {
    expect((await report({ "/": [word] })).lines).toEqual([expect.stringContaining("gave no hit")]);
  },
);
