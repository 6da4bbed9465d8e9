// Stops a deployment over a release whose nodes cannot work beside this one's. A Worker reports no release number, so
// this reads its script, as Cloudflare returns it. Cloudflare returns one script, even while two versions serve.
// **Decided: whatever cannot be seen does not stop a deployment.**

import * as z from "zod";
import { withDocumentPaths } from "../../package/locations.node.ts";
import type { Account } from "./account.node.ts";
import type { LiveWorker } from "./what-is-live.ts";

/** A text in the script of every release. Without it, the script is in a form that this file cannot judge. */
const IN_EVERY_RELEASE = /meridian-request-id/i;

/** A text that scripts have from 0.26 on. It is part of a message in control-plane/api/nodes.worker.ts. */
const SINCE_OLDEST_PEER = "spending limit for Durable Objects";

/** The lines that say why the Worker `name` must get another release first. Empty unless its script shows that. */
export async function whyTooOld({ id, call }: Account, name: string, { code }: LiveWorker): Promise<string[]> {
  if (code !== "meridian") return [];
  const script = await call(`/accounts/${id}/workers/scripts/${name}/content/v2`, z.string());
  if (script.kind === "failed" || !IN_EVERY_RELEASE.test(script.value) || script.value.includes(SINCE_OLDEST_PEER))
    return [];
  return [
    `The Worker ${name} runs a release of Meridian older than 0.26, whose nodes cannot safely work beside this one's.`,
    withDocumentPaths("Deploy 0.26 first (commit 7050cd72f), and then this release: docs/reference/upgrading.md"),
  ];
}
