// Mounts routes. The order is authentication, rate limit, authorization, validation of the query, then the handler.
// Handlers read bodies themselves, with a limit (`body.worker.ts`). Each mounted route is in the OpenAPI document,
// which therefore cannot omit one. Handlers return; an exception is a bug and becomes a plain 500.

import type { Context, Hono, MiddlewareHandler } from "hono";
import * as z from "zod";
import { readShape } from "../../config/runtime/text/read-shape.ts";
import type { AccessScope } from "../../config/schema/control-access.ts";
import { regionsOf } from "../../config/schema/places.ts";
import { bearerToken, type TokenRecord } from "../access/access.ts";
import { isLimited, limitsOf } from "../access/token-limits.ts";
import type { RefusalSampler } from "../hub/audit/refusal-sampler.ts";
import { type Admitting, admit } from "./access/admission.worker.ts";
import type { PurgeQuota } from "./access/purge-quota.ts";
import type { AppliedLimit } from "./access/rate-limit-headers.ts";
import { type ApiProblem, problem } from "./problems.ts";
import type { TagWarning } from "./purges/tag-warning.worker.ts";
import type { ApiRoute, QueryOf } from "./route.ts";

/** Variables that middleware passes to handlers. */
export interface ControlEnv {
  Variables: {
    readonly token?: TokenRecord;
    /** The response's `Meridian-Request-Id`, by which the log refers to it. */
    readonly requestId: string;
    /** The rate limits that applied (access/request-info.worker.ts). */
    readonly limits?: readonly AppliedLimit[];
  };
}

export type ControlApp = Hono<ControlEnv>;

/** A handler's input. `token` is the requester's; public routes get `NOBODY`. */
export interface Call<Query> {
  readonly context: Context;
  readonly token: TokenRecord;
  readonly query: Query;
}

/** The state that all routes share: the application, its ports and the tokens' rate limits. */
export interface Mount extends Admitting {
  readonly app: ControlApp;
  readonly routes: ApiRoute[];
  readonly quota: PurgeQuota;
  readonly tagWarning: TagWarning;
  readonly refusals: RefusalSampler;
}

const NOBODY: TokenRecord = { name: "", sha256: "", scopes: [] };

/** Mounts a route, and adds it to the API's description. */
export function mount<R extends ApiRoute>(
  on: Mount,
  route: R,
  handler: (call: Call<QueryOf<R>>) => Response | Promise<Response>,
): void {
  on.routes.push(route);
  const middleware = route.access === "public" ? [] : [admitting(on, route.access)];
  on.app.on([route.method], [route.path.replaceAll(/\{(\w+)\}/g, ":$1")], ...middleware, (context) => {
    const token = context.get("token") ?? NOBODY;
    if (route.isForAllHosts && isLimited(token)) {
      const detail = `${route.path} is for all hosts, and the token ${token.name} is limited to ${limitsOf(token)}`;
      return problemResponse(problem("host-not-allowed", detail));
    }
    const query = readShape(route.query ?? z.unknown(), queryOf(context));
    if (!query.success) return invalidQuery(context, query.error);
    // Only a region's id can fail this check: other path parameters accept any string.
    const isKnown = route.parameters === undefined || readShape(route.parameters, context.req.param()).success;
    if (!isKnown) return noSuchRegion(regionsOf(on.ports.config));
    return handler({ context, token, query: query.data as QueryOf<R> });
  });
}

/** The values of a request's query; those of a repeated parameter as a list, which no schema accepts. */
const queryOf = ({ req }: Context): Readonly<Record<string, unknown>> =>
  Object.fromEntries(
    Object.entries(req.queries()).map(([name, values = []]) => [name, values.length > 1 ? values : values[0]]),
  );

/** Middleware that admits tokens with one of the scopes `access`. */
const admitting =
  (on: Mount, access: readonly AccessScope[]): MiddlewareHandler<ControlEnv> =>
  async (context, next) => {
    const admission = await admit(on, context, bearerToken(context.req.header("authorization")), access);
    if (admission.kind === "refused") return problemResponse(admission.problem, admission.headers);
    return next();
  };

/**
 * The error response for an invalid query. **Decided: a repeated parameter is refused**, because either value might be
 * the intended one.
 */
function invalidQuery({ req }: Context, { issues: [issue] }: z.ZodError): Response {
  const name = issue?.path.join(".") ?? "";
  const isRepeated = (req.queries(name)?.length ?? 0) > 1;
  return problemResponse(
    problem("malformed-query", `${name}: ${isRepeated ? "given more than once" : issue?.message}`),
  );
}

export const noSuchRegion = (regions: readonly string[]): Response =>
  problemResponse(problem("no-such-region", `the regions are ${regions.join(", ")}`));

/** A problem as a response (RFC 9457 section 3). */
export const problemResponse = (what: ApiProblem, headers: Readonly<Record<string, string>> = {}): Response =>
  new Response(JSON.stringify(what), {
    status: what.status,
    headers: { ...headers, "content-type": "application/problem+json" },
  });

/** A JSON response. The schema serves only to type-check `body`. */
export const jsonResponse = <Schema extends z.ZodType>(
  _schema: Schema,
  body: z.input<Schema>,
  status = 200,
  headers: Record<string, string> = {},
): Response =>
  new Response(JSON.stringify(body), { status, headers: { ...headers, "content-type": "application/json" } });
