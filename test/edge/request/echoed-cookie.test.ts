// Which pages give away a cookie that their response sets.

import * as fc from "fast-check";
import { expect, test } from "vitest";
import { echoesCookie } from "../../../edge/request/echoed-cookie.ts";

const ID = "9F86D081884C7D659A2FEAA0C55AD015";
const url = "https://shop.test/posts/green-tea-of-the-spring";
const echoes = (html: string, ...setCookies: string[]) => echoesCookie(html, { url, setCookies });

test.each([
  ["in an absolute link", `osCsid=${ID}; Path=/`, `<a href="https://shop.test/cart?osCsid=${ID}">`],
  ["without the cookie's node", `JSESSIONID=${ID}.node1`, `<script>var id = "${ID}"</script>`],
  ["without the cookie's prefix", `JSESSIONID=0000${ID}:-1`, `<a href="/cart?id=${ID}">`],
  ["without the cookie's signature", `connect.sid=s%3A${ID}.c2lnbmF0dXJl`, `{"session":"${ID}"}`],
  ["without the cookie's quotes", `id="${ID}"`, `<p>${ID}`],
  ["beside a broken escape", `id=%E4%zz.${ID}`, `<p>${ID}`],
  ["of sixteen characters", `id=${ID.slice(0, 16)}`, `<p>${ID.slice(0, 16)}`],
])("an id is found %s", (_, cookie, html) => {
  expect(echoes(html, "currency=EUR", cookie)).toBe(true);
});

test.each([
  ["a short value", `id=${ID.slice(0, 15)}`, `<p>${ID}`],
  ["a cookie's attribute", "currency=EUR; Path=/black-tea-of-the-autumn", '<a href="/black-tea-of-the-autumn">EUR'],
  ["the page's own path", "last=/posts/green-tea-of-the-spring", '<a href="/posts/green-tea-of-the-spring">'],
  [
    "that path, encoded",
    "last=%2Fposts%2Fgreen-tea-of-the-spring",
    '<a href="?to=%2Fposts%2Fgreen-tea-of-the-spring">',
  ],
  ["another id", `id=${ID}`, `<p>${ID.toLowerCase()}`],
  ["a cookie without a value", "", "<p>"],
])("%s is no secret", (_, cookie, html) => {
  expect(echoes(html, cookie)).toBe(false);
});

test("an id with any punctuation is found, whether the cookie or the page encodes it", async () => {
  const ids = fc.stringMatching(/^[A-Z\d,+/=-]{22,40}$/);
  const spellings = fc.constantFrom(String, encodeURIComponent);
  await fc.assert(
    fc.property(ids, spellings, spellings, (id, inCookie, inPage) =>
      echoes(`<a href="/cart?id=${inPage(id)}">`, `id=${inCookie(id)}; HttpOnly`),
    ),
  );
});
