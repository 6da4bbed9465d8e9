// The differences between two versions' settings, field by field. Routes are compared by name, so that a new first
// route does not change all others; a changed order is a difference of its own. A field that is missing has its
// default.

import { withFramework } from "../../../../config/schema/frameworks.ts";
import { originSchema } from "../../../../config/schema/origin-schema.ts";
import { routeSchema } from "../../../../config/schema/schema.ts";

/** One field; `from` or `to` is absent if it is new or gone. */
export interface Difference {
  readonly path: string;
  readonly from?: unknown;
  readonly to?: unknown;
}

interface Compared {
  readonly origins: Readonly<Record<string, unknown>>;
  readonly routes: readonly unknown[];
}

export function differences(before: Compared, after: Compared): Difference[] {
  const [earlier, later] = [before, after].map(named) as [object, object];
  return [...compare("", earlier, later)];
}

/** The settings with all defaults, and routes by their names. What is invalid stays as it is written. */
function named({ origins, routes }: Compared): object {
  const filled = routes.map((route) => {
    const read = routeSchema.safeParse(route).data;
    return read === undefined ? route : withFramework(read);
  }) as { readonly name?: string }[];
  const byName = filled.map((route, index) => [route.name ?? `${index}`, route] as const);
  return {
    origins: Object.fromEntries(
      Object.entries(origins).map(([name, origin]) => [name, originSchema.safeParse(origin).data ?? origin]),
    ),
    routes: Object.fromEntries(byName),
    "order of routes": byName.map(([name]) => name).join(", "),
  };
}

function* compare(path: string, from: unknown, to: unknown): Iterable<Difference> {
  if (JSON.stringify(from) === JSON.stringify(to)) return;
  if (!isPlain(from) || !isPlain(to)) {
    yield { path, from: withoutDefaults(path, from), to: withoutDefaults(path, to) };
    return;
  }
  for (const name of new Set([...Object.keys(from), ...Object.keys(to)])) {
    yield* compare(path === "" ? name : `${path}.${name}`, from[name], to[name]);
  }
}

/** A whole route or origin that is new or gone: only the fields that say something about it. */
function withoutDefaults(path: string, value: unknown): unknown {
  const [kind, ...names] = path.split(".");
  if (!isPlain(value) || names.length !== 1) return value;
  const usual =
    kind === "routes" ? routeSchema.safeParse({ name: "x", origin: "x" }) : originSchema.safeParse({ url: "http://x" });
  const defaults = usual.data as Readonly<Record<string, unknown>>;
  return Object.fromEntries(
    Object.entries(value).filter(([name, own]) => JSON.stringify(own) !== JSON.stringify(defaults[name])),
  );
}

const isPlain = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === "object" && value !== null && !Array.isArray(value);
