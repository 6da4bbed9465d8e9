// Field types that several schemas share, and helpers for custom checks. A check is a `whyNot` function: it returns the
// error's detail, such as `must not be cookie: ...`, or undefined for a valid value. validate.ts has the rules between
// fields.

import * as z from "zod";
import { countryPlace } from "../runtime/geo/country-places.ts";
import { REGION_IDS } from "../runtime/geo/regions.ts";
import { normalHost } from "../runtime/url/normal-host.ts";

/** Reports an error in the field at `path`. */
export type Report = (detail: string, ...path: PropertyKey[]) => void;

/** Wraps `report` so that every path is prefixed with `start`. */
export const below =
  (report: Report, ...start: PropertyKey[]): Report =>
  (detail, ...path) =>
    report(detail, ...start, ...path);

/**
 * Turns `whyNot`, which returns an error's text or undefined, into a check for `superRefine`. `path` selects the field
 * that gets the error.
 */
export const rule =
  <Value>(whyNot: (value: Value) => string | undefined, ...path: PropertyKey[]) =>
  (value: Value, context: z.core.$RefinementCtx): void => {
    const message = whyNot(value);
    // Copy `path`, because zod extends it in place.
    if (message !== undefined) context.addIssue({ code: "custom", message, path: [...path] });
  };

export const regionId = z.enum(REGION_IDS);
export const coordinates = z.strictObject({
  latitude: z.number().min(-90).max(90),
  longitude: z.number().min(-180).max(180),
});
/** The name of an origin or a route. */
export const name = z
  .string()
  .regex(/^[a-z][a-z0-9-]{0,31}$/, "a name: a lower-case letter, then up to 31 letters, digits or hyphens");

export const durationSeconds = z.number().min(0).max(31_536_000);

/** Names that Meridian reserves for its own bindings and secrets. */
const TAKEN = /^(?:SHARD|HUB|METER|GEO|VERSION|CLUSTER_KEY|API_TOKENS|MERIDIAN_.*|PEER_.*)$/;

/**
 * The name of a secret in the environment. Meridian's own secrets are excluded, or whoever may change the configuration
 * could have them sent elsewhere.
 */
export const secretName = z
  .string()
  .refine(
    (name) => /^[A-Z][A-Z0-9_]{0,63}$/.test(name) && !TAKEN.test(name),
    'must be the name of a separate secret in the environment, in capital letters, such as "URL_KEY_2026"',
  );

/** The name of a secret, like `secretName`, but with lower-case letters allowed. */
export const secretNameInAnyCase = z
  .string()
  .refine(
    (name) => /^[\w.-]{1,64}$/.test(name) && !TAKEN.test(name.toUpperCase()) && !(name in Object.prototype),
    'must be the name of a separate secret in the environment, such as "ORIGIN_KEY"',
  );

export const headerName = z.string().regex(/^[!#$%&'*+.^_`|~0-9A-Za-z-]{1,64}$/, "a field name (RFC 9110 section 5.1)");

/**
 * Country codes that are in common use but not in ISO 3166, each with a correction. EL comes from the European Union,
 * and T1 from Cloudflare.
 */
const MISTAKEN_CODES: ReadonlyMap<string, string> = new Map([
  ["UK", 'the code of the United Kingdom is "GB"'],
  ["EL", 'the code of Greece is "GR"'],
  ["T1", 'Tor counts as "XX", an unknown country'],
]);

function whyMistaken(text: string): string | undefined {
  const code = text.replace(/^country:/, "").toUpperCase();
  return MISTAKEN_CODES.has(code) ? `must not be ${code}: ${MISTAKEN_CODES.get(code)}` : undefined;
}

/**
 * The base schema of a text that names a country. A common mistake, such as UK for GB, gets its own error before any
 * other check.
 */
export const countryText = z
  .string()
  .refine((text) => whyMistaken(text) === undefined, { error: ({ input }) => whyMistaken(String(input)), abort: true });

const countryCode = countryText
  .regex(/^[A-Z]{2}$/, { message: "a country in two capital letters", abort: true })
  .refine(
    (code) => code === "XX" || countryPlace(code) !== undefined,
    'must be a country\'s code (ISO 3166), or "XX" for an unknown one',
  );

/** A list of countries. The generous maximum lets users concatenate lists without removing duplicates. */
export const countryList = z
  .array(countryCode)
  .min(1)
  .max(26 * 26);

/**
 * Whether a cookie's name can be listed in `bypassCookies` or `ignoreCookies`. Browsers accept more than RFC 6265 does,
 * such as `mybb[lastvisit]`.
 */
export const isListable = (name: string): boolean => /^[!-~]+$/.test(name) && !/[=;,*"\\]/.test(name);

export const cookieName = z.string().regex(/^[!#$%&'*+.^_`|~0-9A-Za-z-]+$/, "a cookie's name (RFC 6265)");

/** A header name, unless `whyNot` has a reason against it. `whyNot` gets the name in lower case. */
export const headerNameUnless = (whyNot: (name: string) => string | undefined) =>
  headerName.superRefine(
    rule((name) => {
      const reason = whyNot(name.toLowerCase());
      return reason === undefined ? undefined : `must not be ${name.toLowerCase()}: ${reason}`;
    }),
  );

type Names = readonly (string | number)[] | Readonly<Record<string, unknown>>;

/** The items of a list or the keys of an object, each with its index or key for an error's path. */
export const placesOf = (names: Names): (readonly [place: PropertyKey, name: string])[] =>
  Array.isArray(names)
    ? names.map((name, index) => [index, String(name)])
    : Object.keys(names).map((name) => [name, name]);

/** Makes a check that refuses duplicates in a list or among an object's keys, compared after `normalize`. */
const distinctAs =
  (normalize: (name: string) => string) =>
  (names: Names, context: z.core.$RefinementCtx): void => {
    const taken = new Set<string>();
    for (const [place, name] of placesOf(names)) {
      const spelt = normalize(name);
      if (taken.has(spelt))
        context.addIssue({ code: "custom", message: `must not name ${spelt} twice`, path: [place] });
      taken.add(spelt);
    }
  };
export const distinct = distinctAs((name) => name);
/** Refuses duplicate header names, ignoring case. */
export const distinctHeaders = distinctAs((name) => name.toLowerCase());

/** Why a text cannot be the control API's host; undefined if it can. */
export function whyNoControlHost(text: string): string | undefined {
  const host = normalHost(text);
  // A port would suggest that other ports serve the site, whose requests have no tokens.
  if (host.kind === "invalid" || /:[0-9]*$/.test(text)) {
    return 'must be only a host, without scheme, port or path, such as "cdn-control.example.com"';
  }
  return host.name === text ? undefined : `must be written "${host.name}", which is its normal form`;
}
