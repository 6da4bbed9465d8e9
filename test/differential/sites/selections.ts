// Generates sites that select a response by what caches like to overlook: the browser, an analytics cookie, or the login
// of a visitor who loads a file without a TTL. Others are never fresh (never-fresh.ts). All have default settings.
// The kinds take turns: any `SELECTION_CYCLE` seeds in a row have each of them.

import { Chances } from "../../sim/chance.ts";
import { cookieOf } from "../messages.ts";
import { type Input, nothing } from "./input.ts";
import { authorization, loginCookieNamed } from "./logins.ts";
import { NEVER_FRESH_SERVERS, UNDECLARED_INPUTS } from "./never-fresh.ts";
import { embedded, opened } from "./resources.ts";
import { ALWAYS_VALIDATE, type Site, siteOf } from "./site.ts";

const OLD_SAFARI =
  "Mozilla/5.0 (iPad; CPU OS 9_3_5 like Mac OS X) AppleWebKit/601.1.46 (KHTML, like Gecko) Version/9.0 Mobile/13G36 Safari/601.1";
const FIREFOX = "Mozilla/5.0 (X11; Linux x86_64; rv:140.0) Gecko/20100101 Firefox/140.0";

/** Only an old browser gets another version, so all others agree with each other and with an anonymous request. */
const BROWSER: Input = {
  name: "User-Agent",
  header: "user-agent",
  declarations: ["vary"],
  traits: [nothing, ...[FIREFOX, OLD_SAFARI, OLD_SAFARI].map((agent) => () => ({ headers: { "user-agent": agent } }))],
  read: ({ headers }) => ({
    role: "guest",
    text: headers["user-agent"] === OLD_SAFARI ? "old browsers" : "new browsers",
  }),
};

/** The server puts every second returning browser into a test group, by its analytics cookie. */
const TEST_GROUP: Input = {
  name: "test group by _ga",
  header: "cookie",
  declarations: ["vary"],
  traits: [nothing],
  read: (request) => ({ role: "guest", text: /[02468]$/.test(cookieOf(request, "_ga") ?? "") ? "group B" : "group A" }),
};

const PAGE = opened("news", "text/html");
const SCRIPT = embedded("app.js", "text/javascript", "script");
const PICTURE = embedded("photo.jpg", "image/jpeg", "image");

type Selection = Pick<Site, "resource" | "input" | "declaration" | "sharedControl"> & Partial<Site>;

const VARYING = [BROWSER, TEST_GROUP].flatMap((input) =>
  [PAGE, SCRIPT].map(
    (resource): Selection => ({ resource, input, declaration: "vary", sharedControl: "max-age=3600" }),
  ),
);

/** A file that a cache may store, although it has no TTL: one with only a date, and one that must be validated. */
const WITHOUT_TTL = [
  { sharedControl: undefined, validator: "date" },
  { sharedControl: ALWAYS_VALIDATE, validator: "strong" },
] as const;

/** A login that every list knows, one that none knows, and credentials. */
const LOGINS = [loginCookieNamed("PHPSESSID"), loginCookieNamed("h3"), authorization("Bearer")];

const MEMBERS_FILES = WITHOUT_TTL.flatMap((headers) =>
  LOGINS.map(
    (input): Selection => ({
      ...headers,
      resource: PICTURE,
      input,
      // `public` would let caches share a response to credentials (RFC 9111 section 3.5).
      declaration: input.header === "cookie" ? "silent" : "members",
    }),
  ),
);

const NEVER_FRESH = NEVER_FRESH_SERVERS.flatMap((server) =>
  UNDECLARED_INPUTS.flatMap((input) =>
    [PAGE, PICTURE].map((resource): Selection => ({ ...server, resource, input, declaration: "silent", refusal: 403 })),
  ),
);

const SELECTIONS = [...VARYING, ...MEMBERS_FILES, ...NEVER_FRESH];
export const SELECTION_CYCLE = SELECTIONS.length;

/** The same seed always gives the same site. Its server has the habits of that seed's ordinary site. */
export function selectingSiteOf(seed: number): Site {
  const site = siteOf(seed);
  const selection = SELECTIONS[seed % SELECTION_CYCLE] as Selection;
  return {
    ...site,
    host: `site-${seed}.default.test`,
    isSelecting: true,
    route: "default",
    story: new Chances(seed).of("selection").pick(["steady", "steady", "purged"]),
    targets: [`/${selection.resource.file}`],
    status: 200,
    // Guests get a file too, so that there is one to give to members by mistake.
    refusal: 200,
    hasNonce: false,
    extra: "none",
    ...selection,
  };
}
