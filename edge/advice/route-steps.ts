// Writes the configuration lines of a piece of advice. Routes inherit nothing, so a new route repeats the settings of
// the one that it precedes. Invariant: pasted unchanged, it either has all settings that its paths need, or fails to
// load.

import type { AdviceStep } from "../../config/runtime/explain/advice-schema.ts";
import type { Route } from "../../config/schema/schema.ts";
import { asOwn } from "../../config/schema/site-actions.ts";
import { inline, writtenMembers, writtenRoute } from "../../config/schema/written-route.ts";

/**
 * The maximum length of an unchanged setting that advice copies into a new route. A longer one is printed as a
 * placeholder.
 */
const COPIED_CHARACTERS = 600;

/** The step that changes a route. Undefined if the configuration would refuse it, as with a list that is too long. */
export function changeSteps(route: Route, changed: Route): AdviceStep[] | undefined {
  const lines = writtenMembers(changed, route);
  return lines && (lines.length === 0 ? [] : [{ text: `Set on the route ${route.name}:`, lines }]);
}

/** The steps that insert the route `added` before `route`. Undefined if the configuration would refuse it. */
export function additionSteps(route: Route, added: Route): AdviceStep[] | undefined {
  const own = asOwn(added);
  const named = (Object.keys(own) as (keyof Route)[]).filter(
    (name) => added[name] === route[name] && (JSON.stringify(own[name])?.length ?? 0) > COPIED_CHARACTERS,
  );
  const lines = writtenRoute(added, named);
  const fillIn = {
    text: `In place of UNCHANGED, write the ${named.join(" and ")} of the route ${route.name}.`,
    lines: [],
  };
  return (
    lines && [{ text: `Add this route before the route ${route.name}:`, lines }, ...(named.length > 0 ? [fillIn] : [])]
  );
}

/**
 * The step that prints `ignoreCookies` with the new `cookies` commented out, so that the site's owner must confirm
 * each.
 */
export function confirmationStep({ name, ignoreCookies = [] }: Route, cookies: readonly string[]): AdviceStep {
  const members = [...ignoreCookies.map((one) => `${inline(one)},`), ...cookies.map((one) => `/* ${inline(one)}, */`)];
  return {
    text: `Visitors with a cookie in a comment get no hits. Uncomment each that the origin never reads, and set on the route ${name}:`,
    lines: [`ignoreCookies: [${members.join(" ")}],`],
  };
}

/** Comments out the configuration lines of these steps, so that pasting them changes nothing. */
export const asComments = (steps: readonly AdviceStep[]): AdviceStep[] =>
  steps.map(({ text, lines }) =>
    lines.length === 0
      ? { text, lines }
      : { text, lines: ["/*", ...lines.map((line) => line.replaceAll("*/", "*\\/")), "*/"] },
  );

/** A name for a route with these paths: `blog` for `/blog/*`, and `paths` for mixed ones. */
export function nameFor(paths: readonly string[]): string {
  const [folder, ...others] = new Set(paths.map((path) => /^\/([a-z][a-z0-9-]{0,23})(?:[/.]|$)/.exec(path)?.[1]));
  return (others.length === 0 && folder) || "paths";
}

/** Adds an unused route name to `taken`, and returns it: `blog`, or `blog-2` if that is taken. */
export function takeName(base: string, taken: Set<string>): string {
  let name = base;
  for (let number = 2; taken.has(name); number += 1) name = `${base}-${number}`;
  taken.add(name);
  return name;
}
