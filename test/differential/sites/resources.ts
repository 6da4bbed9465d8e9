// The kinds of URL that a site may have, and the ways in which visitors spell them.

import { fetchHeaders, navigationHeaders, subresourceHeaders } from "../../fixtures/browser-headers.ts";
import type { HeaderRecord } from "../messages.ts";

export interface Resource {
  /** The last segment of its path. */
  readonly file: string;
  readonly type: string;
  /** Whether a page loads it as a script, a style sheet or an image. */
  readonly isEmbedded: boolean;
  /** What a browser sends for it. A visitor's number adds analytics cookies. */
  browserHeaders(visitor?: number): HeaderRecord;
}

/** What a visitor navigates to. */
export const opened = (file: string, type: string): Resource => ({
  file,
  type,
  isEmbedded: false,
  browserHeaders: navigationHeaders,
});
/** JSON that a script requests. */
export const fetched = (file: string): Resource => ({
  ...opened(file, "application/json"),
  browserHeaders: fetchHeaders,
});
/** What a page loads. */
export const embedded = (file: string, type: string, as: "image" | "style" | "script"): Resource => ({
  file,
  type,
  isEmbedded: true,
  browserHeaders: (visitor) => subresourceHeaders(as, visitor),
});

export const RESOURCES: readonly Resource[] = [
  opened("news", "text/html"),
  opened("", "text/html"),
  opened("index.html", "text/html"),
  opened("vue.js", "text/html"),
  fetched("orders"),
  fetched("orders.json"),
  opened("report.pdf", "application/pdf"),
  opened("archive.zip", "application/zip"),
  embedded("app.js", "text/javascript", "script"),
  embedded("site.css", "text/css", "style"),
  embedded("photo.jpg", "image/jpeg", "image"),
  embedded("avatar", "image/png", "image"),
];

/** Families of targets that a careless cache takes for one. `*` stands for the resource's file. */
export const SPELLINGS: readonly (readonly string[])[] = [
  ["/caf%C3%A9/*", "/caf%c3%a9/*"],
  ["/~ann/*", "/%7Eann/*", "/%7eann/*"],
  ["/a%2Fb/*", "/a%2fb/*", "/a/b/*"],
  ["/a/b/*", "/a//b/*", "/A/b/*", "/%61/b/*"],
  ["/a,b/*", "/a%2Cb/*", "/a;b/*"],
  ["/*?a=1&b=2", "/*?b=2&a=1", "/*?a=1&&b=2"],
  ["/*?q=a+b", "/*?q=a%20b", "/*?q=a%2Bb", "/*?q=a%2bb"],
  ["/*?draft", "/*?draft="],
  ["/*?a[]=1|2", "/*?a%5B%5D=1%7C2"],
];
