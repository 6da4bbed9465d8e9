// The defaults of release 35d78f91 that have changed since. They configure nothing. A local run fills them in before it
// hashes its settings, so that the hash survives an upgrade (control-plane/local/prepare/settings-name.ts). When a
// default of an origin or a route changes, add its earlier value here, and let filled-versions.ts report it for the
// releases that stored it. A new setting must be optional in the schema, with its default where it is used.

export const EARLIER_DEFAULTS = {
  origin: { maxConcurrent: 4, queueTimeoutSeconds: 10, headerTimeoutSeconds: 30, idleTimeoutSeconds: 30 },
  route: { storeSetCookie: "explicit", websocket: false, targets: ["CDN-Cache-Control", "Surrogate-Control"] },
} as const;
