// POST /v1/prefetch: fetches URLs in regions and streams progress, one JSON object per line. No job is stored, so the
// response is the only record. After a disconnect the work continues for some seconds. A client that was cut off
// repeats the request for the rest, and cached URLs then cost the origin nothing.

import { withoutAlias } from "../../config/runtime/url/host-aliases.ts";
import type { TokenRecord } from "../access/access.ts";
import { limitsOf, mayRead } from "../access/token-limits.ts";
import { noteStart } from "./access/audit.worker.ts";
import { readBody } from "./body.worker.ts";
import { invalidBody } from "./json-body.ts";
import { respondWithLines } from "./json-lines.worker.ts";
import type { ControlPorts } from "./ports.worker.ts";
import { readPrefetchBody, whyNotServed } from "./prefetch/body.ts";
import type { PrefetchLine } from "./prefetch/lines.ts";
import type { Prefetch } from "./prefetch/ports.ts";
import { prefetch, whyNotHeaders } from "./prefetch/prefetch.ts";
import { textOf } from "./prefetch/sitemap-text.worker.ts";
import { type ApiProblem, problem } from "./problems.ts";
import { type Call, type Mount, mount, problemResponse } from "./route.worker.ts";
import { ROUTES } from "./routes.ts";

/**
 * The maximum number of fetches that a prefetch runs at once. A Worker can await only six responses at a time, and
 * visitors' requests have priority.
 */
export const PREFETCH_CONCURRENCY = 4;

export function mountPrefetch(on: Mount): void {
  mount(on, ROUTES.prefetch, (call) => respond(on, call));
}

async function respond(on: Mount, call: Call<unknown>): Promise<Response> {
  const { context, token } = call;
  const { ports } = on;
  const text = await readBody(context.req.raw);
  if (text.kind === "problem") return problemResponse(text.problem);
  const mode = ports.localMode ? "local" : "production";
  const body = readPrefetchBody(text.value, ports.config, mode);
  if (body.kind === "problem") return problemResponse(body.problem);
  const outside = urlsOutside(token, body.prefetch);
  if (outside !== undefined) return problemResponse(outside);
  const detail = await whyNotHeaders(body.prefetch, ports);
  if (detail !== undefined) return problemResponse(invalidBody([{ pointer: "/headers", detail }]).problem);
  const unlogged = await noteStart(on, context, "prefetch");
  if (unlogged !== undefined) return problemResponse(unlogged);

  return respondWithLines<PrefetchLine>(on, call, "a prefetch failed", (send) =>
    prefetch(body.prefetch, {
      prefetchUrl: (query) => ports.prefetchUrl(query),
      textOf,
      mayRequest: (url) => mayRead(token, url),
      siteOf: (url) => withoutAlias(ports.config.aliases, url),
      isServed: (url) => whyNotServed(ports.config, url, mode) === undefined,
      now: () => ports.now(),
      send,
      concurrency: concurrencyFor(ports),
    }),
  );
}

const concurrencyFor = ({ config }: ControlPorts): number =>
  Math.min(PREFETCH_CONCURRENCY, ...Object.values(config.origins).map(({ maxConcurrent }) => maxConcurrent));

function urlsOutside(token: TokenRecord, { urls, sitemap }: Prefetch): ApiProblem | undefined {
  const detail = `the token is limited to ${limitsOf(token)}`;
  const errors = urls.flatMap((url, index) => (mayRead(token, url) ? [] : [{ pointer: `/urls/${index}`, detail }]));
  if (sitemap !== undefined && !mayRead(token, sitemap)) errors.push({ pointer: "/sitemap", detail });
  if (errors.length === 0) return undefined;
  return problem("host-not-allowed", `the token ${token.name} may warm only URLs within its limits`, errors);
}
