// `npm run bench -- cookies`: what cookies that no list knows cost the origin. The deployed script runs on virtual time
// (test/cost/) in one region, with the traffic of cookie-views.ts. Every page is the same for all visitors, and has no
// validator. Each cell begins with an empty cache. The run fails if a view gets anything but its page.

import { parseArgs } from "node:util";
import { gunzipSync, gzipSync } from "node:zlib";
import Table from "cli-table3";
import { type StartIsolate, scriptOf } from "../cost/isolate.node.ts";
import { type Edge, FREE, Platform } from "../cost/platform.node.ts";
import { Usage } from "../cost/usage.ts";
import { SITE } from "../cost/visits.ts";
import { Chances } from "../sim/chance.ts";
import { VirtualTime } from "../sim/scheduler.ts";
import { headersOf, missesIgnoringCookies, UNKNOWN_COOKIES, type View, viewsOf } from "./cookie-views.ts";

const HELP = `Usage: npm run bench -- cookies [options]

  --views N      views that count, rounded up to whole hours (default 5000)
  --warm-up N    hours of views before them (default 0, so each page's first view counts)
  --row NAME     default, visitor-id, listed or ignore; may be repeated (default: all)
  --column N     1 to 4; may be repeated (default: all)
  --help         show this`;

const HOUR_MILLIS = 3_600_000;
/** The cookie by which an origin recognizes its guests. */
const VISITOR_ID = "visitor";

interface Row {
  readonly title: string;
  /** The route's settings. */
  readonly route?: object;
  /** The origin sets an `HttpOnly` id with its page, if a request has none. */
  readonly setsId?: boolean;
}

const ROWS: Readonly<Record<string, Row>> = {
  default: { title: "default" },
  "visitor-id": { title: "default, with an HttpOnly visitor id", setsId: true },
  listed: { title: "ignoreCookies with the eight names", route: { ignoreCookies: UNKNOWN_COOKIES } },
  ignore: { title: 'unknownCookies: "ignore"', route: { unknownCookies: "ignore" } },
};

const COLUMNS = [20_000, 200_000].flatMap((perDay) => [300, 3_600].map((ttlSeconds) => ({ perDay, ttlSeconds })));

const { values } = parseArgs({
  options: {
    "warm-up": { type: "string", default: "0" },
    views: { type: "string", default: "5000" },
    row: { type: "string", multiple: true, default: Object.keys(ROWS) },
    column: { type: "string", multiple: true, default: COLUMNS.map((_, index) => `${index + 1}`) },
    help: { type: "boolean", short: "h" },
  },
});

function refuse(problem: string): never {
  console.error(`${problem}\n${HELP}`);
  process.exit(2);
}

const positive = (text: string): number =>
  Number(text) > 0 && Number.isFinite(Number(text)) ? Number(text) : refuse(`"${text}" is not a number above 0.`);

const countsFrom = values["warm-up"] === "0" ? 0 : positive(values["warm-up"]) * HOUR_MILLIS;

/** The views of one column. */
interface Traffic {
  readonly perDay: number;
  readonly ttlSeconds: number;
  readonly views: readonly View[];
}

/** Whole hours count, because the popular pages expire at about the same time. */
function trafficOf({ perDay, ttlSeconds }: (typeof COLUMNS)[number]): Traffic {
  const hours = Math.ceil((24 * positive(values.views)) / perDay);
  return { perDay, ttlSeconds, views: viewsOf(perDay, countsFrom + hours * HOUR_MILLIS, new Chances(1).of("views")) };
}

const counted = (events: readonly { readonly at: number }[]): number =>
  events.filter(({ at }) => at >= countsFrom).length;

let issuedIds = 0;

const pageAt = (path: string): string => `<!doctype html><title>${path}</title>${"<p>Some text.</p>".repeat(100)}`;

/** Responds like a web server that compresses its pages. */
function respond({ url, headers: requestHeaders }: Request, { ttlSeconds }: Traffic, { setsId }: Row): Response {
  const page = Buffer.from(pageAt(new URL(url).pathname));
  const isGzip = requestHeaders.get("accept-encoding")?.includes("gzip") === true;
  const body = isGzip ? gzipSync(page) : page;
  const lacksId = setsId && requestHeaders.get("cookie")?.includes(`${VISITOR_ID}=`) !== true;
  const headers = {
    "cache-control": `public, max-age=${ttlSeconds}`,
    "content-type": "text/html; charset=utf-8",
    "content-length": `${body.byteLength}`,
    vary: "accept-encoding",
    ...(isGzip && { "content-encoding": "gzip" }),
    ...(lacksId && { "set-cookie": `${VISITOR_ID}=new-${++issuedIds}; Path=/; Max-Age=31536000; HttpOnly` }),
  };
  return new Response(body, { headers });
}

