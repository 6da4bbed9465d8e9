// Units as types, so that durations, instants and other quantities cannot be mixed. Each is a branded number:
// arithmetic stays plain, and mixing is a type error. Instants are wall-clock times; logic that must not depend on
// clocks uses vectors.

declare const unit: unique symbol;
type Unit<Name extends string> = number & { readonly [unit]: Name };

/** A length of time in seconds; may be fractional. */
export type Seconds = Unit<"seconds">;
export type Millis = Unit<"millis">;
/** An instant: milliseconds since 1970-01-01T00:00:00Z by the local clock. */
export type EpochMillis = Unit<"epoch-millis">;
export type Bytes = Unit<"bytes">;
export type Kilometres = Unit<"kilometres">;

export const seconds = (value: number): Seconds => value as Seconds;
export const millis = (value: number): Millis => value as Millis;
export const epochMillis = (value: number): EpochMillis => value as EpochMillis;
export const bytes = (value: number): Bytes => value as Bytes;
export const kilometres = (value: number): Kilometres => value as Kilometres;

/** The instant `duration` after `at` (before it, if negative). */
export const addMillis = (at: EpochMillis, duration: Millis): EpochMillis => epochMillis(at + duration);
/** The time from `from` to `to`; negative if `to` is earlier. */
export const between = (from: EpochMillis, to: EpochMillis): Millis => millis(to - from);
export const toMillis = (value: Seconds): Millis => millis(value * 1000);
export const toSeconds = (value: Millis): Seconds => seconds(value / 1000);

export const KiB = 1024;
export const MiB = 1024 * 1024;

/** An instant in ISO 8601, UTC; undefined stays so. */
export function instant(at: EpochMillis): string;
export function instant(at: EpochMillis | undefined): string | undefined;
export function instant(at: EpochMillis | undefined): string | undefined {
  return at === undefined ? undefined : new Date(at).toISOString();
}
