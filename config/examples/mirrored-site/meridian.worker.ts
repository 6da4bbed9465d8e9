// Translates between the visitors' cookies and the site's headers, and fetches from the mirrors if the site fails.

import meridian, { type Environment, type FetchOrigin } from "meridian/worker";
import { countMiss, missesOf } from "./misses.ts";

/** Variables, from `[vars]` in wrangler.toml. */
interface Env extends Environment {
  readonly MIRROR_PREFIX?: string;
  readonly MISSES_PER_MINUTE?: string;
}

const COOKIE_ATTRIBUTES = "Path=/; Secure; HttpOnly; SameSite=Lax";

async function fetch(request: Request, env: Env, ctx: ExecutionContext): Promise<Response> {
  const address = request.headers.get("CF-Connecting-IP") ?? "";
  if (missesOf(address, Date.now()) >= Number(env.MISSES_PER_MINUTE ?? 300)) {
    return new Response("Too many requests\n", { status: 429, headers: { "Retry-After": "60" } });
  }

  const variant = variantOf(request);
  const response = await fromSiteOrMirror(withSiteHeaders(request, variant), env, ctx);
  if (response.headers.get("Cache-Status")?.includes(";fwd-status=")) countMiss(address);
  if (variant !== undefined && variant !== cookieOf(request, "variant")) {
    response.headers.append("Set-Cookie", `variant=${variant}; Max-Age=604800; ${COOKIE_ATTRIBUTES}`);
    response.headers.set("Cache-Control", "no-store");
  }
  return response;
}

function cookieOf(request: Request, name: string): string | undefined {
  const cookies = request.headers.get("Cookie")?.split(/;\s*/);
  return cookies?.find((cookie) => cookie.startsWith(`${name}=`))?.slice(name.length + 1);
}

function variantOf(request: Request): "A" | "B" | undefined {
  if (cookieOf(request, "consent") !== "yes") return undefined;
  const drawn = cookieOf(request, "variant");
  if (drawn === "A" || drawn === "B") return drawn;
  return Math.random() < 0.5 ? "A" : "B";
}

function withSiteHeaders(request: Request, variant: string | undefined): Request {
  const headers = new Headers(request.headers);
  // A visitor could forge these headers.
  for (const name of ["Account-Session", "Signed-In", "Test-Variant", "Use-Mirror"]) headers.delete(name);
  const session = cookieOf(request, "session");
  if (session) {
    headers.set("Account-Session", session);
    headers.set("Signed-In", "yes");
  }
  if (variant !== undefined) headers.set("Test-Variant", variant);
  return new Request(request, { headers });
}

async function fromSiteOrMirror(request: Request, env: Env, ctx: ExecutionContext): Promise<Response> {
  // If the site fails, Meridian returns a stale page here if it has one.
  const response = await meridian.fetch(request, env, ctx);
  const { url, method, headers } = request;
  if (response.status < 500 || !["GET", "HEAD"].includes(method) || headers.has("No-Fallback")) return response;
  await response.body?.cancel();

  // The mirrors get no cookie and no session.
  const mirrored = await meridian.fetch(new Request(url, { method, headers: { "Use-Mirror": "yes" } }), env, ctx);
  if (mirrored.ok) return mirrored;
  await mirrored.body?.cancel();
  // A page that the mirrors lack may still exist, and a 404 would remove it from search engines.
  const report = { "Cache-Status": mirrored.headers.get("Cache-Status") ?? "" };
  return new Response("Please try again later\n", { status: 503, headers: report });
}

const fetchOrigin: FetchOrigin<Env> = async (request, next, { origin, env }) => {
  const isMirror = origin.startsWith("mirror-");
  const response = await next(isMirror ? forMirror(request, env.MIRROR_PREFIX ?? "/www") : request);
  // Remove cookies here: `actions.response` runs too late, when they have already prevented caching.
  if (origin !== "forms") response.headers.delete("Set-Cookie");

  const session = response.headers.get("Account-Session");
  if (session !== null && !isMirror) {
    response.headers.delete("Account-Session");
    response.headers.append("Set-Cookie", `session=${session}; ${COOKIE_ATTRIBUTES}`);
    response.headers.set("Meridian-CDN-Cache-Control", "no-store");
    response.headers.set("Cache-Control", "no-store");
  }
  return response;
};

/** A mirror has `/a` at `/www/a.html`, `/` at `/www/index.html`, and `/a.css` at `/www/a.css`. */
function forMirror(request: Request, prefix: string): Request {
  const url = new URL(request.url);
  const path = url.pathname.replace(/\/$/, "/index");
  url.pathname = prefix + (/\.\w+$/.test(path) ? path : `${path}.html`);
  url.search = "";
  return new Request(url, request);
}

export default { fetch, fetchOrigin };
