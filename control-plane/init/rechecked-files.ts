// Finds the static files that a site sends with `max-age=0`, as Express and many hosts do. Only `edgeSeconds` caches
// them, and that overrules the origin for every response of its route. So, as in the advice of `top`, the route names
// their folders and not their endings: `/avatar.png` may be rendered, and `/_next/static/a.js` has a year already.

import { folderPatterns, matcherOf } from "../../edge/advice/patterns.ts";
import { parseCacheControl } from "../../edge/http/cache-control.ts";
import { isStaticFile } from "../../edge/http/freshness.ts";
import { holdsFile } from "../../edge/request/static-files.ts";
import { HASHED_NAME } from "../site/long-lifetimes.ts";
import { referencesIn } from "../site/page-facts.ts";
import { isFile } from "../site/page-links.ts";
import { fieldsOf, pathOnly } from "../site/response.ts";
import { isPrivate, ownSeconds } from "./lifetimes.ts";
import type { Seen } from "./seen.ts";

const ANY_SITE = "http://site";

/** The patterns for such files. None matches another response that was seen, or a linked page. */
export function recheckedPaths(seen: readonly Seen[]): string[] {
  const linked = seen.flatMap((page) =>
    referencesIn(page)
      .filter((link) => URL.canParse(link, ANY_SITE))
      .map((link) => new URL(link, ANY_SITE + page.path).pathname),
  );
  const answered = seen.filter((one) => one.status !== 404 && !isRechecked(one)).map(({ path }) => pathOnly(path));
  const others = ["/", ...answered, ...linked.filter((path) => !/\.(?!html?$|php$)\w+$/.test(path))];
  const patterns = seen.filter(isRechecked).map((file) => {
    const path = pathOnly(file.path).replaceAll("*", "%2A");
    const ofAnyBuild =
      HASHED_NAME.exec(path)
        ?.slice(1)
        .map((start) => `${start}*`) ?? [];
    return [...folderPatterns(path), ...ofAnyBuild].find((wider) => !others.some(matcherOf([wider]))) ?? path;
  });
  return [...new Set(patterns)];
}

function isRechecked(one: Seen): boolean {
  const { status, path } = one;
  const fields = fieldsOf(one);
  const { maxAge, sMaxAge, noCache } = parseCacheControl(fields.get("cache-control"));
  const isZero = maxAge === 0 && sMaxAge === undefined && !noCache && !isPrivate(one) && ownSeconds(one) === 0;
  return isZero && isFile(path) && holdsFile({ status, fields }) && isStaticFile(fields);
}
