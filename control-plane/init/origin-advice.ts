// Chooses the origin's `host` and `originHeader`. Meridian does not rewrite bodies, so the site must build its URLs
// with the visitor's host. Programs compare a form's `Origin` with `Host`, `X-Forwarded-Host` or their base URL, and no
// GET shows which. So a local server gets the visitor's `Host` if it accepts that, and then all of them agree.
// Otherwise a warning says what to change in the site, and `init` must succeed again after that change. Invariant:
// without evidence, no setting replaces the public name in `Origin`.

import { parseIpAddress } from "../../config/runtime/geo/ip-address.ts";
import { isLoopback } from "../../config/runtime/url/loopback.ts";
import { READS_FORWARDED_HOST } from "../../config/schema/frameworks.ts";
import { originSchema } from "../../config/schema/origin-schema.ts";
import type { ConfigInput } from "../../config/schema/schema.ts";
import { wordFor } from "../input/shell-word.ts";
import { hasForm, hasLogin } from "../site/page-info.ts";
import { isFromZoneCache, isThroughCloudflare } from "../site/zone-signs.ts";
import { namesOf } from "./naming.ts";
import type { Recognized } from "./programs.ts";
import { mentions, redirectOf, type Seen } from "./seen.ts";
import { FOR_ONE_SITE, type SiteSurvey } from "./survey.ts";

/** The advised origin, the comment to write above it, and warnings about what the user must change elsewhere. */
export interface OriginAdvice {
  readonly origin: ConfigInput["origins"][string];
  readonly originNotes: readonly string[];
  readonly warnings: readonly string[];
}

export function originAdvice(survey: SiteSurvey, site: Recognized): OriginAdvice {
  const { origin: url, naming, seen } = survey;
  const [host, originHeader] = [hostFor(survey, site), originHeaderFor(survey, site)];
  const origin: OriginAdvice["origin"] = { url, ...(host && { host }), ...(originHeader && { originHeader }) };
  const originNotes: string[] = [];
  if (host === "client") {
    const why = makesAddressesFromHost(survey, site)
      ? "The site makes its addresses from the Host that it gets."
      : "The site gets the visitor's Host, so that the Origin of its forms and WebSockets agrees with it.";
    originNotes.push(
      `${why} If a deployment cannot send that Host, npx meridian deploy says so (docs/reference/origins.md#host-names).`,
    );
  } else if (host !== undefined) {
    const later = isLoopback(new URL(`http://${host}`).hostname) ? " Change both before you deploy." : "";
    originNotes.push(`The server knows the site as ${host}, so it gets that Host.${later}`, FOR_ONE_SITE);
  }
  if (originHeader === "site") {
    const why = naming === "forwarded" ? "takes its name from X-Forwarded-Host" : "knows the CDN's address";
    originNotes.push(`The site ${why}, so forms reach it under the public name.`);
  }
  const hasFixedLinks = naming === "fixed" && survey.namedIn === "links";
  const ofAddresses = host === "client" && !hasFixedLinks ? [] : addressWarnings(survey, site);
  const warnings = [...(ofAddresses.length > 0 ? ofAddresses : loginWarnings(survey))];
  if (originHeader === "host") warnings.push(VERCEL);
  const open = openQuestion(survey, site, origin);
  if (open !== undefined) (open.isUrgent && warnings.length === 0 ? warnings : originNotes).push(open.text);
  const { pathname, search } = new URL(survey.start);
  if (pathname + search !== "/" && originSchema.shape.checkPath.safeParse(pathname + search).success) {
    origin.checkPath = pathname + search;
    originNotes.push("`checkPath` is the page at which this look began. npx meridian doctor begins there too.");
  }
  if (site.programs.has("Wagtail")) warnings.push(WAGTAIL);
  if (seen.some((one) => isThroughCloudflare(one) || isFromZoneCache(one))) originNotes.push(CLOUDFLARE);
  if (seen.some(isFromCache)) {
    originNotes.push(
      "Another cache responds for this site. After a purge it may still return old responses: purge it first, or use a name of the server behind it if there is one (docs/reference/origins.md#an-origin-behind-another-cache).",
    );
  }
  return { origin, originNotes, warnings };
}

