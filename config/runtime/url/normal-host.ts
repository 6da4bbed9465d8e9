// Normalizes hosts: all comparisons of hosts (the control API's name, aliases, routes, tokens, purges) use this form,
// so that case, a trailing dot, a default port or an international name never split one host in two.

import { normalizeUrl, partsOfUrl, pathStart } from "./normal-url.ts";

export type NormalHost =
  /** `name` in lower case, with international names as `xn--`; `host` is the name with the port, if there is one. */
  | { readonly kind: "host"; readonly name: string; readonly host: string }
  | { readonly kind: "invalid"; readonly detail: string };

const invalid = (detail: string): NormalHost => ({ kind: "invalid", detail });

/**
 * Parses a name or address with an optional port. The ports 80 and 443 are dropped, because each is the default of a
 * scheme, and URLs with that scheme omit it. Whole URLs, user names and paths are invalid.
 */
export function normalHost(text: string): NormalHost {
  if (/[/?#@\\]/.test(text)) return invalid("a host must be only a name, without scheme, user name or path");
  // The URL parser normalizes `1.2.3.4` and `0x7f.1`. A bare IPv6 address would look like a name with a port.
  if (/^[^[\]]*:[^:]*:/.test(text)) return invalid("an IPv6 address must be in brackets: [2001:db8::1]");
  const normal = normalizeUrl(`http://${text}/`);
  if (normal.kind === "invalid") return invalid("this is not a host name");
  const host = normal.url.slice("http://".length, pathStart(normal.url)).replace(/:443$/, "");
  return { kind: "host", host, name: host.replace(/:[0-9]+$/, "") };
}

/** The normalized host name of a URL; undefined for a URL that `normalizeUrl` refuses. */
export function hostNameOf(url: string): string | undefined {
  const normal = normalizeUrl(url);
  return normal.kind === "invalid" ? undefined : partsOfUrl(normal.url).host.replace(/:[0-9]+$/, "");
}
