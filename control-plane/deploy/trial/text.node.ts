// The texts that `deploy --trial` prints before its question and after the upload.

import type { ServiceBinding } from "../../../config/deployment/platform-settings.ts";
import type { Config } from "../../../config/schema/schema.ts";
import { setVariables } from "../../input/shell-variables.node.ts";
import { isExampleOrigin } from "../../local/prepare/effective-config.ts";
import { differences } from "./configuration.ts";
import type { TrialNames } from "./workers.ts";

/** What a trial makes public, and what it uses. */
export function describeTrial(config: Config): string[] {
  const urls = new Set(Object.values(config.origins).flatMap((origin) => (isExampleOrigin(origin) ? [] : origin.url)));
  const ofSite = [
    `A trial is a public second way to ${[...urls].join(", ")}.`,
    "Your zone's WAF rules and Access do not cover it. An order or an edit is real.",
  ];
  return [
    ...(urls.size === 0 ? ["A trial makes the example shop public on workers.dev."] : ofSite),
    "It shares your account's daily limits, or is billed on a paid plan.",
    ...differences(config),
  ];
}

/**
 * Further notes for `--temporary`. They name Cloudflare's terms, because wrangler asks about those only at a terminal.
 */
export const TEMPORARY_NOTES: readonly string[] = [
  "--temporary is experimental. Cloudflare deletes the account after an hour.",
  "By using it, you accept Cloudflare's terms and privacy policy: https://www.cloudflare.com/terms/",
];

/** Joins names as "a, b and c". */
export const listWorkers = (names: readonly string[]): string => new Intl.ListFormat("en-GB").format(names);

/** The question before a trial. It names each Worker that the deployment replaces or deletes. */
export function deployQuestion(earlier: readonly string[], names: TrialNames): string {
  const replaced = earlier.filter((name) => Object.values(names).includes(name));
  const deleted = earlier.filter((name) => !replaced.includes(name));
  const losses = [
    ...(replaced.length > 0 ? [`replace ${listWorkers(replaced)}`] : []),
    ...(deleted.length > 0 ? [`delete ${listWorkers(deleted)}`] : []),
  ];
  return `${["Deploy the trial", ...losses].join(", and ")}?`;
}

/** The warning before a trial is bound to origins that are Workers of the same account. */
export const describeSiblings = (siblings: readonly ServiceBinding[]): string[] => [
  "Your origin is a Worker of this account, so the trial needs a binding:",
  ...siblings.map(({ binding, service }) => `  services = [{ binding = "${binding}", service = "${service}" }]`),
  "That makes the Worker public, even if it has no route or is behind Access.",
];

/** The addresses of a trial, and the commands to try. */
export const describeNextSteps = ({ site, control }: TrialNames, adminToken: string): string[] => [
  "",
  `The site:       https://${site}`,
  `The dashboard:  https://${control}`,
  "",
  "The dashboard and the commands need this token, which is shown only once:",
  ...setVariables({ MERIDIAN_API: `https://${control}`, MERIDIAN_TOKEN: adminToken }),
  "",
  "To purge:    npx meridian purge --everything --wait complete",
  `To measure:  npx meridian latency --url https://${site} --probes globalping`,
  "To check:    npx meridian doctor",
];
