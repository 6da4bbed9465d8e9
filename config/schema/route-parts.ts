// The schemas of a route's parts: the requests that it matches, its cache key and its lifetimes.

import * as z from "zod";
import { normalizePart } from "../runtime/spelling/normal-url.ts";
import { conditionsSchema } from "./conditions.ts";
import { whyReserved } from "./reserved-fields.ts";
import { cookieName, distinct, distinctFields, durationSeconds, fieldNameUnless, rule } from "./rules.ts";

/** Lifetimes: unset fields leave them to the origin's `Cache-Control`. */
export const ttlSchema = z.strictObject({
  /** The lifetime of cacheable 2xx responses, whatever lifetime the origin gives. */
  edgeSeconds: durationSeconds.optional(),
  /**
   * The longest lifetime that an origin can give, by `Cache-Control`, a header such as `CDN-Cache-Control`, `Expires`
   * or `Last-Modified`. Browsers still get the origin's headers.
   */
  maxSeconds: durationSeconds.optional(),
  /**
   * The lifetime if the origin gives none, also for pages and JSON. A stream's playlist gets a second at most, unless
   * `match.paths` names its ending.
   */
  defaultSeconds: durationSeconds.optional(),
  /**
   * The lifetime of static files if neither the origin nor `defaultSeconds` gives one. Without it, a file with
   * `Last-Modified` is fresh for a tenth of its age: at most five minutes, or a day for images, fonts and video. A
   * stream's segment gets a second. For playlists, it applies as `defaultSeconds` does.
   */
  fileSeconds: durationSeconds.optional(),
  /**
   * The lifetime of scripts, images and other files if the origin gives none, or `max-age=0`. Unlike `fileSeconds`, it
   * needs a file server's `ETag` or `Last-Modified`, and never applies to HTML, JSON, XML or a playlist.
   */
  assetSeconds: durationSeconds.optional(),
  /**
   * The lifetime of HTML pages if the origin gives none, or `max-age=0`. It leaves out pages with a form's token or a
   * nonce, previews, and paths such as `/cart`, `/account` and `/health`.
   */
  pageSeconds: durationSeconds.optional(),
  /**
   * How long a page whose `pageSeconds` have passed is still served while it is refreshed in the background, also by the
   * shield. A hard purge ends that at once. It never applies to JSON, or to a lifetime that the origin gives.
   */
  pageStaleSeconds: durationSeconds.optional(),
  /** Lifetimes by status, for errors to which the origin gives none (`{ 404: 5 }`). */
  byStatus: z
    .record(
      z
        .string()
        .regex(/^[2-5][0-9]{2}$/, "a final status code, 200 to 599")
        .regex(
          /^(?!206|304)/,
          "the status of a complete response: 206 and 304 have the lifetime of the response they belong to",
        ),
      durationSeconds,
    )
    .default({}),
  /**
   * How long an expired response is still served while it is refreshed in the background, unless the origin sends
   * `stale-while-revalidate`.
   */
  staleWhileRevalidateSeconds: durationSeconds.default(0),
  /**
   * How long an expired response is still served if the origin fails or is unreachable, unless the origin sends
   * `stale-if-error`.
   */
  staleIfErrorSeconds: durationSeconds.default(300),
  /** The longest time that an expired response is served, whatever the origin allows. */
  maxStaleSeconds: durationSeconds.optional(),
});

const parameters = z.array(
  z.string().regex(/^[^*]+\*?$/, 'a parameter\'s name, or a prefix of names that ends in "*"'),
);
/** Names of request fields by which responses differ. */
export const selectingFields = (max: number, whyNot = whyReserved) =>
  z.array(fieldNameUnless(whyNot)).max(max).superRefine(distinctFields).default([]);

/** The cache key's parts, and so the parts of a request that the origin receives. */
export const keySchema = z.strictObject({
  /**
   * Which query parameters are in the key: all, none, only these, or all but these (`utm_*` allowed). `except-campaigns`
   * leaves out what advertisers add to links: `utm_*`, `fbclid`, `gclid`, `gad_source`, `gbraid`, `wbraid`, `msclkid` and `mc_eid`.
   */
  query: z
    .union([
      z.enum(["all", "none", "except-campaigns"]),
      z.strictObject({ only: parameters }),
      z.strictObject({ except: parameters }),
    ])
    .default("all"),
  /**
   * `keep`: the order of parameters matters, and the origin gets the client's order. `sort`: they are sorted by name
   * (those of one name keep their order), in the key and in the origin's request, so that all orders share one cached
   * response. Not for origins that sign their queries or read `a[][x]`. A purge of a URL always covers every order.
   */
  queryOrder: z.enum(["keep", "sort"]).default("keep"),
  /** Request headers in the key. With `Authorization`, each token has its own cached responses. */
  headers: selectingFields(8, (name) => (name.toLowerCase() === "authorization" ? undefined : whyReserved(name))),
  /** Cookies in the key: the origin receives them, and a response is cached for each value. */
  cookies: z.array(cookieName).max(8).superRefine(distinct).default([]),
  /** Whether the client's country is in the key. */
  country: z.boolean().default(false),
  /**
   * Whether the client's device class is in the key: mobile, tablet, desktop or bot, by User-Agent and
   * Sec-CH-UA-Mobile.
   */
  device: z.boolean().default(false),
});

function whyNoPath(path: string): string | undefined {
  if (!/^(?:\/[^*?#]*\*?|\*[^*?#]*)$/.test(path) || !path.isWellFormed()) {
    return 'must be an exact path ("/a/b"), a beginning ("/a/*") or an ending ("*.jpg"), without query or fragment';
  }
  if (!/\/\.{1,2}(?:\/|$)/.test(normalizePart(path))) return undefined;
  return 'must have no segment "." or "..": paths are compared without them';
}

/** A host without port, or `*.example.com` for its subdomains. */
export const hostPattern = z
  .string()
  .regex(
    /^(\*\.)?[a-z0-9_-]+(\.[a-z0-9_-]+)*$|^\[[0-9a-f:]+\]$/,
    'a lower-case host without scheme, port or path, or "*." and a host; international names as "xn--..."',
  );

/** Which requests a route is for; all given parts must match. */
export const matchSchema = z.strictObject({
  /** Exact hosts without port, or `*.example.com` for its subdomains. */
  hosts: z.array(hostPattern).min(1).optional(),
  /** Paths: exact, or ending in `*` for everything below; `*.jpg` matches by ending. */
  paths: z
    .array(z.string().superRefine(rule(whyNoPath)))
    .min(1)
    .optional(),
  /** Methods, such as `GET`. A request with another method is left to later routes. */
  methods: z
    .array(z.string().regex(/^[A-Z]+$/, "a method in capital letters, such as GET"))
    .min(1)
    .optional(),
  /**
   * Conditions beyond the URL: `{ fields: { "User-Agent": ["*GPTBot*"] }, cookies: { beta: ["1"] }, countries: ["DE"],
   * devices: ["bot"], share: { test: "checkout", cookie: "uid", to: 10 } }`. All must hold; `share` is a percentage of
   * the visitors, who are told apart by a cookie. Each route has cached responses of its own.
   */
  when: conditionsSchema.optional(),
});
