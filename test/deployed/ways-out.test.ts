// A purge finds every response that is derived from another: each way out of the cache, against the purges that depend
// on a response's tags. Each cell runs the deployed script on virtual time, in a deployment of its own. A neighbour with
// other tags takes the same way, which proves that the way is open and that the purge has not emptied the cache.

import { brotliDecompressSync, gunzipSync } from "node:zlib";
import { describe, expect, test, vi } from "vitest";
import { MiB } from "../../config/runtime/units.ts";
import { plainScript, WorkerRequest } from "../cost/ways/script.node.ts";
import { navigationHeaders, subresourceHeaders } from "../fixtures/browser-headers.ts";
import { ImageSite } from "./image-site.node.ts";

vi.stubGlobal("Request", WorkerRequest);

const PAGE = { type: "text/html", name: "tea", bytes: 1_500, headers: navigationHeaders(0) };
// The origin pads the photo with spaces, which its sizes lack.
const PHOTO = { type: "image/jpeg", name: "tea.jpg?w=640", bytes: 4, headers: subresourceHeaders("image") };
const FILM = { type: "video/mp4", name: "tea.mp4", bytes: 2.1 * MiB, headers: subresourceHeaders("image") };
const NO_COPIES = { edgeCache: "never" };
/** The proof needs a copy that the edge serves under its own lease. */
const LEASED_PAGE = { file: PAGE, lastingIsolates: "short leases" };
const RELOAD = { headers: { "cache-control": "max-age=0" } };
const DECODERS = { br: brotliDecompressSync, gzip: gunzipSync };

/**
 * `before` has the visits that cache a URL, three plain ones by default, and `visit` takes the way. `proof` matches
 * the Cache-Status and the text of that visit. A visit is a set of options for `Site.get`.
 */
const WAYS = {
  "an edge's copy": { ...LEASED_PAGE, visit: { isLeased: true }, proof: /^meridian-edge;hit;ttl=\d+ / },
  "a copy in the data centre's store": { ...LEASED_PAGE, visit: { isLeased: true, isolate: 1 }, proof: /detail=store/ },
  "a region's copy of the shield's page": { file: PAGE, route: NO_COPIES, from: "AMS", proof: /^meridian-shard;hit/ },
  "a row on disk": { file: PAGE, route: NO_COPIES, restarts: true, proof: /detail=shelf/ },
  "another encoding": {
    file: PAGE,
    before: Array(3).fill({ headers: { "accept-encoding": "br" } }),
    visit: { headers: { "accept-encoding": "gzip" } },
    proof: /other-coding/,
  },
  "a renewal by a 304 with fewer tags": { file: PAGE, before: [{}, {}, {}, RELOAD], proof: /;hit/, has304: true },
  "that renewal through the shield": {
    file: PAGE,
    from: "AMS",
    before: [{}, {}, {}, RELOAD],
    proof: /;hit/,
    has304: true,
  },
  "a page of a route that a query chooses": {
    file: { ...PAGE, name: "tea?v=2" },
    route: { match: { when: { query: { v: ["2"] } } } },
    proof: /;hit/,
  },
  "a listed language": {
    file: PAGE,
    route: { actions: { languages: ["de", "en"] } },
    visit: { headers: { "accept-language": "fr,en-GB;q=0.5" } },
    proof: /;hit/,
  },
  "a page beside a block": {
    file: PAGE,
    applied: { actions: { block: [{ addresses: ["192.0.2.7"] }] } },
    proof: /;hit/,
  },
  "a segment": {
    file: FILM,
    route: NO_COPIES,
    visit: { headers: { range: "bytes=1500000-1500999" } },
    proof: /^meridian-shard;hit/,
  },
  "an image's size": { file: PHOTO, route: { images: {} }, proof: /;hit.* 640 image/ },
  "a new size of a cached original": { file: PHOTO, route: { images: {} }, visit: { width: 384 }, proof: / 384 image/ },
};

const tagged = (tag) => ({ scopes: [{ kind: "tag", tag }], severity: "hard", wait: "complete", timeoutSeconds: 60 });

