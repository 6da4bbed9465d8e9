// Stands in for the shop in tests. It calls everything `public`, and sets a cookie with all but static files.

import { createHash } from "node:crypto";
import { createServer } from "node:http";

/** The HTML that the stand-in shop serves, by path. Tests fill this map to replace the default pages. */
export const pages = new Map();

export const server = createServer(({ url, headers }, response) => {
  const send = (type, body) => {
    const ETag = `"${createHash("sha256").update(body).digest("hex")}"`;
    if (headers["if-none-match"] === ETag) response.writeHead(304, { ETag }).end();
    else response.writeHead(200, { ETag, "Content-Type": type }).end(body);
  };
  const cookies = new URLSearchParams(headers.cookie?.replaceAll("; ", "&"));
  response.setHeader("Cache-Control", "public, max-age=3600, s-maxage=3600");
  if (url.startsWith("/static/")) return send("text/css", "p { color: teal }\n".repeat(100));
  response.setHeader("Set-Cookie", cookies.get("group") === "expired" ? "group=; Max-Age=0" : "session=new");
  if (url.includes("affiliate=")) response.appendHeader("Set-Cookie", "affiliate=blog");

  if (url.startsWith("/graphql")) {
    const group = headers.authorization?.startsWith("Bearer trader-") ? "traders" : "guests";
    response.setHeader("Cache-Id", `id-of-${group}`);
    return send("application/json", JSON.stringify({ group, store: headers.store, currency: headers.currency }));
  }
  if (url === "/broken") return response.writeHead(500).end("A stack trace");
  if (url.endsWith(".json")) {
    if (url === "/marked.json" && headers["surrogate-capability"]?.includes("ESI/1.0"))
      response.setHeader("Surrogate-Control", 'content="ESI/1.0"');
    return send("application/json", `["<esi:include src='/prices'/>"]`);
  }
  if (/\/(customer|checkout)/.test(url)) return send("text/html", `Hello ${cookies.get("session") ?? "guest"}`);
  send("text/html", pages.get(url) ?? `Prices for ${cookies.get("group") ?? "guests"}`);
});