/** Throws unless `response` is the page at `path`, and sets a cookie only if one is due. */
async function verify(response: Response, path: string, cookies: number): Promise<void> {
  const { status, headers } = response;
  const body = Buffer.from(await response.arrayBuffer());
  const text = `${headers.get("content-encoding") === "gzip" ? gunzipSync(body) : body}`;
  const set = headers.getSetCookie().length;
  if (status === 200 && text === pageAt(path) && set === cookies) return;
  const got = `a ${status} with ${set} of ${cookies} cookies and "${text.slice(0, 60)}"`;
  throw new Error(`a view of ${path} got ${got}; Cache-Status: ${headers.get("cache-status")}`);
}

/** The requests that reach the origin. Throws if a view gets a wrong response, or none. */
async function originRequests(start: StartIsolate, traffic: Traffic, row: Row): Promise<{ readonly at: number }[]> {
  const [time, chances] = [new VirtualTime(), new Chances(1)];
  const requests: { readonly at: number }[] = [];
  const config = {
    origins: { site: { url: "https://origin.test" } },
    regions: { weur: {} },
    // Node compresses in other threads, outside virtual time.
    routes: [{ name: "all", origin: "site", compress: "off", ...row.route }],
  };
  const origin = (request: Request): Response => {
    requests.push({ at: time.now });
    return respond(request, traffic, row);
  };
  const platform = new Platform({ time, usage: new Usage(), start, chances, config, origin });
  const edges = Array.from({ length: SITE.isolates }, (_, index) => ({
    colo: "AMS",
    script: start({ time, chance: chances.of(`edge ${index}`), fetch: platform.fetching(FREE), timers: FREE }),
  }));
  let pending = traffic.views.length;
  const visit = async (view: View): Promise<void> => {
    const headers = headersOf(view, row.setsId ? [VISITOR_ID] : []);
    const response = await platform.serve(edges[view.visitor % edges.length] as Edge, `pages/${view.page}`, {
      headers,
    });
    await verify(response, `/pages/${view.page}`, row.setsId && view.cookies === undefined ? 1 : 0);
    pending -= 1;
  };
  for (const view of traffic.views) {
    await time.run(view.at);
    void visit(view);
  }
  await time.run(time.now + 60_000);
  if (pending > 0) throw new Error(`${pending} views got no answer`);
  return requests;
}

async function compare(): Promise<void> {
  const rows = values.row.map(
    (name) => (Object.hasOwn(ROWS, name) && ROWS[name]) || refuse(`There is no row ${name}.`),
  );
  const columns = values.column.map((at) => trafficOf(COLUMNS[Number(at) - 1] ?? refuse(`There is no column ${at}.`)));
  const start = await scriptOf();
  const per100 = (events: readonly { readonly at: number }[], traffic: Traffic): string =>
    ((100 * counted(events)) / counted(traffic.views)).toFixed(1);
  const table = new Table({
    head: ["origin requests for 100 views", ...columns.map((one) => `${one.perDay} a day, ${one.ttlSeconds} s`)],
    style: { head: [], border: [] },
  });
  for (const row of rows) {
    const cells: string[] = [];
    for (const traffic of columns) {
      cells.push(per100(await originRequests(start, traffic, row), traffic));
      console.error(`${row.title}: ${cells.join(", ")}`);
    }
    table.push([row.title, ...cells]);
  }
  const computed = (title: string, select: (traffic: Traffic) => readonly View[]): number =>
    table.push([title, ...columns.map((traffic) => per100(select(traffic), traffic))]);
  computed("a cache that ignores cookies", ({ views, ttlSeconds }) => missesIgnoringCookies(views, 1_000 * ttlSeconds));
  computed("views without cookies", ({ views }) => views.filter(({ cookies }) => cookies === undefined));
  computed("views of a new URL", ({ views }) => missesIgnoringCookies(views, Number.POSITIVE_INFINITY));
  console.log(table.toString());
  const counts = columns.map((traffic) => counted(traffic.views));
  console.log(`Simulated: ${counts.join(", ")} views count. Every view got its page.`);
}

if (values.help) console.log(HELP);
else await compare();
