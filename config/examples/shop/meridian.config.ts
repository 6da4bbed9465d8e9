// A shop with pages for each customer group, and a GraphQL API. meridian.worker.ts sets Skip-Cache and Has-Bearer.

import { defineConfig } from "meridian";

export default defineConfig({
  origins: { shop: { url: "https://origin.example.com" } },
  regions: { weur: {}, enam: {}, apac: {} },
  controlHost: "cdn-control.example.com",
  routes: [
    { name: "files", match: { paths: ["/static/*", "/media/*"] }, origin: "shop" },
    { name: "personal", match: { when: { fields: { "Skip-Cache": ["yes"] } } }, origin: "shop", mode: "bypass" },
    {
      name: "graphql",
      match: { paths: ["/graphql"] },
      origin: "shop",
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
