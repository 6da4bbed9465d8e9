// Cookies that are meant for Meridian. They are removed from a request, so that neither the cache key nor the origin
// sees them.

import { HeadersList } from "./headers-list.ts";

/** Returns a cookie's value, and the request's headers without that cookie. If it is absent, the value is undefined. */
export function takeCookie(
  headers: HeadersList,
  name: string,
): { readonly value: string | undefined; readonly headers: HeadersList } {
  const pieces = headers
    .all("cookie")
    .flatMap((line) => line.split(";"))
    .map((piece) => piece.trim());
  const own = pieces.filter((piece) => piece.startsWith(`${name}=`));
  if (own.length === 0) return { value: undefined, headers };
  const without = HeadersList.from(headers);
  const others = pieces.filter((piece) => piece !== "" && !own.includes(piece));
  without.delete("cookie");
  if (others.length > 0) without.append("cookie", others.join("; "));
  return { value: own[0]?.slice(name.length + 1), headers: without };
}
