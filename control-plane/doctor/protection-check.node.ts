// Warns if the configuration's active version has dropped a deployed server, or has other guards than the deployed ones.

import { ROUTES } from "../api/routes.ts";
import type { ApiClient } from "../operations/client.node.ts";
import { type CdnKind, findUndeployed, undeployedLines } from "../operations/protection/undeployed-protection.node.ts";
import { type CheckResult, warning } from "./check-result.ts";

/**
 * The warning, if any, that the active version needs a deployment. A failed call is ignored, because other checks
 * report it.
 */
export async function checkProtection(client: ApiClient, cdn: CdnKind): Promise<CheckResult[]> {
  const state = await client.call(ROUTES.config, {});
  const found = state.kind === "response" ? await findUndeployed(client, state.value.version) : undefined;
  if (found === undefined) return [];
  const [detail = "", ...advice] = undeployedLines(found, cdn);
  return [warning("protection", detail, advice.join("\n"))];
}
