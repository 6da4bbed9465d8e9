// How this machine connects to an origin: always at its `url`. A fixed `host` is never resolved. It is the server name
// of TLS (RFC 6066 section 3), by which a server with several sites chooses a certificate. That certificate may be for
// either name, because the configuration gives both to this server.

import { isIP } from "node:net";
import { type ConnectionOptions, checkServerIdentity } from "node:tls";
import type { Origin } from "../../config/schema/schema.ts";

/** Where a socket connects, and the options of TLS if the origin uses it. */
export interface OriginAddress {
  readonly host: string;
  readonly port: number;
  readonly tls?: Pick<ConnectionOptions, "servername" | "checkServerIdentity">;
}

/** A URL's host name as sockets take it: the brackets around an IPv6 address belong to the URL. */
export const socketHost = (hostname: string): string => hostname.replace(/^\[|\]$/g, "");

/** Creates a TLS check that accepts a certificate for either `hostname` or the connection's server name. */
export const alsoAccepting =
  (hostname: string): typeof checkServerIdentity =>
  (name, certificate) =>
    checkServerIdentity(socketHost(hostname), certificate) && checkServerIdentity(name, certificate);

export function originAddress(origin: Pick<Origin, "url" | "host">): OriginAddress {
  const url = new URL(origin.url);
  const host = socketHost(url.hostname);
  if (url.protocol === "http:") return { host, port: Number(url.port || 80) };
  const isFixed = origin.host !== undefined && origin.host !== "client";
  const name = isFixed ? socketHost(new URL(`https://${origin.host}`).hostname) : host;
  const servername = [name, host].find((each) => isIP(each) === 0);
  const tls: OriginAddress["tls"] = {
    ...(servername !== undefined && { servername }),
    checkServerIdentity: (_name, certificate) => alsoAccepting(host)(name, certificate),
  };
  return { host, port: Number(url.port || 443), tls };
}
