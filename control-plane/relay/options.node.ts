// The relay's options, which `meridian relay` and the client package's `meridian-relay` share. Each reader throws an
// error whose message says what the value must be.

import { homedir } from "node:os";
import { join } from "node:path";
import { normalizeUrl } from "../../config/runtime/url/normal-url.ts";
import type { ListenAddress } from "./listener.node.ts";

/** Varnish's usual port. */
export const DEFAULT_LISTEN = "127.0.0.1:6081";

export const RELAY_HELP = {
  summary: "forward the PURGE and BAN requests that a site sends to its Varnish",
  listen: `where the site sends its purges (default: ${DEFAULT_LISTEN})`,
  site: "the address that visitors use; repeat it for several (default: the host that each request names)",
  state: "the folder for unsent purges (default: ~/.local/state/meridian)",
} as const;

/** Reads `HOST:PORT`. Without a host, it is this machine's loopback address. */
export function readListen(text: string): ListenAddress {
  const [, bracketed, name, port] = /^(?:(?:\[([\da-f:.]+)\]|([\w.-]*)):)?(\d{1,5})$/i.exec(text) ?? [];
  if (port === undefined || Number(port) > 65_535) {
    throw new Error(`--listen takes an address and a port, such as ${DEFAULT_LISTEN}, not "${text}"`);
  }
  return { host: bracketed ?? (name || "127.0.0.1"), port: Number(port) };
}

/** The host of a site's URL, which may lack its scheme. */
export function readSite(text: string): string {
  const normal = normalizeUrl(text.includes("://") ? text : `https://${text}`);
  const url = normal.kind === "url" ? new URL(normal.url) : undefined;
  if (url === undefined || url.pathname + url.search !== "/") {
    throw new Error(`--site takes a URL without a path, such as https://www.example.com, not "${text}"`);
  }
  return url.host;
}

/**
 * The default folder for the relay's journal. It does not depend on the working folder, so that every start finds the
 * unsent purges.
 */
export const defaultState = (environment: Readonly<Record<string, string | undefined>>): string =>
  join(environment.XDG_STATE_HOME || join(homedir(), ".local", "state"), "meridian");
