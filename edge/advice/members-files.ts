// Recognizes files that the origin may choose for each member, such as /avatar.png. A TTL shares a file whatever the
// cookies, so none is advised for them. Sessions are never compared, so these signs can overlook such a file. Advice on
// a file's TTL therefore always names that risk.

import type { Miss } from "../../config/runtime/metrics/push-schemas.ts";
import { anyOf } from "../route/match-route.ts";
import type { RoutedMiss } from "./forecast.ts";
import { isRendered, mayBeSession } from "./miss.ts";

/** Matches a path that names the visitor's picture without saying whose it is, unlike `/avatars/7.png`. */
const OWN_PICTURE = /^\D*\/(?:my[-_]?)?(?:avatar|profile|me)\.\w+$/i;

/** Whether a visitor's cookies may have kept a file from being a hit only because the file has no TTL. */
export const needsTtlForCookies = ({ miss, route }: RoutedMiss): boolean =>
  !isRendered(miss) &&
  miss.cookies.length > 0 &&
  (["compared", "no-freshness"].includes(miss.cause) || (miss.cause === "cookie" && route.unknownCookies === "origin"));

/** A cookie whose effect on a route's responses was tested by comparisons. `name` may end in `*`. */
export interface ComparedCookie {
  readonly route: string;
  readonly name: string;
}

/** Whether a file may be a member's own. `ofPath`: all misses of its path. */
export function mayBeOwnFile(
  one: RoutedMiss,
  ofPath: readonly RoutedMiss[],
  cookies: readonly ComparedCookie[],
): boolean {
  const { miss, path } = one;
  if (!needsTtlForCookies(one) || !miss.cookies.some(mayBeSession)) return false;
  const changing = cookies.flatMap(({ route, name }) => (route === miss.route ? name : []));
  return (
    OWN_PICTURE.test(path) ||
    miss.cookies.some(anyOf(changing)) ||
    ofPath.some((other) => arePicturesOfTwoSizes(miss, other.miss))
  );
}

/** Whether one URL gave two different pictures. Sizes are compared, because two servers' ETags can differ for one file. */
function arePicturesOfTwoSizes(a: Miss, b: Miss): boolean {
  const [first, second] = [a, b].map(({ status, fields }) => (status === 200 ? fields["content-length"] : undefined));
  const type = a.fields["content-type"] ?? "";
  // The size of other types depends on their compression.
  const areComparable = /^image\/(?:png|jpeg|gif|webp|avif)/.test(type) && type === b.fields["content-type"];
  return a.url === b.url && areComparable && first !== undefined && second !== undefined && first !== second;
}
