// `meridian deploy --trial`: Meridian on workers.dev, for an account without a paid plan or a zone. It checks, asks,
// uploads and verifies, and changes nothing before the last question. **Decided: a repeated trial deletes the one
// before.** So no interrupted upload, cached page, token or applied configuration outlasts the command.

import * as z from "zod";
import { environmentOption, type PlatformSettings, sectionOf } from "../../../config/deployment/platform-settings.ts";
import type { Config, ConfigInput } from "../../../config/schema/schema.ts";
import { unsetVariables } from "../../input/shell-variables.node.ts";
import { CONFIG_NAME, makeStateFolder } from "../../package/locations.node.ts";
import { type Account, LOG_IN, openAccount } from "../account/account.node.ts";
import {
  existingTemporaryAccount,
  openTemporaryAccount,
  type TemporaryAccount,
} from "../account/temporary-account.node.ts";
import type { Output } from "../arrival/check-hosts.node.ts";
import { checkTrialHosts } from "../arrival/check-trial.node.ts";
import type { DeployOutcome } from "../publish/publish.node.ts";
import { trialInput } from "./configuration.ts";
import { deleteTrial, describeDoubt, describeSpared, findTrial, type Inventory } from "./inventory.node.ts";
import { hasUnreachableOrigin, obstacles } from "./obstacles.ts";
import { writeRecord } from "./record.node.ts";
import { deployQuestion, describeNextSteps, describeSiblings, describeTrial, TEMPORARY_NOTES } from "./text.node.ts";
import { type TrialUpload, uploadTrial } from "./upload-trial.node.ts";
import { shopBindings, siblingBindings, trialNames } from "./workers.ts";

export interface WantedTrial {
  readonly config: Config;
  readonly input: ConfigInput;
  readonly settings: PlatformSettings;
  readonly isTemporary: boolean;
}

/** The user's terminal. */
export interface TrialDialogue extends Output {
  /** Shows `context`, and returns whether the answer is yes. Absent if nobody can answer. */
  readonly confirm: ((question: string, context: readonly string[]) => Promise<boolean>) | undefined;
}

/** A trial to which the user has agreed. */
interface AgreedTrial extends TrialUpload {
  readonly account: Account | TemporaryAccount;
  readonly earlier: Inventory;
}

/** Cloudflare's code for an account that has no workers.dev name. */
const NO_SUBDOMAIN = 10007;
const NEEDS_NAME = "The account has no workers.dev name yet. wrangler asks for one, if its output goes to a terminal.";
const STAGING = "Staging has its own host, secrets and bindings:  npx meridian deploy --env staging";
const PUBLIC_ORIGIN = `A trial runs at Cloudflare. Write your server's public URL into ${CONFIG_NAME}, and repeat the command.`;
const WITHOUT_LOGIN = "Or without a login (experimental):  npx meridian deploy --temporary";

export async function deployTrial(wanted: WantedTrial, dialogue: TrialDialogue): Promise<DeployOutcome> {
  const { config, settings, isTemporary } = wanted;
  const stop = (lines: readonly string[], outcome: DeployOutcome = "failed"): DeployOutcome => {
    for (const line of lines) dialogue.err(line);
    return outcome;
  };
  // With `WRANGLER_CI_OVERRIDE_NAME`, wrangler would upload both Workers under production's name.
  if (settings.nameVariable !== undefined)
    return stop(
      ["error: a trial needs names of its own. Remove this variable:", ...unsetVariables([settings.nameVariable])],
      "usage",
    );
  const errors = obstacles(config, settings).map((cause) => `error: ${cause}`);
  const advice = hasUnreachableOrigin(config, settings) ? PUBLIC_ORIGIN : STAGING;
  if (errors.length > 0) return stop([...errors, advice, "Nothing was deployed."], "usage");
  const trial = await agree(wanted, dialogue);
  if (!("account" in trial)) return stop([...trial, "Nothing was deployed."]);

  const { account, earlier } = trial;
  const options = `${isTemporary ? "--temporary" : "--trial"}${environmentOption(settings)}`;
  const removal = `To remove:   npx meridian undeploy ${options}`;
  if (earlier.own.length > 0) dialogue.err(`Deleting the earlier trial: ${earlier.own.join(", ")}.`);
  const remaining = await deleteTrial(account, earlier);
  if (remaining.size > 0) return stop([...remaining.values(), "Nothing was deployed.", removal]);
  makeStateFolder();
  writeRecord(earlier.recordFile, { project: earlier.project, options });
  const uploaded = await uploadTrial(trial, dialogue.err);
  if (uploaded === undefined)
    return stop([
      "wrangler did not finish: see above. A part of the trial may be public. Repeat the command.",
      removal,
    ]);

  const claim = "claimUrl" in account ? [`To keep it beyond the hour:  ${account.claimUrl}`] : [];
  // The addresses and the token are printed first, because the user may interrupt the long check.
  for (const line of [...describeNextSteps(uploaded.hosts, uploaded.adminToken), removal, ...claim, ""])
    dialogue.out(line);
  const problems = await checkTrialHosts(uploaded.hosts, uploaded.version, config, dialogue);
  return problems.length === 0 ? "done" : stop(["", "The trial is public, but did not pass its check:", ...problems]);
}

/** Reads the account, and asks the user. Returns the lines that say why there is no trial, if there is none. */
async function agree(wanted: WantedTrial, { err, confirm }: TrialDialogue): Promise<AgreedTrial | readonly string[]> {
  const { config, settings, isTemporary } = wanted;
  const agrees = async (question: string, context: readonly string[]): Promise<boolean> => {
    if (confirm !== undefined) return confirm(question, context);
    for (const line of context) err(line);
    return true;
  };
  const description = [...describeTrial(config), ...(isTemporary ? TEMPORARY_NOTES : [])];
  // Asks before it creates a temporary account, because that accepts Cloudflare's terms.
  const createsAccount = isTemporary && existingTemporaryAccount() === undefined;
  if (createsAccount && !(await agrees("Deploy the trial?", description))) return [];

  const account = await (isTemporary ? openTemporaryAccount() : openAccount(settings));
  if (!("call" in account)) return account.map((line) => (line === LOG_IN.at(-1) ? WITHOUT_LOGIN : line));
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
  if (named.kind === "failed" && !named.codes.includes(NO_SUBDOMAIN))
    return [`Cloudflare did not tell your workers.dev name: ${named.detail}.`];
  const context = [
    ...(createsAccount ? [] : description),
    ...(named.kind === "failed" ? [NEEDS_NAME] : []),
    ...describeSpared(earlier),
    ...describeDoubt(earlier, settings),
  ];
  const isAgreed = createsAccount && earlier.own.length === 0;
  if (isAgreed) for (const line of context) err(line);
  else if (!(await agrees(deployQuestion(earlier.own, names), context))) return [];

  const siblings = siblingBindings(config, settings, named.kind === "value" ? named.value.subdomain : undefined);
  if (siblings.length > 0) {
    const binding = describeSiblings(siblings);
    if (confirm === undefined) return [...binding, "Without a terminal, confirm that with --yes."];
    if (!(await confirm("Bind it?", binding))) return [];
  }
  const services = [...shopBindings(config, names), ...siblings];
  return { ...wanted, account, accountId: account.id, earlier, names, services, input: trialInput(wanted.input) };
}
