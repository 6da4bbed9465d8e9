// Makes a changed secret reach the regions at once. `wrangler secret` deploys a new version without a strategy for
// Durable Objects, so busy ones keep the old secrets for 300 seconds (Cloudflare's documents, "Durable Objects code
// updates"). This deploys that version again with `immediate`, by the call of `wrangler versions deploy`. It uploads no
// local file. **Only a version that has become live meanwhile is deployed**, so an outdated response cannot restore the
// old secret.

import * as z from "zod";
import { environmentOption, type PlatformSettings } from "../../../config/deployment/platform-settings.ts";
import { type Account, openAccount } from "../account/account.node.ts";
import { liveWorker } from "../account/live-worker.node.ts";
import { selectedSettings } from "../wrangler/read-settings.node.ts";
import { adoptSelection } from "../wrangler/wrangler-variables.node.ts";

/** Applies changed secrets at once, and returns lines for the user. Call it after wrangler has succeeded. */
type ApplySecrets = () => Promise<string[]>;

const describeDelay = (settings: PlatformSettings): string =>
  `A changed secret takes up to five minutes to reach busy regions. To apply it now:  npx meridian deploy${environmentOption(settings)}`;

/**
 * Call this before wrangler changes a secret. It notes the Worker's live version, and returns a function that restarts
 * the regions with the next version.
 */
export async function watchSecrets(account: Account, settings: PlatformSettings): Promise<ApplySecrets> {
  const { name = "" } = settings;
  const before = await liveWorker(account, name);
  return async () => {
    if (before.kind === "failed") return [describeDelay(settings)];
    if (before.value.code !== "meridian") return [];
    const after = await liveWorker(account, name);
    const [version, ...more] = after.kind === "value" ? after.value.versions : [];
    if (version === undefined || more.length > 0 || before.value.versions.includes(version))
      return [describeDelay(settings)];
    const result = await account.call(
      `/accounts/${account.id}/workers/scripts/${name}/deployments`,
      z.unknown(),
      "POST",
      {
        strategy: "percentage",
        versions: [{ version_id: version, percentage: 100 }],
        code_update_strategy: { mode: "immediate" },
      },
    );
    return result.kind === "value"
      ? ["The regions now restart with the new secrets."]
      : [`Cloudflare did not restart the regions: ${result.detail}.`, describeDelay(settings)];
  };
}

/**
 * Like `watchSecrets`, for the Worker that wrangler selects with this `--env`. Throws if wrangler's files cannot be
 * read.
 */
export async function watchSelected(option: string | undefined): Promise<ApplySecrets> {
  const settings = selectedSettings(option);
  const account = adoptSelection(option) === undefined ? await openAccount(settings) : [];
  return "call" in account ? watchSecrets(account, settings) : async () => [describeDelay(settings)];
}
