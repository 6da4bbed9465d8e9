// The methods with which sites purge a Varnish, and the remedy for a site that sends them to Meridian. They carry no
// credentials, so the site's own address refuses them. Their senders ignore the response, so `up`, `top` and `doctor`
// report each refusal.

/** Whether a method requests a purge, as `PURGE`, `PURGEKEYS`, `SOFTPURGE`, `BAN` and `URIBAN` do. */
export const isPurgeMethod = (method: string): boolean => /^[A-Z-]{0,8}(?:PURGE|BAN)[A-Z-]{0,8}$/.test(method);

/** The error code for a `PURGE` or `BAN` that was sent to the site instead of the control API. */
export const PURGE_NOT_HERE = "purge-not-here";

export const RELAY_ADVICE =
  'Run npx meridian relay --listen 127.0.0.1:PORT beside the site, and let the site send its purges there. See "Sites that send PURGE" in docs/reference/migration.md.';

/** The text that the sender of a refused purge gets. */
export const PURGE_REFUSAL = `Nothing was purged: the site's address takes no purges. Use the control API (POST /v1/purges), or the relay. ${RELAY_ADVICE}`;

/**
 * The header with the real method of a refused purge, for reports only. Node cannot parse `BAN`, so the local front
 * door refuses it, and sends a `PURGE` with this header to have the refusal counted.
 */
export const SENT_METHOD_HEADER = "meridian-sent-method";

/** The method under which a refused purge is reported. `sent`: the value of `SENT_METHOD_HEADER`. */
export const reportedMethod = (method: string, sent: string | undefined): string =>
  sent !== undefined && isPurgeMethod(sent) ? sent : method;
