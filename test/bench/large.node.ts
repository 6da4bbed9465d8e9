// `npm run bench -- large`: the speed of a large body for a client close to a region's edge and far from the origin:
// whole and as a range, cold and warm, in comparison with a plain fetch over the same distance. It reports and never
// fails because of a time.

import { parseArgs } from "node:util";
import Table from "cli-table3";
import { Agent, request } from "undici";
import { millis } from "../../config/runtime/units.ts";
import { roundTrip } from "../../config/runtime/world/distance.ts";
import { REGIONS, type RegionId } from "../../config/runtime/world/regions.ts";
import { Link } from "../../control-plane/tools/local/link/link.node.ts";
import { fetchFields } from "../fixtures/browser-fields.ts";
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

const cdn = await startCdn(Number(values.port), { regions: [...new Set([ORIGIN, ...places])], distances: "emulated" });
const dispatcher = new Agent({ connections: 4 });

/** Megabytes per second of one body, from sending the request to its last byte. */
async function rate(url: string, range: string | undefined): Promise<number> {
  const startedAt = performance.now();
  const { body, statusCode } = await request(url, {
    dispatcher,
    headers: { ...fetchFields(1), ...(range !== undefined && { range, "accept-encoding": "identity" }) },
  });
  let length = 0;
  for await (const chunk of body) length += (chunk as Buffer).byteLength;
  if (statusCode >= 300 || length !== mib * 1024 * 1024) throw new Error(`${url}: ${statusCode}, ${length} bytes`);
  return length / 1000 / (performance.now() - startedAt);
}

const table = new Table({
  head: [
    "MB/s",
    "round trip to the origin",
    "plain fetch",
    "cold",
    "of plain",
    "cold range",
    "of plain",
    "warm",
    "of plain",
    "from the store",
  ],
  colAligns: ["left", "right", "right", "right", "right", "right", "right", "right", "right", "right"],
  style: { head: [], border: [] },
});
const links: Link[] = [];
try {
  const origin = new URL(cdn.cluster.origin?.url ?? "");
  for (const place of places) {
    const distance = roundTrip(REGIONS[place].place, REGIONS[ORIGIN].place);
    const link = new Link({ host: origin.hostname, port: Number(origin.port), oneWay: millis(distance / 2) });
    links.push(link);
    const plainUrl = `http://127.0.0.1:${await link.listen()}/files/large.bin?mib=${mib}`;
    const edge = cdn.cluster.edges[place];
    const [plain, whole, range, warm]: [number[], number[], number[], number[]] = [[], [], [], []];
    const near: number[] = [];
    for (let round = 0; round < rounds; round += 1) {
      const fresh = (kind: string) => `${edge}/files/large.bin?mib=${mib}&${kind}=${place}-${round}`;
      plain.push(await rate(plainUrl, undefined));
      whole.push(await rate(fresh("whole"), undefined));
      range.push(await rate(fresh("range"), `bytes=0-${mib * 1024 * 1024 - 1}`));
      warm.push(await rate(fresh("range"), undefined));
      // The warm download has filled the data centre's store. The next one adds the segments whose writes were skipped.
      await rate(fresh("range"), undefined);
      near.push(await rate(fresh("range"), undefined));
      process.stderr.write(`${place}, round ${round + 1} of ${rounds}\n`);
    }
    const median = (of: readonly number[]) => quantile(of, 0.5);
    const ofPlain = (of: readonly number[]) => (median(of) / median(plain)).toFixed(2);
    const show = (of: readonly number[]) => median(of).toFixed(1);
    table.push([
      place,
      `${distance.toFixed(0)} ms`,
      show(plain),
      show(whole),
      ofPlain(whole),
      show(range),
      ofPlain(range),
      show(warm),
      ofPlain(warm),
      show(near),
    ]);
  }
  console.log(table.toString());
  console.log(`Medians of ${rounds}; bodies of ${mib} MiB; clients beside the region's edge, the origin in ${ORIGIN}.`);
} finally {
  for (const link of links) await link.close();
  await dispatcher.close();
  await cdn.end();
}
