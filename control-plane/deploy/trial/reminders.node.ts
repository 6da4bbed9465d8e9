// Reminds the user of a trial in the output of `config` and `undeploy`, which are made for production. Otherwise
// `undeploy` would seem to leave nothing public. It changes nothing, and does not load wrangler.

import { recordedTrials } from "./record.node.ts";
import { trialNames } from "./workers.ts";

/** The command that deploys the trial with this control API again. Undefined if the address is not a trial's. */
export function redeployCommand(api: string, state: string): string | undefined {
  const worker = /^([\w-]+-trial-control)\.[\w.-]+\.workers\.dev$/.exec(URL.parse(api)?.hostname ?? "")?.[1];
  if (worker === undefined) return undefined;
  const record = recordedTrials(state).find(({ project }) => trialNames(project).control === worker);
  return `npx meridian deploy ${record?.options ?? "--trial"}`;
}

/**
 * Reminders of the recorded trials, for when the account cannot be read. With `option`, only those deployed with that
 * flag.
 */
export const describeRecorded = (state: string, option: "--temporary" | "" = ""): string[] =>
  recordedTrials(state)
    .filter(({ options }) => options.startsWith(option))
    .map(
      ({ project, options }) =>
        `The trial ${trialNames(project).site} may still be public. To delete it:  npx meridian undeploy ${options}`,
    );
