// What comparing visitors' own responses with the shared one has shown about their traits (traits.ts), for one variant
// of a URL. A value is cleared once its response has agreed. A name is cleared once several values have: one may be an
// expired login. Names whose visitor got another response are *suspect*: a visitor who has all of them is cleared only
// value by value. So a member's harmless cookies are not blamed, and invented cookies affect only those who send them.

import type { LearnedTraits } from "../../config/runtime/explanation.ts";
import type { EpochMillis } from "../../config/runtime/units.ts";
import type { Clearance, ResponseOutline } from "../tier/wire.ts";
import { agrees, bodyName, compareBodies } from "./outline.ts";
import { CROSS_ORIGIN, nameToken, valueToken } from "./traits.ts";
import type { Proof, Trait } from "./visitor.ts";

/** So many values of a name must agree. As many different bodies, and no equal ones, show that a page is noisy. */
export const AGREEING_VALUES = 3;
/** Names and values that are remembered, and sets of suspects. Browsers have up to 180 cookies, but few are unknown. */
const MOST_NAMES = 48;
const MOST_VALUES = 32;
const MOST_SUSPECTS = 8;

/** A trait without its value, which may be a secret. */
export interface Tried {
  readonly name: string;
  readonly token: string;
  readonly proof: Proof;
}

/** A visitor's own cacheable response. */
export interface Sample {
  readonly traits: readonly Tried[];
  readonly outline: ResponseOutline;
}

interface Suspects {
  readonly names: readonly string[];
  /** Only the body differed, from the shared one of this name. The page may just have changed. */
  readonly against?: string | undefined;
}

export interface Comparisons {
  /** Each name with the number of its values that agreed, those with most first. */
  readonly names: readonly (readonly [name: string, agreed: number])[];
  /** The values that agreed, latest first. */
  readonly values: readonly Tried[];
  readonly suspects: readonly Suspects[];
  /**
   * `steady`: two responses had the same body. `noisy`: no two have, as with a nonce, so a different body shows nothing.
   * Until either is known, the names of the bodies that differed.
   */
  readonly bodies: "steady" | "noisy" | readonly string[];
  readonly sampledAt: EpochMillis;
}

export const noComparisons = (now: EpochMillis): Comparisons => ({
  names: [],
  values: [],
  suspects: [],
  bodies: [],
  sampledAt: now,
});

export const triedOf = (trait: Trait): Tried => ({ name: trait.name, token: valueToken(trait), proof: trait.proof });

/** Adds the comparison of a sample with the shared response. `isSame`: whether that may answer the sample's visitor. */
export function compared(
  before: Comparisons,
  { traits, outline }: Sample,
  shared: ResponseOutline,
): { readonly comparisons: Comparisons; readonly isSame: boolean } {
  const lacksCors =
    outline.allowsOrigins && !shared.allowsOrigins && traits.some(({ name }) => name === CROSS_ORIGIN.name);
  if (lacksCors || !agrees(outline, shared)) return { comparisons: suspecting(before, traits), isSame: false };
  const body = compareBodies(outline, shared);
  const bodies = bodiesAfter(before.bodies, body, { traits, outline });
  const against = bodyName(shared);
  const suspects = before.suspects.filter(
    (one) => one.against === undefined || (one.against === against && bodies !== "noisy"),
  );
  const known = { ...before, bodies, suspects };
  const isExcused = ({ proof }: Tried) =>
    body === "unknown" ? proof !== "body" : bodies === "noisy" && proof === "name";
  if (body === "same" || traits.every(isExcused)) return { comparisons: agreeing(known, traits), isSame: true };
  return { comparisons: body === "different" ? suspecting(known, traits, against) : known, isSame: false };
}

function bodiesAfter(
  before: Comparisons["bodies"],
  body: ReturnType<typeof compareBodies>,
  { traits, outline }: Sample,
): Comparisons["bodies"] {
  if (body === "same") return "steady";
  if (body === "unknown" || typeof before === "string") return before;
  const names = [...new Set([...before, bodyName(outline)])];
  return traits.length === 0 || names.length >= AGREEING_VALUES ? "noisy" : names;
}

