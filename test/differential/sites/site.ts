// Generates a site from a seed: one resource, the input that it depends on, and the habits of its server.
// A site is only a description. respond.ts turns it into responses, and script.ts gives it visitors.

import { type Chance, Chances } from "../../sim/chance.ts";
import type { App } from "./endpoints.ts";
import { FILL_TRAPS } from "./fill-traps.ts";
import { type Declaration, type Input, NO_INPUT } from "./input.ts";
import { LOGINS } from "./logins.ts";
import { NEVER_FRESH_SERVERS } from "./never-fresh.ts";
import { PREFERENCES } from "./preferences.ts";
import { RESOURCES, type Resource, SPELLINGS } from "./resources.ts";
import { ROUTES, type RouteKind } from "./routes.ts";

/**
 * What happens to a site. `purged`: it is purged between two rounds. `expired`: its responses have a short lifetime at
 * first, which ends between two rounds. `published`: it responds to an early visitor with 404. `failing`: it responds
 * to everybody with an error. `stumbling`: it responds to the first request that no visitor has made with 503.
 * `one-time`: each of its links works once.
 */
export type Story = "steady" | "purged" | "expired" | "published" | "failing" | "stumbling" | "one-time";

export type Encoding = "zstd" | "br" | "gzip";

/** A program that is a site's only visitor (robots.ts). */
export type Robot = "crawler" | "monitor" | "ranges";

/** What an API demands of its clients, and the route on which Meridian serves it (apis.ts). */
export type Api = { readonly route: RouteKind | "keyed" | "bypassed-writes" } & (
  | { readonly kind: "writes"; readonly tags: "strong" | "weak" }
  | { readonly kind: "keys"; readonly header: string }
  | { readonly kind: "limits" }
);

export interface Site {
  readonly seed: number;
  readonly host: string;
  readonly robot?: Robot;
  /** An app's endpoints replace the one resource (apps.ts). */
  readonly app?: App;
  readonly api?: Api;
  /** Its visitors send ranges and conditions, which a cache must honour (downloads.ts). */
  readonly isDownload?: true;
  /** It selects its response by something that caches like to overlook (selections.ts). */
  readonly isSelecting?: true;
  readonly route: RouteKind | "same-for-all";
  readonly story: Story;
  /** Whether its content changes before the purge or the expiry. */
  readonly isEdited: boolean;
  readonly resource: Resource;
  /** The spellings that its visitors use. The response differs for each. */
  readonly targets: readonly string[];
  /** Whether the other spellings redirect to the first. */
  readonly hasCanonicalTarget: boolean;
  readonly input: Input;
  readonly declaration: Declaration;
  readonly status: number;
  /** What a stranger gets. 200 is a teaser. */
  readonly refusal: number;
  /** `Cache-Control` of the responses that may be shared. An error or a file may have none. */
  readonly sharedControl: string | undefined;
  /** `Cache-Control` of the others. */
  readonly privateControl: string;
  /**
   * `reused` is one strong tag for all bodies of an edition, as if the server took it from a template's file. A
   * `changing` tag differs in each response. `express` and `flask` are the tag and the date of a file on disk.
   */
  readonly validator:
    | "strong"
    | "weak"
    | "reused"
    | "changing"
    | "changing-weak"
    | "express"
    | "flask"
    | "date"
    | "none";
  /** Whether each response has a number of its own in its body. Only pages do. */
  readonly hasNonce: boolean;
  /** The server uses the first of these encodings that a request lists. */
  readonly encodings: readonly Encoding[];
  /** Whether the tag of a compressed response becomes weak, as in nginx. Express leaves it as it is. */
  readonly weakensTags: boolean;
  readonly framing: "length" | "chunks";
  readonly bodyBytes: number;
  readonly delayMillis: number;
  /**
   * What the server adds for each visitor: a header that echoes the address, or an id for those who lack that cookie.
   */
  readonly extra: "none" | "echo" | "guest-cookie" | "http-only-guest-cookie";
  /** The names of cookies that no list knows, and that change nothing. Each visitor has some of them. */
  readonly idleCookies: readonly string[];
}

/** Permits storing, but demands a validation for each use. */
export const ALWAYS_VALIDATE = "public, max-age=0, must-revalidate";
/** The lifetime before a site's expiry. Without the second directive, Varnish serves expired responses for a while. */
export const SHORT_LIFETIME = "public, max-age=1, stale-while-revalidate=0";
/** Each outlasts a run. */
const LIFETIMES = ["max-age=3600", "public, max-age=3600", "s-maxage=3600", "public, max-age=0, s-maxage=3600"];

