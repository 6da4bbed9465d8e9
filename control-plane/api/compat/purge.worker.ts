// Runs a purge that arrived in another CDN's format. Tokens, scopes, limits and receipts are those of POST /v1/purges.
// The caller parses the request and formats the response.

import type { Context } from "hono";
import type { TokenRecord } from "../../access/access.ts";
import { mayPurge } from "../../access/token-limits.ts";
import { absoluteUrls } from "../../purge/scope.ts";
import { admit } from "../access/admission.worker.ts";
import { problem, type Result, refusedFor } from "../problems.ts";
import type { PurgeBody, PurgeRequest } from "../purges/purge-body.ts";
import { receiptStatus } from "../purges/receipts.ts";
import { type SubmittedPurge, submitPurge } from "../purges/submit-purge.worker.ts";
import type { Mount } from "../route.worker.ts";

/** An accepted purge, with the status and headers that Cloudflare's and Fastly's formats share. */
export interface CompatiblePurge extends SubmittedPurge {
  /** The state that the client has waited for. */
  readonly wait: Wait;
  /** 200 if the purge has reached the state `wait`, else 202. */
  readonly status: 200 | 202;
  readonly headers: { readonly location: string };
}

/**
 * Admits the token `presented`, calls `read` to parse the purge, and submits it. Problems: those of `admit`,
 * `readWait`, `read` and `submitPurge`.
 */
export async function purgeCompatibly(
  on: Mount,
  context: Context,
  presented: string | undefined,
  read: () => Promise<PurgeBody>,
): Promise<Result<CompatiblePurge>> {
  const admission = await admit(on, context, presented, ["purge"]);
  if (admission.kind === "refused") return { ...refusedFor(admission.problem), headers: admission.headers };
  const wait = readWait(context.req.header("meridian-wait"));
  if (wait.kind === "problem") return wait;
  const body = await read();
  if (body.kind === "problem") return body;
  const request = {
    ...withAllowedSchemes(body.request, admission.token),
    command: { ...body.request.command, wait: wait.value },
  };
  const submitted = await submitPurge(on, { token: admission.token, request, context });
  if (submitted.kind === "problem") return submitted;
  const { receipt } = submitted.value;
  const headers = { location: `/v1/purges/${receipt.id}` };
  const status = receiptStatus(receipt.state, wait.value);
  return { kind: "value", value: { ...submitted.value, wait: wait.value, status, headers } };
}

/**
 * Narrows a URL or prefix without a scheme to the scheme that the token may purge. Other CDNs mean both schemes, but a
 * token limited to `https://host/news` may purge only one. The receipt shows the narrowed scope.
 */
const withAllowedSchemes = (request: PurgeRequest, token: TokenRecord): PurgeRequest => ({
  ...request,
  scopes: request.scopes.map(({ scope, pointer }) => {
    if ((scope.kind !== "url" && scope.kind !== "prefix") || mayPurge(token, scope)) return { scope, pointer };
    const each =
      scope.kind === "url"
        ? absoluteUrls(scope.url).map((url) => ({ ...scope, url }))
        : absoluteUrls(scope.prefix).map((prefix) => ({ ...scope, prefix }));
    return { scope: [...each].find((one) => mayPurge(token, one)) ?? scope, pointer };
  }),
});

// The header `Meridian-Wait` names the purge state that a call in another CDN's format waits for. The default is
// `accepted`, as at those CDNs. Their clients have no parameter for waiting longer, but all can send a header.

const STATES = ["accepted", "applied", "complete"] as const;

type Wait = (typeof STATES)[number];

/** Parses `Meridian-Wait`, which defaults to `accepted`. Problem: malformed-field. */
export function readWait(header: string | undefined): Result<Wait> {
  const wait = STATES.find((state) => state === (header ?? "accepted").trim().toLowerCase());
  if (wait !== undefined) return { kind: "value", value: wait };
  return refusedFor(problem("malformed-field", `Meridian-Wait must be one of ${STATES.join(", ")}`));
}
