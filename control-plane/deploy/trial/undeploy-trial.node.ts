// `meridian undeploy --trial`: deletes a trial's Workers with their data, and nothing else. It succeeds if no trial is
// left, so it can be repeated. It never creates a temporary account.

import type { PlatformSettings } from "../../../config/deployment/platform-settings.ts";
import { unsetVariables } from "../../input/shell-variables.node.ts";
import { LOG_IN, openAccount } from "../account/account.node.ts";
import { existingTemporaryAccount } from "../account/temporary-account.node.ts";
import { deleteTrial, describeDoubt, describeSpared, findTrial } from "./inventory.node.ts";
import { listWorkers } from "./text.node.ts";
import { trialNames } from "./workers.ts";

export interface UnwantedTrial {
  readonly settings: PlatformSettings;
  readonly isTemporary: boolean;
  readonly confirm: (question: string, context: readonly string[]) => Promise<boolean>;
}

/** The result of `undeploy --trial`. `removed` and `remaining` are Workers' names. */
export type TrialRemoval = { readonly lines: readonly string[] } & (
  | { readonly kind: "refused" }
  | { readonly kind: "finished"; readonly removed: readonly string[]; readonly remaining: readonly string[] }
);

const NO_TEMPORARY_ACCOUNT = [
  "wrangler has no temporary account. Cloudflare deletes one after an hour.",
  "If you have claimed it, log in and run:  npx meridian undeploy --trial",
];
const WITHOUT_LOGIN = "For a trial without a login:  npx meridian undeploy --temporary";

const refused = (lines: readonly string[]): TrialRemoval => ({
  kind: "refused",
  lines: [...lines.map((line) => (line === LOG_IN.at(-1) ? WITHOUT_LOGIN : line)), "Nothing was changed."],
});

export async function undeployTrial({ settings, isTemporary, confirm }: UnwantedTrial): Promise<TrialRemoval> {
  const account = isTemporary ? (existingTemporaryAccount() ?? NO_TEMPORARY_ACCOUNT) : await openAccount(settings);
  if (!("call" in account)) return refused(account);
  const found = await findTrial(account, settings);
  if (!("own" in found)) return refused(found);
  const { own, foreign, project } = found;
  if (own.length > 0 && !(await confirm(`Delete ${listWorkers(own)}?`, describeDoubt(found, settings))))
    return refused([]);
  const remaining = await deleteTrial(account, found);
  const removed = own.filter((name) => !remaining.has(name));
  const lines = [
    ...(own.length === 0 ? [`The account has no trial named ${trialNames(project).site}.`] : []),
    ...removed.map((name) => `Deleted ${name}.`),
    ...foreign.map((name) => `${name} stays, because no trial has made it.`),
    ...describeSpared(found),
    ...remaining.values(),
    ...(removed.length > 0
      ? ["To use the local run again:", ...unsetVariables(["MERIDIAN_API", "MERIDIAN_TOKEN"])]
      : []),
  ];
  return { kind: "finished", removed, remaining: [...remaining.keys()], lines };
}
