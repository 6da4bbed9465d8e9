// The differences between two versions' settings, field by field. Routes are compared by name, so that a new first
// route does not change all others; a changed order is a difference of its own. A field that is missing has its
// default.

import { LIMITS } from "../../config/limits.ts";
import { isJsonObject } from "../../config/runtime/parse-json.ts";
import { actionsSchema } from "../../config/schema/action-schema.ts";
import { withFramework } from "../../config/schema/frameworks.ts";
import { originSchema } from "../../config/schema/origin-schema.ts";
import { routeSchema } from "../../config/schema/schema.ts";
import type { WrittenSettings } from "./written-settings.ts";

/** A changed field. `from` is absent if it was added, and `to` if it was removed. */
export interface Difference {
  readonly path: string;
  readonly from?: unknown;
  readonly to?: unknown;
}

export function differences(before: WrittenSettings, after: WrittenSettings): Difference[] {
  const [earlier, later] = [before, after].map(named) as [object, object];
  return [...compare("", earlier, later)];
}

/** Prepares settings for comparison: fills in defaults, and keys routes by name. Invalid parts stay as written. */
function named({ origins, routes, actions = {} }: WrittenSettings): object {
  const filled = routes.map((route) => {
    const read = routeSchema.safeParse(route).data;
    return read === undefined ? route : withFramework(read);
  }) as { readonly name?: string }[];
  const byName = filled.map((route, index) => [route.name ?? `${index}`, route] as const);
  return {
    origins: Object.fromEntries(
      Object.entries(origins).map(([name, origin]) => [name, originSchema.safeParse(origin).data ?? origin]),
    ),
    actions: actionsSchema.safeParse(actions).data ?? actions,
    routes: Object.fromEntries(byName),
    "order of routes": byName.map(([name]) => name).join(", "),
  };
}

function* compare(path: string, from: unknown, to: unknown): Iterable<Difference> {
  if (JSON.stringify(from) === JSON.stringify(to)) return;
  if (Array.isArray(from) && Array.isArray(to) && Math.max(from.length, to.length) > LIMITS.actionRules) {
    yield* compareItems(path, from, to);
    return;
  }
  if (!isJsonObject(from) || !isJsonObject(to)) {
    yield { path, from: withoutDefaults(path, from), to: withoutDefaults(path, to) };
    return;
  }
  for (const name of new Set([...Object.keys(from), ...Object.keys(to)])) {
    yield* compare(path === "" ? name : `${path}.${name}`, from[name], to[name]);
  }
}

/**
 * Compares two long lists. Yields the removed and added items with their positions, and the first item that has moved.
 */
function* compareItems(path: string, from: readonly unknown[], to: readonly unknown[]): Iterable<Difference> {
  const [earlier, later] = [itemsOf(from), itemsOf(to)];
  for (const [key, position] of earlier)
    if (!later.has(key)) yield { path: `${path}[${position}]`, from: from[position] };
  for (const [key, position] of later) if (!earlier.has(key)) yield { path: `${path}[${position}]`, to: to[position] };
  const before = [...earlier].filter(([key]) => later.has(key));
  const after = [...later].filter(([key]) => earlier.has(key));
  const moved = before.findIndex(([key], index) => key !== after[index]?.[0]);
  const [was, is] = [before[moved], after[moved]];
  if (was !== undefined && is !== undefined) yield { path: `order of ${path}`, from: from[was[1]], to: to[is[1]] };
}

/** Maps each item to its position. The key is the item's JSON with a count, so that duplicates differ. */
function itemsOf(list: readonly unknown[]): ReadonlyMap<string, number> {
  const counts = new Map<string, number>();
  return new Map(
    list.map((item, position) => {
      const text = JSON.stringify(item);
      counts.set(text, (counts.get(text) ?? 0) + 1);
      return [`${counts.get(text)} ${text}`, position];
    }),
  );
}

/** Omits the fields with default values from an added or removed route or origin. */
function withoutDefaults(path: string, value: unknown): unknown {
  const [kind, ...names] = path.split(".");
  if (!isJsonObject(value) || names.length !== 1 || kind === "actions") return value;
  const usual =
    kind === "routes" ? routeSchema.safeParse({ name: "x", origin: "x" }) : originSchema.safeParse({ url: "http://x" });
  const defaults = usual.data as Readonly<Record<string, unknown>>;
  return Object.fromEntries(
    Object.entries(value).filter(([name, own]) => JSON.stringify(own) !== JSON.stringify(defaults[name])),
  );
}
