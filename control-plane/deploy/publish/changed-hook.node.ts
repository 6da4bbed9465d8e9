// Says whether a deployment needs a purge because its `fetchOrigin` differs from the one that filled the cache. Each
// version with a hook carries its digest in a variable, so the result is the same on every machine and after a
// rollback. It cannot see a secret's new value, or the hook of a version that wrangler has uploaded by itself.

import * as z from "zod";
import { HOOK_VARIABLE } from "../../../config/deployment/deployment-check.ts";
import { ingressOf, type PlatformSettings } from "../../../config/deployment/platform-settings.ts";
import type { Config } from "../../../config/schema/schema.ts";
import type { Account } from "../account/account.node.ts";
import type { LiveWorker } from "../account/what-is-live.ts";

const NONE = "none";

const versionShape = z.object({
  resources: z.object({ bindings: z.array(z.object({ name: z.string(), text: z.unknown().optional() })) }),
});

/**
 * A deployment's configuration and settings. `hook` is the digest of its `fetchOrigin` and variables, if it has that
 * hook.
 */
export interface Hooked {
  readonly config: Config;
  readonly settings: PlatformSettings;
  readonly hook: string | undefined;
}

/** The purge command for responses that an earlier `fetchOrigin` has cached. */
export function purgeCommand({ config, settings }: Hooked): string {
  const { controlHost } = ingressOf(settings, config);
  return `npx meridian purge --everything --wait complete${controlHost ? ` --api https://${controlHost}` : ""}`;
}

/**
 * Compares the new `fetchOrigin` with the live one. Returns wrangler's options that record its digest, and advice to
 * purge if it differs.
 */
export async function compareHooks(
  { id, call }: Account,
  wanted: Hooked,
  before: Pick<LiveWorker, "code" | "versions">,
): Promise<{ readonly options: readonly string[]; readonly advice: readonly string[] }> {
  const { hook = NONE, settings } = wanted;
  const digestIn = async (version: string): Promise<unknown> => {
    const read = await call(`/accounts/${id}/workers/scripts/${settings.name}/versions/${version}`, versionShape);
    return (
      (read.kind === "value" && read.value.resources.bindings.find(({ name }) => name === HOOK_VARIABLE)?.text) || NONE
    );
  };
  const live = await Promise.all(before.code === "meridian" ? before.versions.map(digestIn) : []);
  const isChanged = live.some((digest) => digest !== hook);
  const change = live.includes(NONE) ? "may be new" : "or its variables have changed";
  const advice = [
    `fetchOrigin ${hook === NONE ? "is removed" : change}, and cached pages stay as the earlier code made them.`,
    `Once npx meridian doctor finds one version everywhere, purge them:  ${purgeCommand(wanted)}`,
  ];
  // With `keep_vars`, a removed hook's digest would stay unless it is replaced.
  const options = hook !== NONE || isChanged ? ["--var", `${HOOK_VARIABLE}:${hook}`] : [];
  return { options, advice: isChanged ? advice : [] };
}
