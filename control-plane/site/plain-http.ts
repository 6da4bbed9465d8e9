// What `deploy` and `doctor` make of a deployed site's response on plain HTTP. Only a redirect to https is right for
// every site. Anything else may be intended, so it is a warning and never a failure.

import { resolved } from "./response.ts";

interface Head {
  readonly status: number;
  readonly headers: Readonly<Record<string, string | undefined>>;
}

/** The http URL of an https page. Undefined for other schemes, and for a non-default port. */
export const plainUrlOf = ({ protocol, port, hostname, pathname }: URL): string | undefined =>
  protocol === "https:" && port === "" ? `http://${hostname}${pathname}` : undefined;

/** Whether Meridian has made or forwarded a response. */
export const isFromMeridian = ({ headers }: Head): boolean => headers["meridian-request-id"] !== undefined;

/** How the response for `url` differs from a redirect to https; undefined if it is one. */
export function whyNotRedirected(url: string, { status, headers }: Head): string | undefined {
  const isRedirect = status >= 300 && status < 400 && headers.location !== undefined;
  const target = isRedirect ? resolved(headers.location ?? "", url) : undefined;
  if (target?.protocol === "https:") return undefined;
  const behaviour = target === undefined ? `responds with ${status}` : `redirects to ${target.href}`;
  return `${url} ${behaviour} instead of a redirect to https, so passwords and cookies can travel unencrypted`;
}

/** The advice for a site that does not redirect to https, without a final full stop. */
export const REDIRECT_ADVICE =
  "Unless that is intended, let the server redirect, or give your routes actions: { redirect: { https: true } }";
