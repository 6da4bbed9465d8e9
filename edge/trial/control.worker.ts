// The script of a trial's second Worker, which lends its name to the control API. A Worker has only one workers.dev
// name, and on the site's own name the site's scripts could read the dashboard's token. The script also has the example
// shop, which only a binding reaches.

export { ExampleShop } from "../../origin/example/shop.worker.ts";

interface ControlEnvironment {
  /** The trial's site. It is absent until that Worker exists. */
  readonly MERIDIAN?: Fetcher;
}

const UNFINISHED = "This trial is not complete. Repeat the command that deployed it.\n";

/**
 * Turns the exception for a Worker that exceeded its CPU or memory limit into Cloudflare's error 1102, which Meridian's
 * commands can explain.
 */
function passOnLimit(error: unknown): Response {
  if (!/exceeded (?:its )?(?:CPU|memory)/i.test(`${error}`)) throw error;
  return new Response("error code: 1102", { status: 503 });
}

export default {
  fetch: (request: Request, { MERIDIAN }: ControlEnvironment): Promise<Response> | Response =>
    MERIDIAN?.fetch(request).catch(passOnLimit) ?? new Response(UNFINISHED, { status: 503 }),
} satisfies ExportedHandler<ControlEnvironment>;
