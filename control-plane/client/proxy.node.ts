// Chooses the proxy for calls to the control API, from the variables that `deploy` and wrangler read.
// Loopback never has one: a proxy cannot reach this machine's local run, and must not see its admin token.
// It uses no package, because the standalone relay and the GitHub Action have none.

import http from "node:http";
import { isLoopback } from "../../config/runtime/spelling/loopback.ts";

/** A proxy's variable has no usable URL. The message omits the value, which may contain a password. */
export class InvalidProxyError extends Error {}

/** Whether an entry of NO_PROXY covers the URL: `*`, a host with its subdomains, or `*.host`, each with an optional port. */
function isExempt(url: URL, entry: string): boolean {
  const [, name = entry, port] = /^(\[.+\]|[^:]+):(\d+)$/.exec(entry) ?? [];
  if (port !== undefined && port !== (url.port || (url.protocol === "https:" ? "443" : "80"))) return false;
  const bare = (host: string): string => host.toLowerCase().replaceAll(/^\*?\.|[[\]]|\.$/g, "");
  const [host, domain] = [bare(url.hostname), bare(name)];
  return name === "*" || host.endsWith(`.${domain}`) || (host === domain && !name.startsWith("*"));
}

/** The proxy for `api`, or undefined for a direct connection. Throws an `InvalidProxyError`. */
export function proxyFor(api: string, env: NodeJS.ProcessEnv = process.env): URL | undefined {
  const url = new URL(api);
  const exemptions = (env.no_proxy || env.NO_PROXY)?.match(/[^,\s]+/g) ?? [];
  if (isLoopback(url.hostname) || exemptions.some((entry) => isExempt(url, entry))) return undefined;
  const variables = url.protocol === "https:" ? ["https_proxy", "http_proxy"] : ["http_proxy"];
  // An empty lower-case variable overrides its upper-case form.
  const variable = variables.map((name) => (name in env ? name : name.toUpperCase())).find((name) => env[name]);
  if (variable === undefined) return undefined;
  const value = `${env[variable]}`.trim();
  // curl accepts a proxy without a scheme, so many machines have one.
  const address = value.includes("://") ? value : `http://${value}`;
  if (/^(?:https?|socks5?):/i.test(address) && URL.canParse(address)) return new URL(address);
  throw new InvalidProxyError(`${variable} must be a proxy's URL, such as http://proxy.example.com:3128`);
}

/** Sends this process's `fetch` through the proxy for `api`. Before 24.14, Node cannot do that, and connects directly. */
export function proxyGlobalFetch(api: string): void {
  const { setGlobalProxyFromEnv } = http as { setGlobalProxyFromEnv?: (env: NodeJS.ProcessEnv) => unknown };
  if (setGlobalProxyFromEnv === undefined) return;
  const proxy = proxyFor(api)?.href;
  if (proxy !== undefined) setGlobalProxyFromEnv({ http_proxy: proxy, https_proxy: proxy });
}
