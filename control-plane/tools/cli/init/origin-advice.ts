// The settings of a site's origin: the name under which it is asked. Meridian does not rewrite bodies, so the site must
// make its own addresses with the visitor's name. A setting brings that about where the look has shown that it can.
// Otherwise a warning says what to change in the site, and `init` has to succeed again after that change.

import { isLoopback } from "../../../../config/runtime/spelling/loopback.ts";
import { parseIpAddress } from "../../../../config/runtime/world/ip-address.ts";
import { READS_FORWARDED_HOST } from "../../../../config/schema/frameworks.ts";
import { originSchema } from "../../../../config/schema/origin-schema.ts";
import type { ConfigInput } from "../../../../config/schema/schema.ts";
import { namesOf } from "./naming.ts";
import type { Recognized } from "./programs.ts";
import { hasLogin, mentions, redirectOf, type Seen, tagsOf } from "./seen.ts";
import type { SiteSurvey } from "./survey.ts";

/** The origin `site`, sentences for the comment above it, and what the user has to change elsewhere. */
export interface OriginAdvice {
  readonly origin: ConfigInput["origins"][string];
  readonly originNotes: readonly string[];
  readonly warnings: readonly string[];
}

/** The advice on a site's origin. */
export function originAdvice(survey: SiteSurvey, site: Recognized): OriginAdvice {
  const { origin: url, host, door, naming, seen } = survey;
  const origin: OriginAdvice["origin"] = { url };
  const originNotes: string[] = [];
  const isOwn = host === new URL(url).host;
  // Django's pages reveal nothing, but it makes the links of its mails from Host.
  const usesHost = naming === "host" || (naming === "relative" && survey.takesDoor && site.programs.has("Django"));
  if (isOwn && usesHost) {
    origin.host = "client";
    originNotes.push(
      "The site makes its addresses from the Host that it gets. Before you deploy, set `host` to the site's public name.",
    );
  } else if (!isOwn) {
    origin.host = host;
    const later = isLoopback(new URL(`http://${host}`).hostname) ? " Change both before you deploy." : "";
    originNotes.push(`The server knows the site as ${host}, so it gets that Host.${later}`);
  }
  if (naming === "forwarded") {
    origin.originHeader = "site";
    originNotes.push("The site takes its name from X-Forwarded-Host, so forms reach it under the public name.");
  } else if (site.framework === "next" && seen.some(({ fields }) => fields["x-vercel-id"] !== undefined)) {
    origin.originHeader = "host";
    originNotes.push("Vercel replaces X-Forwarded-Host, so forms reach the site under its name there.");
  } else if (origin.host === undefined && !READS_FORWARDED_HOST.has(site.framework)) {
    origin.originHeader = "host";
    originNotes.push('Forms reach the site under its own name. If it is configured with the public one, set "site".');
  }
  const warnings = isOwn && usesHost ? [] : addressWarnings(survey, site);
  if (naming === "relative" && origin.host === undefined) {
    const mails = `If the site makes the links in its mails from Host, they name ${host}.`;
    const remedy = survey.takesDoor
      ? `Set its base URL to the public one (here http://${door}), or add host: "client" to the origin.`
      : `Set its base URL to the public one (here http://${door}).`;
    const isLikely = isNoPublicName(url) && seen.some(hasLogin) && !seen.some((one) => knowsItsName(one, door));
    (isLikely ? warnings : originNotes).push(`${mails} ${remedy}`);
  }
  const { pathname, search } = new URL(survey.start);
  if (pathname + search !== "/" && originSchema.shape.checkPath.safeParse(pathname + search).success) {
    origin.checkPath = pathname + search;
    originNotes.push("`checkPath` is the page at which this look began. npx meridian doctor begins there too.");
  }
  if (seen.some(isFromCache)) {
    originNotes.push(
      "Another cache answers for this site. After a purge it may still return old responses: if you can, use the address of the server behind it.",
    );
  }
  return { origin, originNotes, warnings };
}

/** What to do about addresses that no setting can lead to the CDN. */
function addressWarnings(survey: SiteSurvey, site: Recognized): string[] {
  const { origin, start, host, door, naming, namedIn, seen } = survey;
  if (naming === "refused") {
    return [
      `The site refuses requests with X-Forwarded-Host: ${door}. Add that host and the public name to the hosts that it allows (config.hosts in Rails, ALLOWED_HOSTS in Django).`,
    ];
  }
  const remedy = `To try it here, set ${baseUrlSetting(site)} to http://${door}, and run: npx meridian init ${start} --force`;
  const isFixed = naming === "fixed" || naming === "host";
  if (isFixed && namedIn === "links") {
    const [, port] = /^(?:localhost|127\.0\.0\.1):(\d+)$/.exec(host) ?? [];
    // The origin's own port is taken.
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

/** Whether visitors cannot know the site by its server's address. Any other name may be the public one. */
function isNoPublicName(origin: string): boolean {
  const { hostname } = new URL(origin);
  return !hostname.includes(".") || isLoopback(hostname) || parseIpAddress(hostname) !== undefined;
}

/** Whether a page shows that the site has a base URL. */
const knowsItsName = (page: Seen, door: string): boolean =>
  mentions(page, door) || tagsOf(page, "link").some(({ rel, href = "" }) => rel === "canonical" && URL.canParse(href));

const isFromCache = ({ fields }: Seen): boolean =>
  fields.age !== undefined || /^(?:hit|stale)/i.test(fields["cf-cache-status"] ?? fields["x-cache"] ?? "");
