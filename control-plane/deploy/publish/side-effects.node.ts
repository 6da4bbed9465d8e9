// Finds what `wrangler deploy` would change although nobody has requested it. Without a terminal, wrangler lets a
// custom domain replace a DNS record or another Worker's domain (its `publishCustomDomains`). Without routes, it turns
// the workers.dev name on (its `getSubdomainValues`). No option prevents either, so `deploy` stops before the upload.
// Nothing here changes the account.

import * as z from "zod";
import { type PlatformSettings, publicRoutes, sectionOf } from "../../../config/deployment/platform-settings.ts";
import { hostPattern } from "../../../config/deployment/public-routes.ts";
import type { Account } from "../account/account.node.ts";
import { type AccountHosts, describeRecord, leftOver, uncheckedDomains } from "../account/attachments.ts";
import { PERMISSIONS, refusesToken } from "../account/permissions.ts";
import { WORKERS_DEV_CHOICE } from "../checks/host-checks.ts";

const changesShape = z.object({
  updated: z.array(z.object({ hostname: z.string(), modified: z.boolean().optional() })),
  conflicting: z.array(z.object({ hostname: z.string() })),
});

/**
 * Returns errors if a new custom domain might replace a DNS record or another Worker's domain. Without a terminal,
 * wrangler would do that unasked. The check uses Cloudflare's preview of the change, which may fail unless the Worker
 * exists.
 */
export async function whyDomainsAreUnsafe(
  { id, call }: Account,
  settings: PlatformSettings,
  hosts: AccountHosts,
): Promise<string[]> {
  const unchecked = uncheckedDomains(hosts, settings);
  if (unchecked.length === 0) return [];
  const names = unchecked.map(hostPattern);
  const path = `/accounts/${id}/workers/scripts/${settings.name}/domains/changeset?replace_state=true`;
  const wanted = unchecked.map((domain) => ({ hostname: hostPattern(domain), zone_name: domain.zone }));
  const changes = await call(path, changesShape, "POST", wanted);
  const atTerminal = "run this command once at a terminal, where wrangler asks first.";
  if (changes.kind === "failed") {
    const gap = hosts.gaps.find(({ kind }) => kind === "domain");
    const remedy = gap?.codes?.some(refusesToken) ? "Give the token that permission" : "Try again";
    return [
      `A custom domain would replace any DNS record of ${names.join(" and ")}, and this login cannot check for one.`,
      gap === undefined
        ? `Give the token the permission ${PERMISSIONS.records} for that zone, or ${atTerminal}`
        : `Cloudflare did not list the custom domains (${gap.detail}). ${remedy}, or ${atTerminal}`,
    ];
  }
  const { conflicting, updated } = changes.value;
  return names.flatMap((name) => {
    if (conflicting.some(({ hostname }) => hostname === name)) return describeRecord(name, hosts);
    const isTaken = updated.some(({ hostname, modified }) => hostname === name && modified);
    return isTaken ? [`${name} may belong to another Worker. Use another host, or ${atTerminal}`] : [];
  });
}

const workerShape = z.object({ subdomain: z.object({ enabled: z.boolean().nullish() }) });

/**
 * Refuses an upload that would turn on a deployed Worker's workers.dev name, although wrangler.toml does not enable it.
 */
export async function whyWorkersDevOpens(
  { id, call }: Account,
  settings: PlatformSettings,
  hosts: AccountHosts,
): Promise<string[]> {
  if (settings.workers_dev !== undefined || publicRoutes(settings).length > 0) return [];
  const worker = await call(`/accounts/${id}/workers/workers/${settings.name}`, workerShape);
  // If the state cannot be read, assumes wrangler's default: workers.dev is on unless there are routes.
  const isOn = worker.kind === "value" ? worker.value.subdomain.enabled : leftOver(hosts, settings).length === 0;
  if (isOn) return [];
  return [
    "Without routes, wrangler would publish the site on workers.dev, where your zone's rules do not apply.",
    `Write one of these lines ${sectionOf(settings)}:`,
    ...WORKERS_DEV_CHOICE.map((line) => `  ${line}`),
  ];
}
