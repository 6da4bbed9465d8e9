// Fastly's purge calls, for clients with the control API as their base URL: a key, several keys, all of a service, or
// one URL. Tokens, scopes, limits and receipts are those of POST /v1/purges; only the formats differ. The service is
// ignored: a deployment is one service. A purge that no hub accepted is never `ok`.

import type { Context } from "hono";
import { bearerToken } from "../../access/access.ts";
import { admit } from "../access/admission.worker.ts";
import { readBodyIfAny } from "../body.worker.ts";
import { type ApiProblem, problem } from "../problems.ts";
import { groupScopes } from "../purges/receipts.ts";
import type { Mount } from "../route.worker.ts";
import { type FastlyPurge, fastlyProblem, readFastlyPurge } from "./fastly.ts";
import { purgeCompatibly } from "./purge.worker.ts";

/** Mounts Fastly's purge calls, and responds in Fastly's format for every other path under /service and /purge. */
export function mountFastly(on: Mount): void {
  const { app } = on;
  app.get("/service/:service", (context) => describeService(on, context));
  app.post("/service/:service/purge_all", (context) => purge(on, context, { kind: "everything" }));
  // Fastly's client sends a key unescaped, including slashes.
  app.post("/service/:service/purge/:key{.+}", (context) =>
    purge(on, context, { kind: "key", key: context.req.param("key") }),
  );
  app.post("/service/:service/purge", (context) => purge(on, context, "keys"));
  app.on(["POST", "PURGE"], "/purge/*", (context) => {
    const { pathname, search } = new URL(context.req.raw.url);
    return purge(on, context, { kind: "url", target: `${pathname.slice("/purge/".length)}${search}` });
  });
  app.all("/purge/*", () =>
    refuse(problem("method-not-allowed", "purge a URL with POST or PURGE"), { allow: "POST, PURGE" }),
  );
  app.all("/service/*", () =>
    refuse(problem("not-found", "only GET of a service, and POST to its purge and purge_all, are supported")),
  );
}

const tokenOf = ({ req }: Context): string | undefined =>
  req.header("fastly-key") ?? bearerToken(req.header("authorization"));

/**
 * Responds to Fastly's `GET /service/ID` with a fixed name. Fastly's WordPress plugin sends this request before each
 * purge, and silently gives up if it fails.
 */
async function describeService(on: Mount, context: Context): Promise<Response> {
  const admission = await admit(on, context, tokenOf(context), ["purge"]);
  if (admission.kind === "refused") return refuse(withFastlyKey(admission.problem), admission.headers);
  return Response.json({ id: context.req.param("service"), name: "Meridian" });
}

async function purge(on: Mount, context: Context, call: FastlyPurge | "keys"): Promise<Response> {
  const purged = await purgeCompatibly(on, context, tokenOf(context), async () => {
    const soft = context.req.header("fastly-soft-purge") !== undefined;
    const { aliases } = on.ports.config;
    if (call !== "keys") return readFastlyPurge(call, soft, aliases);
    const text = await readBodyIfAny(context.req.raw);
    if (text.kind === "problem") return text;
    const header = context.req.header("surrogate-key");
    return readFastlyPurge({ kind: "keys", body: text.value, header }, soft, aliases);
  });
  if (purged.kind === "problem") return refuse(withFastlyKey(purged.problem), purged.headers);
  const { receipt, status, headers } = purged.value;
  const { id, state, scopes } = receipt;
  if (call !== "keys") return Response.json({ status: status === 200 ? "ok" : state, id }, { status, headers });
  // Fastly returns a purge id for each key. Here all keys share one receipt's id.
  return Response.json(Object.fromEntries(groupScopes(scopes).tags.map((key) => [key, id])), { status, headers });
}

/** Rewords `token-missing` to name `Fastly-Key`, the header in which Fastly's clients send their token. */
const withFastlyKey = (what: ApiProblem): ApiProblem =>
  what.code === "token-missing"
    ? problem("token-missing", "send a token of this deployment in the field Fastly-Key")
    : what;

function refuse(what: ApiProblem, headers: Readonly<Record<string, string>> = {}): Response {
  const { status, response: body } = fastlyProblem(what);
  return Response.json(body, { status, headers });
}
