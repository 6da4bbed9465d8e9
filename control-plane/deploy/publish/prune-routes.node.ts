// Removes the routes and domains that wrangler.toml no longer lists, and reports each one that stays or may stay.
// wrangler removes them only while the file lists another one of the same kind.

import { fileOf, type PlatformSettings, publicRoutes } from "../../../config/deployment/platform-settings.ts";
import type { Account } from "../account/account.node.ts";
import { accountHosts, removeAttachments } from "../account/attachments.node.ts";
import { type AccountHosts, leftOver } from "../account/attachments.ts";
import type { Output } from "../arrival/check-hosts.node.ts";

const listsRoutes = ({ routes, route }: PlatformSettings): boolean => routes !== undefined || route !== undefined;

/**
 * Whether the routes are managed in Cloudflare's dashboard. wrangler's convention for that is a file with no routes and
 * `workers_dev = false`.
 */
export const isLeftToDashboard = (settings: PlatformSettings): boolean =>
  !listsRoutes(settings) && settings.workers_dev === false;

/**
 * Removes the Worker's routes that wrangler.toml does not list. Without a `routes` or `route` setting, it removes
 * nothing.
 */
export async function pruneRoutes(
  account: Account,
  settings: PlatformSettings,
  { hosts: before, wasLive }: { readonly hosts: AccountHosts; readonly wasLive: boolean },
  output: Output,
): Promise<{ readonly hosts: AccountHosts; readonly errors: readonly string[] }> {
  const uploaded = await accountHosts(account, settings);
  if (isLeftToDashboard(settings)) return { hosts: uploaded, errors: [] };
  const { hosts, refusals } = listsRoutes(settings)
    ? await removeAttachments(account, settings, uploaded, leftOver(uploaded, settings))
    : {
        hosts: uploaded,
        refusals: [`${fileOf(settings)} has no routes: list it there, or write routes = [] and workers_dev = false`],
      };
  const remaining = leftOver(hosts, settings).map(({ pattern }) => pattern);
  const reason = refusals.length === 0 ? "" : ` (${refusals.join("; ")})`;
  const errors = remaining.map(
    (pattern) =>
      `${pattern} is not removed and still leads to Meridian${reason}. Cloudflare's dashboard can remove it.`,
  );
  for (const { pattern, kind } of leftOver(before, settings).filter((one) => !remaining.includes(one.pattern))) {
    const gap = hosts.gaps.find((one) => one.kind === kind);
    if (gap === undefined) output.out(`Removed ${pattern}, which ${fileOf(settings)} does not list.`);
    else errors.push(`${pattern} may still lead to Meridian: Cloudflare did not list the ${kind}s (${gap.detail}).`);
  }
  // A failure to list routes or domains matters only if wrangler.toml has none of that kind. Otherwise wrangler has
  // replaced them all.
  const gap = hosts.gaps.find(({ kind }) => !publicRoutes(settings).some((route) => route.kind === kind));
  if (gap !== undefined && errors.length === 0 && listsRoutes(settings)) {
    const doubt = `A ${gap.kind} that ${fileOf(settings)} no longer lists may still lead to Meridian: Cloudflare did not list the ${gap.kind}s (${gap.detail}).`;
    if (gap.kind === "route" && gap.where === "anywhere" && wasLive) errors.push(doubt);
    else output.err(`warning: ${doubt}`);
  }
  return { hosts, errors };
}
