// The name under which Meridian sends requests of its own: to the control API, buckets, token issuers, receivers of telemetry
// and Cloudflare. Neither workerd nor undici adds a `User-Agent`, and firewalls refuse requests without one, as the
// Browser Integrity Check of a Cloudflare zone may. Requests for pages are made for browsers: see `FILL_AGENT`.

/**
 * The `User-Agent` of Meridian's own requests. It has no version (RFC 9110 section 10.1.5), so that firewall rules
 * outlast an upgrade.
 */
export const USER_AGENT = "Meridian";
