// The settings for a site, from a look at some of its responses. They are meant to work unedited. What only the site's
// owner can know is a note, and what no setting can mend is a warning. A lifetime is given only to what is known to be
// the same for all visitors: files, and the pages that WordPress shows to guests.

import { isFromFileServer } from "../../../../config/runtime/file-server.ts";
import { FRAMEWORKS, type Framework, READS_FORWARDED_HOST } from "../../../../config/schema/frameworks.ts";
import { whyReserved } from "../../../../config/schema/reserved-fields.ts";
import type { ConfigInput } from "../../../../config/schema/schema.ts";
import { controlOf, cookiesSetBy, FILE_ENDINGS, isFile, pathOnly, type Seen, variesBy } from "./seen.ts";
import type { SiteSurvey } from "./survey.ts";

type RouteInput = ConfigInput["routes"][number];

/** A route, and sentences for the comment above it. */
interface AdvisedRoute {
  readonly route: RouteInput;
  readonly notes: readonly string[];
}

/** The origin `site` and its routes. */
export interface Advice {
  readonly origin: ConfigInput["origins"][string];
  readonly originNotes: readonly string[];
  /** What the user has to change outside the configuration. */
  readonly warnings: readonly string[];
  readonly routes: readonly AdvisedRoute[];
}

/** Short enough for a site that does not purge yet. */
const SHORT_LIFE_SECONDS = 300;
/** A path does not prove a file: `/chart.js` may be JSON. The cache applies this lifetime by each response. */
const FOR_FILES = { fileSeconds: SHORT_LIFE_SECONDS } as const;
/** Parameters of campaigns do not change a page. */
const KEY = { query: { except: ["utm_*", "fbclid", "gclid"] } };

const SIGNS: readonly (readonly [Framework, (seen: Seen) => boolean])[] = [
  ["next", ({ fields, text }) => /next\.js/i.test(fields["x-powered-by"] ?? "") || text.includes("/_next/")],
  [
    "wordpress",
    ({ fields, text }) => /api\.w\.org/.test(fields.link ?? "") || /\/wp-(?:includes|content\/themes)\//.test(text),
  ],
  ["inertia", ({ fields, text }) => /x-inertia/i.test(fields.vary ?? "") || /<div id="app" data-page=/.test(text)],
  ["rails", ({ fields, text }) => fields["x-runtime"] !== undefined && text.includes("csrf-param")],
  ["htmx", ({ text }) => /\shx-(?:get|post|boost)=/.test(text)],
];

/** The settings for a site. */
export function adviceOn(survey: SiteSurvey): Advice {
  // A linked page may belong to another program, such as a blog beside a shop. WordPress's lifetime must not spread.
  const framework = SIGNS.find(([name, has]) =>
    survey.seen.slice(0, name === "wordpress" ? 1 : undefined).some(has),
  )?.[0];
  return { ...originAdvice(survey, framework), routes: routesFor(survey, framework) };
}

function originAdvice(survey: SiteSurvey, framework: Framework | undefined): Omit<Advice, "routes"> {
  const { origin: url, host, door, naming, seen } = survey;
  const origin: Advice["origin"] = { url };
  const originNotes: string[] = [];
  const warnings: string[] = [];
  const isOwn = host === new URL(url).host;
  if (isOwn && naming === "host") {
    origin.host = "client";
    originNotes.push(
      "The site makes its links from the Host that it gets. Before you deploy, set `host` to the site's public name.",
    );
  } else if (!isOwn) {
    origin.host = host;
    originNotes.push(`The server knows the site as ${host}, so it gets that Host.`);
  }
  if (naming === "forwarded") {
    origin.originHeader = "site";
    originNotes.push("The site takes its name from X-Forwarded-Host, so forms reach it under the public name.");
  } else if (framework === "next" && seen.some(({ fields }) => fields["x-vercel-id"] !== undefined)) {
    origin.originHeader = "host";
    originNotes.push("Vercel replaces X-Forwarded-Host, so forms reach the site under its name there.");
  } else if (origin.host === undefined && !READS_FORWARDED_HOST.has(framework)) {
    origin.originHeader = "host";
    originNotes.push('Forms reach the site under its own name. If it is configured with the public one, set "site".');
  }
  if (naming === "refused") {
    warnings.push(
      `The site refuses requests with X-Forwarded-Host: ${door}. Add that host and the public name to the hosts that it allows (config.hosts in Rails, ALLOWED_HOSTS in Django).`,
    );
  } else if (naming === "fixed" || (naming === "host" && !isOwn)) warnings.push(...linkWarnings(survey, framework));
  if (seen.some(isFromCache)) {
    originNotes.push(
      "Another cache answers for this site. After a purge it may still return old responses: if you can, use the address of the server behind it.",
    );
  }
  return { origin, originNotes, warnings };
}

