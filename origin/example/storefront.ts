// The shop's ordinary responses, for Node and workerd: pages, products, pictures and personal pages. Each response is
// small and quick, and none changes any state, so all of them may be public. Cacheable responses have tags and a
// lifetime; personal ones have `private` or `no-store`.

import type { EpochMillis } from "../../config/runtime/units.ts";
import {
  allProducts,
  findProduct,
  PRODUCT_COUNT,
  type Product,
  shopVersion,
  type Versions,
  validatorsOf,
} from "./catalogue.ts";
import {
  cornersPage,
  drawSvg,
  escapeHtml,
  homePage,
  LOCAL_CORNERS,
  loginPage,
  PUBLIC_CORNERS,
  plainPage,
  productPage,
  STYLE,
} from "./pages.ts";
import { html, json, type Reply, type ReplyHeaders, type RequestHeaders, typed } from "./reply.ts";

/** The largest form that is read. */
export const MAX_FORM_BYTES = 64 * 1024;

/** A request, as handlers see it. */
export interface ShopVisit {
  readonly method: string;
  readonly url: URL;
  readonly headers: RequestHeaders;
  /** At most `MAX_FORM_BYTES`. */
  readonly body: string;
}

/**
 * How a purge becomes visible. The local shop is one process, whose products get new versions. The public shop runs in
 * many isolates without common state, so its pages show when they were rendered.
 */
export type Edition =
  { readonly kind: "local"; readonly versions: Versions } | { readonly kind: "public"; readonly now: EpochMillis };

/**
 * The lifetime of a page that shows when it was rendered. Browsers do not cache it, and it has no validators: a 304
 * would keep the old time.
 */
const TIMED: readonly [string, string] = ["Cache-Control", "public, max-age=0, s-maxage=3600"];
/** One hour for shared caches, which can be purged; one minute for browsers, which cannot. */
const SHARED: readonly [string, string] = ["Cache-Control", "public, max-age=60, s-maxage=3600"];
const LANGUAGES: Readonly<Record<string, string>> = {
  en: "Good day",
  de: "Guten Tag",
  fr: "Bonjour",
  ja: "こんにちは",
};

const notFound = (title: string, advice: string): Reply =>
  html(plainPage(title, advice), [["Cache-Control", "public, max-age=5"]], 404);

const versionsOf = (edition: Edition): Versions => (edition.kind === "local" ? edition.versions : new Map());

/** Responds to a request, with 404 if the shop has nothing at that path. */
export const respondToVisit = (visit: ShopVisit, edition: Edition): Reply =>
  route(visit, edition) ?? notFound("Not found", "There is nothing here. /corners lists what there is.");

function route(visit: ShopVisit, edition: Edition): Reply | undefined {
  const [, first = "", second = "", third = ""] = visit.url.pathname.split("/");
  switch (first) {
    case "":
      return home(edition);
    case "products":
      return second === "" ? home(edition) : productDetails(second, edition);
    case "images":
      return image(second, edition);
    case "style.css":
      return typed(200, "text/css", STYLE, [["Cache-Control", "public, max-age=31536000, immutable"]]);
    case "sitemap.xml":
      return sitemap(visit);
    case "corners":
      return html(cornersPage(edition.kind === "public" ? PUBLIC_CORNERS : LOCAL_CORNERS), [
        SHARED,
        ["Surrogate-Key", "pages"],
      ]);
    case "cart":
      return cart(visit, edition);
    case "account":
      return account(second, visit, edition);
    case "eu":
      return second === "records" ? record(third) : undefined;
    case "vary":
      return second === "language" ? greeting(visit) : undefined;
    case "redirect":
      return {
        status: 302,
        headers: [
          ["Location", "/products/1"],
          ["Cache-Control", "public, max-age=60"],
        ],
        body: "",
      };
    default:
      return undefined;
  }
}

function home(edition: Edition): Reply {
  const products = allProducts(versionsOf(edition));
  const tags = ["Surrogate-Key", "pages products"] as const;
  if (edition.kind === "public") return html(homePage(products, edition.now), [TIMED, tags]);
  return html(homePage(products), [SHARED, tags, ["ETag", `"shop-v${shopVersion(edition.versions)}"`]]);
}

function productDetails(id: string, edition: Edition): Reply {
  const product = findProduct(id, versionsOf(edition));
  if (product === undefined) return notFound("No such product", `Products are numbered from 1 to ${PRODUCT_COUNT}.`);
  if (edition.kind === "public") return html(productPage(product, edition.now), [TIMED, tagsOf(product)]);
  return html(productPage(product), headersOf(product));
}

function image(file: string, edition: Edition): Reply | undefined {
  const product = findProduct(/^(\d+)\.svg$/.exec(file)?.[1] ?? "", versionsOf(edition));
  return product && pictureReply(product, "image/svg+xml", drawSvg(product));
}

