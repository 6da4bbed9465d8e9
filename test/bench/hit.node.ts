// `npm run bench`: the cost of a hit, a shard's hit, a miss and an encoded page, in relation to a constant response of
// a bare Worker and of a bare Durable Object, over real sockets, and beside nginx if it is installed. Blocks of each kind alternate, so that other work on
// the machine affects all of them. Results are medians over blocks with the middle half, and ratios are calculated
// within a round. It reports and never fails because of a time. Compare different machines and days only by the ratios.

import { parseArgs } from "node:util";
import Table from "cli-table3";
import { Pool } from "undici";
import { navigationFields } from "../fixtures/browser-fields.ts";
import { NGINX, startNginx } from "./nginx.node.ts";
import { type Block, ratiosTo, type Spread, spreadOf } from "./ratios.ts";
import { type Server, startSubject } from "./server.node.ts";

const HELP = `Usage: npm run bench -- [options]

  --rounds N        how often each kind has its turn (default 10)
  --millis N        how long a turn lasts (default 400)
  --connections N   connections at once (default 16)
  --only TEXT       only the kinds with this text in their names, and the bare ones
  --json            print the numbers as JSON
  --help            show this`;

/**
 * A kind of request. `path` returns the next request's path. `answer` is checked once per block, to keep the cost out
 * of the result.
 */
interface Kind {
  readonly name: string;
  readonly path: (count: number) => string;
  /** The Accept-Encoding of the client; a browser's if undefined. */
  readonly accepts?: string;
  readonly answer?: RegExp;
  /** By default, workerd answers. */
  readonly by?: "nginx";
}

const MISS = /meridian-shard; ?fwd=(?:uri-)?miss/;

const ALL_KINDS: readonly Kind[] = [
  { name: "bare Worker", path: () => "/bare" },
  { name: "bare Worker with a hit's fields", path: () => "/bare-fields" },
  { name: "bare Durable Object", path: () => "/bare-object" },
  { name: "bare Durable Object with a hit's messages", path: () => "/bare-object-facts" },
  { name: "bare Worker that fetches", path: () => "/bare-fetch" },
  { name: "bare Durable Object that fetches", path: () => "/bare-object-fetch" },
  { name: "nginx hit", path: () => "/hit", answer: /nginx; HIT/, by: "nginx" },
  { name: "edge hit", path: () => "/edge/hit", answer: /meridian-edge; ?hit/ },
  { name: "shard hit", path: () => "/shard-alone", answer: /meridian-shard; ?hit/ },
  { name: "hit", path: () => "/hit", answer: /meridian-shard; ?hit/ },
  { name: "miss", path: (count) => `/miss?${count}`, answer: /meridian-shard; ?fwd=(?:uri-)?miss/ },
  {
    name: "miss, shield elsewhere",
    path: (count) => `/far/miss?${count}`,
    answer: /meridian-shield; ?fwd=(?:uri-)?miss/,
  },
  // A page of text, on a route that does not compress and on one that does.
  { name: "page hit, left alone", path: () => "/raw/page", accepts: "br", answer: /meridian-shard; ?hit/ },
  { name: "page hit, plain", path: () => "/page", accepts: "identity", answer: /meridian-shard; ?hit/ },
  { name: "page hit, br", path: () => "/page", accepts: "br", answer: /meridian-shard; ?hit/ },
  { name: "page miss, left alone", path: (count) => `/raw/page?${count}`, accepts: "br", answer: MISS },
  { name: "page miss, plain", path: (count) => `/page?${count}`, accepts: "identity", answer: MISS },
  { name: "page miss, br", path: (count) => `/page?${count}`, accepts: "br", answer: MISS },
  { name: "page miss, zstd", path: (count) => `/page?${count}`, accepts: "zstd", answer: MISS },
  { name: "page miss, gzip", path: (count) => `/page?${count}`, accepts: "gzip", answer: MISS },
];

const { values } = parseArgs({
  options: {
    rounds: { type: "string", default: "10" },
    millis: { type: "string", default: "400" },
    connections: { type: "string", default: "16" },
    only: { type: "string", default: "" },
    json: { type: "boolean", default: false },
    help: { type: "boolean", short: "h", default: false },
  },
});
const KINDS = ALL_KINDS.filter(({ name }) => name.startsWith("bare") || name.includes(values.only)).filter(
  ({ by }) => by === undefined || NGINX !== undefined,
);
const bounded = (text: string, most: number): number => Math.min(most, Math.max(1, Math.trunc(Number(text)) || 1));
const settings = {
  rounds: bounded(values.rounds, 100),
  millis: bounded(values.millis, 10_000),
  connections: bounded(values.connections, 256),
};

let requestCount = 0;

/** A server, and the connections to it. */
interface Target {
  readonly server: Server;
  readonly pool: Pool;
}

const targetOf = (server: Server): Target => ({
  server,
  pool: new Pool(server.url, { connections: settings.connections }),
});

/** One block: every connection sends its next request as soon as it has a response, until the time is up. */
async function block(kind: Kind, { server, pool }: Target, milliseconds = settings.millis): Promise<Block> {
  await becomesReady(kind, pool);
  const cpuBefore = server.cpuMicros();
  const startedAt = performance.now();
  let requests = 0;
  const ask = async () => {
    while (performance.now() - startedAt < milliseconds) {
      requestCount += 1;
      const { statusCode, body } = await pool.request(toAsk(kind));
      await body.dump();
      if (statusCode !== 200) throw new Error(`${kind.name}: the answer is a ${statusCode}`);
      requests += 1;
    }
  };
  await Promise.all(Array.from({ length: settings.connections }, ask));
  const micros = (performance.now() - startedAt) * 1000;
  const cpuAfter = server.cpuMicros();
  return {
    requests,
    microsPerRequest: micros / requests,
    cpuMicrosPerRequest:
      cpuBefore === undefined || cpuAfter === undefined ? undefined : (cpuAfter - cpuBefore) / requests,
  };
}