/** What to do about pages whose links always name one host. */
function linkWarnings({ origin, host, door }: SiteSurvey, framework: Framework | undefined): readonly string[] {
  const isOwn = host === new URL(origin).host;
  const [, port] = /^(?:localhost|127\.0\.0\.1):(\d+)$/.exec(host) ?? [];
  if (port !== undefined && !isOwn) {
    return door.endsWith(`:${port}`)
      ? []
      : [`The site links to ${host}. Run Meridian there: npx meridian up --port ${port}`];
  }
  const setting = framework === "wordpress" ? "WP_HOME and WP_SITEURL in wp-config.php" : "the site's base URL";
  return [
    `The site's pages link to ${host}, and Meridian does not rewrite pages: these links lead past the CDN unless it is deployed under that name. To try it here, set ${setting} to http://${door}, and run init again with --force.`,
  ];
}

function routesFor({ seen, byLanguage }: SiteSurvey, framework: Framework | undefined): readonly AdvisedRoute[] {
  const silent = seen.filter((one) => one.status === 200 && !saysHowLong(one));
  const isSilentWordPress = framework === "wordpress" && silent.some((one) => one === seen[0]);
  const onDisk = isSilentWordPress ? [] : silent.filter(isPageOnDisk);
  const hasSilentFiles = framework === "wordpress" || onDisk.length > 0 || silent.some(({ path }) => isFile(path));
  // A private response is made from the whole request anyway. Next.js's middleware also acts on pages that were not
  // seen.
  const translated = byLanguage.filter((one) => framework === "next" || isSilentWordPress || mayBeStored(one));
  const varying = otherVariants(seen, framework);
  const common = { origin: "site", key: KEY, ...(varying.length > 0 && { detectVary: true }) };
  const preset = framework && { framework };
  const pages = { ...common, ...preset, ...(translated.length > 0 && { variantHeaders: ["Accept-Language"] }) };
  const routes: AdvisedRoute[] = [];
  const add = (route: RouteInput, ...notes: readonly (string | false)[]): void =>
    void routes.push({ route, notes: notes.filter((note) => note !== false) });
  if (isSilentWordPress) {
    add(
      { name: "programs", match: { paths: ["/wp-json/*", "/wp-cron.php"] }, origin: "site", mode: "bypass" },
      "The lifetime of pages does not suit these.",
    );
  }
  if (hasSilentFiles || translated.length > 0) {
    const built = framework === "next" ? ["/_next/static/*", "/_next/image"] : [];
    const paths = [...built, ...FILE_ENDINGS.map((ending) => `*.${ending}`)];
    add(
      { name: "files", match: { paths }, ...common, ...preset, ...(hasSilentFiles && { ttl: FOR_FILES }) },
      hasSilentFiles &&
        "Files without a lifetime are shared for five minutes, so a personal one needs Cache-Control: private. If you purge after each change, raise fileSeconds.",
      translated.length > 0 && "Files are stored once for all languages.",
    );
  }
  if (onDisk.length > 0) {
    add(
      { name: "static-pages", match: { paths: pathsOnDisk(onDisk, seen) }, ...pages, ttl: FOR_FILES },
      "These pages are files on the server, and have no lifetime either. Add the paths of others.",
    );
  }
  const unknown = isSilentWordPress ? [] : silent.filter((one) => !isFile(one.path) && !onDisk.includes(one));
  add(
    { name: "all", ...pages, ...(isSilentWordPress && { ttl: { defaultSeconds: SHORT_LIFE_SECONDS } }) },
    "Visitors with a common session cookie get their own pages. If your login cookie has an unusual name, add it to bypassCookies.",
    isSilentWordPress &&
      "WordPress gives its pages no lifetime, so guests see a change after at most five minutes. With the plugin in docs/recipes.md they see it at once, and pages are stored for longer.",
    framework === "next" &&
      "Next.js lets caches store static pages until they are purged. Install the cache handler (control-plane/client/README.md), or purge after each build and revalidation.",
    translated.length > 0 &&
      `Responses depend on Accept-Language without saying so in Vary: ${listed(translated)}. variantHeaders keeps the languages apart.`,
    varying.length > 0 && `Responses vary by ${varying.join(", ")}: detectVary stores each variant.`,
    ...reasonsForMisses(seen, unknown),
  );
  return routes;
}

