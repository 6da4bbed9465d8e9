// A Worker's name on workers.dev, for `undeploy`. That name leads to the site without any route. Its state is read from
// Cloudflare, because wrangler's file may have changed since the deployment.

import * as z from "zod";
import type { Account, PlatformResult } from "./account/account.node.ts";

/** Whether a Worker's workers.dev name is enabled, or why Cloudflare did not say. */
export type WorkersDevName =
  | { readonly kind: "on"; readonly host: string }
  | { readonly kind: "off" }
  | { readonly kind: "failed"; readonly detail: string };

const workerShape = z.object({ subdomain: z.object({ enabled: z.boolean().nullish(), url: z.string().nullish() }) });

/** Reads a Worker's workers.dev name as wrangler's `subdomainDeploy` does. */
export async function readWorkersDevName({ id, call }: Account, worker: string): Promise<WorkersDevName> {
  const result = await call(`/accounts/${id}/workers/workers/${worker}`, workerShape);
  if (result.kind === "failed") return result;
  const { enabled, url } = result.value.subdomain;
  if (!enabled) return { kind: "off" };
  const host = URL.parse(url ?? "")?.hostname;
  if (host) return { kind: "on", host };
  const account = await call(`/accounts/${id}/workers/subdomain`, z.object({ subdomain: z.string() }));
  return account.kind === "failed" ? account : { kind: "on", host: `${worker}.${account.value.subdomain}.workers.dev` };
}

/** Turns a Worker's workers.dev name off. It succeeds only if Cloudflare confirms that. */
export const closeWorkersDevName = ({ id, call }: Account, worker: string): Promise<PlatformResult<unknown>> =>
  call(`/accounts/${id}/workers/scripts/${worker}/subdomain`, z.object({ enabled: z.literal(false) }), "POST", {
    enabled: false,
  });
