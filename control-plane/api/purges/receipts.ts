// Receipts for clients: a hub's receipt with scopes grouped by kind and instants in ISO 8601, and the status for the
// requested state. It never claims a later state than the hub reported.

import type { z } from "zod";
import { instant } from "../../../config/runtime/units.ts";
import type { TokenRecord } from "../../access/access.ts";
import { mayExplain } from "../../access/token-limits.ts";
import type { PurgeCommand, Receipt, ReceiptState } from "../../hub/commands.ts";
import type { Scope } from "../../purge/event.ts";
import { savedUrlOf } from "../../purge/save-reason.ts";
import { SCOPE_FIELDS, textOf } from "../../purge/scope.ts";
import type { receiptSchema } from "../schemas.ts";

export type UnsignedReceipt = Omit<z.output<typeof receiptSchema>, "signature">;

/** Scopes by kind, in the order given. */
export function groupScopes(scopes: readonly Scope[]): UnsignedReceipt["scopes"] {
  const grouped: UnsignedReceipt["scopes"] = { urls: [], prefixes: [], tags: [], hosts: [], everything: false };
  for (const scope of scopes) {
    if (scope.kind === "everything") grouped.everything = true;
    else grouped[SCOPE_FIELDS[scope.kind]].push(textOf(scope));
  }
  return grouped;
}

/** The response for a receipt, to be signed; `wait` is the state that the client requested, if any. */
export function receiptResponse(receipt: Receipt, wait?: PurgeCommand["wait"]): UnsignedReceipt {
  const { severity, minVersion, state } = receipt;
  return {
    id: receipt.id,
    state,
    soft: severity === "soft",
    keepImmutable: receipt.keepImmutable,
    scopes: groupScopes(receipt.scopes),
    omittedScopes: receipt.omittedScopes,
    by: receipt.by,
    acceptedAt: instant(receipt.acceptedAt),
    hub: receipt.hub,
    regions: receipt.regions.map((region) => ({ ...region, appliedAt: instant(region.appliedAt) })),
    missing: [...receipt.missing],
    settleSeconds: receipt.settleSeconds,
    minVersion: minVersion && {
      notEtags: minVersion.notEtags && [...minVersion.notEtags],
      lastModified: instant(minVersion.lastModified),
    },
    reason: receipt.reason,
    appliedAt: instant(receipt.appliedAt),
    completeAt: instant(receipt.completeAt),
    completeBy: instant(receipt.completeBy),
    edgeLeasesUntil: instant(receipt.edgeLeasesUntil),
    detail: wait === undefined || reached(state, wait) ? undefined : notReached(state, wait),
  };
}

/** The response for a receipt that `token` reads. It names a save only if the token may read the save's URL. */
export function receiptFor(token: TokenRecord, receipt: Receipt): UnsignedReceipt {
  const saved = savedUrlOf(receipt);
  return {
    ...receiptResponse(receipt),
    ...(saved !== undefined && !mayExplain(token, saved) && { reason: undefined }),
  };
}

/** 200 if the purge has reached the requested state, else 202. */
export const receiptStatus = (state: ReceiptState, wait: PurgeCommand["wait"]): 200 | 202 =>
  reached(state, wait) ? 200 : 202;

// A partial purge is accepted, but not known to be applied everywhere.
const ORDER: Readonly<Record<ReceiptState, number>> = { partial: 0, accepted: 0, applied: 1, complete: 2 };
const reached = (state: ReceiptState, wait: PurgeCommand["wait"]): boolean => ORDER[state] >= ORDER[wait];

const notReached = (state: ReceiptState, wait: PurgeCommand["wait"]): string =>
  `timed out waiting for ${wait}: the state is ${state}; read this receipt again later`;
