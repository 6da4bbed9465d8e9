// The public shop: the storefront as an entrypoint that a service binding reaches. A trial deployment on Cloudflare
// uses the shop as its origin. The shop has no state, and imports nothing of the local shop, so no request can make it
// wait, fail or send a large file.

import { WorkerEntrypoint } from "cloudflare:workers";
import { epochMillis } from "../../config/runtime/units.ts";
import { readAhead } from "../body/read-ahead.ts";
import { conditional, type Reply } from "./reply.ts";
import { MAX_FORM_BYTES, respondToVisit } from "./storefront.ts";

/** The example shop. It needs no bindings, and ignores the host of a request's URL. */
export class ExampleShop extends WorkerEntrypoint {
  override async fetch(request: Request): Promise<Response> {
    const reader = request.body?.getReader();
    const form = await readAhead(async () => (await reader?.read())?.value, MAX_FORM_BYTES);
    if (form.stoppedBy !== "end") return new Response(null, { status: form.stoppedBy === "size" ? 413 : 400 });
    const { method } = request;
    const headers = Object.fromEntries(request.headers);
    const visit = { method, url: new URL(request.url), headers, body: new TextDecoder().decode(form.bytes) };
    const reply = respondToVisit(visit, { kind: "public", now: epochMillis(Date.now()) });
    return responseOf(method === "GET" || method === "HEAD" ? conditional(reply, headers) : reply);
  }
}

const responseOf = ({ status, headers, body }: Reply): Response =>
  new Response(body === "" ? null : body, { status, headers: headers.map(([name, value]) => [name, value]) });
