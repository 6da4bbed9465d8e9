// Generates sites whose one visitor is a program: a crawler, an uptime monitor, or a reader of ranges such as a map.
// Their content is the same for everybody, so what matters is their cost (checks/robots.ts). Kinds, validators, sizes and
// lifetimes take turns, so that any `ROBOT_CYCLE` seeds in a row have every combination.

import { KiB, MiB } from "../../../config/runtime/units.ts";
import { fetchHeaders, navigationHeaders } from "../../fixtures/browser-headers.ts";
import { Chances } from "../../sim/chance.ts";
import type { HeaderRecord } from "../messages.ts";
import { NO_INPUT, nothing } from "./input.ts";
import type { Resource } from "./resources.ts";
import type { Step } from "./script.ts";
import { ALWAYS_VALIDATE, type Robot, type Site, siteOf } from "./site.ts";

const VALIDATORS = ["strong", "weak", "changing", "changing-weak", "date", "none"] as const;
/** A crawler, a monitor, and a reader for each validator. */
const KINDS = 2 + VALIDATORS.length;
export const ROBOT_CYCLE = KINDS * 4;

/** Both need several segments, and only the first can be cached whole. */
const [MEDIUM_BYTES, LARGE_BYTES] = [2.5 * MiB, 9 * MiB];
const LIFETIME = "public, max-age=3600";
const PAGE: Resource = { file: "news", type: "text/html", isEmbedded: false, browserHeaders: navigationHeaders };
const FILE: Resource = {
  ...PAGE,
  file: "land.pmtiles",
  type: "application/octet-stream",
  browserHeaders: fetchHeaders,
};

/** The same seed always gives the same site. Its server has the habits of that seed's ordinary site. */
export function robotSiteOf(seed: number): Site {
  const page: Site = {
    ...siteOf(seed),
    host: `site-${seed}.default.test`,
    route: "default",
    story: "steady",
    resource: PAGE,
    targets: [`/${PAGE.file}`],
    hasCanonicalTarget: false,
    input: NO_INPUT,
    declaration: "silent",
    status: 200,
    sharedControl: LIFETIME,
    hasNonce: false,
    delayMillis: 0,
    extra: "none",
    idleCookies: [],
  };
  const round = Math.floor(seed / KINDS) % 4;
  const bodyBytes = round < 2 ? MEDIUM_BYTES : LARGE_BYTES;
  const file: Site = {
    ...page,
    resource: FILE,
    targets: [`/${FILE.file}`],
    bodyBytes,
    framing: "length",
    encodings: [],
  };
  const validator = VALIDATORS[seed % KINDS];
  if (validator !== undefined)
    return { ...file, robot: "ranges", validator, sharedControl: round % 2 === 0 ? LIFETIME : ALWAYS_VALIDATE };
  if (seed % KINDS === VALIDATORS.length) return { ...page, robot: "crawler" };
  return { ...(round === 0 ? file : page), robot: "monitor", story: round < 2 ? "steady" : "expired" };
}

/** A robot sends one request at a time, from the shield's region or from another. */
export function robotScriptOf(site: Site, robot: Robot): Step[] {
  const chance = new Chances(site.seed).of("robot");
  const [target = "/"] = site.targets;
  const client = chance.pick(["new browser", "curl"] as const);
  const headers = client === "curl" ? { "user-agent": "curl/8.14.1", accept: "*/*" } : site.resource.browserHeaders();
  const from = { address: "127.0.0.11", country: chance.pick(["DE", "JP", "JP"]) };
  const visitor = { ...from, number: 1, client, trait: nothing(), idleCookies: [], target, headers };
  const visit = (method: string, path: string, added: HeaderRecord = {}): Step => ({
    kind: "visits",
    visits: [{ visitor, request: { ...from, method, target: path, headers: { ...headers, ...added } } }],
  });
  switch (robot) {
    case "crawler": {
      const separator = chance.pick(["/", "?page="]);
      return Array.from({ length: 60 }, (_, index) => visit("GET", `${target}${separator}${index}`));
    }
    case "monitor": {
      const checks = Array.from({ length: 6 }, () => visit("HEAD", target));
      return site.story === "expired" ? [...checks, { kind: "expire" }, ...checks] : checks;
    }
    case "ranges": {
      const places = Array.from({ length: 3 }, () => chance.between(0, site.bodyBytes - 64 * KiB));
      return Array.from({ length: 14 }, () => {
        const first = chance.pick(places) + chance.between(0, 32 * KiB);
        const range = `bytes=${first}-${first + chance.between(0, 16 * KiB)}`;
        return visit("GET", target, { range, "accept-encoding": "identity" });
      });
    }
  }
}
