// The schema of a list of clients' addresses, as `access` and `block` have it.

import * as z from "zod";
import { parseIpNetwork } from "../runtime/geo/ip-network.ts";
import { rule } from "./rules.ts";

/**
 * The maximum number of networks in one list of `access`, and in all rules of `block`. Lookups are fast, but each
 * isolate first sorts the list.
 */
export const LISTED_NETWORKS = 5_000;

function whyNoNetwork(text: string): string | undefined {
  const parsed = parseIpNetwork(text);
  return parsed.kind === "invalid" ? `must be ${parsed.detail}` : undefined;
}

export function whyTooMany(count: number): string | undefined {
  if (count <= LISTED_NETWORKS) return undefined;
  return `must have at most ${LISTED_NETWORKS} addresses in all, not ${count}; put a longer list into your zone's WAF`;
}

export const networkList = z
  .array(z.string().superRefine(rule(whyNoNetwork)))
  .min(1)
  .superRefine(rule(({ length }) => whyTooMany(length)));
