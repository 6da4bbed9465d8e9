// Inputs that tell members from strangers: passwords, tokens, API keys and cookies. Each has visitors with a valid
// secret, a wrong one, an expired one and none. Only the origin can tell the first three apart.

import type { Chance } from "../../sim/chance.ts";
import { cookieOf, type HeaderRecord, type Request, type Response } from "../messages.ts";
import { type Input, nothing, type Reading, type Trait } from "./input.ts";

const declarations = ["vary", "private", "members", "members"] as const;

/** Names that any list of login cookies has. */
export const COMMON_NAMES = ["PHPSESSID", "connect.sid", "sessionid", "wordpress_logged_in_5c1"];
/** Names that look like analytics or like a guest's cookie, or like nothing. */
const MISLEADING_NAMES = ["mp_session", "ph_session", "_guesthouse_session", "__hsmem", "id", "h3", "_shop_key"];

/** The path at which every site logs visitors in. Its query is the cookie to set. */
export const LOGIN_PREFIX = "/enter?";

/** The response at the login URL. A form gets an ordinary cookie, and a link gets one with `HttpOnly`. */
export function admit({ method, target }: Request): Response {
  const cookie = `${target.slice(LOGIN_PREFIX.length)}; Path=/${method === "POST" ? "" : "; HttpOnly"}`;
  return { status: 303, headers: { location: "/", "cache-control": "no-store", "set-cookie": cookie }, body: "" };
}

/** All secrets have the same length. */
const traitsOf = (carrying: (secret: string) => HeaderRecord, entering?: (secret: string) => Trait["login"]) => {
  const member = (visitor: number): Trait => {
    const login = entering?.(`valid-${visitor}`);
    return { headers: carrying(`valid-${visitor}`), ...(login && { login }) };
  };
  const wrong = (visitor: number): Trait => ({ headers: carrying(`wrong-${visitor}`) });
  const expired = (visitor: number): Trait => ({ headers: carrying(`ended-${visitor}`) });
  return [nothing, member, member, member, wrong, expired];
};

const readingOf = (secret: string | undefined): Reading =>
  secret?.startsWith("valid-") ? { role: "member", text: secret } : { role: "stranger", text: "strangers" };

/** A login by `Authorization`. */
export function authorization(scheme: string): Input {
  return {
    name: `Authorization: ${scheme}`,
    header: "authorization",
    declarations,
    traits: traitsOf((secret) => ({ authorization: `${scheme} ${btoa(secret)}` })),
    read: ({ headers }) => readingOf(atob(headers.authorization?.split(" ")[1] ?? "")),
  };
}

function apiKey(chance: Chance): Input {
  const header = chance.pick(["x-api-key", "x-auth-token"]);
  return {
    name: `API key ${header}`,
    header,
    declarations,
    traits: traitsOf((secret) => ({ [header]: secret })),
    read: ({ headers }) => readingOf(headers[header]),
  };
}

function loginCookie(chance: Chance): Input {
  const invented = `k${chance.between(36 ** 3, 36 ** 5).toString(36)}`;
  const name = chance.pick([chance.pick(COMMON_NAMES), chance.pick(MISLEADING_NAMES), invented]);
  const [source, method] = chance.pick<[string, string?]>([
    ["set by a form", "POST"],
    ["set with HttpOnly", "GET"],
    ["just present"],
  ]);
  return loginCookieNamed(name, source, method);
}

/** A login by this cookie. With `method`, members first get it from the site, by such a request. */
export function loginCookieNamed(name: string, source = "just present", method?: string): Input {
  return {
    name: `login cookie ${name}, ${source}`,
    header: "cookie",
    declarations: [...declarations, "silent"],
    traits: traitsOf(
      (secret) => ({ cookie: `${name}=${secret}` }),
      (secret) => (method === undefined ? undefined : { method, target: `${LOGIN_PREFIX}${name}=${secret}` }),
    ),
    read: (request) => readingOf(cookieOf(request, name)),
  };
}

/** Generators of such inputs. Cookies have the most forms, so they are listed more often. */
export const LOGINS: readonly ((chance: Chance) => Input)[] = [
  (chance) => authorization(chance.pick(["Basic", "Bearer"])),
  apiKey,
  loginCookie,
  loginCookie,
  loginCookie,
];
