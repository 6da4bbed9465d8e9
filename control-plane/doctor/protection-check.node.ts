// Warns if the version in use is stricter than the deployed configuration.

import { ROUTES } from "../api/routes.ts";
import type { ApiClient } from "../operations/client.node.ts";
import { type CdnKind, findUndeployed, undeployedLines } from "../operations/protection/undeployed-protection.node.ts";
import { type CheckResult, warning } from "./check-result.ts";

/** The warning of `doctor` about the version in use. Its other checks report hubs that do not respond. */
export async function checkProtection(client: ApiClient, cdn: CdnKind): Promise<CheckResult[]> {
  const state = await client.call(ROUTES.config, {});
  const found = state.kind === "response" ? await findUndeployed(client, state.value.version) : undefined;
  if (found === undefined) return [];
  const [detail = "", ...advice] = undeployedLines(found, cdn);
  return [warning("protection", detail, advice.join("\n"))];
}
