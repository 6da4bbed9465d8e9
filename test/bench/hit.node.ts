// `npm run bench`: the cost of a hit, a shard's hit, a miss and an encoded page, each in relation to its floor: the
// least Worker and Durable Objects that move the same bytes the same way, without any cache logic. nginx stands beside
// them if it is installed. Requests use real sockets. Blocks of each kind alternate, so that other work on the machine
// affects all of them. Results are medians over blocks with the middle half, and ratios are calculated within a round.
// It reports and never fails because of a time. Compare different machines and days only by the ratios.
// `--beside FOLDER` measures another checkout at the same time. In a short run, the floors of the two have differed by
// 13 % although their code is the same. Profiles by `perf` are flat: no function takes more than about 2 %. About two
// thirds of a shard's hit, and half of a miss, are the runtime and the calls into it.

import { existsSync } from "node:fs";
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";
import Table from "cli-table3";
import { type Dispatcher, Pool } from "undici";
import { navigationHeaders } from "../fixtures/browser-headers.ts";
import { NGINX, startNginx } from "./nginx.node.ts";
import { type Block, ratiosTo, type Spread, spreadOf } from "./ratios.ts";
import { type Server, type Subject, startSubject } from "./server.node.ts";

const HELP = `Usage: npm run bench -- [options]

  --rounds N        how often each kind has its turn (default 10)
  --millis N        how long a turn lasts (default 400)
  --connections N   connections at once (default 16)
  --only PATTERN    only the kinds whose names match, such as '^miss$', and their floors
  --beside FOLDER   also measure another checkout, such as the last release, at the same time
  --json            print the numbers as JSON
  --help            show this`;

/** Calls of the data centre's store. */
interface StoreCalls {
  readonly reads: number;
  readonly writes: number;
}

/** A kind of request. `path` returns the next request's path. `cacheStatus` is its `Cache-Status`. */
interface Kind {
  readonly name: string;
  readonly path: (count: number) => string;
  /** The Accept-Encoding of the client; a browser's if undefined. */
  readonly accepts?: string;
  readonly cacheStatus?: RegExp;
  /** Each request's calls to the store. If given, a block counts only if all its responses have `cacheStatus`. */
  readonly store?: StoreCalls;
  /** How many URLs it requests in turn, if more than one must be known to the cache. */
  readonly urls?: number;
  /** The bare kind that moves the same bytes the same way. A bare kind has none. */
  readonly floor?: Kind;
  /** By default, workerd responds. */
  readonly by?: "nginx";
}

const bare = (name: string, path: string): Kind => ({ name: `bare ${name}`, path: () => path });

const WORKER = bare("Worker", "/bare");
const OBJECT = bare("Durable Object", "/bare-object");
const FETCH = bare("Worker that fetches", "/bare-fetch");
const OBJECT_FETCH = bare("Durable Object that fetches", "/bare-object-fetch");
const TWO_OBJECTS_FETCH = bare("Durable Object that asks one that fetches", "/bare-object-relay");
const OBJECT_PAGE = bare("Durable Object with a page", "/bare-object-page");
const OBJECT_FETCH_PAGE = bare("Durable Object that fetches a page", "/bare-object-fetch-page");

const HIT = /meridian-shard; ?hit/;
const MISS = /meridian-shard; ?fwd=(?:uri-)?miss/;
const STALE = /meridian-shard; ?fwd=stale(?!.*scout)/;

/** More than the usual connections, so that no two requests share a fill or a hit. */
const URLS_IN_TURN = 64;

const pageHit = (name: string, path: string, accepts: string): Kind => ({
  name: `page hit, ${name}`,
  path: () => path,
  accepts,
  cacheStatus: HIT,
  floor: OBJECT_PAGE,
});

const pageMiss = (name: string, path: string, accepts: string): Kind => ({
  name: `page miss, ${name}`,
  path: (count) => `${path}?${count}`,
  accepts,
  cacheStatus: MISS,
  floor: OBJECT_FETCH_PAGE,
});

