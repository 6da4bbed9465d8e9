// A response that `init` has seen, and what can be read from it: links, redirects, cookies and caching fields. HTML is
// searched, not parsed, which is enough for advice.

/** One response of the site. Fields have lower-case names; `text` is the beginning of an HTML body. */
export interface Seen {
  readonly path: string;
  readonly status: number;
  readonly fields: Readonly<Record<string, string | undefined>>;
  readonly text: string;
  /** The beginning of an XML body, such as a feed's. */
  readonly xml?: string;
}

/** Requests a path from the site's server, with further fields such as `host`. Rejects if there is no response. */
export type AskSite = (path: string, fields?: Readonly<Record<string, string>>) => Promise<Seen>;

/** The http or https URL that a reference means on the page `base`. */
export function resolved(reference: string, base: string): URL | undefined {
  const url = URL.canParse(reference, base) ? new URL(reference, base) : undefined;
  return url !== undefined && /^https?:$/.test(url.protocol) ? url : undefined;
}

/** Where a response of `site` (scheme and host) redirects to; undefined if it does not. */
export const redirectOf = ({ status, path, fields }: Seen, site: string): URL | undefined =>
  status >= 300 && status < 400 && fields.location !== undefined ? resolved(fields.location, site + path) : undefined;

/**
 * The URLs that a page links to, loads or submits to, as it writes them. Its canonical URL and its feeds are left out.
 */
export function referencesIn({ text }: Seen): readonly string[] {
  const used = text.replace(/<link\s[^<>]*>/gi, (tag) => (/rel=["']?(?:canonical|alternate)/i.test(tag) ? "" : tag));
  return [...used.matchAll(/\s(?:href|src|action)=["']?([^"'#\s<>&]+(?:&#?[^"'#\s<>&]*)*)/gi)].map(([, link = ""]) =>
    link.replace(/&(?:amp|#0?38);/g, "&"),
  );
}

/** The attributes of a page's `link` or `meta` tags. */
export const tagsOf = ({ text }: Seen, element: "link" | "meta"): readonly Record<string, string | undefined>[] =>
  [...text.matchAll(new RegExp(`<${element}\\s[^<>]*>`, "gi"))].map(([tag]) =>
    Object.fromEntries(
      [...tag.matchAll(/\s([\w-]+)=(?:"([^"]*)"|'([^']*)'|([^\s>]+))/g)].map(([, name = "", ...value]) => [
        name.toLowerCase(),
        value.join("").replace(/&(?:amp|#0?38);/g, "&"),
      ]),
    ),
  );

/** Whether a page or feed has a URL with this host anywhere, also with the escaped slashes of a script. */
export const mentions = ({ text, xml = "" }: Seen, host: string): boolean =>
  [...(text + xml).matchAll(/\/\\?\/([\w.:[\]-]+)/g)].some(([, name]) => name?.toLowerCase() === host);

/** Whether a response has a login form, or links or redirects to a login. */
export const hasLogin = (page: Seen): boolean =>
  /type=["']?password/i.test(page.text) ||
  [page.fields.location ?? "", ...referencesIn(page)].some((link) => /(?:log|sign)[-_]?in\b/i.test(link));

/** Whether a page has a form that is sent by POST. */
export const hasForm = ({ text }: Seen): boolean => /<form\s[^<>]*method=["']?post/i.test(text);

/** The path of the first feed that a page of `site` announces on its own host. */
export function feedOf(page: Seen, site: string): string | undefined {
  const feed = tagsOf(page, "link")
    .filter(({ type = "" }) => /(?:rss|atom)\+xml/i.test(type))
    .map(({ href = "" }) => resolved(href, site + page.path))
    .find((url) => url?.host === new URL(site).host);
  return feed && feed.pathname + feed.search;
}

/** The paths on its own host that a page of `site` refers to. */
export function linksIn(page: Seen, site: string): readonly string[] {
  const { host } = new URL(site);
  const urls = referencesIn(page).flatMap((link) => resolved(link, site + page.path) ?? []);
  return [...new Set(urls.filter((url) => url.host === host).map((url) => url.pathname + url.search))];
}

/** Endings of the files of which pages consist. */
export const FILE_ENDINGS: readonly string[] = "css js mjs woff2 woff ttf svg ico png jpg jpeg gif webp avif mp4".split(
  " ",
);

/** A path without its query. */
export const pathOnly = (path: string): string => path.replace(/\?.*/, "");

/** Whether a path has one of `FILE_ENDINGS`. */
export const isFile = (path: string): boolean => FILE_ENDINGS.some((ending) => pathOnly(path).endsWith(`.${ending}`));

/** The field that controls Meridian: one meant for CDNs comes before the one for all caches (RFC 9213). */
export const controlOf = ({ fields }: Seen): string =>
  fields["meridian-cdn-cache-control"] ??
  fields["cloudflare-cdn-cache-control"] ??
  fields["cdn-cache-control"] ??
  fields["surrogate-control"] ??
  fields["cache-control"] ??
  "";

/** The names of the cookies that a response sets. */
export const cookiesSetBy = ({ fields }: Seen): readonly string[] =>
  fields["set-cookie"]?.split(/,\s*(?=[^;,]+=)/).map((one) => one.split("=")[0]?.trim() ?? "") ?? [];

/** The request fields that a response names in `Vary`, in lower case. */
export const variesBy = ({ fields }: Seen): readonly string[] => fields.vary?.toLowerCase().match(/[\w*-]+/g) ?? [];

/** The paths of some responses, for a sentence. */
export function listed(seen: readonly Seen[]): string {
  const paths = seen.map(({ path }) => path);
  return paths.length <= 3 ? paths.join(", ") : `${paths.slice(0, 3).join(", ")} and ${paths.length - 3} more`;
}
