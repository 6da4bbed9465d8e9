// What Cloudflare does while it spreads a new Worker. No document describes it, so this follows public reports: pull
// requests 1592 and 1725 of e2b-dev/E2B for the responses, and 6077 of cloudflare/workerd for the objects. For the late
// certificate there are only remarks of users.

/** The fatal alert `handshake_failure`, as from a server without a certificate for the name (RFC 8446 section 6). */
export const HANDSHAKE_FAILURE = new Uint8Array([21, 3, 3, 0, 2, 2, 40]);

/** In turn: none, so that the Worker responds, then error 1104, and then the 404 of a name without a Worker. */
export function spreadingResponse(turn: number, accept: string): Response | undefined {
  const respond = (status: number, type: string, body: string): Response =>
    new Response(body, { status, headers: { "content-type": type, "cf-ray": "0-FRA", server: "cloudflare" } });
  if (turn % 3 === 0) return undefined;
  if (turn % 3 === 1) return respond(404, "text/html", "<!DOCTYPE html><title>Page not found</title>");
  return accept.includes("html")
    ? respond(500, "text/html", '<!DOCTYPE html><title>Script not found</title><span class="cf-error-code">1104</span>')
    : respond(500, "text/plain", "error code: 1104");
}

/** A module that exports what `main` does, with objects of these classes that throw at every call. */
export const throwingObjects = (main: string, classes: readonly string[]): string => `export * from "./${main}";
  export { default } from "./${main}";
  ${classes.map((name) => `export class ${name} { fetch() { throw new Error("internal error"); } alarm() {} }`).join("\n")}`;
