// The shop that the examples of docs/reference/cache-tests.md test. It is copied into their project, so it imports only from Node.

import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { text } from "node:stream/consumers";

const CACHE_CONTROL = "max-age=600, stale-while-revalidate=3600, stale-if-error=86400";

export interface Shop {
  readonly url: string;
  stop(): void;
}

/** Listens on a free port. With `MERIDIAN_API` and `MERIDIAN_TOKEN`, it purges the public URL of a page that is saved. */
export async function startShop(variables: Readonly<Record<string, string>> = {}): Promise<Shop> {
  let [price, fetches] = ["3 euros", 0];
  const server = createServer(async (request, response) => {
    const { url = "", headers } = request;
    if (url === "/login") {
      const cookie = `session=${new URLSearchParams(await text(request)).get("user")}; Path=/; HttpOnly`;
      response.writeHead(303, { location: "/account", "set-cookie": cookie }).end();
    } else if (url === "/account") {
      response.writeHead(200, { "cache-control": "private" }).end(headers.cookie ?? "guest");
    } else if (url === "/admin/tea") {
      price = await text(request);
      const purged = await fetch(`${variables.MERIDIAN_API}/v1/purges`, {
        method: "POST",
        headers: { authorization: `Bearer ${variables.MERIDIAN_TOKEN}`, "content-type": "application/json" },
        body: JSON.stringify({ urls: ["https://www.example.com/tea"], wait: "complete" }),
      });
      response.writeHead(purged.status).end(await purged.text());
    } else {
      const tag = url.replace("/products/", "product-");
      response.writeHead(200, { "content-type": "text/html", "cache-control": CACHE_CONTROL, "surrogate-key": tag });
      response.end(`<h1>${url}</h1>${url === "/clock" ? ++fetches : price}`);
    }
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    stop: () => server.close().closeAllConnections(),
  };
}
