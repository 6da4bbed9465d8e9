// What comparing visitors' own responses with the shared one has shown about their traits (traits.ts). A value is cleared
// once its response had the same content. A name is cleared once several values have: one may be an expired login. A
// difference sets back the names that were not cleared when its request left, so a member's harmless cookies are not
// blamed once they are known. Values are remembered only as hashes.

import type { LearnedTraits } from "../../config/runtime/explanation.ts";
import { type EpochMillis, epochMillis } from "../../config/runtime/units.ts";
import type { Clearance, ResponseOutline } from "../tier/wire.ts";
import { CROSS_ORIGIN, isCookie, nameToken, valueToken } from "./traits.ts";
import type { Proof, Trait } from "./visitor.ts";

/** So many values in a row clear a name, and so many after a difference. */
export const AGREEING_VALUES = 3;
export const AGREEING_AFTER_DIFFERENCE = 10;
/** How long a name or a value stays cleared, and a value stays known to differ. */
export const CLEARED_MILLIS = 3_600_000;
/**
 * So many names that have differed are remembered, as many others, and so many values for each. Browsers have up to 180
 * cookies, but few are unknown.
 */
const MOST_NAMES = 48;
const MOST_VALUES = 16;
/** The names and values of one clearance, which travels in a header. */
const MOST_TOKENS = 80;

/** A trait without its value, which may be a secret. */
export interface HashedTrait {
  readonly name: string;
  readonly token: string;
  readonly proof: Proof;
}

/** A visitor's own cacheable response, and when its request left. */
export interface Sample {
  readonly traits: readonly HashedTrait[];
  readonly outline: ResponseOutline;
  readonly sentAt: EpochMillis;
}

/** A value and when it was compared. Edges do not get the hash of a secret. */
type Value = readonly [token: string, at: EpochMillis, isSecret?: true];

interface Name {
  readonly name: string;
  /** The values that have agreed since it was last cleared or set back. */
  readonly run: readonly string[];
  /** Latest first. */
  readonly agreed: readonly Value[];
  readonly differed?: readonly Value[] | undefined;
  /** Present while it is set back: the differences since a value last agreed. */
  readonly differences?: number | undefined;
  readonly clearedAt?: EpochMillis | undefined;
}

export interface Comparisons {
  /** Latest first. */
  readonly names: readonly Name[];
  /** When a new credential was last tried. */
  readonly sampledAt: EpochMillis;
  /** Nothing is cleared, because a new response is arriving whose content may not be the one that agreed. */
  readonly isSuspended?: true | undefined;
}

/** An uncleared trait, and what is known of it. */
export interface UnclearedTrait extends HashedTrait {
  /** How many other values would have to agree to clear it. */
  readonly values: number;
  /** How often in a row its name has been set back, and whether this value was among those. */
  readonly differences: number;
  readonly hasDiffered: boolean;
}

export const NO_COMPARISONS: Comparisons = { names: [], sampledAt: epochMillis(0) };

export const hashedTrait = (trait: Trait): HashedTrait => ({
  name: trait.name,
  token: valueToken(trait),
  proof: trait.proof,
});

/** Adds that a visitor with these traits got the shared content. */
export const agreed = (before: Comparisons, traits: readonly HashedTrait[], now: EpochMillis): Comparisons =>
  changed(before, traits, now, (known, { name, token, proof }) => {
    const value: Value = proof === "name" || name === CROSS_ORIGIN.name ? [token, now] : [token, now, true];
    const run = goesByName(proof) && !known.run.includes(token) ? [...known.run, token] : known.run;
    const agreed = [value, ...without(known.agreed, token, now)].slice(0, MOST_VALUES);
    const differed = known.differed && without(known.differed, token, now);
    if (run.length < neededFor(known)) return { ...known, run, agreed, differed, differences: known.differences && 0 };
    // The cleared name covers all other values.
    return { name, run: [], agreed: agreed.filter(([, , isSecret]) => isSecret), differed, clearedAt: now };
  });

/** Adds that a visitor with these traits got another response, to a request that left at `sentAt`. */
export function differed(
  before: Comparisons,
  traits: readonly HashedTrait[],
  sentAt: EpochMillis,
  now: EpochMillis,
): Comparisons {
  const wasCleared = (at: EpochMillis | undefined): boolean => isRecent(at, sentAt) && at <= sentAt;
  const byName = ({ name, proof }: HashedTrait): boolean =>
    proof === "name" && wasCleared(nameIn(before, name).clearedAt);
  const byValue = ({ name, token }: HashedTrait): boolean =>
    nameIn(before, name).agreed.some(([other, at]) => other === token && wasCleared(at));
  // If all of them were cleared, one was cleared wrongly.
  const isExplained = traits.some((trait) => !byName(trait) && !byValue(trait));
  // mutant: differences-forgotten, with []
  const blamed = traits.filter((trait) => !(isExplained && byName(trait)));
  return changed(before, blamed, now, (known, trait) => {
    const { name, token } = trait;
    const differences = (known.differences ?? 0) + 1;
    if (isExplained && byValue(trait)) return { ...known, run: [], differences, clearedAt: undefined };
    const differed = [[token, now] as const, ...without(known.differed ?? [], token, now)].slice(0, MOST_VALUES);
    return { name, run: [], agreed: without(known.agreed, token, now), differed, differences };
  });
}

