// Finds the `Host` with which a server serves its site, by trying. Meridian rewrites fields but not bodies, so the
// right one gives a page whose links do not lead past the CDN. The server's own name is preferred: it needs no setting,
// and can always be deployed. Other names come from the server's redirects and from WordPress's link to its API.

import { originSchema } from "../../../../config/schema/origin-schema.ts";
import { CLI_LIMITS } from "../limits.ts";
import { type AskSite, redirectOf, referencesIn, resolved, type Seen } from "./seen.ts";

/** A first page, the redirects that led to it, and the `Host` with which they were requested. */
export interface FirstPage {
  readonly host: string;
  readonly page: Seen;
  readonly redirects: readonly Seen[];
}

/**
 * Where the links of a site lead: wherever the page is (`relative`), to the name in `X-Forwarded-Host` (`forwarded`) or
 * in `Host` (`host`), or always to one name (`fixed`). `refused`: the site rejects an unknown `X-Forwarded-Host`.
 */
export type Naming = "relative" | "forwarded" | "host" | "fixed" | "refused";

/** Whether a text can be an origin's fixed `host`. */
export const isFixedHost = (text: string): boolean =>
  text !== "client" && originSchema.shape.host.safeParse(text).success;

/** Requests a page, and follows redirects within its host, such as that to a language. */
async function visit(ask: AskSite, start: URL, host: string): Promise<FirstPage> {
  const site = new URL(`${start.protocol}//${host}`);
  // nginx joins the name in `Host` with the port on which it listens.
  const own = [site.origin, `${start.protocol}//${site.hostname}:${start.port}`];
  const redirects: Seen[] = [];
  let page = await ask(start.pathname + start.search, { host });
  while (redirects.length < CLI_LIMITS.lookedAt) {
    const next = redirectOf(page, site.origin);
    if (next === undefined || !own.includes(next.origin)) break;
    redirects.push(page);
    page = await ask(next.pathname + next.search, { host });
  }
  return { host, page, redirects };
}

/** The visit with the best `Host`, or the first one if none gives a page. `given` is the user's choice, and final. */
export async function findHost(ask: AskSite, start: URL, given?: string): Promise<FirstPage> {
  const first = await visit(ask, start, given ?? start.host);
  const visits = [first];
  for (let last = first; given === undefined && visits.length < CLI_LIMITS.lookedAt; visits.push(last)) {
    const host = suggestedHost(last, start);
    if (host === undefined || !isFixedHost(host) || visits.some((earlier) => earlier.host === host)) break;
    // A server may refuse a name by closing the connection.
    const next = await visit(ask, start, host).catch(() => undefined);
    if (next === undefined) break;
    last = next;
  }
  return visits.findLast(({ page }) => page.status < 300) ?? first;
}

function suggestedHost({ host, page }: FirstPage, start: URL): string | undefined {
  const site = `${start.protocol}//${host}`;
  const isLoopback = start.hostname === "127.0.0.1" || start.hostname === "[::1]";
  if (page.status >= 400) return isLoopback ? start.host.replace(start.hostname, "localhost") : undefined;
  const target = redirectOf(page, site);
  // Another path at another host is another site, such as a login service.
  if (target !== undefined) return target.pathname === new URL(site + page.path).pathname ? target.host : undefined;
  const [, api] = /<([^<>]+)>; rel="https:\/\/api\.w\.org\/"/.exec(page.fields.link ?? "") ?? [];
  return api === undefined ? undefined : resolved(api, site)?.host;
}

/** Repeats a visit as Meridian would make it for a client of the host `door`, and sees where the links lead. */
export async function namingOf(ask: AskSite, { host, page }: FirstPage, door: string): Promise<Naming> {
  const linksTo = (name: string, seen: Seen | undefined): boolean =>
    seen?.status === page.status &&
    referencesIn(seen).some((link) => resolved(link, "http://relative.invalid")?.host === name);
  if (page.text === "") return "relative";
  const askAs = (name: string): Promise<Seen | undefined> =>
    ask(page.path, { host: name, "x-forwarded-host": door }).catch(() => undefined);
  const forwarded = await askAs(host);
  if (forwarded !== undefined && [400, 403, 404, 421].includes(forwarded.status)) return "refused";
  if (!linksTo(host, page)) return "relative";
  if (linksTo(door, page)) return "fixed";
  if (linksTo(door, forwarded)) return "forwarded";
  return linksTo(door, await askAs(door)) ? "host" : "fixed";
}
