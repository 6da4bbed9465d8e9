// Says what is live after a deployment, and how to go back. Pure. It compares the Worker before and after, and never
// claims more than that shows.

import { environmentOption, type PlatformSettings } from "../../../config/deployment/platform-settings.ts";

/** A Worker as it is deployed. One that does not exist has nothing. */
export interface LiveWorker {
  readonly exists: boolean;
  readonly secrets: readonly string[];
  /** Absent for the empty Worker that `wrangler secret put` creates. */
  readonly migration: string | undefined;
  /** The versions that get requests: two during a gradual deployment. */
  readonly versions: readonly string[];
}

/** Cloudflare's code for `limits.cpu_ms` on the Free plan. */
const FREE_PLAN = 100328;

const wranglerFor = (settings: PlatformSettings, words: string): string =>
  `npx meridian wrangler ${words}${environmentOption(settings)}`;

/** The lines after wrangler has failed with `code`. `after` is absent if the account could not be read. */
export function describeFailure(
  code: unknown,
  { before, after }: { readonly before: LiveWorker; readonly after: LiveWorker | undefined },
  settings: PlatformSettings,
): string[] {
  const cause =
    code === FREE_PLAN
      ? "Meridian needs the Workers Paid plan, and this account has the Free plan. Change it in Cloudflare's dashboard."
      : "wrangler did not finish: see above.";
  const repeat = "Correct the cause, and repeat the same command.";
  if (after === undefined || (after.exists && after.versions.length === 0)) {
    return [cause, `The new code may be live. To find out:  ${wranglerFor(settings, "deployments status")}`, repeat];
  }
  if (after.versions.join() !== before.versions.join()) {
    const live = `The new code is live (version ${after.versions.join(", ")}), but its routes may be incomplete.`;
    return [cause, live, repeat, ...wayBack(before, settings)];
  }
  const unchanged = before.migration === undefined ? "" : ` Version ${before.versions.join(", ")} still runs.`;
  return [cause, `Nothing was deployed.${unchanged}`, repeat];
}

/** The command that returns to the version before. Cloudflare refuses that across a migration, such as the first. */
export function wayBack({ migration, versions }: LiveWorker, settings: PlatformSettings): string[] {
  const [version, ...more] = versions;
  if (migration === undefined || migration !== settings.migrations?.at(-1)?.tag || version === undefined) return [];
  return more.length > 0 ? [] : [`To go back:  ${wranglerFor(settings, `rollback ${version}`)}`];
}

/** What has become of an admin token that was shown before the upload. */
export function describeToken(after: LiveWorker | undefined): string {
  if (after === undefined) return "Keep the admin token above: it is valid unless a later run shows another.";
  return after.secrets.includes("API_TOKENS")
    ? "The admin token above is valid. Keep it: it is not shown again."
    : "The admin token above was not set. The next run shows a new one.";
}
