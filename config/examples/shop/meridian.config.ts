// A shop with pages for each customer group, and a GraphQL API. meridian.worker.ts sets Skip-Cache and Has-Bearer.

import { defineConfig } from "meridian";

/**
 * Serves expired responses during an outage of up to three days, although the shop sends s-maxage. This needs a TTL
 * above 0.
 */
const ttl = { staleIfErrorSeconds: 3 * 86_400, forceStaleIfError: true };

export default defineConfig({
  origins: { shop: { url: "https://origin.example.com" } },
  regions: { weur: {}, enam: {}, apac: {} },
  controlHost: "cdn-control.example.com",
  routes: [
    { name: "files", match: { paths: ["/static/*", "/media/*"] }, origin: "shop", ttl },
    { name: "personal", match: { when: { fields: { "Skip-Cache": ["yes"] } } }, origin: "shop", mode: "bypass" },
    {
      name: "graphql",
      match: { paths: ["/graphql"] },
      origin: "shop",
      ttl,
      key: { headers: ["Cache-Id", "Store", "Currency", "Has-Bearer"] },
      // The shop needs `Authorization` to find the customer's group. Customers with the same Cache-Id header share
      // `public` responses.
      storePersonal: "explicit",
      // The shop purges what it changes. By default, each mutation would invalidate all queries.
      invalidation: "never",
      actions: { request: { remove: ["Cookie"] }, response: { set: { "Cache-Control": "no-store" } } },
    },
    {
      name: "pages",
      origin: "shop",
      ttl,
      key: { cookies: ["group"] },
      unknownCookies: "ignore",
      // Despite `unknownCookies`, a cookie whose name looks like a login is ignored only if it is listed.
      ignoreCookies: ["session"],
      actions: {
        // No purge reaches a browser's cache.
        response: { set: { "Cache-Control": "no-store" } },
      },
    },
  ],
});
