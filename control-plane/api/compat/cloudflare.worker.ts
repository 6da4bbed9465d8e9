// POST /client/v4/zones/{zone}/purge_cache and invalidate_cache, Cloudflare's purge calls, for clients with
// `<control API>/client/v4` as their base URL. Tokens, scopes, limits and receipts are those of POST /v1/purges; only
// the formats differ. The zone is ignored: a deployment is one zone. A purge that no hub accepted is never a success.

import type { Context } from "hono";
import { bearerToken } from "../../access/access.ts";
import { admit } from "../access/admission.worker.ts";
import { readBody } from "../body.worker.ts";
import { type ApiProblem, problem } from "../problems.ts";
import type { Mount } from "../route.worker.ts";
import { cloudflareProblem, cloudflareReceipt, cloudflareZones, readCloudflarePurge } from "./cloudflare.ts";
import { purgeCompatibly } from "./purge.worker.ts";

const ZONE = "/client/v4/zones/:zone";

/**
 * Mounts `purge_cache`, `invalidate_cache` and the zone look-up, and responds in Cloudflare's format for every other
 * path under /client/v4.
 */
export function mountCloudflare(on: Mount): void {
  on.app.on("GET", ["/client/v4/zones", "/client/v4/zones/"], (context) => findZone(on, context));
  // Cloudflare's own WordPress plugin sends DELETE, as the API once required.
  on.app.on(["POST", "DELETE"], `${ZONE}/purge_cache`, (context) => purge(on, context, "hard"));
  on.app.post(`${ZONE}/invalidate_cache`, (context) => purge(on, context, "soft"));
  on.app.all(`${ZONE}/:call{purge_cache|invalidate_cache}`, () =>
    refuse(problem("method-not-allowed", "purge with POST"), { allow: "POST" }),
  );
  on.app.all("/client/v4/*", () =>
    refuse(
      problem("not-found", "only the list of zones, and purge_cache and invalidate_cache of a zone, are supported"),
    ),
  );
}

const tokenOf = ({ req }: Context): string | undefined => bearerToken(req.header("authorization"));

const hasGlobalKey = (context: Context): boolean =>
  tokenOf(context) === undefined && context.req.header("x-auth-key") !== undefined;

/** Plugins look up their zone by its name before they purge, and silently give up without it. Every name is found. */
async function findZone(on: Mount, context: Context): Promise<Response> {
  if (hasGlobalKey(context)) return refuse(GLOBAL_KEY);
  const admission = await admit(on, context, tokenOf(context), ["purge"]);
  if (admission.kind === "refused") return refuse(admission.problem, admission.headers);
  return Response.json(cloudflareZones(context.req.query("name"), context.req.query("page")));
}

async function purge(on: Mount, context: Context, severity: "soft" | "hard"): Promise<Response> {
  if (hasGlobalKey(context)) return refuse(GLOBAL_KEY);
  const purged = await purgeCompatibly(on, context, tokenOf(context), async () => {
    const text = await readBody(context.req.raw);
    return text.kind === "problem" ? text : readCloudflarePurge(text.value, severity, on.ports.config.aliases);
  });
  if (purged.kind === "problem") return refuse(purged.problem, purged.headers);
  const { receipt, warnings, wait, status, headers } = purged.value;
  const note = status === 200 ? undefined : `accepted, but not ${wait} yet: see ${headers.location}`;
  return Response.json(cloudflareReceipt(receipt, note, warnings), { status, headers });
}

/**
 * The error for Cloudflare's global API key. That key belongs to an account, and Meridian has only tokens with scopes.
 */
const GLOBAL_KEY = problem(
  "token-missing",
  "X-Auth-Key is not supported: send Authorization: Bearer with a token of this deployment (apiToken in the client)",
);

function refuse(what: ApiProblem, headers: Readonly<Record<string, string>> = {}): Response {
  const { status, response } = cloudflareProblem(what);
  return Response.json(response, { status, headers });
}
