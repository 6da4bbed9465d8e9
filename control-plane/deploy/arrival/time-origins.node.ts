// After a deployment, lets the control API measure each origin's latency from every region, and reports a shield that
// is too far away. That needs an admin token, which is sent only to a control host that is known to reach this
// deployment. A failed measurement is reported, and never fails the deployment.

import { shieldedOrigins } from "../../../config/schema/places.ts";
import type { Config } from "../../../config/schema/schema.ts";
import { ROUTES } from "../../api/routes.ts";
import { isTokenText } from "../../client/cloudflare-access.ts";
import { checkShields } from "../../doctor/shield-checks.ts";
import { bareValue } from "../../input/bare-value.ts";
import { ApiClient } from "../../operations/client.node.ts";
import { OPERATION_LIMITS } from "../../operations/limits.ts";
import { hostConnector } from "./arrival.node.ts";

/** The deployment's control API, as far as `deploy` knows it. */
export interface ReachedApi {
  /** The API's URL, if it was seen to reach the new version. */
  readonly api: string | undefined;
  /** The admin token that this run has created, if any. */
  readonly newToken: string | undefined;
}

type Variables = Readonly<Record<string, string | undefined>>;

/** Returns `MERIDIAN_TOKEN`, unless it is invalid or `MERIDIAN_API` names another API than `api`. */
export function tokenFor(api: string, { MERIDIAN_API = "", MERIDIAN_TOKEN = "" }: Variables): string | undefined {
  const [named, token] = [bareValue(MERIDIAN_API), bareValue(MERIDIAN_TOKEN)];
  return token !== "" && isTokenText(token) && (named === "" || URL.parse(named)?.origin === api) ? token : undefined;
}

/** Measures the origins' latency from every region, and prints whether their shields are well placed. */
export async function reportShields(
  config: Config,
  { api, newToken }: ReachedApi,
  { out, err }: Readonly<Record<"out" | "err", (line: string) => void>>,
): Promise<void> {
  if (shieldedOrigins(config).length === 0) return;
  const connect = hostConnector();
  if (api === undefined || connect === undefined)
    return err("The origins were not timed from the regions, because no control API was reached.");
  const token = newToken ?? tokenFor(api, process.env);
  if (token === undefined)
    return err(
      `The origins were not timed from the regions. With an admin token in MERIDIAN_TOKEN:  npx meridian doctor --api ${api}`,
    );
  err("Timing the origins from every region. A slow origin may take a minute.");
  const client = new ApiClient(api, token, undefined, connect());
  const result = await client.call(ROUTES.originTimes, {}, { timeoutMillis: OPERATION_LIMITS.diagnosisMillis });
  await client.close();
  for (const { severity, check, detail, advice } of checkShields(result)) {
    if (severity === "ok") out(`The ${check}: ${detail}.`);
    else for (const line of [`warning: ${check}: ${detail}.`, `  ${advice}`]) err(line);
  }
}
