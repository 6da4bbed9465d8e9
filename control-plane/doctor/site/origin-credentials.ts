// The credentials that `doctor` sends to origins. An origin may repeat them in a page or a redirect, and users attach
// the findings to reports. So they are removed from responses before anything is quoted, as a login's cookies are.

import type { UrlPlan } from "./observation.ts";

/**
 * Matches the names of headers with credentials. Names such as `X-Auth-Host` are excluded: their values may be part of
 * URLs, which the link checks must see.
 */
const CREDENTIAL = /(?:auth|cookie|key|passw|secret|signature|token)(?!.*-(?:domain|host|realm)$)/i;

/** The credentials of a URL's origin as `name=value` pairs, without a scheme such as `Bearer`. */
export const credentialsOf = ({ origin, originHeaders }: UrlPlan): string[] =>
  Object.entries(originHeaders)
    .filter(([name]) => name === origin.secretHeader?.name || CREDENTIAL.test(name))
    .flatMap(([name, value]) => (name === "cookie" ? value.split(";") : `${name}=${value.replace(/^\w+ /, "")}`));
