// better-auth with passwords and a database in memory. It accepts logins only from pages of BASE_URL.

import { createServer } from "node:http";
import { betterAuth } from "better-auth";
import { memoryAdapter } from "better-auth/adapters/memory";
import { fromNodeHeaders, toNodeHandler } from "better-auth/node";

const auth = betterAuth({
  baseURL: process.env.BASE_URL,
  secret: "made up for this test, and long enough: 7Qk2vXp9",
  database: memoryAdapter({ user: [], session: [], account: [], verification: [] }),
  emailAndPassword: { enabled: true },
  rateLimit: { enabled: false },
  telemetry: { enabled: false },
});
const handler = toNodeHandler(auth);

createServer(async (request, response) => {
  if (request.url.startsWith("/api/auth/")) return handler(request, response);
  const session = await auth.api.getSession({ headers: fromNodeHeaders(request.headers) });
  response.writeHead(200, { "content-type": "text/html", "cache-control": session ? "private" : "s-maxage=600" });
  response.end(`<!doctype html><title>Notes</title><h1>${session?.user.name ?? "Guest"}</h1>`);
}).listen(Number(process.env.PORT), "127.0.0.1");
