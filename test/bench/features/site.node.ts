// The site of the features' benchmark: an origin with any number of pages, pictures and films, and its configuration.

import { createServer, type Server } from "node:http";
import type { ConfigInput } from "../../../config/schema/schema.ts";
import type { Product } from "../../../origin/example/catalogue.ts";
import { drawPng } from "../../../origin/example/pictures.node.ts";
import { serveFilm } from "../../fixtures/film-origin.node.ts";

export const USUAL_ROUTES = 25;

export const list = <Item>(length: number, make: (index: number) => Item): Item[] =>
  Array.from({ length }, (_, index) => make(index));

/** An origin whose responses live for an hour. `?size=` sets a picture's width, or a page's links. */
export const createSite = (): Server =>
  createServer((request, response) => {
    const { pathname, searchParams } = new URL(request.url ?? "", "http://site.test");
    const size = Number(searchParams.get("size") ?? 0);
    const send = (type: string, body: string | Uint8Array): void =>
      void response.writeHead(200, { "content-type": type, "cache-control": "public, max-age=3600" }).end(body);
    if (pathname.endsWith(".mp4")) serveFilm(request, response);
    else if (pathname.endsWith(".png")) send("image/png", drawPng({ hue: 30, version: 1 } as Product, size));
    else
      send("text/html", `<!doctype html><title>Tea</title>${list(size, (n) => `<a href="/${n}">${n}</a>`).join("")}`);
  });

/** A configuration of one region with this many routes, at least five. The last route serves pages. */
export const configOf = (url: string, routes: number): ConfigInput => ({
  origins: { site: { url, place: "weur" } },
  regions: { weur: {} },
  routes: [
    { name: "photos", match: { paths: ["/photos/*"] }, origin: "site", sameForAll: true, images: {} },
    { name: "files", match: { paths: ["/files/*"] }, origin: "site", sameForAll: true },
    { name: "uncached", match: { paths: ["/uncached/*"] }, origin: "site", mode: "bypass" },
    ...list(routes - 4, (n) => ({ name: `part-${n}`, match: { paths: [`/part-${n}/*`] }, origin: "site" })),
    { name: "all", origin: "site" },
  ],
});