/** Notes on what the site could change for more hits. `silent` responses have no lifetime, and get none here. */
function reasonsForMisses(seen: readonly Seen[], silent: readonly Seen[]): readonly (string | false)[] {
  const good = seen.filter(({ status }) => status === 200);
  const refused = good.filter(isPrivate);
  const unstored = good.filter((one) => variesBy(one).includes("*"));
  const cookies = [...new Set(good.filter((one) => !isPrivate(one)).flatMap(cookiesSetBy))];
  return [
    silent.length > 0 &&
      `Responses without a lifetime: ${listed(silent)}. Add Cache-Control there, or set ttl.defaultSeconds here if none of them belongs to one visitor. Until then, pages are fetched for each request. A static file is stored for a tenth of its age, at most a day: purge it after a change, or set ttl.fileSeconds.`,
    refused[0] !== undefined &&
      `Responses that the site forbids to store: ${listed(refused)} (${controlOf(refused[0])}). If one is the same for all visitors, send Cache-Control: public, max-age=60 there, or more.`,
    unstored.length > 0 &&
      `Vary: * keeps these out of the cache: ${listed(unstored)}. Name the request fields that matter there.`,
    seen.some((one) => variesBy(one).includes("user-agent")) &&
      "Responses vary by User-Agent, but Meridian stores one for all browsers. If telephones get other pages, set key.device.",
    cookies.length > 0 &&
      `Pages set cookies (${cookies.join(", ")}). A cookie is never stored: a visitor who lacks it gets the page from the site.`,
  ];
}

const saysHowLong = (one: Seen): boolean =>
  one.fields.expires !== undefined || /max-?age|no-store|no-cache|private/i.test(controlOf(one));

const isPrivate = (one: Seen): boolean => /no-store|private/i.test(controlOf(one));

const mayBeStored = (one: Seen): boolean =>
  !isPrivate(one) && (saysHowLong(one) || one.fields["last-modified"] !== undefined);

const isFromCache = ({ fields }: Seen): boolean =>
  fields.age !== undefined || /^(?:hit|stale)/i.test(fields["cf-cache-status"] ?? fields["x-cache"] ?? "");

/** File servers know nothing of cookies. */
const isPageOnDisk = (one: Seen): boolean =>
  one.text !== "" &&
  isFromFileServer({ get: (name) => one.fields[name] }) &&
  cookiesSetBy(one).length === 0 &&
  !variesBy(one).includes("cookie");

/** Patterns for pages that are files. If no other kind of page was seen, those with the same endings count too. */
function pathsOnDisk(onDisk: readonly Seen[], seen: readonly Seen[]): string[] {
  const isStatic = seen.every((one) => one.status !== 200 || one.text === "" || isPageOnDisk(one));
  const paths = onDisk.map(({ path }) => pathOnly(path).replaceAll("*", "%2A"));
  return [...new Set(isStatic ? ["*.html", ...paths.map((path) => path.replace(/^.+(\/|\.html)$/, "*$1"))] : paths)];
}

/** Members of `Vary` that need no setting: they select variants by themselves, or have a note of their own. */
const HANDLED = [
  "*",
  "accept",
  "accept-encoding",
  "accept-language",
  "origin",
  "cookie",
  "authorization",
  "user-agent",
];

/** The fields in `Vary` that Meridian sends to origins only if it is told to. */
function otherVariants(seen: readonly Seen[], framework: Framework | undefined): readonly string[] {
  const preset = framework === undefined ? [] : FRAMEWORKS[framework].variantHeaders;
  const known = new Set([...HANDLED, ...preset.map((name) => name.toLowerCase())]);
  return [...new Set(seen.flatMap(variesBy))].filter((name) => !known.has(name) && whyReserved(name) === undefined);
}

function listed(seen: readonly Seen[]): string {
  const paths = seen.map(({ path }) => path);
  return paths.length <= 3 ? paths.join(", ") : `${paths.slice(0, 3).join(", ")} and ${paths.length - 3} more`;
}
