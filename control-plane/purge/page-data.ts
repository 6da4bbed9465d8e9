// The URLs from which frameworks' routers load a page's data after a click. Purges read this table from the data to its
// page (pages-of-url.ts), and forms from the page to its data (edge/request/twins.ts).
// Clients choose the URL, so every pattern here must take linear time.

interface DataUrls {
  /** Matches what the framework appends to a page's path. */
  readonly suffix: RegExp;
  /** Matches the folder that has the data, which may be below a base path. The start page is `/index` there. */
  readonly folder?: RegExp;
  /** The paths of a page's data. `stem` is `page` without a last slash. Absent if the framework takes no forms. */
  readonly pathsOf?: (stem: string, page: string) => readonly string[];
}

/** The folder of one build's data in the pages router of Next.js. */
const NEXT_BUILD = /\/_next\/data\/[^/?]+/;
/** Stands for the folders of all builds, because a form does not know the build's id. */
const NEXT_ANY_BUILD = "/_next/data/-";

const reactRouter = (ending: string): DataUrls => ({
  suffix: new RegExp(`(?:/_(?:root)?)?\\.${ending}$`),
  pathsOf: (stem, page) => [`${stem || "/_root"}.${ending}`, ...(stem === page ? [] : [`${stem}/_.${ending}`])],
});

const FRAMEWORKS: Readonly<Record<string, DataUrls>> = {
  nuxt: { suffix: /\/_payload\.json$/, pathsOf: (stem) => [`${stem}/_payload.json`] },
  svelteKit: {
    suffix: /(?:\/|(?<=\.html))__data\.json$/,
    pathsOf: (stem, page) => [`${stem}${page.endsWith(".html") ? "" : "/"}__data.json`],
  },
  reactRouter: reactRouter("data"),
  reactRouterServerComponents: reactRouter("rsc"),
  qwik: { suffix: /\/q-data\.json$/, pathsOf: (stem) => [`${stem}/q-data.json`] },
  vike: { suffix: /\/index\.pageContext\.json$/, pathsOf: (stem) => [`${stem}/index.pageContext.json`] },
  gatsby: {
    folder: /\/page-data(?=\/)/,
    suffix: /\/page-data\.json$/,
    pathsOf: (stem) => [`/page-data${stem || "/index"}/page-data.json`],
  },
  nextPages: {
    folder: NEXT_BUILD,
    suffix: /\.json$/,
    pathsOf: (stem) => [`${NEXT_ANY_BUILD}${stem || "/index"}.json`],
  },
  nextExport: { suffix: /(?:\/__next\.[^/]*|\/index)?\.txt$/ },
};

const ALL = Object.values(FRAMEWORKS);
const WITH_FORMS = ALL.filter(({ pathsOf }) => pathsOf !== undefined);

/** The path, without a last slash, of the page whose data may be at `path`; undefined for any other path. */
export const pageOfData = (path: string): string | undefined => pageAmong(ALL, path);

/** Like `pageOfData`, for a path that a form was sent to. An upload to `/notes.txt` is no form of the page `/notes`. */
export const pageOfForm = (path: string): string | undefined => pageAmong(WITH_FORMS, path);

/** The paths of a page's data, in the frameworks that take forms. */
export const dataOfPage = (page: string): string[] =>
  WITH_FORMS.flatMap(({ pathsOf }) => pathsOf?.(page.replace(/\/$/, ""), page) ?? []);

/** A URL or prefix with one name for all builds of Next.js. Purges and changes find a page's data under that name. */
export const inAnyBuild = (url: string): string => url.replace(NEXT_BUILD, NEXT_ANY_BUILD);

function pageAmong(frameworks: readonly DataUrls[], path: string): string | undefined {
  for (const { suffix, folder } of frameworks) {
    const end = path.search(suffix);
    if (end < 0) continue;
    const rest = path.slice(0, end);
    if (folder === undefined) return rest;
    const found = folder.exec(rest);
    const page = found && rest.slice(found.index + found[0].length);
    if (!found || !page) continue;
    return rest.slice(0, found.index) + (page === "/index" ? "" : page);
  }
  return undefined;
}
