// A look at a site: its first page under the right `Host`, some of what that links to, and the same pages in other
// languages. It collects facts, and advice.ts decides what follows from them. The number of requests is bounded.

import { connectionFault } from "../../connection-faults.ts";
import { looksLikeAction } from "../doctor/site/page-links.ts";
import { CLI_LIMITS } from "../limits.ts";
import { type FirstPage, findHost } from "./find-host.ts";
import { fixedLoginHost, namingOf, type SiteNaming } from "./naming.ts";
import { servesOnlyFiles } from "./only-files.ts";
import { type AskSite, cookiesSetBy, feedOf, isFile, linksIn, redirectOf, type Seen, variesBy } from "./seen.ts";

/** How many linked pages `init` requests, each up to four times: enough for a site's main navigation. */
const LOOKED_AT_PAGES = 12;

/** What a look has found. */
export interface SiteSurvey extends SiteNaming {
  readonly kind: "survey";
  /** Scheme and host of the server. */
  readonly origin: string;
  /** The address that the user gave. */
  readonly start: string;
  /** The `Host` with which it serves the site. */
  readonly host: string;
  /** The host of the local run's front door. */
  readonly door: string;
  /** The first page comes first. */
  readonly seen: readonly Seen[];
  /** Responses that depend on `Accept-Language`, although their `Vary` does not say so. */
  readonly byLanguage: readonly Seen[];
  /** Whether everything shows that the site is a file server or a bucket. */
  readonly hasOnlyFiles: boolean;
  /** The only host from which the site accepts logins, if that could be found out. */
  readonly loginHost: string | undefined;
}

/** Why a site has no page to look at, and what to do. */
export interface NoSurvey {
  readonly kind: "failed";
  readonly reason: string;
}

/** Looks at the site whose first page is `start`. `host` is the user's choice of a `Host`. */
export async function survey(ask: AskSite, start: URL, door: string, host?: string): Promise<SiteSurvey | NoSurvey> {
  let visit: FirstPage;
  try {
    visit = await findHost(ask, start, host);
  } catch (error) {
    const { name, code = "", message } = error as Error & { readonly code?: string };
    const { clause, advice } = connectionFault(name === "TimeoutError" ? "UND_ERR_HEADERS_TIMEOUT" : code, message);
    const remedy = ["ERR_TLS_CERT_ALTNAME_INVALID", "UND_ERR_SOCKET"].includes(code) ? NAME_IT : advice;
    return { kind: "failed", reason: `${start.origin} cannot be looked at: ${clause}${remedy ? `. ${remedy}` : ""}` };
  }
  const { page } = visit;
  const site = `${start.protocol}//${visit.host}`;
  if (page.status >= 300) return { kind: "failed", reason: `${start.href} ${whyNoPage(page, site, start, host)}` };
  const tryTo: Try = (path, fields) => ask(path, { host: visit.host, ...fields }).catch(() => undefined);
  const seen: Seen[] = [];
  const byLanguage: Seen[] = [];
  const note = async (one: Seen | undefined): Promise<void> => {
    if (one === undefined) return;
    seen.push(one);
    if (await hidesLanguage(tryTo, one)) byLanguage.push(one);
  };
  for (const one of [page, ...visit.redirects]) await note(one);
  const links = linksIn(page, site).filter((path) => path !== page.path);
  const files = links.filter(isFile);
  // Files of one folder are usually served alike.
  const samples = new Set([...new Map(files.map((path) => [path.split("/")[1], path])).values(), ...files]);
  const pages = links
    .filter((path) => !isFile(path) && !looksLikeAction(new URL(site + path), "document"))
    .slice(0, LOOKED_AT_PAGES);
  for (const path of [...[...samples].slice(0, CLI_LIMITS.lookedAt), ...pages]) {
    const one = await tryTo(path);
    // File servers redirect a link to a folder to its name with a slash.
    const isFolder = one !== undefined && redirectOf(one, site)?.pathname === `${path}/`;
    await note(isFolder ? await tryTo(`${path}/`) : one);
  }
  const feedPath = feedOf(page, site);
  const feed = feedPath === undefined ? undefined : await tryTo(feedPath);
  const names = { origin: start.origin, host: visit.host, door };
  const bodies = [...seen.slice(1), ...(feed ? [feed] : [])].filter(({ status }) => status === 200);
  const naming = await namingOf(ask, names, [page, ...bodies]);
  const hasOnlyFiles = await servesOnlyFiles(tryTo, feed ? [...seen, feed] : seen);
  const loginHost = hasOnlyFiles ? undefined : await fixedLoginHost(ask, visit.host, door);
  return { kind: "survey", ...names, ...naming, start: start.href, seen, byLanguage, hasOnlyFiles, loginHost };
}

