// `npm run bench -- large`: the speed of a large body for a client close to a region's edge and far from the origin:
// from its first download to a hit in the data centre, beside a plain fetch over the same distance. It never fails
// because of a time, but it fails if a download was not served by the tier that its column names.

import { parseArgs } from "node:util";
import Table from "cli-table3";
import { Agent, request } from "undici";
import { roundTrip } from "../../config/runtime/geo/distance.ts";
import { REGIONS, type RegionId } from "../../config/runtime/geo/regions.ts";
import { millis } from "../../config/runtime/units.ts";
import { Link } from "../../control-plane/local/link/link.node.ts";
import { fetchHeaders } from "../fixtures/browser-headers.ts";
import { startCdn } from "../fixtures/cluster.node.ts";
import { quantile } from "./ratios.ts";

const { values } = parseArgs({
  options: {
    mib: { type: "string", default: "50" },
    rounds: { type: "string", default: "3" },
    from: { type: "string", default: "wnam,weur" },
    port: { type: "string", default: "19020" },
  },
  strict: false,
});
const mib = Number(values.mib);
const rounds = Number(values.rounds);
const places = String(values.from).split(",") as RegionId[];
/** The region of the shop's shield in the project's configuration, and so of the shop. */
const ORIGIN: RegionId = "enam";

const cdn = await startCdn({
  frontDoor: Number(values.port),
  regions: [...new Set([ORIGIN, ...places])],
  distances: "emulated",
});
const dispatcher = new Agent({ connections: 4 });

/** Megabytes per second of one body, from sending the request to its last byte. `expected` is its `Cache-Status`. */
async function rate(url: string, expected = /(?:)/, range?: string): Promise<number> {
  const startedAt = performance.now();
  const { body, statusCode, headers } = await request(url, {
    dispatcher,
    headers: { ...fetchHeaders(1), ...(range !== undefined && { range, "accept-encoding": "identity" }) },
  });
  let length = 0;
  for await (const chunk of body) length += (chunk as Buffer).byteLength;
  const status = String(headers["cache-status"]);
  if (statusCode >= 300 || length !== mib * 1024 * 1024 || !expected.test(status)) {
    throw new Error(`${url}: ${statusCode}, ${length} bytes, ${status}`);
  }
  return length / 1000 / (performance.now() - startedAt);
}

const [MISS, FROM_REGION] = [/^(?!.*;hit)/, /meridian-shard;hit/];
/** The download before may outlast the lease. The shard then confirms the edge's copy, and sends no body. */
const FROM_DATA_CENTRE = /meridian-edge;hit|meridian-shard;hit.*detail=confirmed/;
const COLUMNS = ["plain fetch", "first", "second", "second, as a range", "from the region", "from the data centre"];

/** One rate for each column. A URL's first download is a scout, and its second one fills the cache. */
async function rates(plainUrl: string, url: string): Promise<number[]> {
  const [whole, ranged] = [`${url}&whole`, `${url}&ranged`];
  const found = [await rate(plainUrl), await rate(whole, MISS), await rate(whole, MISS)];
  await rate(ranged, MISS);
  found.push(await rate(ranged, MISS, `bytes=0-${mib * 1024 * 1024 - 1}`), await rate(ranged, FROM_REGION));
  // That download has filled the data centre's store. The next one adds the segments whose writes were skipped.
  await rate(ranged);
  return [...found, await rate(ranged, FROM_DATA_CENTRE)];
}

const table = new Table({ head: ["MB/s", "round trip to the origin", ...COLUMNS], style: { head: [], border: [] } });
const links: Link[] = [];
try {
  const origin = new URL(cdn.cluster.origin?.url ?? "");
  for (const place of places) {
    const distance = roundTrip(REGIONS[place].place, REGIONS[ORIGIN].place);
    const link = new Link({ host: origin.hostname, port: Number(origin.port), oneWay: millis(distance / 2) });
    links.push(link);
    const plainUrl = `http://127.0.0.1:${await link.listen()}/files/large.bin?mib=${mib}`;
    const edge = cdn.cluster.edges[place];
    const measured: number[][] = [];
    for (let round = 0; round < rounds; round += 1) {
      measured.push(await rates(plainUrl, `${edge}/files/large.bin?mib=${mib}&round=${place}-${round}`));
      process.stderr.write(`${place}, round ${round + 1} of ${rounds}\n`);
    }
    const medians = COLUMNS.map((_, column) =>
      quantile(
        measured.map((round) => round[column] ?? Number.NaN),
        0.5,
      ),
    );
    table.push([place, `${distance.toFixed(0)} ms`, ...medians.map((median) => median.toFixed(1))]);
  }
  console.log(table.toString());
  console.log(`Medians of ${rounds}; bodies of ${mib} MiB; clients beside the region's edge, the origin in ${ORIGIN}.`);
} finally {
  for (const link of links) await link.close();
  await dispatcher.close();
  await cdn.end();
}
