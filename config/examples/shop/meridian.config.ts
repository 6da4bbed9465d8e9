// A shop with pages for each customer group, and a GraphQL API. meridian.worker.ts sets Skip-Cache and Has-Bearer.

import { defineConfig } from "meridian";

/** Expired responses cover three days of outage, although the shop sends s-maxage. A TTL of 0 covers none. */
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
      // The shop needs the token to find the group. All who know that group's Cache-Id share its `public` responses.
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
      // A cookie whose name looks like a login must be listed too.
      ignoreCookies: ["session"],
      actions: {
        // No purge reaches a browser's cache.
        response: { set: { "Cache-Control": "no-store" } },
      },
    },
  ],
});