const PURGES = {
  "a tag": (site) => site.purge(tagged("target")),
  "a tag in tagHeader": (site) => site.purge(tagged("own-target")),
  // A webhook has no receipt. The tag for a host's pages spares files.
  async "a webhook"(site, { file }) {
    const { scopes } = tagged(file === PAGE ? "meridian-pages:*.target.test" : "target");
    await site.purge({ scopes, extent: "everywhere", missed: [], isAnnounced: true, isRepeated: true });
    await site.pass(2_500);
  },
  // The origin has the new version only after eight seconds, and visitors come meanwhile.
  async "a settle time"(site, way) {
    site.changedAt = site.time.now + 8_000;
    await site.purge({ ...tagged("target"), settleSeconds: 10 });
    for (let visit = 0; visit < 3; visit++) await site.open("target", way.visit);
    await site.pass(10_000);
  },
};

/** The sites www.target.test and www.neighbour.test. Each has one URL, with the site's name as its tags. */
class Site extends ImageSite {
  /** When the target gets its second version. */
  changedAt = Number.POSITIVE_INFINITY;
  #way;

  constructor(way) {
    const route = { images: undefined, tagHeader: "X-Tags", ...way.route };
    super(plainScript, { route, lastingIsolates: way.lastingIsolates, pageAt: (_, request) => this.#respond(request) });
    this.#way = way;
  }

  /** `isLeased`: the edge's lease is renewed first, so that it may serve its copy. */
  async open(name, { headers, isolate = 0, isLeased, width = 640 } = {}) {
    const { file, from = "IAD" } = this.#way;
    if (isLeased) await this.until(this.visit("/other", { from, isolate }));
    const sent = { ...file.headers, "accept-encoding": "identity", "cf-connecting-ip": "198.51.100.7", ...headers };
    const url = `https://www.${name}.test/${name}/${file.name.replace("640", width)}`;
    const response = await this.until(this.send(url, { from, isolate, headers: sent }));
    const bytes = Buffer.from(await this.until(response.arrayBuffer()));
    const body = DECODERS[response.headers.get("content-encoding")]?.(bytes) ?? bytes;
    const versions = [...new Set(`${body}`.match(/<v\d>/g))];
    return { versions, seen: `${response.headers.get("cache-status")} ${body.subarray(0, 30)}` };
  }

  purge(command) {
    return this.until(this.platform.command("enam", "/purges", { v: 1, by: "test", ...command }));
  }

  #respond({ url, headers }) {
    const { type, bytes } = this.#way.file;
    const name = /target|neighbour/.exec(new URL(url).pathname)?.[0];
    if (name === undefined) return { headers: { "content-type": "text/html" } };
    const version = name === "target" && this.time.now >= this.changedAt ? "<v2>" : "<v1>";
    const etag = `"${version}"`;
    // A middleware tags each response. The view adds the page's own tags, but does not run for a 304.
    const own = headers.get("if-none-match")?.includes(version) ? "" : name;
    const tags = { "cache-tag": undefined, "surrogate-key": `site ${own}`, "x-tags": `site ${own && `own-${own}`}` };
    return { body: version.repeat(bytes / version.length), headers: { "content-type": type, etag, ...tags } };
  }
}

describe.for(Object.entries(WAYS))("%s", ([, way]) => {
  test.for(Object.entries(PURGES))("is removed by %s", async ([, purge]) => {
    const site = new Site(way);
    await site.until(site.visit("/other"));
    await site.pass(5_000);
    for (const visit of way.before ?? [{}, {}, {}]) {
      for (const name of ["target", "neighbour"]) await site.open(name, visit);
      await site.pass(300);
    }
    expect(site.source.statuses.includes(304)).toBe(way.has304 ?? false);
    if (way.applied) await site.apply(way.applied);
    if (way.restarts) {
      await site.pass(20_000);
      site.deploy();
    }

    site.changedAt = site.time.now;
    await purge(site, way);
    expect((await site.open("target", way.visit)).versions).toEqual(["<v2>"]);
    const neighbour = await site.open("neighbour", way.visit);
    expect(neighbour).toEqual({ versions: ["<v1>"], seen: expect.stringMatching(way.proof) });
  });
});
