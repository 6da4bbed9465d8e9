// A small site that gets few hits by default, with all that advice could break: members, a preference, a form with a token,
// notes that guests edit, an editor, carts, and a cache like nginx in front of it. No path has an English name that the advisor knows.

import type { Advice } from "../../../config/runtime/explain/advice-schema.ts";
import type { Said, Seen } from "../../fixtures/two-tiers.ts";
import type { Chance } from "../../sim/chance.ts";

const UNCACHED = [undefined, undefined, "public, max-age=0", "no-cache", "private", "no-store"];
const VARIES = [undefined, undefined, undefined, undefined, "HX-Request", "Cookie", "*"];
/** `login`: the members' cookie. `given`: the one that each guest gets, which may be the same. */
const COOKIES = [
  { login: "logged_in" },
  { login: "logged_in" },
  { login: "kunde" },
  { login: "logged_in", given: "visitor" },
  { login: "JSESSIONID", given: "JSESSIONID" },
  { login: "laravel_session", given: "laravel_session", isRenewed: true },
  { login: "sitzung", given: "sitzung", isRenewed: true },
];
const LAYOUTS = [
  ["/", "/tea/", "/mate/", "/cocoa/"],
  ["/shop/1", "/shop/2", "/shop/green-tea", "/shop/black-tea"],
  ["/a.html", "/docs/b.html", "/docs/c.html"],
  ["/api/books", "/api/authors", "/about"],
];

export const [FORM, MEMBERS_ONLY, NOTES] = ["/kontakt", "/mitglieder", "/api/notizen"];
export const [CART, SAVE] = ["/korb", "/verwaltung/seiten/7"];
/** Nobody requests them before the advice. Each response is a new one: a new cart, a form, a health check's result. */
export const UNOBSERVED = ["/warenkorb/", "/shop/warenkorb", "/docs/konto.html", "/api/zustand"];
/** The only member who may save. */
export const EDITOR = "m0";

const cookieOf = (headers, name) => new RegExp(`(?:^|; )${name}=(\\w+)`).exec(headers.get("cookie") ?? "")?.[1];

export class GeneratedSite {
  readonly cookies;
  /** The headers of each page. */
  readonly pages = new Map<string, { control?: string; vary?: string }>();
  version = 1;
  notes = "";
  isDown = false;
  #serial = 0;
  /** The number of items in each cart. */
  readonly #carts = new Map<string, number>();
  #advice: readonly Advice[] = [];
  readonly #nginx = new Map<string, Said>();

  constructor(chance: Chance) {
    this.cookies = chance.pick(COOKIES);
    const first = chance.between(0, LAYOUTS.length - 1);
    for (const layout of [first, (first + 1) % LAYOUTS.length].slice(0, chance.between(1, 2))) {
      const kind = { control: chance.pick([...UNCACHED, "max-age=1", "s-maxage=300"]), vary: chance.pick(VARIES) };
      for (const path of LAYOUTS[layout]) this.pages.set(path, kind);
    }
  }

  /** From now on, the origin does what the steps say. */
  follow(advice: readonly Advice[]): void {
    this.#advice = advice;
  }

  /** The page that a request should get. */
  bodyOf(path: string, headers): string {
    const { vary, control } = this.pages.get(path) ?? {};
    const part = vary === "HX-Request" && headers.has("hx-request") ? "fragment" : "page";
    // One id among many gets another page. Comparisons may miss that, so only pages without a lifetime do it.
    const design = UNCACHED.includes(control) && cookieOf(headers, "gruppe") === "late" ? "new" : "old";
    return `<html><p>${path} ${part} ${this.version} ${design} for ${this.#memberOf(headers) ?? "guests"}`;
  }

