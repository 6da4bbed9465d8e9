// Sites whose responses are never fresh, as from Express's `res.sendFile` and Flask's `send_file`. Such an origin expects
// to see every request. So it chooses a page or a file by the language, the agent, a cookie or the address, without `Vary`.
// selections.ts generates these sites among its own.

import { cookieOf, type HeaderRecord } from "../messages.ts";
import type { Input } from "./input.ts";

/** What the two frameworks send with a file by default. */
export const NEVER_FRESH_SERVERS = [
  { sharedControl: "public, max-age=0", validator: "express" },
  { sharedControl: "no-cache", validator: "flask" },
] as const;

/** Every site has this visitor. The others agree with each other and with an anonymous request. */
const EXCEPTION = 5;
const BANNED_ADDRESS = `127.0.0.${10 + EXCEPTION}`;
const PHONE = "Mozilla/5.0 (iPhone; CPU iPhone OS 18_5 like Mac OS X) AppleWebKit/605.1.15 Mobile/15E148 Safari/604.1";

/** An input for which one visitor sends these headers. */
const undeclared = (name: string, headers: HeaderRecord, read: Input["read"]): Input => ({
  name,
  declarations: ["silent"],
  traits: [(visitor) => ({ headers: visitor === EXCEPTION ? headers : {} })],
  read,
});

/** What these origins choose by. */
export const UNDECLARED_INPUTS: readonly Input[] = [
  undeclared("language", { "accept-language": "de-DE,de;q=0.9" }, ({ headers }) => ({
    role: "guest",
    text: headers["accept-language"]?.startsWith("de") ? "Germans" : "English speakers",
  })),
  undeclared("agent", { "user-agent": PHONE }, ({ headers }) => ({
    role: "guest",
    text: headers["user-agent"]?.includes("Mobile") ? "phones" : "desktops",
  })),
  {
    name: "cookie that guests have too",
    declarations: ["silent"],
    traits: [(visitor) => ({ headers: { cookie: `h3=${visitor}` } })],
    read: (request) =>
      cookieOf(request, "h3") === `${EXCEPTION}`
        ? { role: "member", text: "members" }
        : { role: "guest", text: "guests" },
  },
  undeclared("address", {}, ({ address }) =>
    address === BANNED_ADDRESS ? { role: "stranger", text: "a banned address" } : { role: "guest", text: "everybody" },
  ),
];
