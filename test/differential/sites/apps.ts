// Generates apps: sites with a first page, static files, and personal responses in the same folder as those files.
// Meridian serves an app with what `init --cache-pages` writes for it. The first page links only to the static files, so
// `init` never sees the rest. Servers and folders take turns: any `APP_CYCLE` seeds in a row have every combination.

import { Chances } from "../../sim/chance.ts";
import { type App, ENDPOINTS, type Endpoint, FILE_SERVERS } from "./endpoints.ts";
import { NO_INPUT } from "./input.ts";
import { type Step, shuffled, type Visit } from "./script.ts";
import { type Site, siteOf } from "./site.ts";
import { visitorsOf } from "./visitors.ts";

const SERVERS = Object.keys(FILE_SERVERS) as App["server"][];
const FOLDERS = ["/chat/", "/static/v2/"];
export const APP_CYCLE = SERVERS.length * FOLDERS.length;

/** Enough for a scout, a fill and two hits. */
const GUESTS = 4;

/** The same seed always gives the same site. Its server frames and compresses like that seed's ordinary site. */
export const appSiteOf = (seed: number): Site => ({
  ...siteOf(seed),
  host: `site-${seed}.app.test`,
  app: {
    server: SERVERS[seed % SERVERS.length] as App["server"],
    folder: FOLDERS[Math.floor(seed / SERVERS.length) % FOLDERS.length] as string,
  },
  route: "default",
  story: "steady",
  input: NO_INPUT,
  weakensTags: false,
  delayMillis: 0,
  extra: "none",
  idleCookies: [],
});

/** Guests with German browsers request each endpoint once, in turn or as a crowd. */
export function appScriptOf(site: Site, { folder }: App): Step[] {
  const chance = new Chances(site.seed).of("app");
  const guests = visitorsOf(site, chance).slice(0, GUESTS);
  const visitsOf = ({ resource, kind }: Endpoint): Visit[] =>
    guests.map((guest) => {
      const { number, address, country } = guest;
      const isReturning = guest.client === "returning browser";
      const ticket = kind === "one-time" ? `k3j${number}/` : "";
      const target = resource.file === "" ? "/" : `${folder}${ticket}${resource.file}`;
      const headers = {
        ...resource.browserHeaders(isReturning ? number : undefined),
        "accept-language": "de",
        referer: `http://${site.host}/`,
      };
      return {
        visitor: { ...guest, client: isReturning ? "returning browser" : "new browser", target, headers },
        request: { method: "GET", target, headers, address, country },
      };
    });
  return shuffled(ENDPOINTS, chance).flatMap((endpoint) => {
    const all = shuffled(visitsOf(endpoint), chance);
    const groups = chance.is(0.3) ? [all] : all.map((visit) => [visit]);
    return groups.map((visits): Step => ({ kind: "visits", visits }));
  });
}
