// The format of a message as a value that the compiler compares with the message's type: a field that is added, removed
// or changed in the type is an error in formats.ts until the format says the same. Durations and instants have formats
// of their own, so a change of unit is one, too.

import type { RegionId } from "../../config/runtime/geo/regions.ts";
import type { Bytes, EpochMillis, Millis, Seconds } from "../../config/runtime/units.ts";
import type { ControlEvent, MembershipEvent, MinVersion, Scope } from "../../control-plane/purge/event.ts";
import type { Dot } from "../../control-plane/purge/vector.ts";
import type { PurgeRecord, Settles } from "../../control-plane/purge/wire.ts";
import type { Detail } from "../../edge/http/cache-status.ts";

/** Types that several messages contain. Each has a format of its own in formats.ts; messages only name it. */
interface Named {
  region: RegionId;
  dot: Dot;
  scope: Scope;
  event: ControlEvent;
  "membership event": MembershipEvent;
  "minimum version": MinVersion;
  "purge record": PurgeRecord;
  settles: Settles;
  instant: EpochMillis;
  milliseconds: Millis;
  seconds: Seconds;
  bytes: Bytes;
}

type Same<A, B> = [A, B] extends [B, A] ? true : false;
type NameOf<T> = { [Name in keyof Named]: Same<T, Named[Name]> extends true ? Name : never }[keyof Named];

/** A value inside a message. */
type Part<T> = [NameOf<T>] extends [never] ? Format<T> : NameOf<T>;

type OptionalKeys<T> = { [K in keyof T & string]-?: Record<never, never> extends Pick<T, K> ? K : never }[keyof T &
  string];

/** Members by name; those that may be absent have a `?`. */
type Members<T> = { readonly [K in Exclude<keyof T & string, OptionalKeys<T>>]: Part<T[K]> } & {
  readonly [K in OptionalKeys<T> as `${K}?`]: Part<Exclude<T[K], undefined>>;
};

type OfKind<T, Kind> = T extends { readonly kind: infer Kinds } ? (Kind extends Kinds ? T : never) : never;
type Keys<T> = keyof T & (string | number);
/** The kind of keys, if any key of that kind may occur. */
type FreeKey<T> =
  string extends Keys<T>
    ? "[text]"
    : number extends Keys<T>
      ? "[number]"
      : RegionId extends Keys<T>
        ? "[region]"
        : never;

/**
 * "text", "number", "boolean", or a literal; `[part]` for a list; `{ "[text]": part }` for values by a free key; a
 * union of texts as keys with empty values; a union of objects by `kind`; or the members of an object. A `Detail` is a
 * text, because its reader accepts words that it does not know.
 */
export type Format<T> = [T] extends [string]
  ? Detail extends T
    ? "text"
    : { readonly [Word in T]: "" }
  : [T] extends [number]
    ? number extends T
      ? "number"
      : T
    : [T] extends [boolean]
      ? boolean extends T
        ? "boolean"
        : T
      : [T] extends [readonly (infer Item)[]]
        ? readonly [Part<Item>]
        : [FreeKey<T>] extends [never]
          ? [T] extends [{ readonly kind: infer Kind extends string }]
            ? { readonly [K in Kind as `kind ${K}`]: Members<Omit<OfKind<T, K>, "kind">> }
            : Members<T>
          : { readonly [Key in FreeKey<T>]: Part<Exclude<T[keyof T], undefined>> };
