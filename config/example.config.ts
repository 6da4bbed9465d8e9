// The example shop behind five regions, which `npm start` runs until meridian.config.ts describes another site. Tests
// use it, too. `shop-copy` responds while `shop` fails. **Decided: the regions are those in which Cloudflare runs
// Durable Objects**, locally too, so that the local run shows no region in São Paulo or Dubai that a deployment would
// not have. `eeur` is optional: it saves clients in eastern Europe about 35 ms and costs one more copy.
// `npm start -- --regions` runs any other set with `weur`, which the route `eu-records` needs for its residency.

import { defineConfig } from "./schema/schema.ts";

export default defineConfig({
  origins: {
    shop: {
      url: "http://127.0.0.1:8799",
      place: "enam",
      shield: "enam",
      backups: ["shop-copy"],
    },
    "shop-copy": { url: "http://127.0.0.1:8800", place: "wnam" },
  },
  regions: { wnam: {}, enam: {}, weur: {}, apac: {}, oc: {} },
  routes: [
    {
      name: "account",
      match: { paths: ["/account/*", "/cart/*"] },
      origin: "shop",
      mode: "bypass",
    },
    {
      name: "eu-records",
      match: { paths: ["/eu/*"] },
      origin: "shop",
      residency: ["weur"],
    },
    {
      name: "images",
      match: { paths: ["*.jpg", "*.png", "*.svg", "*.webp"] },
      origin: "shop",
      key: { query: { only: ["v", "width"] } },
      ttl: { staleWhileRevalidateSeconds: 60 },
    },
    {
      name: "socket",
      match: { paths: ["/ws"] },
      origin: "shop",
      mode: "bypass",
      websocket: true,
    },
    {
      name: "pages",
      origin: "shop",
      key: { query: "except-campaigns" },
      ttl: { byStatus: { 404: 5 } },
      clientCacheControl: "except-reload",
      actions: {
        redirect: { paths: [{ from: "/product/*", to: "/products/*", status: 301 }] },
        response: {
          set: { "X-Content-Type-Options": "nosniff", "Referrer-Policy": "strict-origin-when-cross-origin" },
        },
      },
    },
  ],
});
