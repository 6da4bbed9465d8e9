// Corrects the buckets' responses before they are cached. No code runs for a hit.

import type { FetchOrigin } from "meridian/worker";

const fetchOrigin: FetchOrigin = async (request, next, { origin }) => {
  const response = await next(request);
  // S3 returns 403 for a missing object, unless you may list the bucket. Wrong keys give 403 too.
  if (response.status === 403) return new Response("Not found\n", { status: 404 });

  const location = response.headers.get("Location");
  if (origin === "channels" && response.status === 301 && location !== null) {
    return redirectToRelease(new URL(location, request.url));
  }

  for (const name of [...response.headers.keys()]) {
    if (name.startsWith("x-amz-") || name === "server") response.headers.delete(name);
  }
  return response;
};

/** An uncacheable redirect from a channel, such as /stable, whose target changes with each release. */
function redirectToRelease(target: URL): Response {
  const headers = new Headers({ "Cache-Control": "no-store" });
  if (/\.tar\.\w+$/.test(target.pathname)) {
    // Package managers pin this URL, with the revision in its query.
    headers.set("Link", `<${target.href}>; rel="immutable"`);
    target.search = "";
  }
  headers.set("Location", target.href);
  return new Response(null, { status: 302, headers });
}

export default { fetchOrigin };
