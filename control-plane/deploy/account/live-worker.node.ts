// What an account has of a Worker: its secrets' names, its last migration and the versions that serve. `deploy` reads
// this before and after wrangler runs, because wrangler activates the code before it sets the routes.

import * as z from "zod";
import type { PlatformSettings } from "../../../config/deployment/platform-settings.ts";
import { type Account, LOG_IN, type PlatformAnswer } from "./account.node.ts";
import type { LiveWorker } from "./what-is-live.ts";

/** The codes by which wrangler recognizes a Worker that does not exist. */
const NOT_FOUND = [10007, 10090];

const secretsShape = z.array(z.object({ name: z.string() }));
const serviceShape = z.object({
  default_environment: z.object({ script: z.object({ migration_tag: z.string().nullish() }) }),
});
const deploymentsShape = z.object({
  deployments: z.array(z.object({ versions: z.array(z.object({ version_id: z.string() })) })),
});

/** The Worker with this name. */
export async function liveWorker({ id, call }: Account, name: string): Promise<PlatformAnswer<LiveWorker>> {
  const [secrets, service, listed] = await Promise.all([
    call(`/accounts/${id}/workers/scripts/${name}/secrets`, secretsShape),
    call(`/accounts/${id}/workers/services/${name}`, serviceShape),
    call(`/accounts/${id}/workers/scripts/${name}/deployments`, deploymentsShape),
  ]);
  if (secrets.kind === "failed") {
    const none = { exists: false, secrets: [], migration: undefined, versions: [] };
    return secrets.codes.some((code) => NOT_FOUND.includes(code)) ? { kind: "value", value: none } : secrets;
  }
  if (service.kind === "failed") return service;
  if (listed.kind === "failed") return listed;
  const value = {
    exists: true,
    secrets: secrets.value.map((secret) => secret.name),
    migration: service.value.default_environment.script.migration_tag ?? undefined,
    // The first is the latest.
    versions: listed.value.deployments[0]?.versions.map((version) => version.version_id) ?? [],
  };
  return { kind: "value", value };
}

/** The lines that say why a Worker could not be read. */
export const describeUnread = (
  { codes, detail }: Extract<PlatformAnswer<unknown>, { kind: "failed" }>,
  { name }: PlatformSettings,
): string[] => [`Cloudflare did not describe the Worker ${name}: ${detail}.`, ...(codes.length === 0 ? [] : LOG_IN)];

const bindingsShape = z.object({ bindings: z.array(z.object({ name: z.string(), type: z.string() })) });

/** The names of the Worker's variables that outlast a deployment although the file does not have them. */
export async function keptVariables({ id, call }: Account, { name, keep_vars }: PlatformSettings): Promise<string[]> {
  if (keep_vars !== true) return [];
  const read = await call(`/accounts/${id}/workers/scripts/${name}/settings`, bindingsShape);
  const bindings = read.kind === "value" ? read.value.bindings : [];
  return bindings.filter(({ type }) => type === "plain_text" || type === "json").map((binding) => binding.name);
}