const CLOUDFLARE =
  "Cloudflare responds for this name. If that is your zone, keep the name: a deployment reaches the server in its DNS record, past Cloudflare's cache, and cannot use the server's bare address.";

const WAGTAIL =
  "Before you give Wagtail's pages a TTL, let it purge them through npx meridian relay (docs/reference/migration.md#setting-up-the-site). It purges neither a page that becomes restricted nor a deleted document, so give /documents/* no TTL.";

const VERCEL =
  'Vercel replaces X-Forwarded-Host, so originHeader: "host" sends forms under the site\'s name there, in deployments too. If you give a login the public name as its base URL, set "site", and add that name to serverActions.allowedOrigins.';

/** Whether a site builds its URLs from `Host`. Django does so in its mails, although its pages do not show it. */
const makesAddressesFromHost = ({ naming, takesDoor }: SiteSurvey, { programs }: Recognized): boolean =>
  naming === "host" || (naming === "relative" && takesDoor && programs.has("Django"));

/** Whether the site's own base URL seems to have this host, judging by its login library or else by its pages. */
const isConfiguredAs = ({ loginHost, seen }: SiteSurvey, host: string): boolean =>
  loginHost === undefined ? seen.some((one) => mentions(one, host)) : loginHost === host;

/**
 * The local CDN's host, spelled with `localhost`. A local run rewrites `Origin` to the origin's `Host`, so a site that
 * expects this spelling needs it as its `host` setting.
 */
const aliasOf = (door: string): string => door.replace("127.0.0.1", "localhost");

function hostFor(survey: SiteSurvey, site: Recognized): string | undefined {
  const { origin, host, door, naming, takesDoor, loginHost } = survey;
  const own = new URL(origin).host;
  if (host !== own) return host;
  if (takesDoor && isConfiguredAs(survey, door)) return "client";
  if (takesDoor && isConfiguredAs(survey, aliasOf(door))) return aliasOf(door);
  // If a site's login is configured with the server's own address, it accepts only that `Host`, which is the default.
  if (loginHost !== undefined && namesOf(origin).includes(loginHost)) return loginHost === own ? undefined : loginHost;
  if (makesAddressesFromHost(survey, site)) return "client";
  // Otherwise only a local server gets the visitor's `Host`. A deployment cannot send that to every public server, and
  // refuses local origins anyway.
  const isFree = (naming === "relative" || naming === "forwarded") && isNoPublicName(origin);
  return isFree && takesDoor && !survey.hasOnlyFiles ? "client" : undefined;
}

function originHeaderFor(survey: SiteSurvey, { framework }: Recognized): "host" | "site" | undefined {
  const { host, door, naming, loginHost, seen } = survey;
  if (isConfiguredAs(survey, door)) return host === door ? undefined : "site";
  if (loginHost !== undefined || isConfiguredAs(survey, aliasOf(door))) return undefined;
  if (naming === "forwarded") return "site";
  return framework === "next" && seen.some(({ headers }) => headers["x-vercel-id"] !== undefined) ? "host" : undefined;
}

/** Warns if the site's login library, better-auth, has a base URL other than the local CDN's address. */
function loginWarnings({ start, door, loginHost }: SiteSurvey): readonly string[] {
  if (loginHost === undefined || [door, aliasOf(door)].includes(loginHost)) return [];
  return [
    `better-auth has ${loginHost} as its address, for logins and for the links in its mails. To try it here, set its baseURL to http://${door}, and run: npx meridian init ${wordFor(start)} --force`,
  ];
}

/**
 * Advises the owner to check the base URL in the site's own settings, which `init` cannot see. The advice is urgent if
 * a login or form may depend on that URL.
 */
