// Chooses the proxy for calls to the control API, from HTTPS_PROXY and NO_PROXY. A local run never has one: a proxy
// cannot reach it, and must not see its admin token. Only a local run is on loopback or speaks plain HTTP.
// It also rewrites the variables for wrangler. It uses no package, because the standalone relay and the GitHub Action have none.

import { isLoopback } from "../../config/runtime/url/loopback.ts";

/**
 * Thrown if a variable such as HTTPS_PROXY holds no usable URL. The message omits the value, which may contain a
 * password.
 */
export class InvalidProxyError extends Error {}

/** Whether an entry of NO_PROXY covers the URL: `*`, a host with its subdomains, or `*.host`, each with an optional port. */
function isExempt(url: URL, entry: string): boolean {
  const [, name = entry, port] = /^(\[.+\]|[^:]+):(\d+)$/.exec(entry) ?? [];
  if (port !== undefined && port !== (url.port || "443")) return false;
  const bare = (host: string): string => host.toLowerCase().replaceAll(/^\*?\.|[[\]]|\.$/g, "");
  const [host, domain] = [bare(url.hostname), bare(name)];
  return name === "*" || host.endsWith(`.${domain}`) || (host === domain && !name.startsWith("*"));
}

/** Whether undici accepts this address. It throws if it cannot decode the credentials. */
function isUsable(address: string): boolean {
  try {
    const { protocol, username, password, pathname, search, hash } = new URL(address);
    decodeURIComponent(`${username}:${password}`);
    // An `@` after the host means that the password has an unescaped `/`, `?` or `#`. Its start would be parsed as the
    // port, and leak into messages.
    return /^(?:https?|socks5?):$/.test(protocol) && !`${pathname}${search}${hash}`.includes("@");
  } catch {
    return false;
  }
}

/** The proxy for `api`, or undefined for a direct connection. Throws an `InvalidProxyError`. */
export function proxyFor(api: string, env: NodeJS.ProcessEnv = process.env): URL | undefined {
  const url = new URL(api);
  const exemptions = (env.no_proxy || env.NO_PROXY)?.match(/[^,\s]+/g) ?? [];
  if (url.protocol !== "https:" || isLoopback(url.hostname)) return undefined;
  if (exemptions.some((entry) => isExempt(url, entry))) return undefined;
  const address = addressIn(effectiveName("https_proxy", env), env);
  return address === "" ? undefined : new URL(address);
}

/** Rewrites the proxies' variables as URLs, the only form that wrangler and undici accept. Throws an `InvalidProxyError`. */
export function normalizeProxyVariables(env: NodeJS.ProcessEnv = process.env): void {
  for (const name of ["https_proxy", "http_proxy"]) {
    const variable = effectiveName(name, env);
    if (env[variable]) env[variable] = addressIn(variable, env);
  }
}

/** A lower-case variable overrides its upper-case form, even if it is empty. */
const effectiveName = (name: string, env: NodeJS.ProcessEnv): string => (name in env ? name : name.toUpperCase());

/** The proxy's URL in a variable, or "" for none. */
function addressIn(variable: string, env: NodeJS.ProcessEnv): string {
  const value = env[variable]?.trim();
  if (!value) return "";
  // curl accepts a proxy without a scheme, so many machines have one. Its socks5h is undici's socks5.
  const address = value.includes("://") ? value.replace(/^socks5h:/i, "socks5:") : `http://${value}`;
  if (isUsable(address)) return address;
  throw new InvalidProxyError(`${variable} must be a proxy's URL, such as http://proxy.example.com:3128`);
}

/** Sends this process's `fetch` through the proxy for `api`, and returns that proxy's host, which has no password. */
export function proxyGlobalFetch(api: string): string | undefined {
  // An `import` of `node:http` would load Node's copy of undici in every command.
  const { setGlobalProxyFromEnv } = process.getBuiltinModule("node:http");
  const proxy = proxyFor(api);
  // `http_proxy` is set too. Otherwise Node would read the process's own HTTP_PROXY, and throw if that is no URL.
  if (proxy !== undefined) setGlobalProxyFromEnv({ http_proxy: proxy.href, https_proxy: proxy.href });
  return proxy?.host;
}

/** A message that names the proxy's host, and says how to bypass it. */
export const describeProxy = (api: string, proxy: string): string =>
  `Calls use the proxy ${proxy}, from HTTPS_PROXY. To connect directly, add ${new URL(api).hostname} to NO_PROXY`;
