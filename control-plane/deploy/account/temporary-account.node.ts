// Opens wrangler's temporary account, which needs no login and which Cloudflare deletes after an hour. Creating one
// accepts Cloudflare's terms, so that is left to wrangler. A trial needs the account's token, to check for the user's
// other Workers before it uploads. No command prints the token, so it is read from wrangler's file.

import { existsSync } from "node:fs";
import { join } from "node:path";
import { getGlobalConfigPath, parseTOML } from "@cloudflare/workers-utils";
import * as z from "zod";
import { readTextLeniently } from "../../input/read-text.node.ts";
import { fileForLogin, runWrangler } from "../wrangler/wrangler.node.ts";
import { type Account, apiAddress, callerOf } from "./account.node.ts";

/** An account, with the link at which a user can keep it. */
export interface TemporaryAccount extends Account {
  readonly claimUrl: string;
}

const storedShape = z.object({
  account: z.object({ id: z.string(), apiToken: z.string(), expiresAt: z.coerce.date() }),
  claim: z.object({ url: z.string() }),
});

/** wrangler's stored temporary account, unless it has expired. Never creates one. */
export function existingTemporaryAccount(): TemporaryAccount | undefined {
  const file = join(getGlobalConfigPath(), "wrangler-temporary-account.toml");
  const stored = existsSync(file) ? storedShape.safeParse(parseTOML(readTextLeniently(file), file)).data : undefined;
  if (stored === undefined || stored.account.expiresAt.getTime() <= Date.now()) return undefined;
  const address = apiAddress({});
  const credentials = { authorization: `Bearer ${stored.account.apiToken}` };
  const call = address.kind === "failed" ? async () => address : callerOf(address.value, credentials);
  return { id: stored.account.id, call, claimUrl: stored.claim.url };
}

/**
 * Lets wrangler ask the user to accept the terms, and create or reuse an account. Returns the account, or the lines
 * that say why there is none.
 */
export async function openTemporaryAccount(): Promise<TemporaryAccount | readonly string[]> {
  // Any wrangler command that needs an account creates the temporary one. This command changes nothing else, and prints
  // least.
  const words = ["kv", "namespace", "list", "--temporary", "--env", ""];
  const { code } = await runWrangler(words, "show", {}, fileForLogin());
  const account = code === 0 ? existingTemporaryAccount() : undefined;
  return account ?? ["wrangler gave no temporary account: see above.", "With a login:  npx meridian deploy --trial"];
}
