// Finds the URLs that a browser loads or a visitor follows from a page, and decides which are safe to request. A GET
// should change nothing (RFC 9110 section 9.2.1), but sites log out, unsubscribe and fill carts by links. So anything
// that resembles an action is left alone, at the price of skipping some harmless pages.

import type { Destination } from "../../../../../config/runtime/browser-fields.ts";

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
const FILE_PATH = /\.(?:css|m?js|png|jpe?g|gif|webp|avif|svg|ico|woff2?|ttf|otf)$/i;

function hasActionWord(text: string): boolean {
  const decoded = text.replace(/%([0-7][0-9a-f])/gi, (_, hex: string) => String.fromCharCode(Number.parseInt(hex, 16)));
  return ACTION_WORDS.test(decoded.replace(/([a-z])([A-Z])/g, "$1-$2").toLowerCase());
}

/** Whether a URL has the word for an action. In a static file's name, such a word means nothing. */
export const namesAction = ({ pathname, search }: URL, destination: Destination): boolean =>
  (destination === "document" || !FILE_PATH.test(pathname)) && hasActionWord(pathname + search);

/** Whether a request for this URL may change something, as far as the URL shows. */
export function looksLikeAction(url: URL, destination: Destination): boolean {
  if (namesAction(url, destination)) return true;
  const names = url.search
    .slice(1)
    .split("&")
    .map((pair) => pair.replace(/=.*/, ""));
  return destination === "document" && names.some((name) => name !== "" && !PAGE_PARAMETER.test(name));
}

/** A comment, a script with its code, or a start tag with the text after it. */
const MARKUP = /<!--.*?(?:-->|$)|<(script)\b([^<>]*)>.*?(?:<\/script|$)|<(a|base|form|img|link)\s([^<>]*)>([^<]*)/gis;
const ATTRIBUTE = /([\w:-]+)(?:\s*=\s*(?:"([^"]*)"|'([^']*)'|(\S+)))?/g;

/** The HTTP links of a page in their order, with its feeds, but without those that only describe it, such as its canonical URL. */
export function linksOfPage(html: string, page: URL): PageLink[] {
  const links: PageLink[] = [];
  let base = page.href;
  for (const [, script, scriptAttributes, other, otherAttributes, text = ""] of html.matchAll(MARKUP)) {
    const element = (script ?? other ?? "").toLowerCase();
    const attributes = attributesOf(scriptAttributes ?? otherAttributes ?? "");
    const written = attributes.get("href") ?? attributes.get("src") ?? attributes.get("action");
    if (written === undefined || !URL.canParse(written, base)) continue;
    const url = new URL(written, base);
    if (element === "base") base = url.href;
    const destination = destinationOfElement(element, attributes);
    if (destination === undefined || !/^https?:$/.test(url.protocol)) continue;
    const isMarked =
      /nofollow/i.test(attributes.get("rel") ?? "") ||
      [...attributes.keys()].some((name) => /(?:method|confirm|download|hx-(?:post|put|patch|delete))$/.test(name));
    const isCommand = element === "form" || (element === "a" && (isMarked || hasActionWord(text)));
    links.push({ url, destination, isAction: isCommand || looksLikeAction(url, destination) });
  }
  return links;
}

function attributesOf(text: string): ReadonlyMap<string, string> {
  const decode = (_entity: string, code: string | undefined): string =>
    code === undefined ? "&" : String.fromCharCode(Number(`0${code}`));
  return new Map(
    [...text.matchAll(ATTRIBUTE)].map(([, name = "", ...values]) => [
      name.toLowerCase(),
      values.join("").replace(/&(?:amp|#(\d+|x[\da-f]+));/gi, decode),
    ]),
  );
}

function destinationOfElement(element: string, attributes: ReadonlyMap<string, string>): Destination | undefined {
  if (element === "a" || element === "form") return "document";
  if (element === "link" && /(?:rss|atom)\+xml|feed\+json/i.test(attributes.get("type") ?? "")) return "empty";
  const role = element === "link" ? `${attributes.get("rel")} ${attributes.get("as")}` : element;
  if (/style/i.test(role)) return "style";
  if (/script|modulepreload/i.test(role)) return "script";
  if (/img|image|icon/i.test(role)) return "image";
  return /font/i.test(role) ? "font" : undefined;
}
