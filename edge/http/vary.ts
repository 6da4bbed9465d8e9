// Which requests a stored response answers (RFC 9111 section 4.1): the normalised values of the fields in its `Vary`
// form the key of the variant. The same normalised values must be forwarded: requests that share a variant must look
// the same to the origin, or one client would get a response made for another. Normalisation changes only what the RFC
// allows a cache to change: case, whitespace, and order where it has no meaning.

import { memoized } from "../../config/runtime/memoized.ts";
import type { Route } from "../../config/schema/schema.ts";
import { EDGE_LIMITS } from "../limits.ts";
import { acceptedForm } from "./accept-encoding.ts";
import type { Fields } from "./fields.ts";
import { isToken, membersOf } from "./list.ts";

export type Vary =
  /** Lower-case, sorted and without duplicates; empty for a response that answers every request. */
  | { readonly kind: "fields"; readonly names: readonly string[] }
  /** `Vary: *` or an invalid value: the response answers no other request. */
  | { readonly kind: "any" };

/** Parses `Vary`. `*` anywhere in it means anything; so does an invalid name, which may hide a real one. */
export function varyOf(fields: Fields): Vary {
  const value = fields.get("vary");
  return value === undefined ? NO_VARY : parseVary(value);
}

const NO_VARY: Vary = { kind: "fields", names: [] };

/** Every hit asks for it, and a site has few values. */
const parseVary = memoized((value): Vary => {
  const names = membersOf(value).map((name) => name.toLowerCase());
  if (names.some((name) => name === "*" || !isToken(name))) return { kind: "any" };
  return { kind: "fields", names: [...new Set(names)].sort() };
});

/**
 * The normal form of a selecting request field, which all equivalent values share; undefined if it counts as absent,
 * like an invalid Accept or Accept-Language. Idempotent.
 */
export function normaliseSelecting(name: string, value: string): string | undefined {
  switch (name) {
    case "accept-encoding":
      return acceptedForm(value);
    case "accept":
    case "accept-language":
      return preferencesOf(name, value);
    default:
      return combined(value);
  }
}

/**
 * The key of a request's variant, from the values of these fields in their order. An absent field differs from an empty
 * one, except for Accept-Encoding, where both mean that nothing may be encoded.
 */
export function variantKey(names: readonly string[], request: Fields): string {
  let key = "";
  for (const name of names) {
    const value = request.get(name) ?? (name === "accept-encoding" ? "" : undefined);
    const normal = value === undefined ? undefined : normaliseSelecting(name, value);
    // A value cannot contain a line feed, so it cannot imitate another field.
    key += normal === undefined ? `${name}\n` : `${name}:${normal}\n`;
  }
  return key;
}

/**
 * The fields that every fill of a route sends to the origin, and that separate requests before the first response has
 * named what it varies by; lower-case, sorted. These are Accept-Encoding, which has six forms, and the route's own. If
 * the route forwards everything, they include the fields in which clients most often differ.
 */
export function candidateNames(route: Route): string[] {
  const negotiating = route.forward === "all" ? ["accept", "accept-encoding", "accept-language"] : ["accept-encoding"];
  return [...new Set([...negotiating, ...ownNames(route)])].sort();
}

/**
 * The route's own selecting fields. They always select, whether a response names them or not, because it was made with
 * them.
 */
export function ownNames(route: Route): string[] {
  const listed = route.variantHeaders.map((name) => name.toLowerCase());
  return route.safePost === "graphql" ? [...new Set([...listed, ...GRAPHQL_FIELDS])] : listed;
}

/**
 * GraphQL servers answer by these fields without naming them in `Vary`. Accept selects the media type, and Apollo
 * Server refuses a GET that has none of the others as a possible forgery.
 */
const GRAPHQL_FIELDS = ["accept", "content-type", "apollo-require-preflight", "x-apollo-operation-name"];

/** For fields of unknown syntax: whitespace around commas is removed, and several lines are one list. */
const combined = (value: string): string => membersOf(value).join(", ");

// Normalises a list of weighted preferences (Accept, Accept-Language: RFC 9110 section 12.4.2): members in lower case,
// sorted by weight and then by name, with weights in one notation. A value with invalid syntax, or longer than real
// clients send, counts as absent: it is neither sent to an origin nor selects a variant, so clients cannot send
// arbitrary text to an origin in these fields. "Anything" (`*/*`, `*`) means the same as no field and also counts as
// absent.

interface WeightedRange {
  readonly text: string;
  readonly weight: number;
}

/** The syntax of a member: a media range (RFC 9110 section 12.5.1) or a language range (RFC 4647 section 2.1). */
const RANGES = {
  accept: /^(?:\*\/\*|[!#$%&'*+.^_`|~0-9A-Za-z-]+\/[!#$%&'*+.^_`|~0-9A-Za-z-]+)$/,
  "accept-language": /^(?:\*|[A-Za-z]{1,8}(?:-[0-9A-Za-z]{1,8})*)$/,
} as const;

/** The normalised value; undefined if it is invalid or expresses no preference. Idempotent. */
function preferencesOf(name: keyof typeof RANGES, value: string): string | undefined {
  if (value.length > EDGE_LIMITS.preferenceCharacters) return undefined;
  const preferences: WeightedRange[] = [];
  for (const member of membersOf(value)) {
    const preference = preferenceOf(name, member);
    if (preference === undefined) return undefined;
    preferences.push(preference);
  }
  preferences.sort((left, right) => right.weight - left.weight || compare(left.text, right.text));
  const text = preferences.map((each) => (each.weight === 1 ? each.text : `${each.text};q=${each.weight}`)).join(", ");
  return text === "" || text === "*" || text === "*/*" ? undefined : text;
}

function preferenceOf(name: keyof typeof RANGES, member: string): WeightedRange | undefined {
  const [range = "", ...parameters] = membersOf(member, ";");
  if (!RANGES[name].test(range)) return undefined;
  let text = range.toLowerCase();
  let weight = 1;
  for (const [index, parameter] of parameters.entries()) {
    const equals = parameter.indexOf("=");
    const parameterName = (equals < 0 ? parameter : parameter.slice(0, equals)).toLowerCase();
    const argument = equals < 0 ? "" : parameter.slice(equals);
    if (parameterName !== "q") {
      if (name !== "accept" || !PARAMETER.test(`${parameterName}${argument}`)) return undefined;
      // Parameter names are case-insensitive; their values may not be.
      text += `;${parameterName}${argument}`;
      continue;
    }
    // The weight ends the member; the extensions that old software adds after it are obsolete.
    if (index !== parameters.length - 1 || !/^=(?:0(?:\.\d{0,3})?|1(?:\.0{0,3})?)$/.test(argument)) return undefined;
    weight = Number(argument.slice(1));
  }
  return { text, weight };
}

/** A parameter of a media range (RFC 9110 section 5.6.6). Escapes in quoted values are not supported. */
const PARAMETER = /^[!#$%&'*+.^_`|~0-9a-z-]+=(?:[!#$%&'*+.^_`|~0-9A-Za-z-]+|"[\t !#-[\]-~]*")$/;

/** Compares by code unit, because a locale would make the order depend on the machine. */
const compare = (left: string, right: string): number => (left < right ? -1 : left > right ? 1 : 0);
