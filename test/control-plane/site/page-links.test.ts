// Which links of a page `init` and `doctor` may request.

import { expect, test } from "vitest";
import { linksOfPage } from "../../../control-plane/site/page-links.ts";

const followed = (html: string): string[] =>
  linksOfPage(
    { status: 200, headers: { "content-type": "text/html" }, setCookies: [], body: html, isWhole: true },
    new URL("https://a.example/blog/"),
  ).flatMap(({ url, isAction }) => (isAction ? [] : [url.pathname + url.search]));

test.each([
  ['<a title="a > b" href="/caf&eacute;">', "/caf%C3%A9"],
  ["<A HREF=post>Post</A>", "/blog/post"],
  ['<base href="/x/"><a data-href="/no" href="address">', "/x/address"],
  ["<a href='/?cat=1&#038;paged=2&amp;s=a'>", "/?cat=1&paged=2&s=a"],
  ['<link href="/reset.css?ver=6" rel="stylesheet">', "/reset.css?ver=6"],
  ['<link rel="alternate" type="application/rss+xml" href="/?feed=rss2">', "/?feed=rss2"],
  ['<script src="/a.js">"<a href=/no>"</script>', "/a.js"],
  ['<img src="/_next/image?url=%2Fa.png&w=64">', "/_next/image?url=%2Fa.png&w=64"],
])("%s leads to %s", (html, path) => {
  expect(followed(html)).toEqual([path]);
});

test.each([
  ...[
    "/logout",
    "/users/sign_out",
    "/Account/LogOff",
    "/%6cogout",
    "/dologout.php",
    "/cart/add/7",
    "/deleteItem/7",
    "/?add-to-cart=7",
    "/x?token=1",
    "/unsubscribe/7",
    "mailto:a@a.example",
  ].map((url) => `<a href="${url}">`),
  '<a href="/session" data-turbo-method="delete">',
  '<a href="/x" rel="nofollow">',
  '<a href="/bye">Log out</a>',
  '<a href="/n/7"><i class="icon"></i> <span>Delete</span></a>',
  '<a href="/n/7"><img alt="Delete"></a>',
  '<a href="/n/7" aria-label="Remove">x</a>',
  '<a href="/n/7" onclick="return n > 0 && confirm()">x</a>',
  '<a href="/bye">Log&nbsp;out</a>',
  '<a href="/bye">Log\n  out</a>',
  '<template><a href="/a"></a></template>',
  '<textarea><a href="/a"></textarea>',
  '<img src="/vote?id=1">',
  '<form action="/search">',
  '<link rel="canonical" href="/a">',
  '<!-- <a href="/a"> -->',
])("%s is not requested", (html) => {
  expect(followed(html)).toEqual([]);
});

test.each([
  ["nests too deeply", "<div>".repeat(200_000)],
  ["has too many elements", "<br>".repeat(200_000)],
])("a page that %s is read up to there", (_, middle) => {
  expect(followed(`<a href=/first></a>${middle}<a href=/last></a>`)).toEqual(["/first"]);
});
