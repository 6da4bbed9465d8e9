// A stand-in for Cloudflare Access in front of a fake control API. It follows the documentation's page "Service
// tokens": a request with the token's two headers passes, and others get a redirect to the login page, or 401 or 403.
// The page names no header of a refusal. Users report `Cf-Access-Domain`, so there are refusals with and without it.

import type { Reply, Responder } from "../cli/fake-api.ts";

export const SERVICE_TOKEN = { clientId: "ci.access", clientSecret: "cfast_secret" } as const;

/** The login page is on the same server, where a client that follows the redirect is seen. */
export const LOGIN: Reply = { status: 302, body: "", headers: { location: "/cdn-cgi/access/login/control?meta=jwt" } };
export const FORBIDDEN: Reply = { status: 403, body: "<html>", headers: { "cf-access-domain": "control.example" } };

/** Lets requests with `SERVICE_TOKEN` through to `api`, and gives all others the `refusal`. */
export const behindAccess =
  (api: Responder, refusal: Reply = LOGIN): Responder =>
  (request, count) =>
    request.serviceToken === `${SERVICE_TOKEN.clientId} ${SERVICE_TOKEN.clientSecret}` ? api(request, count) : refusal;