/** In the order of a round. A floor runs right before the kinds that it is compared with. */
const ALL_KINDS: readonly Kind[] = [
  { name: "nginx hit", path: () => "/hit", cacheStatus: /nginx; HIT/, by: "nginx", floor: WORKER },
  bare("Worker with a hit's fields", "/bare-fields"),
  WORKER,
  { name: "edge hit", path: () => "/edge/hit", cacheStatus: /meridian-edge; ?hit/, floor: WORKER },
  {
    name: "store hit",
    path: (count) => `/edge/from-store?${count % URLS_IN_TURN}`,
    urls: URLS_IN_TURN,
    cacheStatus: /^meridian-edge; ?hit.*detail=store/,
    store: { reads: 1, writes: 0 },
    floor: WORKER,
  },
  bare("Durable Object with a hit's messages", "/bare-object-facts"),
  OBJECT,
  { name: "hit", path: () => "/hit", cacheStatus: HIT, floor: OBJECT },
  {
    name: "hit, default route",
    path: (count) => `/edge/from-shard?${count % URLS_IN_TURN}`,
    urls: URLS_IN_TURN,
    cacheStatus: /^meridian-shard; ?hit(?!.*collapsed)/,
    store: { reads: 1, writes: 1 },
    floor: OBJECT,
  },
  { name: "shard hit", path: () => "/shard-alone", cacheStatus: HIT, floor: OBJECT },
  FETCH,
  { name: "nginx miss", path: (count) => `/miss?${count}`, cacheStatus: /nginx; MISS/, by: "nginx", floor: FETCH },
  OBJECT_FETCH,
  // A stored response that has expired costs one fill. A new URL costs a scout, and then a fill for later visitors.
  {
    name: "miss, expired",
    path: (count) => `/expired?${count % URLS_IN_TURN}`,
    urls: URLS_IN_TURN,
    cacheStatus: STALE,
    floor: OBJECT_FETCH,
  },
  { name: "miss, new URL", path: (count) => `/miss?${count}`, cacheStatus: MISS, floor: OBJECT_FETCH },
  bare("Durable Object that fetches twice", "/bare-object-fetch-twice"),
  TWO_OBJECTS_FETCH,
  {
    name: "miss, new URL, shield elsewhere",
    path: (count) => `/far/miss?${count}`,
    cacheStatus: /meridian-shield; ?fwd=(?:uri-)?miss/,
    floor: TWO_OBJECTS_FETCH,
  },
  // A page of text, on a route that does not compress and on one that does.
  OBJECT_PAGE,
  pageHit("left alone", "/raw/page", "br"),
  pageHit("plain", "/page", "identity"),
  pageHit("br", "/page", "br"),
  OBJECT_FETCH_PAGE,
  pageMiss("left alone", "/raw/page", "br"),
  pageMiss("plain", "/page", "identity"),
  ...["br", "zstd", "gzip"].map((encoding) => pageMiss(encoding, "/page", encoding)),
  pageMiss("br, chunked", "/page-chunked", "br"),
];

const { values } = parseArgs({
  options: {
    rounds: { type: "string", default: "10" },
    millis: { type: "string", default: "400" },
    connections: { type: "string", default: "16" },
    only: { type: "string", default: "" },
    beside: { type: "string" },
    json: { type: "boolean", default: false },
    help: { type: "boolean", short: "h", default: false },
  },
});
const wanted = ALL_KINDS.filter(
  ({ name, by }) => new RegExp(values.only).test(name) && (by === undefined || NGINX !== undefined),
);
const KINDS = ALL_KINDS.filter((kind) => kind === WORKER || wanted.some((one) => one === kind || one.floor === kind));
const bounded = (text: string, max: number): number => Math.min(max, Math.max(1, Math.trunc(Number(text)) || 1));
const settings = {
  rounds: bounded(values.rounds, 100),
  millis: bounded(values.millis, 10_000),
  connections: bounded(values.connections, 256),
};

/** A server, and the connections to it. */
interface Target {
  readonly server: Server;
  readonly pool: Pool;
  /** Requests that have reached the origin. */
  readonly originRequests: () => number;
  /** Requests that it has got. Their number selects the next one's URL and headers. */
  requestCount: number;
}

const targetOf = (server: Server, { originRequests }: Subject): Target => ({
  server,
  originRequests,
  requestCount: 0,
  pool: new Pool(server.url, { connections: settings.connections }),
});

interface CountedBlock extends Block {
  readonly originRequests: number;
  /** The `Cache-Status` of a response that took another way than its kind names. */
  readonly stray: string | undefined;
}

/** A pause of the machine can outlast an edge's lease, and the next requests then go to the shard. */
const BLOCK_ATTEMPTS = 5;

/** A block. If its kind uses the store, every request has provably taken the kind's way. Throws if no block does. */
async function provenBlock(kind: Kind, target: Target): Promise<CountedBlock> {
  const { name, store } = kind;
  if (store === undefined) return block(kind, target);
  const calls = async () =>
    (await (await target.pool.request({ path: "/store-calls", method: "GET" })).body.json()) as StoreCalls;
  for (let attempt = 1; ; attempt += 1) {
    await becomesReady(kind, target);
    const before = await calls();
    const measured = await block(kind, target);
    const after = await calls();
    const [reads, writes] = [after.reads - before.reads, after.writes - before.writes];
    const { requests, stray } = measured;
    // The last write of each connection may follow its response.
    const hasCalled = reads >= store.reads * requests && writes >= store.writes * (requests - settings.connections);
    if (stray === undefined && hasCalled) return measured;
    const seen = `${name}: ${requests} requests, ${reads} reads, ${writes} writes; other Cache-Status: ${stray ?? "none"}`;
    if (attempt === BLOCK_ATTEMPTS) throw new Error(seen);
    console.error(`\nA block is discarded. ${seen}`);
  }
}

