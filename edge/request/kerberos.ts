// Refuses a Kerberos ticket that would reach an origin. A proxy must not share a connection that Kerberos has logged in
// (RFC 4559 section 6), and `fetch` cannot close one. The edge checks after the route's actions, which may remove the
// ticket or respond themselves. upstream/fetch-from-origin.worker.ts checks again what is really sent.

import { acceptsKerberos } from "../../config/schema/origin-group.ts";
import { hasKerberosTicket } from "../http/credentials.ts";
import type { HeadersList } from "../http/headers-list.ts";
import { type Admitted, refused } from "./admit.ts";

export const KERBEROS_LOGIN = refused(
  400,
  "kerberos-login",
  'Kerberos may log in a connection to the origin, which other visitors use too. Each server that checks every request needs the setting kerberos: "per-request".',
);

/** Whether a request has a ticket that its route forwards to a server which may remember the login. */
export function hasUnsafeTicket({ route, config }: Admitted, headers: HeadersList): boolean {
  if (!hasKerberosTicket(headers.get("authorization"))) return false;
  const isReplaced = Object.keys(route.actions?.request?.set ?? {}).some(
    (name) => name.toLowerCase() === "authorization",
  );
  return !isReplaced && !acceptsKerberos(route.origin, config);
}
