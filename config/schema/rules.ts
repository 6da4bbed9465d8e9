// Kinds of fields that several schemas share, and how a schema states a rule that a pattern cannot. A rule asks "why
// not?": its result is the error's detail, such as `must not be cookie: ...`, or undefined for a value that is right.
// validate.ts has the rules between fields.

import * as z from "zod";
import { countryPlace } from "../runtime/geo/country-places.ts";
import { REGION_IDS } from "../runtime/geo/regions.ts";
import { normalHost } from "../runtime/url/normal-host.ts";

/** Reports an error in the field at `path`. */
export type Report = (detail: string, ...path: PropertyKey[]) => void;

/** Reports at paths that begin with `start`. */
export const below =
  (report: Report, ...start: PropertyKey[]): Report =>
  (detail, ...path) =>
    report(detail, ...start, ...path);

/** A rule for one value, for `superRefine`; `path` leads to the invalid field of an object. */
export const rule =
  <Value>(whyNot: (value: Value) => string | undefined, ...path: PropertyKey[]) =>
  (value: Value, context: z.core.$RefinementCtx): void => {
    const message = whyNot(value);
    // A copy, because zod extends the path in place.
    if (message !== undefined) context.addIssue({ code: "custom", message, path: [...path] });
  };

/** A region, by its location hint. */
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

/** Names in the environment that mean something else: bindings, and secrets that sign Meridian's own messages. */
const TAKEN = /^(?:SHARD|HUB|METER|GEO|VERSION|CLUSTER_KEY|API_TOKENS|MERIDIAN_.*|PEER_.*)$/;

/**
 * The name of a secret in the environment. Meridian's own secrets are excluded, because the configuration says to whom
 * a secret is sent, and tokens of the scope `config` change it at run time.
 */
export const secretName = z
  .string()
  .refine(
    (name) => /^[A-Z][A-Z0-9_]{0,63}$/.test(name) && !TAKEN.test(name),
    'must be the name of a separate secret in the environment, in capital letters, such as "URL_KEY_2026"',
  );

/** The same where small letters are allowed too. */
export const secretNameInAnyCase = z
  .string()
  .refine(
    (name) => /^[\w.-]{1,64}$/.test(name) && !TAKEN.test(name.toUpperCase()) && !(name in Object.prototype),
    'must be the name of a separate secret in the environment, such as "ORIGIN_KEY"',
  );

/** A header name as the configuration writes it. */
export const headerName = z.string().regex(/^[!#$%&'*+.^_`|~0-9A-Za-z-]{1,64}$/, "a field name (RFC 9110 section 5.1)");

/** Codes that are in common use, but not in ISO 3166. The European Union writes EL, and Cloudflare T1. */
const MISTAKEN_CODES: ReadonlyMap<string, string> = new Map([
  ["UK", 'the code of the United Kingdom is "GB"'],
  ["EL", 'the code of Greece is "GR"'],
  ["T1", 'Tor counts as "XX", an unknown country'],
]);

function whyMistaken(text: string): string | undefined {
  const code = text.replace(/^country:/, "").toUpperCase();
  return MISTAKEN_CODES.has(code) ? `must not be ${code}: ${MISTAKEN_CODES.get(code)}` : undefined;
}

/** A text that names a country. A commonly mistaken code is refused with the right one, before any other check. */
export const countryText = z
  .string()
  .refine((text) => whyMistaken(text) === undefined, { error: ({ input }) => whyMistaken(String(input)), abort: true });

/** A client's country. */
const countryCode = countryText
  .regex(/^[A-Z]{2}$/, { message: "a country in two capital letters", abort: true })
  .refine(
    (code) => code === "XX" || countryPlace(code) !== undefined,
    'must be a country\'s code (ISO 3166), or "XX" for an unknown one',
  );

/** A list has room for every code of two letters, so lists that overlap can be joined. */
export const countryList = z
  .array(countryCode)
  .min(1)
  .max(26 * 26);

/** Whether a route's lists accept a cookie's name. Browsers accept more than RFC 6265 does, such as `mybb[lastvisit]`. */
export const isListable = (name: string): boolean => /^[!-~]+$/.test(name) && !/[=;,*"\\]/.test(name);

/** A cookie's name as the configuration writes it. */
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

/** The names in a list or an object, each with its place. */
export const placesOf = (names: Names): (readonly [place: PropertyKey, name: string])[] =>
  Array.isArray(names)
    ? names.map((name, index) => [index, String(name)])
    : Object.keys(names).map((name) => [name, name]);

/** A rule for a list or an object: no name comes twice, in the spelling in which names are compared. */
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
/** The same for header names, in which case does not count. */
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
