// How long the responses of a look would be cached, as far as their headers show, and the warning that follows if that
// is long and nothing purges. The cache decides by more than this: `doctor` reports what it really does.

import { tagsIn } from "../../../../config/runtime/tag-fields.ts";
import type { Recognized } from "./programs.ts";
import { controlOf, listed, pathOnly, type Seen } from "./seen.ts";

/** A change that stays unseen for this long is taken for a fault. */
const LONG_LIFE_SECONDS = 3600;

/** Whether a response has a lifetime, or refuses one. */
export const saysHowLong = (one: Seen): boolean =>
  one.fields.expires !== undefined || /max-?age|no-store|no-cache|private/i.test(controlOf(one));

/** Whether a response forbids a CDN to store it. */
export const isPrivate = (one: Seen): boolean => /no-store|private/i.test(controlOf(one));

/** The seconds for which a response lets a CDN answer without asking (RFC 9111 section 4.2.1). */
export function lifetimeOf(one: Seen): number {
  const control = controlOf(one);
  if (isPrivate(one) || /no-cache/i.test(control)) return 0;
  const [, seconds] = /s-maxage="?(\d+)/i.exec(control) ?? /max-age="?(\d+)/i.exec(control) ?? [];
  const { expires = "", date = "" } = one.fields;
  return Number(seconds ?? Math.max(0, (Date.parse(expires) - Date.parse(date)) / 1000 || 0));
}

/** Whether a file gets another URL when it changes: it says so, or has a query or a hash in its name. */
const isVersioned = (one: Seen): boolean =>
  /immutable/i.test(controlOf(one)) ||
  (one.text === "" && (one.path.includes("?") || /[./-](?=\w*\d)\w{8,}\.\w+$/.test(pathOnly(one.path))));

/** Tags, and a lifetime for Meridian alone, show that the site was prepared for purges. */
const expectsPurges = ({ fields }: Seen): boolean =>
  fields["meridian-cdn-cache-control"] !== undefined || tagsIn({ get: (name) => fields[name] }).length > 0;

/** Whether a site purges what it changes. Ghost does so with a header that Meridian obeys. */
export const isPurgedByItself = (seen: readonly Seen[], names: readonly string[]): boolean =>
  seen.some(expectsPurges) || names.includes("Ghost");

/** Warnings about what would stay old for long after a change. */
export function purgeWarnings(seen: readonly Seen[], { framework, names }: Recognized): readonly string[] {
  if (isPurgedByItself(seen, names)) return [];
  const good = seen.filter(({ status }) => status === 200);
  const long = good.filter((one) => lifetimeOf(one) >= LONG_LIFE_SECONDS && !isVersioned(one));
  const byHand = "After a change, run: npx meridian purge --prefix /";
  const warnings: string[] = [];
  if (long.length > 0) {
    const longest = inWords(Math.max(...long.map(lifetimeOf)));
    const remedy = `${byHand} (docs/purging.md). Or limit the lifetime with ttl.maxSeconds on their route.`;
    const own = [
      framework === "next" && " Next.js purges by itself with the cache handler (control-plane/client/README.md).",
      names.includes("MediaWiki") && " MediaWiki purges by itself through: npx meridian relay",
    ];
    warnings.push(
      `Unless something purges them, these stay cached for up to ${longest}: ${listed(long)}. ${remedy}${own.find(Boolean) ?? ""}`,
    );
  }
  // A listing leads to more files than a look can request.
  if (good.some(({ text }) => /<title>\s*(?:Index of|Directory listing for) \//i.test(text))) {
    warnings.push(
      `A download without Cache-Control is cached for a tenth of its age, up to a day. ${byHand} (docs/purging.md). Or set ttl.fileSeconds on the last route.`,
    );
  }
  return warnings;
}

function inWords(seconds: number): string {
  const hours = Math.round(seconds / 3600);
  if (hours >= 48) return `${Math.round(hours / 24)} days`;
  return hours === 1 ? "an hour" : `${hours} hours`;
}