/** Like `AskSite`, for a request without which the look continues. */
type Try = (...request: Parameters<AskSite>) => Promise<Seen | undefined>;

const NAME_IT = "If the server knows the site by another name, give that to init: --host www.my-site.example";

function whyNoPage(page: Seen, site: string, start: URL, given?: string): string {
  const { status } = page;
  const target = redirectOf(page, site);
  if (target?.origin === site) return "redirects without end: give the address of a page";
  if (target !== undefined) {
    const redirect = `redirects to ${target.href}`;
    if (given !== undefined && target.host !== given) return `${redirect}, which is not ${given}: leave --host out`;
    const tls = `https://${start.hostname}${given === undefined ? "" : ` --host ${given}`}`;
    return target.protocol === "https:" && target.host === new URL(site).host
      ? `${redirect}: give the server's HTTPS address, such as ${tls}, or turn that redirect off`
      : `${redirect}: if that is your site, give that address, or add --host ${target.host} if this server has it. If it is a login, give the address of a page that every visitor gets`;
  }
  if (status >= 500) return `answers ${status}: try again when the site works`;
  const wanted = status === 401 || status === 403 ? "every visitor gets" : "exists";
  return `answers ${status}: give the address of a page that ${wanted}. ${NAME_IT}`;
}

/** Asked for in addition to the translations that a page names. */
const COMMON_LANGUAGES: readonly string[] = "de fr es pt it nl pl sv tr ru ar ja ko zh en".split(" ");

const languageOf = ({ fields, text }: Seen): string | undefined =>
  (fields["content-language"] ?? /<html[^<>]*\slang=["']?([\w-]+)/i.exec(text)?.[1])?.toLowerCase();

/** Whether a page or redirect changes for a visitor who accepts every language but its own, without a `Vary` for it. */
async function hidesLanguage(tryTo: Try, page: Seen): Promise<boolean> {
  const isPage = page.status < 400 && (page.text !== "" || page.fields.location !== undefined);
  if (!isPage || variesBy(page).includes("accept-language")) return false;
  const own = (languageOf(page) ?? /\/([a-z]{2})\b/.exec(page.fields.location ?? "")?.[1] ?? "en").split("-")[0];
  const named = `${page.fields.link} ${page.text}`.toLowerCase().match(/(?<=hreflang=["']?)[a-z]{2,3}\b/g) ?? [];
  const others = [...new Set([...named.slice(0, CLI_LIMITS.lookedAt), ...COMMON_LANGUAGES])].filter(
    (one) => one !== own,
  );
  const foreign = await tryTo(page.path, { "accept-language": others.join(",") });
  if (foreign === undefined || foreign.status >= 400) return false;
  const aspects: readonly ((seen: Seen) => unknown)[] = [
    ({ status }) => status,
    ({ fields }) => fields.location,
    ({ text }) => text,
    languageOf,
    (seen) => cookiesSetBy(seen).join(),
  ];
  const changed = aspects.filter((of) => of(foreign) !== of(page));
  if (changed.length === 0) return false;
  // A time or a nonce changes with every request.
  const again = await tryTo(page.path);
  return again !== undefined && changed.some((of) => of(again) === of(page));
}
