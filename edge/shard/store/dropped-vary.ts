// Decides whether an origin no longer varies by a header that still selects a key's variants. Fills send such a header,
// so their responses are stored by it, and it would never go away. Some origins name a header only in the responses
// that it has changed. Those must keep their variants, so a response without the name is not always enough.

import type { Route } from "../../../config/schema/schema.ts";
import type { Fields } from "../../http/fields.ts";
import type { StoredResponse } from "../../http/terms.ts";
import { ownNames, varyOf } from "../../http/vary.ts";
import { unlistedIn } from "../../request/withheld.ts";

const ALLOW_ORIGIN = "access-control-allow-origin";

/** The responses that are stored for a key, by whether a hard purge has invalidated them. */
export interface Variants {
  readonly current: readonly StoredResponse[];
  readonly purged: readonly StoredResponse[];
}

/** The headers in `vary` that select variants only because a response has named them. */
export const learnedIn = (route: Route, vary: readonly string[]): string[] =>
  vary.filter((name) => name !== "accept-encoding" && !ownNames(route).includes(name));

/** Whether the origin has dropped the header `name` from its `Vary`. `request` has found no variant. */
export function isDropped(name: string, { current, purged }: Variants, route: Route, request: Fields): boolean {
  if (current.some((response) => variesBy(response, name))) return false;
  // Such a request is never a fill, so it cannot bring a newer response.
  if (unlistedIn(route, [name], request).length > 0) return true;
  // A bucket sends neither header to a request without an allowed Origin.
  const telling = name === "origin" ? current.filter(({ fields }) => fields.has(ALLOW_ORIGIN)) : current;
  const earlier = purged.filter((response) => variesBy(response, name));
  return telling.some((response) => earlier.every((other) => isSameKind(response, other)));
}

function variesBy({ fields }: StoredResponse, name: string): boolean {
  const vary = varyOf(fields);
  return vary.kind === "any" || vary.names.includes(name);
}

/** A page says nothing about the `Vary` of a language's redirect, nor a JPEG about that of a WebP. */
const isSameKind = (one: StoredResponse, other: StoredResponse): boolean =>
  one.status === other.status && one.fields.get("content-type") === other.fields.get("content-type");
