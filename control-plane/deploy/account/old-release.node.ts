// Stops a deployment over a release whose nodes cannot work beside this one's. The release's number is in the live
// script (config/runtime/release-mark.ts). Cloudflare returns one script, even while two versions serve.
// **Decided: whatever cannot be seen does not stop a deployment.**

import * as z from "zod";
import { withDocumentPaths } from "../../package/locations.node.ts";
import type { Account } from "./account.node.ts";
import type { LiveWorker } from "./what-is-live.ts";

/** The oldest release whose nodes work beside this one's. */
const OLDEST_PEER = { number: "0.29", commit: "7b096696f" };

/** Whether a script is of a release before `OLDEST_PEER`. False if its form is unknown. */
function isTooOld(script: string): boolean {
  const number = /meridian-release\/(\d+\.\d+)/.exec(script)?.[1];
  if (number !== undefined) return number.localeCompare(OLDEST_PEER.number, "en", { numeric: true }) < 0;
  // Scripts up to 0.27 have no number. All of them name this header.
  return /meridian-request-id/i.test(script);
}

/** The lines that say why the Worker `name` must get another release first. Empty unless its script shows that. */
export async function whyTooOld({ id, call }: Account, name: string, { code }: LiveWorker): Promise<string[]> {
  if (code !== "meridian") return [];
  const script = await call(`/accounts/${id}/workers/scripts/${name}/content/v2`, z.string());
  if (script.kind === "failed" || !isTooOld(script.value)) return [];
  const { number, commit } = OLDEST_PEER;
  return [
    `The Worker ${name} runs a release of Meridian older than ${number}, whose nodes cannot safely work beside this one's.`,
    withDocumentPaths(`Deploy ${number} first (commit ${commit}), and then this release: docs/reference/upgrading.md`),
  ];
}
