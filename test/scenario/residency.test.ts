// A route with `residency`, in real processes: texts that occur only in its requests and responses are searched for in
// everything that the other regions hold, write and exchange. The same search finds the texts of a route without
// residency.

import { randomBytes } from "node:crypto";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import type { RegionId } from "../../config/runtime/geo/regions.ts";
import { type Running, regionOf, startCdn, type VisitInit } from "../fixtures/cluster.node.ts";
import { serve } from "../fixtures/scoped.node.ts";
import { filesWith, LinkRecorder, memoriesWith } from "./residency/search.node.ts";

const ALLOWED = ["weur", "eeur"] as const satisfies readonly RegionId[];
const OTHERS = ["enam", "apac"] as const satisfies readonly RegionId[];

/** Returns every text that it is sent, in all parts of its response. */
const origin = await serve(async (request, response) => {
  let text = /\w{24}/.exec(request.url ?? "")?.[0] ?? "none";
  for await (const piece of request) text = String(piece);
  const size = request.url?.includes("large") ? 4 << 20 : 400;
  const headers = { "cache-control": "max-age=3600", etag: `"${text}"`, "cache-tag": text, "set-cookie": `a=${text}` };
  const { "set-cookie": _cookie, ...shared } = headers;
  const whole = text.repeat(Math.ceil(size / text.length)).slice(0, size);
  const [, first, last] = /^bytes=(\d+)-(\d+)$/.exec(request.headers.range ?? "") ?? [];
  const body = first === undefined ? whole : whole.slice(Number(first), Number(last) + 1);
  const part =
    first === undefined ? {} : { "content-range": `bytes ${first}-${Number(first) + body.length - 1}/${size}` };
  const own = { "accept-ranges": "bytes", "content-length": `${body.length}`, ...part };
  response.writeHead(first === undefined ? 200 : 206, { ...(request.method === "GET" ? shared : headers), ...own });
  response.end(body);
});

const recorder = new LinkRecorder();
let cdn: Running;
beforeAll(async () => {
  recorder.start();
  cdn = await startCdn({
    input: {
      origins: { shop: { url: origin.url, shield: "enam" } },
      regions: { weur: {}, eeur: {}, enam: {}, apac: {} },
      routes: [
        { name: "bound", origin: "shop", match: { paths: ["/bound/*"] }, residency: [...ALLOWED] },
        // Copies at the edges would serve the requests that make a shard write to its disk.
        { name: "all", origin: "shop", edgeCache: "never" },
      ],
    },
  });
});
afterAll(async () => {
  await cdn?.end();
  recorder.stop();
});

/**
 * Sends requests of every kind, with the text in all their parts, to the edges of some regions. Returns the statuses.
 */
async function visit(path: string, text: string, edges: readonly RegionId[]): Promise<Set<number>> {
  const headers = { "meridian-from": "DE", "x-note": text };
  const own = { ...headers, cookie: `session=${text}` };
  const requests: readonly [string, VisitInit][] = [
    [`page-${text}?q=${text}`, { headers }],
    [`page-${text}?q=${text}`, { headers }],
    [`large-${text}`, { headers: { ...headers, range: "bytes=2000000-2000100" } }],
    [`own-${text}`, { headers: own }],
    [`form-${text}`, { headers: own, method: "POST", body: text }],
  ];
  const statuses = new Set<number>();
  for (const edge of edges) {
    for (const [end, options] of requests) {
      statuses.add((await cdn.visit(`${cdn.cluster.edges[edge]}${path}${end}`, undefined, options)).status);
    }
  }
  return statuses;
}

/** Where these regions have the text, or have sent or received it. */
async function search(text: string, regions: readonly RegionId[]) {
  const links = recorder.linksWith(text, cdn.cluster, [...ALLOWED, ...OTHERS]);
  return {
    memories: await memoriesWith(text, cdn.cluster, regions),
    files: await filesWith(text, cdn.cluster, regions),
    links: links.filter((link) => regions.some((region) => link.includes(region))),
  };
}

// Other systems do not let a process read the memory of its children.
describe.skipIf(process.platform !== "linux")("what is sent on a route with residency", () => {
  const secret = randomBytes(12).toString("hex");
  const open = randomBytes(12).toString("hex");

  test("is found only in its regions, while the same search finds the texts of other routes everywhere", async () => {
    expect(await visit("/bound/", secret, ALLOWED)).toEqual(new Set([200, 206]));
    // Whatever spreads in the background has spread once these texts have, because they were sent later.
    // A shard writes to its disk during a later request.
    const spread = async () => {
      await visit("/", open, [...ALLOWED, ...OTHERS]);
      return search(open, OTHERS);
    };
    await expect.poll(spread, { timeout: 50_000, interval: 1_000 }).toMatchObject({
      memories: ["memory of enam", "memory of apac"],
      files: expect.arrayContaining([expect.stringMatching(/enam/)]),
      links: expect.arrayContaining(["weur>enam", "apac>enam"]),
    });
    expect(await search(secret, OTHERS)).toEqual({ memories: [], files: [], links: [] });
    expect((await search(secret, ALLOWED)).memories).toHaveLength(2);
  });

  test("is served by the other allowed region if one is lost", async () => {
    await cdn.cluster.stopRegion("weur");
    const late = randomBytes(12).toString("hex");
    expect(await visit("/bound/", late, ["eeur"])).toEqual(new Set([200, 206]));
    expect(await search(late, OTHERS)).toEqual({ memories: [], files: [], links: [] });
    expect(regionOf(await cdn.visit("/bound/a", "PT"))).toBe("eeur");
  });

  test("gets a 503 with a time to retry if none of its regions is left, and is not stored where it arrived", async () => {
    await cdn.cluster.stopRegion("eeur");
    const late = randomBytes(12).toString("hex");
    expect(await visit("/bound/", late, OTHERS)).toEqual(new Set([503]));
    const refused = await cdn.visit("/bound/a", "DE");
    expect([refused.status, refused.headers["retry-after"]]).toEqual([503, "1"]);
    expect(refused.text).toContain("regions-lost");
    // The edge that accepts a connection has the request in memory, and tries to send it to the allowed regions.
    const { files, links } = await search(late, OTHERS);
    expect({ files, links: links.filter((link) => !/>[we]eur$/.test(link)) }).toEqual({ files: [], links: [] });
  });
});
