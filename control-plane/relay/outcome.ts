// Decides what a response from the control API means for a batch. A purge is given up only if the API itself refuses
// it. Failures that concern every batch are waited out. Any other failure may be caused by one purge, such as a URL
// that a firewall dislikes, so the batch is split until that purge is alone.

import type { Diversion } from "../client/cloudflare-access.ts";
import type { Problem, Receipt } from "../client/messages.ts";
import type { Batch } from "./backlog.ts";
import type { Purge } from "./purge-forms.ts";

/**
 * A response to a call of the control API. `diversion` explains one that came from elsewhere, such as Cloudflare
 * Access.
 */
export interface ApiReply {
  readonly status: number;
  readonly json: unknown;
  readonly diversion?: Diversion | undefined;
}

export type Outcome =
  | { readonly kind: "delivered"; readonly receipt: Receipt }
  | { readonly kind: "refused"; readonly culprits: ReadonlySet<Purge>; readonly detail: string }
  | { readonly kind: "unavailable" | "suspect"; readonly detail: string };

/** The API's error codes that blame a request's scopes. */
const OF_SCOPES: readonly string[] = ["host-not-allowed", "invalid-body", "too-many-scopes", "body-too-large"];

export const has = <Value = Record<string, unknown>>(
  json: unknown,
  ...members: readonly (string & keyof Value)[]
): json is Value => typeof json === "object" && json !== null && members.every((member) => member in json);

/** Explains a response that is not the API's. */
export const foreignDetailOf = ({ status, diversion }: ApiReply): string =>
  diversion ? `${diversion.summary} ${diversion.advice}` : `the response (${status}) is not the control API's`;

/** The message of an API error response, followed by that of its first listed error. */
export const detailOf = ({ detail, errors }: Problem): string =>
  [detail, ...(Array.isArray(errors) ? errors : []).slice(0, 1).map((error) => error?.detail)].join(": ");

/** What to do with a batch after this response. */
export function outcomeOf(batch: Batch, reply: ApiReply): Outcome {
  const { status, json, diversion } = reply;
  if (status < 300 && has<Receipt>(json, "id", "state", "signature")) return { kind: "delivered", receipt: json };
  if (!has<Problem>(json, "code", "title", "detail")) {
    const mayBeScopes = [400, 403, 413, 500].includes(status) && diversion?.code !== "access-refused";
    return { kind: mayBeScopes ? "suspect" : "unavailable", detail: foreignDetailOf(reply) };
  }
  const errors = Array.isArray(json.errors) ? json.errors : [];
  const detail = detailOf(json);
  if (!OF_SCOPES.includes(json.code)) return { kind: json.code === "internal" ? "suspect" : "unavailable", detail };
  const named = errors.flatMap((error) => batch[Number(/^\/\w+\/(\d+)$/.exec(error?.pointer)?.[1])] ?? []);
  const culprits = new Set(batch.length === 1 ? batch : named);
  return culprits.size > 0 ? { kind: "refused", culprits, detail } : { kind: "suspect", detail };
}
