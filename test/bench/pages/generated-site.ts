// The visits to a generated site whose pages have dozens of files. The Web Almanac 2024 gives the median page 71 requests.
// Here about half as many are the site's own: 20 files that all pages share, and 12 images for each page. A visit has up
// to three views, and its browser requests the shared files once. Pages are popular by Zipf's law.
// The same options give the same traffic. Nothing changes, and nobody has a cookie.

import { Chances } from "../../sim/chance.ts";
import type { Logged } from "../log/access-log.node.ts";
import type { Audience } from "../log/audience.node.ts";
import { LoggedSite } from "../log/logged-site.ts";
import { FILE_TTL_SECONDS, type Step, type Traffic } from "../log/traffic.ts";

/** The number of pages of each site. */
export const PAGES = 60;
const IMAGES_OF_A_PAGE = 12;
const IMAGES_OF_THE_NEW_PAGE = 30;
const PAGE_TTL_SECONDS = 3_600;
const VIEWS_APART_MILLIS = 25_000;
/** Bodies take no time in the models, so small ones only make the run faster. */
const BODY_BYTES = 100;

/** A list whose items follow from their indexes. */
export const listOf = <Item>(length: number, itemAt: (index: number) => Item): Item[] =>
  Array.from({ length }, (_, index) => itemAt(index));

const SHARED_FILES = [
  ...listOf(4, (index) => `/static/${index}.css`),
  ...listOf(12, (index) => `/static/${index}.js`),
  ...listOf(4, (index) => `/static/${index}.png`),
];
/** Each page appears in proportion to its popularity. */
const BY_POPULARITY = listOf(PAGES, (page) => listOf(Math.round((10 * PAGES) / (page + 1)), () => page)).flat();

const imagesOf = (page: number, count: number): string[] => listOf(count, (image) => `/uploads/${page}-${image}.jpg`);

/** The files that a site's pages load. */
export interface Layout {
  readonly sharedFiles: readonly string[];
  readonly filesOf: (page: number) => readonly string[];
  /** A visit loads only one page. */
  readonly isSinglePage?: true;
}

const USUAL_LAYOUT: Layout = { sharedFiles: SHARED_FILES, filesOf: (page) => imagesOf(page, IMAGES_OF_A_PAGE) };

interface View extends Pick<Step, "at" | "colo" | "isFirst" | "isCounted"> {
  readonly client: string;
  readonly page: number;
  readonly files: readonly string[];
}

/** That many visits from `audience`, `apartSeconds` apart on average. The first third only fills the caches. */
export function generatedVisits(
  visits: number,
  audience: Audience,
  seed: number,
  apartSeconds: number,
  { sharedFiles, filesOf, isSinglePage }: Layout = USUAL_LAYOUT,
): Traffic {
  const chance = new Chances(seed).of("visits");
  let beganAt = 0;
  const views = listOf(visits, (visit): View[] => {
    beganAt += chance.between(0, 1_999) * apartSeconds;
    const client = `visitor-${visit}`;
    const colo = audience.dataCentreOf(client, chance);
    const pages = new Set(listOf(chance.pick([1, 1, 2, 3]), () => chance.pick(BY_POPULARITY)));
    return [...pages].slice(0, isSinglePage ? 1 : undefined).map((page, view) => ({
      at: beganAt + view * VIEWS_APART_MILLIS,
      client,
      colo,
      page,
      files: [...(view === 0 ? sharedFiles : []), ...filesOf(page)],
      isFirst: view === 0,
      isCounted: visit >= visits / 3,
    }));
  });
  return trafficOfViews(views.flat());
}

/** One visitor at the data centre `colo` opens a page with 30 images, none of which any cache has seen. */
export function firstViewOfNewPage(colo: string): Traffic {
  const files = imagesOf(0, IMAGES_OF_THE_NEW_PAGE);
  return trafficOfViews([{ at: 0, client: "visitor", colo, page: 0, files, isFirst: true, isCounted: true }]);
}

function trafficOfViews(views: readonly View[]): Traffic {
  const steps = views.map(stepOf).sort((one, other) => one.at - other.at);
  const requests = steps.flatMap(({ request, files }) => [request, ...files]);
  return { site: new LoggedSite(requests, PAGE_TTL_SECONDS, FILE_TTL_SECONDS), steps };
}

function stepOf({ client, page, files, ...step }: View): Step {
  const get = (target: string): Logged => ({
    at: step.at,
    client,
    method: "GET",
    target,
    status: 200,
    bytes: BODY_BYTES,
    agent: undefined,
  });
  const kind = step.isFirst ? "first page" : "later page";
  return { ...step, kind, request: get(`/posts/${page}`), files: files.map(get) };
}