/** One block: every connection sends its next request as soon as it has a response, until the time is up. */
async function block(kind: Kind, target: Target, milliseconds = settings.millis): Promise<CountedBlock> {
  const { server } = target;
  await becomesReady(kind, target);
  const originBefore = target.originRequests();
  const cpuBefore = server.cpuMicros();
  const startedAt = performance.now();
  let requests = 0;
  let stray: string | undefined;
  const sendRequests = async () => {
    while (performance.now() - startedAt < milliseconds) {
      const { statusCode, headers, body } = await sendNext(kind, target);
      await body.dump();
      if (statusCode !== 200) throw new Error(`${kind.name}: the answer is a ${statusCode}`);
      if (kind.store && !kind.cacheStatus?.test(`${headers["cache-status"]}`)) stray = `${headers["cache-status"]}`;
      requests += 1;
    }
  };
  await Promise.all(Array.from({ length: settings.connections }, sendRequests));
  const micros = (performance.now() - startedAt) * 1000;
  const cpuAfter = server.cpuMicros();
  return {
    requests,
    stray,
    originRequests: target.originRequests() - originBefore,
    microsPerRequest: micros / requests,
    cpuMicrosPerRequest:
      cpuBefore === undefined || cpuAfter === undefined ? undefined : (cpuAfter - cpuBefore) / requests,
  };
}

function sendNext({ path, accepts }: Kind, target: Target): Promise<Dispatcher.ResponseData> {
  target.requestCount += 1;
  const headers = {
    ...navigationHeaders(target.requestCount),
    ...(accepts !== undefined && { "accept-encoding": accepts }),
  };
  return target.pool.request({ path: path(target.requestCount), method: "GET", headers });
}

/** The received length of each kind's body. */
const bytesOf = new Map<string, number>();

/**
 * Requests until the response is of the measured kind. An edge's lease may have ended, and misses may have evicted the
 * object of a hit.
 */
async function becomesReady(kind: Kind, target: Target): Promise<void> {
  const giveUpAt = performance.now() + 30_000;
  for (let ready = 0; ready < (kind.urls ?? 1);) {
    const { headers, statusCode, body } = await sendNext(kind, target);
    bytesOf.set(kind.name, (await body.arrayBuffer()).byteLength);
    // A shard reports this in its metadata, from which the edge creates the header.
    const said = String(headers["cache-status"] ?? headers["meridian-internal-facts"] ?? "");
    ready = statusCode === 200 && (kind.cacheStatus?.test(said) ?? true) ? ready + 1 : 0;
    if (performance.now() > giveUpAt) throw new Error(`${kind.name}: a ${statusCode} with Cache-Status: ${said}`);
  }
}

interface Row {
  readonly name: string;
  readonly requests: number;
  /** For each request, background fills included. */
  readonly originRequests: number;
  readonly bytes: number;
  readonly requestsPerSecond: Spread;
  readonly cpuMicros: Spread | undefined;
  readonly toWorker: Spread;
  readonly floor: string | undefined;
  readonly toFloor: Spread | undefined;
  /** The mean cost, divided by that of the same kind in the checkout that `--beside` names. */
  readonly toOther: number | undefined;
}

/** The measured blocks of one checkout, by the name of their kind. */
type Blocks = ReadonlyMap<string, CountedBlock[]>;

const noBlocks = (): Blocks => new Map(KINDS.map(({ name }) => [name, []]));

/** Before the measurement, the objects of hits are stored and the edge has sent a request to the shard. */
async function fill(target: Target): Promise<void> {
  for (const one of [...KINDS.filter(({ name }) => name.startsWith("page hit")), "/hit", "/watched", "/watched"]) {
    const { body } = await sendNext(typeof one === "string" ? { name: one, path: () => one } : one, target);
    await body.dump();
  }
}