/** Adds that a visitor with these traits got what guests get. */
export function agreeing(before: Comparisons, traits: readonly Tried[]): Comparisons {
  const news = traits.filter(({ token }) => !before.values.some((known) => known.token === token));
  const names = new Map(before.names);
  for (const { name, proof } of news) {
    if (proof === "name" || proof === "sample") names.set(name, Math.min(AGREEING_VALUES, (names.get(name) ?? 0) + 1));
  }
  // Invented names have one value each, so they push out no name that visitors really have.
  const ranked = [...names].reverse().sort(([, one], [, other]) => other - one);
  const counted = { ...before, names: ranked.slice(0, MOST_NAMES) };
  const harmless = harmlessNames(counted);
  const values = [...news, ...before.values].filter(({ name, proof }) => proof !== "name" || !harmless.includes(name));
  return { ...counted, values: values.slice(0, MOST_VALUES) };
}

/** Adds that a visitor with these traits got another response than guests do. Cookies that are cleared stay so. */
export function suspecting(before: Comparisons, traits: readonly Tried[], against?: string): Comparisons {
  const cleared = clearedNames(before);
  const names = traits.filter(({ name, proof }) => proof !== "name" || !cleared.includes(name)).map(({ name }) => name);
  const isKnown = before.suspects.some((one) => one.against === undefined && isWithin(one.names, names));
  if (names.length === 0 || isKnown) return before;
  const others = before.suspects.filter(
    (one) => !isWithin(names, one.names) || (against !== undefined && one.against === undefined),
  );
  return { ...before, suspects: [{ names: names.slice(0, MOST_NAMES), against }, ...others].slice(0, MOST_SUSPECTS) };
}

const isWithin = (some: readonly string[], all: readonly string[]): boolean => some.every((name) => all.includes(name));

/** The names for which enough values have agreed. */
const clearedNames = ({ names }: Comparisons): string[] =>
  names.filter(([, agreed]) => agreed >= AGREEING_VALUES).map(([name]) => name);

/** The cleared names that are not suspect for a visitor with these traits; without `traits`, for any visitor. */
function harmlessNames(comparisons: Comparisons, traits?: readonly Trait[]): string[] {
  const suspects = suspectNames(comparisons, traits);
  // mutant: suspects-are-cleared, with clearedNames(comparisons)
  return clearedNames(comparisons).filter((name) => !suspects.includes(name));
}

/** The suspect names of a visitor with these traits; without `traits`, all. */
export function suspectNames({ suspects }: Comparisons, traits?: readonly Trait[]): string[] {
  const own = traits?.map(({ name }) => name);
  return [
    ...new Set(suspects.filter(({ names }) => own === undefined || isWithin(names, own)).flatMap(({ names }) => names)),
  ];
}

/**
 * What is cleared for a visitor with these traits. Without `traits`, it is for an edge and all its visitors, and lacks
 * the values of logins.
 */
export function clearanceOf(comparisons: Comparisons, at: EpochMillis, traits?: readonly Trait[]): Clearance {
  const names = harmlessNames(comparisons, traits);
  const isListed = ({ name, proof }: Tried) => traits !== undefined || proof === "name" || name === CROSS_ORIGIN.name;
  const tokens = [...names.map(nameToken), ...comparisons.values.filter(isListed).map(({ token }) => token)];
  return { at, sampledAt: comparisons.sampledAt, tokens: tokens.join(" ") };
}

/** The comparisons as `explain` shows them; undefined if there were none. */
export function learnedFrom(comparisons: Comparisons): LearnedTraits | undefined {
  const suspect = suspectNames(comparisons);
  const harmless = harmlessNames(comparisons);
  const tried = new Set(comparisons.values.map(({ name }) => name));
  const others = [...tried].filter((name) => !suspect.includes(name) && !harmless.includes(name));
  return suspect.length + harmless.length + others.length === 0 ? undefined : { harmless, suspect, compared: others };
}
