// One site for each table of docs/reference/migration.md, with the settings that the table recommends. Tests check that
// these settings do what the other cache's did.

/** Excerpts of configurations, by the heading of their table. */
export const MIGRATED_SITES: Readonly<Record<string, string>> = {
  "Cloudflare's rules": `
routes: [
  { name: "account", match: { paths: ["/account", "/account/*"] }, origin: "site", mode: "bypass" },
  { name: "beta", match: { when: { cookies: { beta: ["1"] } } }, origin: "site", actions: { request: { set: { "X-Site": "beta" } } } },
  {
    name: "pages",
    origin: "site",
    bypassCookies: ["session"],
    key: { query: { except: ["utm_*"] }, device: true },
    ttl: { edgeSeconds: 86_400, byStatus: { 404: 60 } },
  },
],
actions: {
  redirect: { paths: [{ from: "/old/*", to: "/new/*", status: 301 }] },
  response: { set: { "X-Frame-Options": "DENY" }, remove: ["X-Powered-By"] },
},
`,
  Fastly: `
origins: { site: { url: "https://origin.example.com", shield: "weur" } },
routes: [
  {
    name: "pages",
    origin: "site",
    key: { query: { only: ["page", "sort"] }, queryOrder: "sort" },
    ttl: { edgeSeconds: 3600, staleWhileRevalidateSeconds: 60, staleIfErrorSeconds: 86_400, forceStaleIfError: true },
    actions: { request: { set: { "X-Site": "shop" } }, response: { remove: ["Server"] } },
  },
],
`,
  Varnish: `
origins: {
  site: { url: "https://a.example.com", place: "weur", checkPath: "/health", backups: ["second"] },
  second: { url: "https://b.example.com" },
},
routes: [
  { name: "admin", match: { paths: ["/admin", "/admin/*"] }, origin: "site", mode: "bypass" },
  {
    name: "pages",
    origin: "site",
    key: { headers: ["X-Currency"] },
    ttl: { edgeSeconds: 120, staleWhileRevalidateSeconds: 21_600, staleIfErrorSeconds: 21_600, forceStaleIfError: true },
    actions: { request: { remove: ["Cookie"] } },
  },
],
`,
  nginx: `
routes: [
  { name: "api", match: { paths: ["/api/*"] }, origin: "site", mode: "bypass" },
  {
    name: "pages",
    origin: "site",
    bypassCookies: ["session"],
    key: { query: { only: ["v"] } },
    ttl: { defaultSeconds: 600, byStatus: { 404: 60 }, staleWhileRevalidateSeconds: 60, forceStaleIfError: true },
    actions: {
      redirect: { paths: [{ from: "/old/*", to: "/new/*", status: 301 }] },
      errorPages: [{ statuses: [404], contentType: "text/html", body: "<h1>Not found</h1>" }],
    },
  },
],
`,
};