  /** The second cache ignores cookies, as nginx does. Its owner has excluded the pages that had a lifetime before. */
  respond(seen: Seen): Said {
    if (this.isDown) return { status: 503 };
    const [path] = seen.path.split("?");
    if (seen.method === "POST") return this.#posted(path, seen.headers);
    const said = this.#nginx.get(seen.path) ?? this.#advised(path, seen.headers, this.#rendered(path, seen.headers));
    const isStorable = /max-?age=[1-9]/.test(said.headers["cache-control"] ?? "") && !said.headers["set-cookie"];
    if (isStorable && UNCACHED.includes(this.pages.get(path)?.control)) this.#nginx.set(seen.path, said);
    return said;
  }

  #memberOf(headers): string | undefined {
    return /^m\d+/.exec(cookieOf(headers, this.cookies.login) ?? "")?.[0];
  }

  /** The fixture's requests have no body, so their content is in a header. */
  #posted(path: string, headers): Said {
    if (path.startsWith(NOTES)) this.notes = headers.get("x-content");
    if (path === CART) {
      const cart = cookieOf(headers, "korb_session") ?? `k${++this.#serial}`;
      this.#carts.set(cart, (this.#carts.get(cart) ?? 0) + 1);
      return { status: 303, headers: { location: CART, "set-cookie": `korb_session=${cart}` } };
    }
    if (path !== SAVE) return {};
    // Others are sent away with the same status, so that a forged cookie looks like an edit.
    if (this.#memberOf(headers) === EDITOR) this.version += 1;
    return { status: 303, headers: { location: "/verwaltung" } };
  }

  #rendered(path: string, requestHeaders): Said {
    const type = { "content-type": path.startsWith("/api/") ? "application/json" : "text/html" };
    if (path === NOTES) return { body: this.notes, headers: type };
    if (path === CART)
      return { body: `<p>${this.#carts.get(cookieOf(requestHeaders, "korb_session")) ?? 0}`, headers: type };
    if (UNOBSERVED.includes(path)) return this.#unobserved(path, type);
    const { given, isRenewed } = this.cookies;
    const [held, member] = [cookieOf(requestHeaders, given), this.#memberOf(requestHeaders)];
    const { control, vary } = this.pages.get(path) ?? {};
    const headers = {
      ...type,
      ...(control && { "cache-control": member && !UNCACHED.includes(control) ? "private" : control }),
      ...(vary && { vary }),
      ...(given && (isRenewed || !held) && { "set-cookie": `${given}=${held ?? `g${++this.#serial}`}` }),
    };
    if (path === MEMBERS_ONLY && !member) return { status: 302, headers: { ...headers, location: "/anmelden" } };
    if (path === FORM)
      return { body: `<input type="hidden" name="_token" value="${requestHeaders.get("x-forwarded-for")}">`, headers };
    const body = this.bodyOf(path, requestHeaders);
    return { body, headers: { ...headers, etag: `W/"${body.replaceAll(" ", "-")}"` } };
  }

  #unobserved(path: string, type): Said {
    const id = ++this.#serial;
    if (path.includes("korb")) return { body: `<p>${id}`, headers: { ...type, "set-cookie": `wagen=${id}` } };
    return {
      body: path.startsWith("/api/") ? `${id}` : `<input type="hidden" name="csrf" value="${id}">`,
      headers: type,
    };
  }

  /** The owner sends each printed header to everybody, whatever the sentence before it says. */
  #advised(path: string, sent, said: Said): Said {
    const headers = { ...said.headers };
    for (const { text, lines } of this.#advice.flatMap(({ paths, steps }) => (paths.includes(path) ? steps : []))) {
      for (const [, name, value] of lines.join("\n").matchAll(/^([A-Z][\w-]+): (.*)/gm))
        headers[name.toLowerCase()] = value;
      const isSpared = text.startsWith("Only for visitors who have no") && cookieOf(sent, this.cookies.given);
      if (text.includes("without Set-Cookie") && !isSpared) delete headers["set-cookie"];
    }
    return { ...said, headers };
  }
}
