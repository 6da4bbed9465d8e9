// What `meridian doctor` says about a trial (config/deployment/trial.ts). A trial is the cheapest way to observe the
// platform, so checks of its undocumented behaviour are shown even if they pass.

import type { Trial } from "../api/observe/diagnosis.ts";
import { type CheckResult, skipped } from "./check-result.ts";

/** Says that the CDN is a trial, and what is therefore left out. */
export const checkTrial = ({ site }: Trial): CheckResult =>
  skipped("trial", `${site} is a trial, so this machine and a zone's settings were not checked`);

/** Whether a result concerns undocumented behaviour of Cloudflare, such as connection limits, locations or clocks. */
export const isOpenQuestion = ({ check }: CheckResult): boolean =>
  /^(?:connections to |region |places$|clocks|late timers$|broken bodies$)/.test(check);

const accountOf = (url: string): string | undefined => /^https:\/\/[\w-]+\.([\w-]+)\.workers\.dev$/.exec(url)?.[1];

/**
 * Returns a trial's site address; undefined unless the site is in the same Cloudflare account as `api`. The doctor
 * sends cookies and passwords to this address.
 */
export function siteOfTrial({ site }: Trial, api: string): string | undefined {
  const account = accountOf(new URL(api).origin);
  return account !== undefined && account === accountOf(site) ? site : undefined;
}
