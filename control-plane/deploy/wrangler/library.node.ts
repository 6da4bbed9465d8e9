// Loads wrangler as a library. No other file imports its functions directly. Loading takes about a second, so only
// what prepares a local run imports this file. `deploy` and `build` use @cloudflare/workers-utils.
// wrangler reads the proxies' variables while it loads, and throws "Invalid URL" unless they are URLs. So they are
// rewritten first. An import of this file throws an `InvalidProxyError` if that is impossible.

import { normalizeProxyVariables } from "../../client/proxy.node.ts";

normalizeProxyVariables();

export const wrangler: typeof import("wrangler") = await import("wrangler");
