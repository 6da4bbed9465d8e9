// `meridian deploy --trial`: Meridian on workers.dev, for an account without a paid plan or a zone. It checks, asks,
// uploads and verifies, and changes nothing before the last question. **Decided: a repeated trial deletes the one
// before.** So no interrupted upload, cached page, token or applied configuration outlasts the command.

import * as z from "zod";
import { environmentOption, type PlatformSettings, sectionOf } from "../../../config/deployment/platform-settings.ts";
import type { Config, ConfigInput } from "../../../config/schema/schema.ts";
import { unsetVariables } from "../../input/shell-variables.node.ts";
import { type Account, LOG_IN, openAccount } from "../account/account.node.ts";
import { openTemporaryAccount, type TemporaryAccount } from "../account/temporary-account.node.ts";
import type { Output } from "../arrival/check-hosts.node.ts";
import { checkTrialHosts } from "../arrival/check-trial.node.ts";
import type { DeployOutcome } from "../publish/publish.node.ts";
import { trialInput } from "./configuration.ts";
import { deleteTrial, findTrial, type Inventory, rememberTrial } from "./inventory.node.ts";
import { obstacles } from "./obstacles.ts";
import { describeNextSteps, describeSiblings, describeTrial } from "./text.node.ts";
import { type TrialUpload, uploadTrial } from "./upload-trial.node.ts";
import { shopBindings, siblingBindings, trialNames } from "./workers.ts";

/** The project whose trial is wanted. */
export interface WantedTrial {
  readonly config: Config;
  readonly input: ConfigInput;
  readonly settings: PlatformSettings;
  readonly isTemporary: boolean;
}

/** The user's terminal. */
export interface TrialDialogue extends Output {
  /** Whether the answer is yes. Absent if nobody can answer. */
  readonly confirm: ((question: string) => Promise<boolean>) | undefined;
}

/** A trial to which the user has agreed. */
interface AgreedTrial extends TrialUpload {
  readonly account: Account | TemporaryAccount;
  readonly earlier: Inventory;
}

/** Cloudflare's code for an account that has no workers.dev name. */
const NO_SUBDOMAIN = 10007;
const STAGING = "Staging has its own host, secrets and bindings:  npx meridian deploy --env staging";
const WITHOUT_LOGIN = "Or without a login (experimental):  npx meridian deploy --temporary";

/** Deploys a trial, or reports why not. */
export async function deployTrial(wanted: WantedTrial, dialogue: TrialDialogue): Promise<DeployOutcome> {
  const { config, settings, isTemporary } = wanted;
  const stop = (lines: readonly string[], outcome: DeployOutcome = "failed"): DeployOutcome => {
    for (const line of lines) dialogue.err(line);
    return outcome;
  };
  // wrangler would upload both Workers under that name, which is production's.
  if (settings.nameVariable !== undefined)
    return stop(
      ["error: a trial needs names of its own. Remove this variable:", ...unsetVariables([settings.nameVariable])],
      "usage",
    );
  const errors = obstacles(config, settings).map((cause) => `error: ${cause}`);
  if (errors.length > 0) return stop([...errors, STAGING, "Nothing was deployed."], "usage");
  const trial = await agree(wanted, dialogue);
  if (!("account" in trial)) return stop([...trial, "Nothing was deployed."]);

  const { account, earlier } = trial;
  const removal = `To remove:   npx meridian undeploy ${isTemporary ? "--temporary" : "--trial"}${environmentOption(settings)}`;
  if (earlier.own.length > 0) dialogue.err(`Deleting the earlier trial: ${earlier.own.join(", ")}.`);
  const remaining = await deleteTrial(account, earlier);
  if (remaining.size > 0) return stop([...remaining.values(), "Nothing was deployed.", removal]);
  rememberTrial(earlier);
  const uploaded = await uploadTrial(trial, dialogue.err);
  if (uploaded === undefined)
    return stop([
      "wrangler did not finish: see above. A part of the trial may be public. Repeat the command.",
      removal,
    ]);

  const faults = await checkTrialHosts(uploaded.hosts, uploaded.version, dialogue);
  const claim = "claimUrl" in account ? [`To keep it beyond the hour:  ${account.claimUrl}`] : [];
  for (const line of [...describeNextSteps(uploaded.hosts, uploaded.adminToken), removal, ...claim]) dialogue.out(line);
  return faults.length === 0 ? "done" : stop(["", "The trial is public, but did not pass its check:", ...faults]);
}

/** Asks the user, and reads the account. Returns the lines that say why there is no trial, if there is none. */
async function agree(wanted: WantedTrial, { err, confirm }: TrialDialogue): Promise<AgreedTrial | readonly string[]> {
  const { config, settings, isTemporary } = wanted;
  for (const line of describeTrial(config)) err(line);
  if (isTemporary) err("--temporary is experimental. Cloudflare deletes the account after an hour.");
  if ((await confirm?.("Deploy the trial?")) === false) return [];

  const account = await (isTemporary ? openTemporaryAccount() : openAccount(settings));
  if (!("call" in account)) return account.map((line) => (line === LOG_IN[1] ? WITHOUT_LOGIN : line));
  const earlier = await findTrial(account, settings);
  if (!("own" in earlier)) return earlier;
  const names = trialNames(earlier.project);
  const reserved = [...earlier.foreign, ...[settings, ...(settings.others ?? [])].map(({ name }) => name)];
  const taken = Object.values(names).find((name) => reserved.includes(name));
  if (taken !== undefined)
    return [
      `The name ${taken} belongs to a Worker that is no trial, which stays as it is.`,
      `Use a copy of this project with another name ${sectionOf(settings)}.`,
    ];

  const named = await account.call(`/accounts/${account.id}/workers/subdomain`, z.object({ subdomain: z.string() }));
  if (named.kind === "failed") {
    if (!named.codes.includes(NO_SUBDOMAIN)) return [`Cloudflare did not tell your workers.dev name: ${named.detail}.`];
    err("The account has no workers.dev name yet. At a terminal, wrangler asks for one.");
  }
  const siblings = siblingBindings(config, settings, named.kind === "value" ? named.value.subdomain : undefined);
  if (siblings.length > 0) {
    for (const line of describeSiblings(siblings)) err(line);
    if (confirm === undefined) return ["Without a terminal, confirm that with --yes."];
    if (!(await confirm("Bind it?"))) return [];
  }
  const services = [...shopBindings(config, names), ...siblings];
  return { ...wanted, account, accountId: account.id, earlier, names, services, input: trialInput(wanted.input) };
}
