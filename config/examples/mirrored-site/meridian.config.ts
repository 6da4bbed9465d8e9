// A site with three static mirrors. meridian.worker.ts sets the request headers that are named here, except No-Fallback.

import { type ConfigInput, defineConfig } from "meridian";

const failoverStatuses = [403, 404, 500, 502, 503, 504];

const pages = {
  origin: "site",
  key: { query: { except: ["utm_*"] }, queryOrder: "sort", headers: ["Signed-In", "Test-Variant"] },
  actions: { request: { remove: ["Cookie"] } },
} satisfies Partial<ConfigInput["routes"][number]>;

export default defineConfig({
  origins: {
    site: { url: "https://origin.example.com" },
    // The same server as `site`. meridian.worker.ts lets only this origin set cookies.
    forms: { url: "https://origin.example.com" },
    "mirror-1": { url: "https://mirror-1.example.com", failoverStatuses, backups: ["mirror-2", "mirror-3"] },
    "mirror-2": { url: "https://mirror-2.example.com", failoverStatuses },
    "mirror-3": { url: "https://mirror-3.example.com", failoverStatuses },
  },
  regions: { weur: {}, enam: {}, apac: {} },
  controlHost: "cdn-control.example.com",
  routes: [
    // Each route has its own cache, so a mirror's page never replaces the site's. A purge of the URL removes both.
    {
      name: "mirrors",
      match: { when: { fields: { "Use-Mirror": ["yes"] } } },
      origin: "mirror-1",
      key: { query: "none" },
      ttl: { edgeSeconds: 900 },
      actions: { response: { set: { "Cache-Control": "max-age=900" } } },
    },
    { name: "forms", match: { paths: ["/apply/*", "/email/*", "/sign-in/*"] }, origin: "forms", mode: "bypass" },
    { ...pages, name: "monitors", match: { when: { fields: { "No-Fallback": ["*"] } } }, ttl: { maxStaleSeconds: 0 } },
    { ...pages, name: "pages", ttl: { staleIfErrorSeconds: 86_400 } },
  ],
});
