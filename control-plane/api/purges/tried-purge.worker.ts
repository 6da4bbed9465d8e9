// Reads a purge's body once for both of its readers: the purge itself, and the audit log after a refusal.

import type { Context } from "hono";
import { shownScopes } from "../../hub/audit/entry.ts";
import type { RequestCommand } from "../../hub/commands.ts";
import { readBody } from "../body.worker.ts";
import type { Mount } from "../route.worker.ts";
import { type PurgeBody, readPurgeBody } from "./purge-body.ts";

export async function purgeBodyOf({ ports }: Mount, context: Context): Promise<PurgeBody> {
  if (context.get("purgeBody") === undefined) {
    const text = await readBody(context.req.raw);
    context.set("purgeBody", text.kind === "problem" ? text : readPurgeBody(text.value, ports.config.aliases));
  }
  return context.get("purgeBody");
}

/** What a request has tried to purge; undefined if it is no valid purge. */
export async function triedPurge(on: Mount, context: Context): Promise<RequestCommand["tried"]> {
  if (context.req.method !== "POST" || context.req.path !== "/v1/purges") return undefined;
  const body = await purgeBodyOf(on, context);
  if (body.kind === "problem") return undefined;
  const scopes = body.request.scopes.map(({ scope }) => scope);
  return { about: shownScopes(scopes), of: scopes.length };
}
