// Stands in for the site and its mirrors in tests. A page of the site shows the request that it was made for.

import { createServer } from "node:http";

/** The paths at which the stand-in site responds with 500. `mirrored` has the mirrors' files, by path. */
export const failing = new Set();
export const mirrored = new Map();

export const server = createServer(({ url, headers }, response) => {
  if (url.startsWith("/copy/")) {
    return response.writeHead(mirrored.has(url) ? 200 : 404, { "Content-Type": "text/html" }).end(mirrored.get(url));
  }
  if (failing.has(url)) return response.writeHead(500).end("The site has failed");

  const page = { url, cookie: headers.cookie, signedIn: headers["signed-in"], variant: headers["test-variant"] };
  if (url === "/account") {
    page.session = headers["account-session"];
    response.setHeader("Vary", "Account-Session");
  }
  if (url === "/welcome") response.setHeader("Account-Session", crypto.randomUUID());
  response.setHeader("Set-Cookie", "seen=1");
  response.writeHead(200, { "Content-Type": "application/json", "Cache-Control": "public, max-age=300" });
  response.end(JSON.stringify(page));
});
