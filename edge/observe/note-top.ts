// Counts a request under its URL, tags and route, with the cause if it missed the cache.

import { addTop, type Tops } from "../../config/metrics/tops.ts";
import { Fields } from "../http/fields.ts";
import { tagsOf } from "../http/tags.ts";
import { EDGE_LIMITS } from "../limits.ts";
import type { Admitted } from "../request/admit.ts";
import { cacheKey } from "../request/cache-key.ts";
import { causeOfCounted } from "./cause.ts";
import type { CountedResponse } from "./count.ts";

/** The parts of a key that come from them are not shown. */
const NO_FIELDS = new Fields();

/** The URL in a request's cache key. */
export const keyedUrl = ({ url, route, place }: Pick<Admitted, "url" | "route" | "place">): string =>
  cacheKey({ url, fields: NO_FIELDS, country: place.country }, route).url;

/** `requests`: for how many requests this one stands. */
export function noteTop(
  tops: Tops,
  admitted: Pick<Admitted, "url" | "route" | "place">,
  counted: Omit<CountedResponse, "took">,
  requests: number,
): void {
  const keyed = keyedUrl(admitted);
  const query = keyed.indexOf("?");
  const cause = causeOfCounted(counted, () => query >= 0);
  const counts = { requests, causes: cause === undefined ? {} : { [cause]: requests }, before: 0 };
  const add = (list: Parameters<typeof addTop>[1], name: string) =>
    addTop(tops, list, name, counts, EDGE_LIMITS.topNames);
  add("urls", keyed);
  add("routes", admitted.route.name);
  if (cause !== undefined) add("missed", query < 0 ? keyed : keyed.slice(0, query));
  const tags = counted.given === undefined ? [] : tagsOf(counted.given.fields);
  for (const tag of tags.slice(0, EDGE_LIMITS.topTags)) add("tags", tag);
}
