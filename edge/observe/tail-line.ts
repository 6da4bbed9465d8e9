// A request as `meridian tail` shows it. Signatures and clients' full addresses are not for every operator's eyes: the
// URL is the one without its signature, and the configuration decides how much of an address is shown.

import { LIMITS } from "../../config/limits.ts";
import type { Config } from "../../config/schema/schema.ts";
import { pathStart } from "../../config/spelling/normal-url.ts";
import { withoutSignature } from "../../config/spelling/signed-url.ts";
import type { TailLine } from "../../config/tail/line.ts";
import type { EpochMillis } from "../../config/units.ts";
import { networkOf } from "../../config/world/ip-network.ts";
import type { Admitted, RefusedRequest } from "../request/admit.ts";
import { causeOfCounted } from "./cause.ts";
import type { CountedResponse } from "./count.ts";
import { keyedUrl } from "./note-top.ts";

interface TailedRequest {
  readonly arrivedAt: EpochMillis;
  readonly requestId: string;
  readonly received: { readonly method: string; readonly url: string };
  readonly admitted: Admitted | RefusedRequest;
}

export function tailLine(
  { arrivedAt, requestId, received, admitted }: TailedRequest,
  counted: CountedResponse,
  { tailClients }: Pick<Config, "tailClients">,
): TailLine {
  const { method, url } = received;
  const { status, route, answered, took } = counted;
  const start = pathStart(url);
  const host = url.slice(url.indexOf("//") + 2, start).replace(/^.*@/, "");
  const path = withoutSignature(url.slice(start)).slice(0, LIMITS.tailPathCharacters);
  const outcome = answered?.outcome ?? "error";
  const hasQuery = () => admitted.kind === "admitted" && url.includes("?") && keyedUrl(admitted).includes("?");
  const cause = causeOfCounted(counted, hasQuery);
  const client = shownClient(admitted, tailClients);
  const country = admitted.kind === "admitted" ? admitted.place.country : undefined;
  return { at: arrivedAt, requestId, took, method, host, path, status, route, outcome, cause, client, country };
}

function shownClient(admitted: Admitted | RefusedRequest, tailClients: Config["tailClients"]): string | undefined {
  if (admitted.kind === "refused" || admitted.route.residency !== undefined) return undefined;
  const { address } = admitted.client;
  if (address === undefined || tailClients === "none") return undefined;
  return tailClients === "full" ? address : networkOf(address);
}
