// A webhook is a token whose secret is part of an address, because many CMSs can send neither a header nor our JSON. An
// address is easily seen by others. So such a token can make only one fixed purge: of the hosts, prefixes and tags in
// its limits.

import type { Scope, TokenRights } from "../purge/event.ts";

/** The path of all webhooks, before the secret. */
export const WEBHOOKS_PATH = "/v1/webhooks/";

export const isWebhook = ({ scopes }: TokenRights): boolean => scopes.includes("webhook");

/** Converts a token's allowed hosts, prefixes and tags into purge scopes. */
export const scopesOfLimits = ({ hosts = [], prefixes = [], tags = [] }: Omit<TokenRights, "scopes">): Scope[] => [
  ...hosts.map((host) => ({ kind: "host", host }) as const),
  ...prefixes.map((prefix) => ({ kind: "prefix", prefix }) as const),
  ...tags.map((tag) => ({ kind: "tag", tag }) as const),
];

/** Why a webhook's rights are invalid; undefined if they are valid, or the token is no webhook. */
export function webhookError(rights: TokenRights): string | undefined {
  if (!isWebhook(rights)) return undefined;
  if (rights.scopes.some((scope) => scope !== "webhook")) return "a webhook can have no other scope";
  if (scopesOfLimits(rights).length === 0) return "a webhook needs the hosts, prefixes or tags that it purges";
  return rights.tags?.some((tag) => tag.endsWith("*"))
    ? "a webhook purges whole tags, so none may end in *"
    : undefined;
}

/** Redacts tokens from a request path for logs and messages, even if a webhook's address was pasted wrongly. */
export const withoutSecret = (path: string): string =>
  path.replace(/(\/webhooks?\/+).+/is, "$1SECRET").replace(/mrd_[\w-]{20,}/g, "SECRET");