const toAsk = ({ path, accepts }: Kind) => ({
  path: path(requestCount),
  method: "GET" as const,
  headers: { ...navigationFields(requestCount), ...(accepts !== undefined && { "accept-encoding": accepts }) },
});

/** The received length of each kind's body. */
const bytesOf = new Map<string, number>();

/**
 * Requests until the response is of the measured kind. An edge's lease may have ended, and misses may have evicted the
 * object of a hit.
 */
async function becomesReady(kind: Kind, pool: Pool): Promise<void> {
  const giveUpAt = performance.now() + 30_000;
  for (;;) {
    requestCount += 1;
    const { headers, statusCode, body } = await pool.request(toAsk(kind));
    bytesOf.set(kind.name, (await body.arrayBuffer()).byteLength);
    // A shard reports this in its facts, from which the edge creates the field.
    const said = String(headers["cache-status"] ?? headers["meridian-internal-facts"] ?? "");
    if (statusCode === 200 && (kind.answer?.test(said) ?? true)) return;
    if (performance.now() > giveUpAt) throw new Error(`${kind.name}: a ${statusCode} with Cache-Status: ${said}`);
  }
}

interface Row {
  readonly name: string;
  readonly requests: number;
  readonly bytes: number;
  readonly requestsPerSecond: Spread;
  readonly cpuMicros: Spread | undefined;
  readonly toWorker: Spread;
  readonly toObject: Spread;
}

async function measure(): Promise<Row[]> {
  const subject = await startSubject();
  const workerd = targetOf(subject);
  let nginx: Target | undefined;
  const blocks = new Map<string, Block[]>(KINDS.map(({ name }) => [name, []]));
  try {
    if (NGINX !== undefined && KINDS.some(({ by }) => by === "nginx"))
      nginx = targetOf(await startNginx(NGINX, subject.originUrl));
    // Before the measurement, the object is stored and the edge has sent a request to the shard.
    const filling = [...KINDS.filter(({ name }) => name.startsWith("page hit")), "/hit", "/watched", "/watched"];
    for (const one of filling) {
      const asking = toAsk(typeof one === "string" ? { name: one, path: () => one } : one);
      await (await workerd.pool.request(asking)).body.dump();
    }
    for (let round = -1; round < settings.rounds; round += 1) {
      for (const kind of KINDS) {
        const target = (kind.by && nginx) || workerd;
        // The first round warms up connections and compilers: code is optimised after thousands of requests.
        if (round < 0) await block(kind, target, 5 * settings.millis);
        else blocks.get(kind.name)?.push(await block(kind, target));
      }
      if (!values.json) process.stderr.write(`\rround ${round + 1} of ${settings.rounds} `);
    }
    if (!values.json) process.stderr.write("\n");
  } finally {
    for (const target of [nginx, workerd]) {
      await target?.pool.close();
      await target?.server.stop();
    }
  }
  return KINDS.map(({ name }) => rowOf(name, blocks));
}

/** The cost is the server's processor time if it is known. Unlike wall-clock time, that excludes the client. */
function rowOf(name: string, blocks: ReadonlyMap<string, readonly Block[]>): Row {
  const of = (kind: string): readonly Block[] => blocks.get(kind) ?? [];
  const costs = (kind: string) => of(kind).map((one) => one.cpuMicrosPerRequest ?? one.microsPerRequest);
  const cpu = of(name).flatMap(({ cpuMicrosPerRequest }) => cpuMicrosPerRequest ?? []);
  return {
    name,
    requests: of(name).reduce((sum, { requests }) => sum + requests, 0),
    bytes: bytesOf.get(name) ?? 0,
    requestsPerSecond: spreadOf(of(name).map(({ microsPerRequest }) => 1e6 / microsPerRequest)),
    cpuMicros: cpu.length === 0 ? undefined : spreadOf(cpu),
    toWorker: ratiosTo(costs("bare Worker"), costs(name)),
    toObject: ratiosTo(costs("bare Durable Object"), costs(name)),
  };
}

const range = ({ median, low, high }: Spread, digits: number): string =>
  `${median.toFixed(digits)} (${low.toFixed(digits)} to ${high.toFixed(digits)})`;

function print(rows: readonly Row[]): void {
  const table = new Table({
    head: ["", "requests", "bytes", "requests/s", "CPU µs/request", "to bare Worker", "to bare object"],
    style: { head: [], border: [] },
    colAligns: ["left", "right", "right", "right", "right", "right", "right"],
  });
  for (const row of rows) {
    table.push([
      row.name,
      row.requests,
      row.bytes,
      range(row.requestsPerSecond, 0),
      row.cpuMicros === undefined ? "unknown" : range(row.cpuMicros, 0),
      range(row.toWorker, 2),
      range(row.toObject, 2),
    ]);
  }
  const { rounds, millis, connections } = settings;
  console.log(table.toString());
  console.log(`Medians (middle half) of ${rounds} blocks of ${millis} ms, ${connections} connections, one workerd.`);
  console.log("Ratios are of server CPU per request, within each round. All sides share this machine's cores.");
}

if (values.help) console.log(HELP);
else {
  const rows = await measure();
  if (values.json) console.log(JSON.stringify({ settings, rows }, undefined, 2));
  else print(rows);
}
