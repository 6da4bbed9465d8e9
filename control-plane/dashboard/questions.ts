// The questions that the page asks before it acts. A question follows from what the request would do, whichever button
// or text field it came from. Invariant: no single click purges more than the URLs and tags that it names.

import type { RegionId } from "../../config/runtime/geo/regions.ts";
import { formatPlural, someOf } from "../../config/runtime/text/wording.ts";
import { healthOf, type LostRegion, type Region } from "./model.ts";
import type { FormBody } from "./purge-form.ts";

/** An action that waits for confirmation. */
export type OpenQuestion =
  | { readonly kind: "purge"; readonly source: "form" | "dialog"; readonly body: FormBody }
  | { readonly kind: "drain" | "undrain"; readonly region: RegionId };

export interface Wording {
  readonly title: string;
  readonly text: string;
  readonly yes: string;
}

/** How many sites, prefixes or routes a question names. */
const NAMED = 5;

const named = (names: readonly string[]): string => someOf(names.slice(0, NAMED), names.length);

/** Whether a purge needs confirmation. */
export const isBroad = ({ everything, hosts, prefixes }: FormBody): boolean =>
  Boolean(everything || hosts?.length || prefixes?.length);

export function wordingOf(question: OpenQuestion, regions: readonly Region[], lost: readonly LostRegion[]): Wording {
  switch (question.kind) {
    case "purge":
      return purgeWording(question.body);
    case "undrain":
      return { title: `Undrain ${question.region}?`, text: "It serves its clients again at once.", yes: "Undrain" };
    case "drain": {
      const others = regions.filter(({ id, drained }) => id !== question.region && !drained);
      const effect = drainEffect(others, lost);
      const text = `${effect} The drained region keeps its stored responses, and purges still apply to it.`;
      return { title: `Drain ${question.region}?`, text, yes: "Drain" };
    }
  }
}

function drainEffect(others: readonly Region[], lost: readonly LostRegion[]): string {
  if (others.length === 0) return "No other region is left, so all drains are ignored until you undrain one.";
  if (others.every((region) => healthOf(region, lost) !== "live"))
    return `No region that is left responds (${named(others.map(({ id }) => id))}), so all clients may get errors.`;
  return "New requests go to the next nearest region, unless their route's residency allows no other.";
}

function purgeWording({ everything, hosts = [], prefixes = [], soft }: FormBody): Wording {
  const effect = soft ? "marked stale" : "invalidated";
  const load = "Expect a higher load on the origin until the caches are warm.";
  if (everything) {
    const text = `All stored responses in every region are ${effect}. ${load}`;
    return { title: "Purge everything?", text, yes: "Purge everything" };
  }
  const sites = [...new Set([...hosts, ...prefixes.flatMap((prefix) => siteOf(prefix) ?? [])])];
  const paths = prefixes.filter((prefix) => siteOf(prefix) === undefined);
  const parts = [sites.length > 0 && `of ${named(sites)}`, paths.length > 0 && `at and below ${named(paths)}`];
  const text = `All stored responses ${parts.filter(Boolean).join(", and ")} are ${effect}. ${load}`;
  const what = sites.length > 0 ? `all of ${named(sites)}` : formatPlural(paths.length, "prefix", "prefixes");
  return { title: `Purge ${what}?`, text, yes: "Purge" };
}

/** The host of a prefix that covers a whole site. */
const siteOf = (prefix: string): string | undefined => /^(?:https?:\/\/)?([^/]+)\/?$/i.exec(prefix)?.[1];
