// The credentials that `doctor` sends to origins. An origin may repeat them in a page or a redirect, and users attach
// the findings to reports. So they are removed from responses before anything is quoted, as a login's cookies are.

import { isCredential } from "../../../edge/http/credentials.ts";
import type { UrlPlan } from "./observation.ts";

/**
 * Matches the names of headers with credentials. Names such as `X-Auth-Host` are excluded: their values may be part of
 * URLs, which the link checks must see.
 */
const CREDENTIAL = /(?:auth|cookie|key|passw|secret|signature|token)(?!.*-(?:domain|host|realm)$)/i;

/** Whether a header of `--header`, named in lower case, may log its sender in. */
export const mayLogIn = (name: string): boolean => CREDENTIAL.test(name) || isCredential(name);

/**
 * The headers of `--header` as `name=value` pairs to remove from responses. A credential counts also without its scheme.
 * A value that is part of the `start` URL stays, because the link checks must see it.
 */
export const secretsIn = (headers: Readonly<Record<string, string>>, start: URL): string[] =>
  Object.entries(headers)
    .filter(([, value]) => !start.href.includes(value))
    .map(([name, value]) => `${name}=${mayLogIn(name) ? value.replace(/^\w+ /, "") : value}`);

/** A credential of `--header` is a secret even if it is short. A still shorter one would match any page by chance. */
export const MIN_CREDENTIAL_LENGTH = 4;

/** The credentials of a URL's origin as `name=value` pairs, without a scheme such as `Bearer`. */
export const credentialsOf = ({ origin, originHeaders }: UrlPlan): string[] =>
  Object.entries(originHeaders)
    .filter(([name]) => name === origin.secretHeader?.name || CREDENTIAL.test(name))
    .flatMap(([name, value]) => (name === "cookie" ? value.split(";") : `${name}=${value.replace(/^\w+ /, "")}`));
