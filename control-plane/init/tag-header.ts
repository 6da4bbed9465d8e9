// Sets `tagHeader` for a site that lists its tags for Varnish, in a header that Meridian does not read by itself.
// Without the setting, a purge by tag would succeed and remove nothing.

import { tagsIn } from "../../config/runtime/http/tag-headers.ts";
import type { Route } from "../../config/schema/schema.ts";
import { adoptTags, hasTooManyTags, MAX_TAGS } from "../../edge/http/tags.ts";
import { headersOf } from "../site/response.ts";
import type { Seen } from "./seen.ts";
import type { AdvisedRoute } from "./wordpress.ts";

/** The tag headers of the programs in docs/reference/migration.md. */
const TAG_HEADERS: readonly string[] = ["Purge-Cache-Tags", "Cache-Tags", "X-Cache-Tags", "X-Magento-Tags", "xkey"];

const NOTE = `With tagHeader, a purge by tag finds the site's responses. One with more than ${MAX_TAGS.toLocaleString("en-US")} tags is not cached. The site can send its purges to npx meridian relay (docs/reference/migration.md#setting-up-the-site).`;

/** Sets `tagHeader` on the cached routes, if the site sends its tags in one of `TAG_HEADERS`. */
export function withTagHeader(routes: readonly AdvisedRoute[], seen: readonly Seen[]): readonly AdvisedRoute[] {
  const untagged = seen.filter((one) => tagsIn(headersOf(one)).length === 0);
  const tagHeader = TAG_HEADERS.find((name) => untagged.some(({ headers }) => headers[name.toLowerCase()]));
  if (tagHeader === undefined) return routes;
  return routes.map(({ route, notes }) => ({
    route: route.mode === "bypass" ? route : { ...route, tagHeader },
    notes: route.match ? notes : [...notes, NOTE],
  }));
}

/** Whether a route cannot store a response because of the number of its tags. */
export function exceedsTags(one: Seen, { tagHeader }: Route): boolean {
  const headers = headersOf(one);
  adoptTags(headers, tagHeader);
  return hasTooManyTags(headers);
}
