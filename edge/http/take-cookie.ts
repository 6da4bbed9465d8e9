// Cookies that are meant for Meridian. They are removed from a request, so that neither the cache key nor the origin
// sees them.

import { Fields } from "./fields.ts";

/** The value of a cookie, and the request's headers without it. Undefined, and the same headers, if there is none. */
export function takeCookie(
  fields: Fields,
  name: string,
): { readonly value: string | undefined; readonly fields: Fields } {
  const pieces = fields
    .all("cookie")
    .flatMap((line) => line.split(";"))
    .map((piece) => piece.trim());
  const own = pieces.filter((piece) => piece.startsWith(`${name}=`));
  if (own.length === 0) return { value: undefined, fields };
  const without = Fields.from(fields);
  const others = pieces.filter((piece) => piece !== "" && !own.includes(piece));
  without.delete("cookie");
  if (others.length > 0) without.append("cookie", others.join("; "));
  return { value: own[0]?.slice(name.length + 1), fields: without };
}
