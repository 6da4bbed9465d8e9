// Finds out from which addresses better-auth accepts logins. That library refuses every `Origin` but its base URL, and
// no page shows that URL. The link of a password reset does: with a made-up token it changes nothing, and redirects to
// the given address if that is trusted. A site without the library gets one GET.

/** A GET without cookies to the site's server, with this `Host`. Undefined if there is no response. */
export type FetchFromServer = (
  path: string,
  host: string,
) => Promise<{ readonly status: number; readonly headers: Readonly<Record<string, string | undefined>> } | undefined>;

const resetLink = (target: string): string =>
  `/api/auth/reset-password/meridian?callbackURL=${encodeURIComponent(target)}`;

/**
 * The host at which better-auth, a login library, expects logins when it receives this `Host`. Undefined if the site
 * does not use it.
 */
export async function loginHostOf(fetchFromServer: FetchFromServer, host: string): Promise<string | undefined> {
  const alive = await fetchFromServer("/api/auth/ok", host);
  if (alive?.status !== 200 || !/json/.test(alive.headers["content-type"] ?? "")) return undefined;
  const location = (await fetchFromServer(resetLink("/"), host))?.headers.location ?? "";
  const target = URL.canParse(location) ? new URL(location) : undefined;
  return target?.searchParams.get("error") === "INVALID_TOKEN" ? target.host : undefined;
}

/** Whether the login library better-auth refuses this `Origin` in requests with this `Host`. */
export const refusesLoginsFrom = async (
  fetchFromServer: FetchFromServer,
  host: string,
  origin: string,
): Promise<boolean> => (await fetchFromServer(resetLink(origin), host))?.status === 403;