const ENCODINGS: readonly (readonly Encoding[])[] = [["gzip"], ["br", "gzip"], ["zstd", "br", "gzip"]];
const IDLE_COOKIES = ["seen_banner", "bucket", "last_seen"];

const NONE = [(): Input => NO_INPUT];
/** Each family is listed as often as it should occur. */
const INPUTS = [NONE, NONE, PREFERENCES, PREFERENCES, LOGINS, LOGINS, LOGINS, FILL_TRAPS];

/** The same seed always gives the same site. */
export function siteOf(seed: number): Site {
  const chance = new Chances(seed).of("site");
  const route = chance.is(0.6) ? "default" : chance.pick(Object.keys(ROUTES) as RouteKind[]);
  const resource = chance.pick(RESOURCES);
  const extra = chance.is(0.65) ? "none" : chance.pick(["echo", "guest-cookie", "http-only-guest-cookie"] as const);
  return {
    seed,
    host: `site-${seed}.${route}.test`,
    route,
    resource,
    targets: spellings(chance).map((spelling) => spelling.replace("*", resource.file)),
    hasCanonicalTarget: chance.is(0.3),
    refusal: chance.pick([200, 200, 200, 302, 401, 403, 404]),
    privateControl: chance.pick(["private", "no-store", "private, no-store", "private, max-age=3600"]),
    validator: chance.pick(["strong", "strong", "weak", "reused", "date", "none"]),
    hasNonce: resource.type === "text/html" && chance.is(0.35),
    encodings: chance.is(0.35) ? chance.pick(ENCODINGS) : [],
    weakensTags: chance.is(0.5),
    framing: chance.pick(["length", "chunks"]),
    bodyBytes: chance.pick([0, 400, 3000, 70_000]),
    delayMillis: chance.pick([0, 0, 20, 120]),
    // With `forward: "all"`, an origin must declare all that it takes from a request.
    extra: extra === "echo" && route === "forward-all" ? "none" : extra,
    idleCookies: chance.is(0.35) ? IDLE_COOKIES.slice(0, chance.between(1, IDLE_COOKIES.length)) : [],
    isEdited: chance.is(0.65),
    ...behaviour(chance),
  };
}

/** The same site on a route with `sameForAll`, which is wrong for most. Two stories need a scout, and are left out. */
export function vouchedSiteOf(seed: number): Site {
  const site = siteOf(seed);
  const story = site.story === "one-time" || site.story === "stumbling" ? "steady" : site.story;
  return { ...site, story, route: "same-for-all", host: `site-${seed}.same-for-all.test` };
}

function spellings(chance: Chance): readonly string[] {
  const family = chance.pick(SPELLINGS);
  return chance.pick([["/*"], ["/*"], ["/*"], ["/docs/*?page=2"], [chance.pick(family)], family]);
}

type Behaviour = Pick<Site, "story" | "input" | "declaration" | "status" | "sharedControl">;

function behaviour(chance: Chance): Behaviour {
  const sharedControl = chance.is(0.08) ? ALWAYS_VALIDATE : chance.pick(LIFETIMES);
  const simple = { input: NO_INPUT, declaration: "silent", status: 200, sharedControl } as const;
  if (chance.is(0.05)) {
    const status = chance.pick([429, 500, 502, 503]);
    return { ...simple, story: "failing", status, sharedControl: chance.pick([undefined, "no-store"]) };
  }
  if (chance.is(0.04)) return { ...simple, story: "one-time", declaration: "private", status: chance.pick([200, 302]) };
  if (chance.is(0.04)) return { ...simple, story: "published" };
  if (chance.is(0.05)) return { ...simple, story: "stumbling" };
  const generators = chance.pick(INPUTS);
  const input = chance.pick(generators)(chance);
  return {
    story: chance.is(0.65) ? "steady" : chance.pick(["purged", "expired"]),
    input,
    declaration: chance.pick(input.declarations),
    status: chance.is(0.85) ? 200 : chance.pick([301, 302, 404, 410]),
    sharedControl,
  };
}

/** Whether a site's public responses must be validated for each use. */
export const isNeverFresh = ({ sharedControl }: Site): boolean =>
  sharedControl === ALWAYS_VALIDATE || NEVER_FRESH_SERVERS.some((server) => server.sharedControl === sharedControl);

/** Whether a site is never fresh during its whole run. A site that expires begins with a lifetime. */
export const expectsEveryRequest = (site: Site): boolean => isNeverFresh(site) && site.story !== "expired";

/** Whether a site gives an id to each visitor who lacks that cookie. */
export const hasGuestCookie = ({ extra }: Site): boolean => extra.endsWith("guest-cookie");

/** The seed in a site's host name. */
export const seedIn = (host: string): number => Number(/\bsite-(\d+)\./.exec(host)?.[1]);
