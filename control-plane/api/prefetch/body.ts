// Reads the body of `POST /v1/prefetch`: from text to normalized URLs, or a problem that locates the error.
// Authorization is decided elsewhere, and the edge decides which URLs may be fetched, and with which headers.

import * as z from "zod";
import { LIMITS } from "../../../config/limits.ts";
import { REGION_IDS } from "../../../config/runtime/geo/regions.ts";
import { withoutAlias } from "../../../config/runtime/url/host-aliases.ts";
import { normalizeUrl, withTarget, writtenTarget } from "../../../config/runtime/url/normal-url.ts";
import { regionsOf } from "../../../config/schema/places.ts";
import type { Config } from "../../../config/schema/schema.ts";
import { hostAllowed } from "../../access/token-limits.ts";
import { parseDot } from "../../purge/vector.ts";
import { invalidBody, readJsonAs } from "../json-body.ts";
import type { BodyError, RefusedCall } from "../problems.ts";
import type { Prefetch } from "./ports.ts";

/** As many headers as a route's variants and key can list together. */
const MAX_HEADERS = 32;

export const prefetchBodySchema = z
  .strictObject({
    urls: z
      .array(z.string())
      .max(LIMITS.prefetchUrls)
      .optional()
      .meta({
        description: "Absolute URLs as clients use them",
        example: ["https://shop.example/"],
      }),
    sitemap: z.string().optional().meta({
      description: "A sitemap or an index of them, on a configured route; its URLs are warmed as well",
      example: "https://shop.example/sitemap.xml",
    }),
    skip: z.int().min(0).optional().meta({
      description: "Locations at the start of `sitemap` to pass over, as an earlier response's `unread` gives them",
    }),
    regions: z.array(z.enum(REGION_IDS)).min(1).max(REGION_IDS.length).optional().meta({
      description: "All of the deployment's regions by default; with `from`, the one that serves a client from there",
    }),
    from: z.string().min(1).max(64).optional().meta({
      description:
        "Request as a client at this place: a country, an address or `lat,long`. Cache keys may include the country",
      example: "JP",
    }),
    after: z
      .string()
      .refine((text) => parseDot(text) !== undefined, "must be the id of a purge's receipt")
      .optional()
      .meta({ description: "A purge's id: responses older than that purge do not count as warm" }),
    headers: z
      .record(z.string(), z.string())
      .optional()
      .meta({
        description:
          "Request headers for every URL. Each must be in its route's `variantHeaders` or `key.headers`, and be no cookie or credential",
        example: { "Sec-Fetch-Site": "same-origin" },
      }),
  })
  .meta({
    id: "PrefetchRequest",
    description: "At least one of urls and sitemap",
    example: { urls: ["https://shop.example/", "https://shop.example/products/7"], regions: ["weur", "apac"] },
  });

export type PrefetchBody = { readonly kind: "prefetch"; readonly prefetch: Prefetch } | RefusedCall;

/** Parses a prefetch request's body. Problems: malformed-body, invalid-body. */
export function readPrefetchBody(
  text: string,
  config: Config,
  mode: "local" | "production" = "production",
): PrefetchBody {
  const parsed = readJsonAs(prefetchBodySchema, text);
  if (parsed.kind === "problem") return parsed;
  const { urls = [], sitemap, skip, regions, from, after, headers = {} } = parsed.value;
  const errors: BodyError[] = [];
  const known = new Set<string>();
  const read = (written: string, pointer: string): string => {
    const normal = normalizeUrl(written);
    const error = normal.kind === "invalid" ? normal.detail : whyNotServed(config, normal.url, mode);
    if (error !== undefined) errors.push({ pointer, detail: error });
    return normal.kind === "invalid"
      ? ""
      : withTarget(withoutAlias(config.aliases, normal.url), writtenTarget(written));
  };
  for (const [index, url] of urls.entries()) known.add(read(url, `/urls/${index}`));
  const sitemapUrl = sitemap === undefined ? undefined : read(sitemap, "/sitemap");
  for (const [at, region] of (regions ?? []).entries()) {
    if (config.regions[region] === undefined) {
      errors.push({ pointer: `/regions/${at}`, detail: "not a region of this deployment" });
    }
  }
  if (urls.length === 0 && sitemapUrl === undefined)
    errors.push({ pointer: "", detail: "must have at least one URL, or a sitemap" });
  if (skip !== undefined && sitemap === undefined) errors.push({ pointer: "/skip", detail: "needs a sitemap" });
  const lines = Object.entries(headers).map(([name, value]) => [name.toLowerCase(), value.trim()] as const);
  const malformed = whyMalformed(lines);
  if (malformed !== undefined) errors.push({ pointer: "/headers", detail: malformed });
  if (errors.length > 0) return invalidBody(errors);
  const all = regionsOf(config);
  return {
    kind: "prefetch",
    prefetch: {
      urls: [...known],
      sitemap: sitemapUrl,
      skip,
      regions: regions === undefined ? (from === undefined ? all : undefined) : [...new Set(regions)],
      from,
      after,
      ...(lines.length > 0 && { headers: Object.fromEntries(lines) }),
    },
  };
}

/** Why these are no request headers. The text never has a value, nor an invalid name, which may contain one. */
function whyMalformed(lines: readonly (readonly [name: string, value: string])[]): string | undefined {
  if (lines.length > MAX_HEADERS) return `must have at most ${MAX_HEADERS} headers`;
  if (lines.some(([name]) => !/^[\w!#$%&'*+.^`|~-]+$/.test(name)))
    return "each key must be a header's name, such as Sec-Fetch-Site";
  if (new Set(lines.map(([name]) => name)).size < lines.length) return "must not have a header twice";
  const [name] = lines.find(([, value]) => !/^[\t -~]+$/.test(value)) ?? [];
  return name === undefined ? undefined : `${name} must have a value of printable ASCII, on one line`;
}

// A prefetch accepts only hosts that this deployment serves: prefetching any other would only store one site's pages
// under another name. The hosts that the platform routes to a deployed Worker are unknown here, so a route for every
// host accepts all of them. **Decided: a local run serves the hosts in its configuration, and any name on one of its
// own ports.** Names that a machine's hosts file maps to it are for tests; a host on another port belongs to another
// server.

/** Returns why this deployment does not serve a normalized URL's host; undefined if it does. */
export function whyNotServed(config: Config, url: string, mode: "local" | "production"): string | undefined {
  const { host, hostname, port } = new URL(url);
  const named = config.routes.flatMap(({ match }) => match.hosts ?? []).map((host) => host.toLowerCase());
  const sites = Object.entries(config.aliases).flat();
  if (hostAllowed(named, hostname) || sites.includes(host)) return undefined;
  const servesAll = config.routes.some(({ match }) => match.hosts === undefined);
  if (!servesAll) return `no route has the host ${host}`;
  // The local run's ports are known only from its aliases. Without any, every host is accepted.
  if (mode === "production" || sites.length === 0 || sites.some((site) => portOf(site) === port)) return undefined;
  // The message suggests only a loopback host, because any other alias may be somebody else's site.
  const own = sites.findLast((site) => /^(?:127\.0\.0\.1|localhost):/.test(site));
  return `${host} is not a host of this run${own === undefined ? "" : `, which is ${own}`}: add it to a route's hosts or to the aliases`;
}

const portOf = (host: string): string => /:(\d+)$/.exec(host)?.[1] ?? "";
