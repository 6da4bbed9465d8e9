// Information about a request that the API collects while it handles the request: the limits that applied, for the
// response's headers, and the requester, for the audit log.

import type { Context } from "hono";
import type { TokenRecord } from "../../access/access.ts";
import type { Requested } from "../../purge/event.ts";
import type { ControlPorts } from "../ports.worker.ts";
import type { AppliedLimit } from "./rate-limit-headers.ts";

export const limitsApplied = (context: Context): readonly AppliedLimit[] => context.get("limits") ?? [];

export function addLimit(context: Context, ...limits: readonly AppliedLimit[]): void {
  context.set("limits", [...limitsApplied(context), ...limits]);
}

/** The requester's token name and IP address. The name is empty without a valid token. */
export function requesterOf({ localMode }: Pick<ControlPorts, "localMode">, context: Context): Requested {
  const by = (context.get("token") as TokenRecord | undefined)?.name ?? "";
  // Only Cloudflare's `CF-Connecting-IP` is trustworthy: a local client could forge it.
  const client = localMode ? undefined : context.req.header("cf-connecting-ip")?.slice(0, 64);
  return { by, client };
}
