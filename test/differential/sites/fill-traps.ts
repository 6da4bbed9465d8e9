// Inputs by which a request without a visitor's headers gets a response that suits no visitor. A cache that fetches its
// own copy of a URL must notice that, although the origin may declare nothing.

import type { Chance } from "../../sim/chance.ts";
import { cookieOf } from "../messages.ts";
import { type Input, nothing } from "./input.ts";

/** The origin refuses or redirects requests without a header that all its visitors send. */
function requiredHeader(chance: Chance): Input {
  const [header, value] = chance.pick([
    ["accept-language", "en-US,en;q=0.9"],
    ["referer", "http://site.test/"],
    ["x-client-version", "7"],
  ] as const);
  return {
    name: `required ${header}`,
    declarations: ["silent"],
    traits: [() => ({ headers: { [header]: value } })],
    read: ({ headers }) =>
      headers[header] === undefined ? { role: "stranger", text: "robots" } : { role: "guest", text: "everybody" },
  };
}

/** The origin sends another media type unless a request names the one that all its visitors request. */
const requiredType = (): Input => ({
  name: "required Accept",
  declarations: ["silent"],
  traits: [() => ({ headers: { accept: "text/css,*/*;q=0.1" } })],
  read({ headers }) {
    const type = headers.accept?.includes("text/css") ? "text/css" : "text/javascript";
    return { role: "guest", text: type, headers: { "content-type": type } };
  },
});

/** The body has the token of the visitor's CSRF cookie. A visitor without that cookie gets a new one. */
function csrfCookie(chance: Chance): Input {
  const name = chance.pick(["_csrf", "csrftoken", "XSRF-TOKEN", "form_key"]);
  return {
    name: `CSRF cookie ${name}`,
    header: "cookie",
    declarations: ["vary", "private", "silent", "silent"],
    traits: [nothing, (visitor) => ({ headers: { cookie: `${name}=earlier-token-${visitor}` } })],
    read(request) {
      const held = cookieOf(request, name);
      if (held !== undefined) return { role: "guest", text: held };
      const token = `new-token-${request.address ?? "nobody"}`;
      return { role: "guest", text: token, headers: { "set-cookie": `${name}=${token}; Path=/` } };
    },
  };
}

/** Generators of such inputs. */
export const FILL_TRAPS: readonly ((chance: Chance) => Input)[] = [
  requiredHeader,
  requiredHeader,
  requiredType,
  csrfCookie,
  csrfCookie,
];
