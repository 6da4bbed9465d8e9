// The script of a trial's site (control-plane/deploy/trial/): the deployed script, hidden from search engines. The
// header is added here and not by an action, so that no route and no later version of the configuration can remove it.

import type { Environment } from "../../config/rpc/environment.worker.ts";
import meridian from "../worker.ts";

export { Hub, Meter, Shard } from "../worker.ts";

export default {
  async fetch(request: Request, env: Environment, ctx: ExecutionContext): Promise<Response> {
    // A zone usually redirects to https, but workers.dev has no setting for that.
    if (request.url.startsWith("http:")) return Response.redirect(request.url.replace("http:", "https:"), 308);
    const response = await meridian.fetch(request, env, ctx);
    // Copy the response to make its headers mutable. The encoding and any WebSocket are kept.
    const hidden = new Response(response.body, response);
    hidden.headers.set("X-Robots-Tag", "noindex");
    return hidden;
  },
} satisfies ExportedHandler<Environment>;