/** After a purge or new content, only the differences remain. */
export const forgetAgreement = ({ names, sampledAt }: Comparisons): Comparisons => ({
  names: names
    .filter((known) => isSuspect(known) || known.differed?.length)
    .map((known) => ({ ...known, run: [], agreed: [], clearedAt: undefined })),
  sampledAt,
});

/**
 * What is cleared for a visitor with these traits. Without `traits`, it is for an edge and all its visitors. Then it lacks
 * secrets, and the names of which a value is known to differ.
 */
export function clearanceOf(comparisons: Comparisons, now: EpochMillis, traits?: readonly Trait[]): Clearance {
  const { names, sampledAt, isSuspended } = comparisons;
  if (isSuspended) return { at: now, sampledAt, tokens: "" };
  const tokens = names.flatMap(({ name, agreed, differed = [], clearedAt }) => {
    const own = traits?.filter((trait) => trait.name === name).map(valueToken);
    const concerns = ([token, at, isSecret]: Value): boolean =>
      isRecent(at, now) && (own?.includes(token) ?? !isSecret);
    const isCleared = isRecent(clearedAt, now) && own?.length !== 0 && !differed.some(concerns);
    return [...(isCleared ? [nameToken(name)] : []), ...agreed.filter(concerns).map(([token]) => token)];
  });
  return { at: now, sampledAt, tokens: tokens.slice(0, MOST_TOKENS).sort().join(" ") };
}

export function unclearedTrait(comparisons: Comparisons, trait: Trait, now: EpochMillis): UnclearedTrait {
  const tried = hashedTrait(trait);
  const known = nameIn(comparisons, trait.name);
  const hasDiffered = known.differed?.some(([token, at]) => token === tried.token && isRecent(at, now)) ?? false;
  const lacking = isRecent(known.clearedAt, now) ? 1 : neededFor(known) - known.run.length;
  const values = goesByName(trait.proof) && !hasDiffered ? lacking : Number.POSITIVE_INFINITY;
  return { ...tried, values, differences: known.differences ?? 0, hasDiffered };
}

/** Whether a trait is a cookie against which nothing speaks. If it is `HttpOnly`, several values must have agreed. */
export function isProbablyHarmless(comparisons: Comparisons, trait: Trait): boolean {
  const known = nameIn(comparisons, trait.name);
  if (isSuspect(known) || known.differed?.some(([token]) => token === valueToken(trait))) return false;
  return (
    trait.proof === "name" || (trait.proof === "value" && isCookie(trait) && known.agreed.length >= AGREEING_VALUES)
  );
}

/** The comparisons as `explain` shows them; undefined if there were none. */
export function learnedFrom({ names }: Comparisons, now: EpochMillis): LearnedTraits | undefined {
  const namesOf = (test: (known: Name) => boolean): string[] => names.filter(test).map(({ name }) => name);
  const harmless = namesOf(({ clearedAt }) => isRecent(clearedAt, now));
  const suspect = namesOf(isSuspect);
  const compared = namesOf(({ name }) => !harmless.includes(name) && !suspect.includes(name));
  return names.length === 0 ? undefined : { harmless, suspect, compared };
}

const goesByName = (proof: Proof): boolean => proof === "name" || proof === "sample";
const isSuspect = ({ differences }: Name): boolean => differences !== undefined;
// mutant: suspects-are-cleared, with () => AGREEING_VALUES
const neededFor = (known: Name): number => (isSuspect(known) ? AGREEING_AFTER_DIFFERENCE : AGREEING_VALUES);

const isRecent = (at: EpochMillis | undefined, now: EpochMillis): at is EpochMillis =>
  at !== undefined && now - at < CLEARED_MILLIS;

const without = (values: readonly Value[], token: string, now: EpochMillis): Value[] =>
  values.filter(([other, at]) => other !== token && isRecent(at, now));

const nameIn = ({ names }: Comparisons, name: string): Name =>
  names.find((known) => known.name === name) ?? { name, run: [], agreed: [] };

/** Changes the name of each trait. A request may have several cookies of one name, and one response counts once. */
function changed(
  before: Comparisons,
  traits: readonly HashedTrait[],
  now: EpochMillis,
  change: (known: Name, trait: HashedTrait) => Name,
): Comparisons {
  const news = new Map<string, Name>();
  for (const trait of traits.slice(0, MOST_NAMES)) {
    const first = news.get(trait.name);
    news.set(trait.name, change(first ?? nameIn(before, trait.name), first ? { ...trait, proof: "value" } : trait));
  }
  const names = [...news.values(), ...before.names.filter(({ name }) => !news.has(name))];
  // Each group has its own limit. So invented names evict no difference, and members' `basket_1007`, `basket_1008` and so
  // on evict no harmless name. Among the others, names that several visitors have cleared stay longest.
  const rank = (known: Name): number => (isRecent(known.clearedAt, now) ? 0 : 1);
  const others = names.filter((known) => !isSuspect(known)).sort((one, other) => rank(one) - rank(other));
  return { ...before, names: [...others.slice(0, MOST_NAMES), ...names.filter(isSuspect).slice(0, MOST_NAMES)] };
}
