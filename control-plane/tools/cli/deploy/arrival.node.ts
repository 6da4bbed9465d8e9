// Sends the requests by which `deploy` checks the hosts, through the proxy that wrangler uses. If Cloudflare's API is a
// stand-in on this machine, the real hosts have nothing to do with the deployment. Then they are asked only through a
// proxy that is on this machine too.

import { setTimeout } from "node:timers/promises";
import { type Dispatcher, ProxyAgent } from "undici";
import { connectionFault } from "../../connection-faults.ts";
import { isLoopback } from "../common-options.node.ts";
import { CLI_LIMITS } from "../limits.ts";
import { otherApi, proxiedAgent } from "./account.node.ts";
import type { ArrivalPorts, HostAnswer } from "./arrival.ts";

/** Whether a URL names this machine. */
export const isHere = (url: string | undefined): url is string => isLoopback(URL.parse(url ?? "")?.hostname ?? "");

/** This machine's network and clock. */
export function arrivalPorts(): ArrivalPorts {
  const proxy = process.env.https_proxy || process.env.HTTPS_PROXY;
  const ofStandIn = isHere(proxy) ? () => new ProxyAgent(proxy) : undefined;
  const connect = isHere(otherApi()) ? ofStandIn : proxiedAgent;
  return { ask: connect && ((url, fields) => ask(connect(), url, fields)), now: Date.now, pause: setTimeout };
}

async function ask(agent: Dispatcher, url: string, sent: Readonly<Record<string, string>>): Promise<HostAnswer> {
  const signal = AbortSignal.timeout(CLI_LIMITS.cliTimeoutMillis);
  const { origin, pathname: path } = new URL(url);
  const headers = { "user-agent": "meridian-deploy", ...sent };
  try {
    const response = await agent.request({ origin, path, method: "GET", headers, signal });
    // Only the head matters. Leaving the body raises an error that means nothing.
    response.body.on("error", () => undefined).destroy();
    const fields = Object.entries(response.headers).map(([name, value]) => [name, [value].flat().join(", ")]);
    return { status: response.statusCode, fields: Object.fromEntries(fields) };
  } catch (error) {
    const { code = "", message } = error as NodeJS.ErrnoException;
    return { code, fault: connectionFault(signal.aborted ? "UND_ERR_HEADERS_TIMEOUT" : code, message) };
  } finally {
    await agent.destroy();
  }
}
