// Three common kinds of site, with the headers of nginx's defaults and of WordPress. None of them gives a TTL, so all
// lifetimes come from the configuration. Every file is two years old, and nothing changes.

import { isPage, type RequestLine, type SiteResponse } from "../log/logged-site.ts";
import { type Layout, listOf, PAGES } from "./generated-site.ts";

/** A site's URLs, and what its pages are like. */
export interface SiteKind extends Layout {
  readonly description: string;
  readonly pageMillis: number;
  readonly pageHeaders: SiteResponse["headers"];
}

/** The headers of a file server. */
export const ON_DISK = {
  etag: '"65920080-2a"',
  "last-modified": "Mon, 01 Jan 2024 00:00:00 GMT",
  "accept-ranges": "bytes",
};
const TYPES: Readonly<Record<string, string>> = { css: "text/css", js: "text/javascript", png: "image/png" };
const codeIn = (folder: string, count: number): string[] =>
  listOf(count, (index) => `${folder}/${index}.${index % 2 === 0 ? "css" : "js"}`);

/** By the names of their rows. */
export const SITE_KINDS = {
  static: {
    description: "a static site on nginx",
    pageMillis: 5,
    pageHeaders: ON_DISK,
    sharedFiles: [...codeIn("/static", 10), "/static/logo.png"],
    filesOf: (page) => listOf(3, (image) => `/images/${page}-${image}.png`),
  },
  app: {
    description: "a single-page app on nginx",
    pageMillis: 5,
    pageHeaders: ON_DISK,
    isSinglePage: true,
    sharedFiles: ["/assets/index-BxK3a9Zq.js", "/assets/vendor-C7dE2f1g.js", "/assets/index-D4hJ8k2m.css", "/logo.png"],
    filesOf: (page) => [
      `/assets/view${page}-E5nP6q3r.js`,
      ...listOf(4, (image) => `/assets/picture${page}x${image}-F9sT1u7v.png`),
    ],
  },
  wordpress: {
    description: "a site with WordPress's headers",
    pageMillis: 300,
    pageHeaders: { link: '</wp-json/>; rel="https://api.w.org/"' },
    sharedFiles: codeIn("/wp-content/themes/tea", 12).map((path) => `${path}?ver=6.8`),
    filesOf: (page) => listOf(6, (image) => `/wp-content/uploads/${page}-${image}.png`),
  },
} as const satisfies Record<string, SiteKind>;

const endingOf = (target: string): string => /\.(\w+)(?:\?|$)/.exec(target)?.[1] ?? "";

function elementFor(file: string): string {
  if (endingOf(file) === "css") return `<link rel="stylesheet" href="${file}">`;
  return endingOf(file) === "js" ? `<script src="${file}"></script>` : `<img src="${file}">`;
}

function pageAt({ sharedFiles, filesOf, isSinglePage }: SiteKind, target: string): string | undefined {
  const head = `<!doctype html><title>Tea</title>${sharedFiles.map(elementFor).join("")}`;
  if (isSinglePage) return `${head}<div id="root"></div>`;
  const page = target === "/" ? 0 : Number(/^\/posts\/(\d+)$/.exec(target)?.[1]);
  if (Number.isNaN(page)) return undefined;
  return `${head}${filesOf(page).map(elementFor).join("")}<a href="/posts/${(page + 1) % PAGES}">Next</a>`;
}

/** The origin's response to a request whose `If-None-Match` is `condition`. */
export function responseOf(kind: SiteKind, request: RequestLine, condition = ""): SiteResponse {
  const body = isPage(request) ? pageAt(kind, request.target) : request.target;
  const type = { "content-type": TYPES[endingOf(request.target)] ?? "text/html" };
  if (body === undefined) return { status: 404, headers: type, body: "" };
  const headers = { server: "nginx", ...type, ...(isPage(request) ? kind.pageHeaders : ON_DISK) };
  if ("etag" in headers && condition.includes(ON_DISK.etag)) return { status: 304, headers, body: "" };
  const length = { "content-length": `${body.length}` };
  return { status: 200, headers: { ...headers, ...length }, body: request.method === "HEAD" ? "" : body };
}
