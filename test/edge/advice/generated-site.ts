// A small site that gets few hits by default, with all that advice could break: members, a preference, a form with a token,
// notes that guests edit, an editor, carts, and a cache like nginx in front of it. No path has an English name that the advisor knows.

import type { Advice } from "../../../config/runtime/explain/advice.ts";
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

const cookieOf = (fields, name) => new RegExp(`(?:^|; )${name}=(\\w+)`).exec(fields.get("cookie") ?? "")?.[1];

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
  bodyOf(path: string, fields): string {
    const { vary, control } = this.pages.get(path) ?? {};
    const part = vary === "HX-Request" && fields.has("hx-request") ? "fragment" : "page";
    // One id among many gets another page. Comparisons may miss that, so only pages without a lifetime do it.
    const design = UNCACHED.includes(control) && cookieOf(fields, "gruppe") === "late" ? "new" : "old";
    return `<p>${path} ${part} ${this.version} ${design} for ${this.#memberOf(fields) ?? "guests"}`;
  }

  /** The second cache ignores cookies, as nginx does. Its owner has excluded the pages that had a lifetime before. */
  respond(seen: Seen): Said {
    if (this.isDown) return { status: 503 };
    const [path] = seen.path.split("?");
    if (seen.method === "POST") return this.#posted(path, seen.fields);
    const said = this.#nginx.get(seen.path) ?? this.#advised(path, seen.fields, this.#rendered(path, seen.fields));
    const isStorable = /max-?age=[1-9]/.test(said.fields["cache-control"] ?? "") && !said.fields["set-cookie"];
    if (isStorable && UNCACHED.includes(this.pages.get(path)?.control)) this.#nginx.set(seen.path, said);
    return said;
  }

  #memberOf(fields): string | undefined {
    return /^m\d+/.exec(cookieOf(fields, this.cookies.login) ?? "")?.[0];
  }

  /** The fixture's requests have no body, so their content is in a header. */
  #posted(path: string, fields): Said {
    if (path.startsWith(NOTES)) this.notes = fields.get("x-content");
    if (path === CART) {
      const cart = cookieOf(fields, "korb_session") ?? `k${++this.#serial}`;
      this.#carts.set(cart, (this.#carts.get(cart) ?? 0) + 1);
      return { status: 303, fields: { location: CART, "set-cookie": `korb_session=${cart}` } };
    }
    if (path !== SAVE) return {};
    // Others are sent away with the same status, so that a forged cookie looks like an edit.
    if (this.#memberOf(fields) === EDITOR) this.version += 1;
    return { status: 303, fields: { location: "/verwaltung" } };
  }

  #rendered(path: string, fields): Said {
    const type = { "content-type": path.startsWith("/api/") ? "application/json" : "text/html" };
    if (path === NOTES) return { body: this.notes, fields: type };
    if (path === CART) return { body: `<p>${this.#carts.get(cookieOf(fields, "korb_session")) ?? 0}`, fields: type };
    if (UNOBSERVED.includes(path)) return this.#unobserved(path, type);
    const { given, isRenewed } = this.cookies;
    const [held, member] = [cookieOf(fields, given), this.#memberOf(fields)];
    const { control, vary } = this.pages.get(path) ?? {};
    const headers = {
      ...type,
      ...(control && { "cache-control": member && !UNCACHED.includes(control) ? "private" : control }),
      ...(vary && { vary }),
      ...(given && (isRenewed || !held) && { "set-cookie": `${given}=${held ?? `g${++this.#serial}`}` }),
    };
    if (path === MEMBERS_ONLY && !member) return { status: 302, fields: { ...headers, location: "/anmelden" } };
    if (path === FORM)
      return { body: `<input type="hidden" name="_token" value="${fields.get("x-forwarded-for")}">`, fields: headers };
    const body = this.bodyOf(path, fields);
    return { body, fields: { ...headers, etag: `W/"${body.replaceAll(" ", "-")}"` } };
  }

  #unobserved(path: string, type): Said {
    const id = ++this.#serial;
    if (path.includes("korb")) return { body: `<p>${id}`, fields: { ...type, "set-cookie": `wagen=${id}` } };
    return {
      body: path.startsWith("/api/") ? `${id}` : `<input type="hidden" name="csrf" value="${id}">`,
      fields: type,
    };
  }

  /** The owner sends each printed header to everybody, whatever the sentence before it says. */
  #advised(path: string, sent, said: Said): Said {
    const fields = { ...said.fields };
    for (const { text, lines } of this.#advice.flatMap(({ paths, steps }) => (paths.includes(path) ? steps : []))) {
      for (const [, name, value] of lines.join("\n").matchAll(/^([A-Z][\w-]+): (.*)/gm))
        fields[name.toLowerCase()] = value;
      const isSpared = text.startsWith("Only for visitors who have no") && cookieOf(sent, this.cookies.given);
      if (text.includes("without Set-Cookie") && !isSpared) delete fields["set-cookie"];
    }
    return { ...said, fields };
  }
}