function openQuestion(
  survey: SiteSurvey,
  site: Recognized,
  origin: OriginAdvice["origin"],
): { readonly text: string; readonly isUrgent: boolean } | undefined {
  const { host, door, seen } = survey;
  const isChosen = origin.originHeader !== undefined || [door, aliasOf(door)].includes(origin.host ?? "");
  if (isChosen || survey.hasOnlyFiles || (origin.host === "client" && makesAddressesFromHost(survey, site)))
    return undefined;
  const hasAccounts = seen.some(hasLogin);
  if (origin.host === "client") {
    // An HTTPS server also needs `originHeader: "site"`, because a local run would rewrite `Origin` to `https:`.
    const also = survey.origin.startsWith("https:") ? ', and set originHeader: "site"' : "";
    const text = `If the site has a base URL, set it to the public one (here http://${door})${also}. Until then it may refuse logins, and the links in its mails lead past the CDN.`;
    return { text, isUrgent: hasAccounts };
  }
  const sent = origin.host ?? host;
  const mails = `If the site makes the links in its mails from Host, they name ${sent}.`;
  const base = `its base URL to the public one (here http://${door})`;
  if (READS_FORWARDED_HOST.has(site.framework))
    return {
      text: `${mails} Set ${base}.`,
      isUrgent: hasAccounts && origin.host === undefined && isNoPublicName(survey.origin),
    };
  return {
    text: `${mails} Forms reach it under that name in a local run, and under the public name in a deployment. If the two differ, decide before you deploy: set ${base} and originHeader: "site", or set originHeader: "host" for a site that has no base URL.`,
    isUrgent: origin.host === undefined && (hasAccounts || seen.some(hasForm)),
  };
}

/** Warnings about the site's own URLs that bypass the CDN, if no setting of Meridian can mend that. */
function addressWarnings(survey: SiteSurvey, site: Recognized): string[] {
  const { origin, start, host, door, naming, namedIn, seen } = survey;
  if (naming === "refused") {
    return [
      `The site refuses requests with X-Forwarded-Host: ${door}. Add that host and the public name to the hosts that it allows (config.hosts in Rails, ALLOWED_HOSTS in Django).`,
    ];
  }
  const remedy = `To try it here, set ${baseUrlSetting(site)} to http://${door}, and run: npx meridian init ${wordFor(start)} --force`;
  const isFixed = naming === "fixed" || naming === "host";
  if (isFixed && namedIn === "links") {
    const [, port] = /^(?:localhost|127\.0\.0\.1):(\d+)$/.exec(host) ?? [];
    // If the site links to another local port than its own, Meridian can run at that port.
    if (port !== undefined && !namesOf(origin).includes(host)) {
      return door.endsWith(`:${port}`)
        ? []
        : [`The site links to ${host}. Run Meridian there: npx meridian up --port ${port}`];
    }
    return [
      `The site's pages link to ${host}, and Meridian does not rewrite pages: these links lead past the CDN unless it is deployed under that name. ${remedy}`,
    ];
  }
  if (isFixed && isNoPublicName(origin)) {
    return [
      `The site writes its server's address, ${new URL(origin).host}, into canonical URLs, feeds or scripts, and probably into its mails. Meridian does not rewrite these. ${remedy}`,
    ];
  }
  const own = `${new URL(origin).protocol}//${host}`;
  const toTls = own.startsWith("http:") && seen.find((one) => redirectOf(one, own)?.origin === `https://${host}`);
  return toTls ? [`The site redirects ${toTls.path} to HTTPS, and the local run has only HTTP. ${remedy}`] : [];
}

function baseUrlSetting({ programs, names }: Recognized): string {
  if (programs.has("WordPress")) return "WP_HOME and WP_SITEURL in wp-config.php";
  if (programs.has("Gitea or Forgejo")) return "ROOT_URL in app.ini";
  return names.includes("MediaWiki") ? "$wgServer in LocalSettings.php" : "the site's base URL";
}

/** Whether the origin is an IP address or a local name, and so cannot be the site's public name. */
function isNoPublicName(origin: string): boolean {
  const { hostname } = new URL(origin);
  return !hostname.includes(".") || isLoopback(hostname) || parseIpAddress(hostname) !== undefined;
}

/** Whether a response came from another cache. Cloudflare's own cache is reported separately. */
const isFromCache = ({ headers }: Seen): boolean =>
  headers.age !== undefined || /^(?:hit|stale)/i.test(headers["x-cache"] ?? "");
