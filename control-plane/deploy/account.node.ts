// Cloudflare's API, with wrangler's login, account and address. wrangler has no command that lists or removes routes,
// and its messages do not say what is live. A failure is returned, never thrown. Credentials go only to that API.

import { existsSync } from "node:fs";
import { join } from "node:path";
import { EnvHttpProxyAgent } from "undici";
import * as z from "zod";
import { parseJson } from "../../config/runtime/parse-json.ts";
import { USER_AGENT } from "../../config/runtime/user-agent.ts";
import { readTextLeniently } from "../input/read-text.node.ts";
import { OPERATION_LIMITS } from "../operations/limits.ts";
import { connectionFault } from "../site/connection-faults.ts";
import type { PlatformSettings } from "./platform-settings.ts";
import { runWrangler, WRANGLER_CACHE } from "./wrangler.node.ts";

/** A call's result. `codes` are Cloudflare's; there are none if it did not answer. */
export type PlatformAnswer<Value> =
  | { readonly kind: "value"; readonly value: Value }
  | { readonly kind: "failed"; readonly codes: readonly number[]; readonly detail: string };

type PlatformCall = <Value>(
  path: string,
  shape: z.ZodType<Value>,
  method?: "DELETE" | "POST",
  content?: object,
) => Promise<PlatformAnswer<Value>>;

/** An account, and calls of the API by their path. */
export interface Account {
  readonly id: string;
  readonly call: PlatformCall;
}

/** The variable by which wrangler is directed to another API, if it is set. */
export const otherApi = (): string | undefined => process.env.CLOUDFLARE_API_BASE_URL ?? process.env.CF_API_BASE_URL;

/** Connections through the proxy that wrangler uses, if there is one. */
export const proxiedAgent = (): EnvHttpProxyAgent =>
  new EnvHttpProxyAgent({ noProxy: process.env.no_proxy || process.env.NO_PROXY || "localhost,127.0.0.1,::1" });

const credentialsShape = z.union([z.object({ token: z.string() }), z.object({ key: z.string(), email: z.string() })]);
const envelopeShape = z.object({
  success: z.boolean(),
  result: z.unknown().optional(),
  errors: z.array(z.object({ code: z.number(), message: z.string() })).nullish(),
});

/** How to log in, and how to do without. */
export const LOG_IN = [
  "Log in:  npx meridian wrangler login   (or set CLOUDFLARE_API_TOKEN)",
  "To check and build without an account:  npx meridian deploy --dry-run",
] as const;

/** The account to which wrangler would deploy, or the lines that say why there is none. */
export async function openAccount(settings: PlatformSettings): Promise<Account | readonly string[]> {
  // wrangler would also write the token to its log file, and prints nothing at a quieter level.
  const variables = { WRANGLER_WRITE_LOGS: "false", WRANGLER_LOG: "log" };
  const { out, err } = await runWrangler(["auth", "token", "--json"], "keep", variables);
  const credentials = credentialsShape.safeParse(parseJson(/^\{[\s\S]*^\}/m.exec(out)?.[0] ?? "")).data;
  if (credentials === undefined) {
    const isLoggedOut = /not logged in/i.test(err);
    return [isLoggedOut ? "You are not logged in to Cloudflare." : `wrangler has no login: ${err.trim()}`, ...LOG_IN];
  }
  const headers: Record<string, string> =
    "token" in credentials
      ? { authorization: `Bearer ${credentials.token}` }
      : { "x-auth-key": credentials.key, "x-auth-email": credentials.email };
  const region = process.env.CLOUDFLARE_COMPLIANCE_REGION ?? settings.compliance_region;
  const base = otherApi() ?? `https://api${region === "fedramp_high" ? ".fed" : ""}.cloudflare.com/client/v4`;
  const call = callerOf(base, headers);
  const id = settings.account_id || process.env.CLOUDFLARE_ACCOUNT_ID || process.env.CF_ACCOUNT_ID;
  return id ? { id, call } : onlyAccount(call);
}

async function onlyAccount(call: PlatformCall): Promise<Account | readonly string[]> {
  const accounts = await call("/accounts?per_page=50", z.array(z.object({ id: z.string(), name: z.string() })));
  const advice = "Name the account: account_id in wrangler.toml, or CLOUDFLARE_ACCOUNT_ID.";
  if (accounts.kind === "failed")
    return [`Cloudflare did not list your accounts: ${accounts.detail}.`, advice, ...LOG_IN];
  // wrangler remembers there which account the user has chosen.
  const file = join(process.env.WRANGLER_CACHE_DIR ?? WRANGLER_CACHE, "wrangler-account.json");
  const chosen = existsSync(file) ? readTextLeniently(file) : "";
  const account = accounts.value.find(({ id }) => accounts.value.length === 1 || chosen.includes(`"${id}"`));
  if (account !== undefined) return { id: account.id, call };
  return [advice, ...accounts.value.map(({ id, name }) => `  ${id}  ${name}`)];
}

const callerOf =
  (base: string, credentials: Readonly<Record<string, string>>): PlatformCall =>
  async (path, shape, method, content) => {
    const failed = (detail: string, codes: readonly number[] = []) => ({ kind: "failed", codes, detail }) as const;
    const signal = AbortSignal.timeout(OPERATION_LIMITS.answerMillis);
    const agent = proxiedAgent();
    try {
      const { origin, pathname, search } = new URL(base + path);
      const headers = {
        ...credentials,
        "user-agent": USER_AGENT,
        ...(content && { "content-type": "application/json" }),
      };
      const request = { origin, path: pathname + search, method: method ?? "GET", headers, signal };
      const { statusCode, body } = await agent.request({ ...request, body: content ? JSON.stringify(content) : null });
      const envelope = envelopeShape.safeParse(parseJson(await body.text())).data;
      if (envelope?.success !== true) {
        const errors = envelope?.errors ?? [];
        const said = errors.map(({ code, message }) => `${message} (code ${code})`).join("; ");
        return failed(
          said || `status ${statusCode}`,
          errors.map(({ code }) => code),
        );
      }
      const result = shape.safeParse(envelope.result);
      return result.success ? { kind: "value", value: result.data } : failed("its answer has an unknown form");
    } catch (error) {
      const { code = "", message } = error as NodeJS.ErrnoException;
      return failed(connectionFault(signal.aborted ? "UND_ERR_HEADERS_TIMEOUT" : code, message).clause);
    } finally {
      await agent.destroy();
    }
  };