async function measure(otherCheckout: string | undefined): Promise<Row[]> {
  const subject = await startSubject();
  const workerd = targetOf(subject, subject);
  let nginx: Target | undefined;
  let other: Target | undefined;
  const [blocks, otherBlocks] = [noBlocks(), noBlocks()];
  try {
    if (NGINX !== undefined && KINDS.some(({ by }) => by === "nginx"))
      nginx = targetOf(await startNginx(NGINX, subject.originUrl), subject);
    await fill(workerd);
    if (otherCheckout !== undefined) {
      const otherSubject = await startSubject("usual", otherCheckout);
      other = targetOf(otherSubject, otherSubject);
      await fill(other);
    }
    for (let round = -1; round < settings.rounds; round += 1) {
      for (const kind of KINDS) {
        const turn = async (target: Target, measured: Blocks): Promise<void> => {
          // The first round prepares connections and compilers: code is optimised after thousands of requests.
          if (round < 0) await block(kind, target, 5 * settings.millis);
          else measured.get(kind.name)?.push(await provenBlock(kind, target));
        };
        // Two checkouts run at the same time, so that the machine is equally slow for both.
        await Promise.all([turn((kind.by && nginx) || workerd, blocks), other && !kind.by && turn(other, otherBlocks)]);
      }
      if (!values.json) process.stderr.write(`\rround ${round + 1} of ${settings.rounds} `);
    }
    if (!values.json) process.stderr.write("\n");
  } finally {
    for (const target of [nginx, other, workerd]) {
      await target?.pool.close();
      await target?.server.stop();
    }
  }
  return KINDS.map((kind) => rowOf(kind, blocks, otherBlocks));
}

/** The cost is the server's processor time if it is known. Unlike wall-clock time, that excludes the client. */
const costOf = (one: Block): number => one.cpuMicrosPerRequest ?? one.microsPerRequest;

/** Only some blocks contain a garbage collection. So medians can differ by a tenth where the whole costs do not. */
const meanCost = (blocks: readonly Block[]): number =>
  blocks.reduce((sum, one) => sum + costOf(one) * one.requests, 0) / blocks.reduce((sum, one) => sum + one.requests, 0);

function rowOf({ name, floor }: Kind, blocks: Blocks, otherBlocks: Blocks): Row {
  const of = (kind: string): readonly CountedBlock[] => blocks.get(kind) ?? [];
  const costs = (kind: string) => of(kind).map(costOf);
  const others = otherBlocks.get(name) ?? [];
  const cpu = of(name).flatMap(({ cpuMicrosPerRequest }) => cpuMicrosPerRequest ?? []);
  const total = (count: "requests" | "originRequests") => of(name).reduce((sum, one) => sum + one[count], 0);
  return {
    name,
    requests: total("requests"),
    originRequests: total("originRequests") / total("requests"),
    bytes: bytesOf.get(name) ?? 0,
    requestsPerSecond: spreadOf(of(name).map(({ microsPerRequest }) => 1e6 / microsPerRequest)),
    cpuMicros: cpu.length === 0 ? undefined : spreadOf(cpu),
    toWorker: ratiosTo(costs(WORKER.name), costs(name)),
    floor: floor?.name,
    toFloor: floor && ratiosTo(costs(floor.name), costs(name)),
    toOther: others.length === 0 ? undefined : meanCost(of(name)) / meanCost(others),
  };
}

const range = ({ median, low, high }: Spread, digits: number): string =>
  `${median.toFixed(digits)} (${low.toFixed(digits)} to ${high.toFixed(digits)})`;

function print(rows: readonly Row[]): void {
  const ifCompared = (cell: string): string[] => (values.beside === undefined ? [] : [cell]);
  const table = new Table({
    head: [
      "",
      "requests",
      "origin requests each",
      "bytes",
      "requests/s",
      "CPU µs/request",
      "to bare Worker",
      "to its floor",
      "floor",
      ...ifCompared("to the other checkout"),
    ],
    style: { head: [], border: [] },
    colAligns: ["left", "right", "right", "right", "right", "right", "right", "right", "left"],
  });
  for (const row of rows) {
    table.push([
      row.name,
      row.requests,
      row.originRequests.toFixed(1),
      row.bytes,
      range(row.requestsPerSecond, 0),
      row.cpuMicros === undefined ? "unknown" : range(row.cpuMicros, 0),
      range(row.toWorker, 2),
      row.toFloor === undefined ? "" : range(row.toFloor, 2),
      row.floor ?? "",
      ...ifCompared(row.toOther?.toFixed(2) ?? ""),
    ]);
  }
  const { rounds, millis, connections } = settings;
  console.log(table.toString());
  console.log(`Medians (middle half) of ${rounds} blocks of ${millis} ms, ${connections} connections, one workerd.`);
  console.log("Ratios are of server CPU per request, within each round. All sides share this machine's cores.");
  if (values.beside !== undefined) console.log("The last column is a ratio of means over all rounds.");
}

const otherCheckout = values.beside === undefined ? undefined : resolve(values.beside);

if (values.help) console.log(HELP);
else if (otherCheckout !== undefined && !existsSync(join(otherCheckout, "node_modules"))) {
  console.error(`--beside: ${otherCheckout} has no node_modules. Name a checkout of Meridian after its \`npm ci\`.`);
  process.exitCode = 2;
} else {
  const rows = await measure(otherCheckout);
  if (values.json) console.log(JSON.stringify({ settings, rows }, undefined, 2));
  else print(rows);
}
