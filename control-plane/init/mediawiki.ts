// `init`'s message for MediaWiki, which has one recipe: the wiki sets its own TTLs, and purges through the relay.
// `init` never proposes `--editors /`: a template's pages change in later jobs, and guests edit without cookies, so no
// save announces those changes. It never proposes `--cache-pages` either: the pages to which MediaWiki gives no TTL,
// such as Special:MyContributions, may be the visitor's own.

import { looksStatic } from "./only-files.ts";
import { recognize } from "./programs.ts";
import type { Seen } from "./seen.ts";

/** The warning for every MediaWiki site, whatever flags `init` has got. */
export const MEDIAWIKI_WARNING =
  "MediaWiki needs npx meridian relay and some lines in LocalSettings.php, and neither --editors nor --cache-pages. Otherwise pages can stay old for five hours, and blocking one guest blocks all. Follow docs/reference/migration.md#mediawiki";

/** Whether a site runs MediaWiki. False for a static export. */
export const runsMediaWiki = (seen: readonly Seen[]): boolean =>
  recognize(seen).names.includes("MediaWiki") && !looksStatic(seen);
