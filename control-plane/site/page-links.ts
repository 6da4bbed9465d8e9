// Finds the URLs that a browser loads or a visitor follows from a page, and decides which are safe to request. A GET
// should change nothing (RFC 9110 section 9.2.1), but sites log out, unsubscribe and fill carts by links. So anything
// that resembles an action is left alone, at the price of skipping some harmless pages.

import type { Destination } from "../../config/runtime/http/browser-headers.ts";
import { elementsOf, type PageElement } from "./html.ts";
import { pathOnly, resolved, type SeenResponse } from "./response.ts";

export interface PageLink {
  readonly url: URL;
  readonly destination: Destination;
  /** A form's target, or a link that its markup, text or URL marks as an action. */
  readonly isAction: boolean;
}

const ACTION_WORDS = new RegExp(
  `(?:^|[^a-z])(?:${[
    "(?:log|sign|opt|check)[-_ ]?(?:out|off)|abmelden|d[eé]connexion|salir|sair|exit|leave|end[-_]?session",
    "delete|del|remove|destroy|trash|clear|empty|reset|purge|flush|cancel|revoke|disable|enable|(?:de)?activate",
    "add|buy|pay|(?:up|down)?vote|(?:un)?(?:like|follow|subscribe)|confirm|verify|approve|accept|reject|redeem",
    "toggle|switch|set|send|update|restart|shutdown|install|cron|admin|oauth2?|callback|cdn-cgi",
  ].join("|")})(?![a-z])|log[-_]?out|sign[-_]?out`,
);

/** Parameters that only select a page. Any other may be a command or a one-time token. */
const PAGE_PARAMETER = /^(?:p|page|paged|page_id|cat|category|tag|author|id|m|q|s|sort|lang|locale|utm_\w+)$/;

/** The extensions of static files that pages load. */
export const FILE_ENDINGS: readonly string[] =
  "css js mjs woff2 woff ttf otf svg ico png jpg jpeg gif webp avif mp4".split(" ");

export const isFile = (path: string): boolean => FILE_ENDINGS.some((ending) => pathOnly(path).endsWith(`.${ending}`));

function hasActionWord(text: string): boolean {
  const decoded = text.replace(/%([0-7][0-9a-f])/gi, (_, hex: string) => String.fromCharCode(Number.parseInt(hex, 16)));
  return ACTION_WORDS.test(decoded.replace(/([a-z])([A-Z])/g, "$1-$2").toLowerCase());
}

/** Whether a URL contains a word such as `logout` or `delete`. Static files' names do not count. */
export const namesAction = ({ pathname, search }: URL, destination: Destination): boolean =>
  (destination === "document" || !isFile(pathname.toLowerCase())) && hasActionWord(pathname + search);

/** Whether a request for this URL may change something, as far as the URL shows. */
function looksLikeAction(url: URL, destination: Destination): boolean {
  if (namesAction(url, destination)) return true;
  const names = url.search
    .slice(1)
    .split("&")
    .map((pair) => pair.replace(/=.*/, ""));
  return destination === "document" && names.some((name) => name !== "" && !PAGE_PARAMETER.test(name));
}

/** The HTTP links of a page in their order, with its feeds, but without those that only describe it, such as its canonical URL. */
export const linksOfPage = (page: SeenResponse, pageUrl: URL): PageLink[] => linksAmong(elementsOf(page), pageUrl);

/** Like `linksOfPage`, for some of a page's elements. They must include its `base`. */
export function linksAmong(all: readonly PageElement[], pageUrl: URL): PageLink[] {
  const elements = all.filter(({ isInert }) => !isInert);
  const declared = elements.find(({ name, attributes }) => name === "base" && "href" in attributes)?.attributes.href;
  const base = (resolved(declared ?? "", pageUrl.href) ?? pageUrl).href;
  return elements.flatMap((element) => {
    const { href, src, action } = element.attributes;
    const [written, destination] = [href ?? src ?? action, destinationOfElement(element)];
    const url = written === undefined ? undefined : resolved(written, base);
    if (url === undefined || destination === undefined) return [];
    return { url, destination, isAction: isCommand(element) || looksLikeAction(url, destination) };
  });
}

/** Whether an element looks as if using it changes something, such as a form or a "Log out" link. */
function isCommand({ name, attributes, label }: PageElement): boolean {
  if (name !== "a") return name === "form";
  const { rel = "", onclick = "", title = "", "aria-label": spoken = "" } = attributes;
  return (
    /nofollow/i.test(rel) ||
    /confirm|submit/i.test(onclick) ||
    Object.keys(attributes).some((one) => /(?:method|confirm|download|hx-(?:post|put|patch|delete))$/.test(one)) ||
    [label, title, spoken].some(hasActionWord)
  );
}

function destinationOfElement({ name, attributes }: PageElement): Destination | undefined {
  if (name === "a" || name === "form") return "document";
  if (!["link", "script", "img"].includes(name)) return undefined;
  if (name === "link" && /(?:rss|atom)\+xml|feed\+json/i.test(attributes.type ?? "")) return "empty";
  const role = name === "link" ? `${attributes.rel} ${attributes.as}` : name;
  if (/style/i.test(role)) return "style";
  if (/script|modulepreload/i.test(role)) return "script";
  if (/img|image|icon/i.test(role)) return "image";
  return /font/i.test(role) ? "font" : undefined;
}
