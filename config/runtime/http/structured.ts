// Structured Fields (RFC 9651, which replaced RFC 8941), parsed by the npm package `structured-headers`. It throws on
// invalid input, which is expected from other servers, so these functions return undefined instead. RFC 9651 section
// 4.2 requires that: a header that does not parse is ignored as a whole, never repaired.

import { type Dictionary, type List, parseDictionary, parseList } from "structured-headers";

/** Parses a Structured Field Dictionary; empty for an empty value, undefined if it is invalid. */
export const dictionaryOf = (value: string): Dictionary | undefined => parsed(parseDictionary, value);

/** Parses a Structured Field List; empty for an empty value, undefined if it is invalid. */
export const listOf = (value: string): List | undefined => parsed(parseList, value);

function parsed<Field>(parse: (value: string) => Field, value: string): Field | undefined {
  try {
    return parse(value);
  } catch {
    // Besides its ParseError, the parser may throw a TypeError at the end of its input. Both mean that the header does
    // not parse.
    return undefined;
  }
}