/** A picture of a product, with the product's tags and validators. */
export const pictureReply = (product: Product, type: string, body: Reply["body"]): Reply =>
  typed(200, type, body, [...headersOf(product), ["Surrogate-Key", "images"]]);

const tagsOf = ({ id, kind }: Product): readonly [string, string] => [
  "Surrogate-Key",
  `product-${id} products kind-${kind}`,
];

function headersOf(product: Product): ReplyHeaders {
  const { etag, lastModified } = validatorsOf(product);
  return [SHARED, tagsOf(product), ["ETag", etag], ["Last-Modified", lastModified]];
}

/** Lists the shop's pages under the host that clients use, which the proxy in front of the shop reports. */
function sitemap({ headers }: ShopVisit): Reply {
  const named = (name: string, otherwise: string): string => String(headers[name] ?? otherwise);
  const site = `${named("x-forwarded-proto", "http")}://${named("x-forwarded-host", named("host", "localhost"))}`;
  const paths = ["/", ...allProducts(new Map()).map(({ id }) => `/products/${id}`)];
  const list = paths.map((path) => `<url><loc>${escapeHtml(site + path)}</loc></url>\n`).join("");
  const body = `<urlset xmlns="http://www.sitemaps.org/schemas/sitemap/0.9">\n${list}</urlset>\n`;
  return typed(200, "application/xml", body, [SHARED, ["Surrogate-Key", "sitemap"]]);
}

/** The cart belongs to one visitor: it is stored in a cookie, never in a shared cache. */
function cart(visit: ShopVisit, edition: Edition): Reply {
  const added = visit.method === "POST" ? new URLSearchParams(visit.body).get("product") : null;
  const items = [...cookieOf(visit, "cart").split("."), added ?? ""].filter((item) => /^\d{1,4}$/.test(item));
  const own: ReplyHeaders = [["Cache-Control", "private, no-store"]];
  if (visit.method !== "POST")
    return html(plainPage("Your cart", `Products in it: ${items.join(", ") || "none"}.`), own);
  const cookie = `cart=${items.slice(-50).join(".")}; ${cookieAttributes("/cart", edition)}`;
  return { status: 303, headers: [...own, ["Location", "/cart"], ["Set-Cookie", cookie]], body: "" };
}

function account(page: string, visit: ShopVisit, edition: Edition): Reply | undefined {
  const own: ReplyHeaders = [["Cache-Control", "private, no-store"]];
  const session = cookieOf(visit, "session");
  if (page === "login" && visit.method === "POST") {
    const name = (new URLSearchParams(visit.body).get("name") ?? "guest").replaceAll(/[^\w.-]/g, "").slice(0, 40);
    const headers: ReplyHeaders = [
      ...own,
      ["Location", "/account/me"],
      ["Set-Cookie", `session=${name}; ${cookieAttributes("/account", edition)}`],
    ];
    return { status: 303, headers, body: "" };
  }
  if (page === "login")
    return html(loginPage(), [
      ["Cache-Control", "no-store"],
      ["Set-Cookie", "seen-login=1; Path=/account"],
    ]);
  if (page !== "me") return undefined;
  if (session === "") return { status: 303, headers: [...own, ["Location", "/account/login"]], body: "" };
  return html(plainPage(`Hello, ${session}`, "This page is yours alone."), own);
}

/**
 * A cookie's attributes. The public shop limits cookies to `path`: its pages contain a timestamp, so Meridian could
 * never learn that cookies do not affect them.
 */
const cookieAttributes = (path: string, edition: Edition): string =>
  `Path=${edition.kind === "public" ? path : "/"}; HttpOnly; SameSite=Lax`;

function cookieOf(visit: ShopVisit, name: string): string {
  const pairs = String(visit.headers.cookie ?? "")
    .split(/;\s*/)
    .map((pair) => pair.split("="));
  return pairs.find(([key]) => key === name)?.[1] ?? "";
}

const record = (id: string): Reply =>
  json({ record: id, residence: "EU" }, [
    SHARED,
    ["Surrogate-Key", "eu-records"],
    ["ETag", `"record-${encodeURIComponent(id)}"`],
  ]);

function greeting(visit: ShopVisit): Reply {
  const wanted = String(visit.headers["accept-language"] ?? "")
    .split(",")
    .map((range) => range.trim().slice(0, 2));
  const language = wanted.find((code) => code in LANGUAGES) ?? "en";
  const headers: ReplyHeaders = [
    SHARED,
    ["Vary", "Accept-Language"],
    ["Content-Language", language],
    ["Surrogate-Key", "pages"],
  ];
  return html(plainPage(LANGUAGES[language] ?? "", `You asked for ${wanted.join(", ") || "no language"}.`), headers);
}
