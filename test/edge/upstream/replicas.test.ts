// Which servers a shard and an edge in Europe contact, if the primary `us` has the replica `eu`.

import { describe, expect, test } from "vitest";
import { epochMillis, millis } from "../../../config/runtime/units.ts";
import { regionPlace } from "../../../config/schema/places.ts";
import type { ConfigInput, Origin, Route } from "../../../config/schema/schema.ts";
import { shieldsBefore } from "../../../config/schema/shields.ts";
import { validate } from "../../../config/schema/validate.ts";
import { NO_BODY } from "../../../edge/body/source.ts";
import { HeadersList } from "../../../edge/http/headers-list.ts";
import type { Admitted } from "../../../edge/request/admit.ts";
import { markWriter } from "../../../edge/request/writer-cookie.ts";
import { EdgeIsolate } from "../../../edge/serve/edge-isolate.ts";
import { ReplicaLag } from "../../../edge/shard/purges/replica-lag.ts";
import { SHIELD_FAILURES } from "../../../edge/tier/failures.ts";
import type { UpstreamRequest, UpstreamResponse, UpstreamResult } from "../../../edge/tier/tier.ts";
import type { RequestContext } from "../../../edge/tier/wire.ts";
import { edgeReader } from "../../../edge/upstream/edge-reader.ts";
import { fetchFromNearest, isOtherFile, type Reader } from "../../../edge/upstream/replicas.ts";
import { edgePorts, serveAt } from "../../fixtures/edge-ports.ts";
import { ShardWorld } from "../../fixtures/shard-world.ts";
import { contextWith } from "../tier/messages.ts";

const URL_A = "http://site.test/a";
const PUBLIC = { "cache-control": "public, max-age=600", "surrogate-key": "news" };
const PRIVATE = { "cache-control": "private" };
const DATA = { etag: '"1"', "content-type": "application/json" };
const IMAGE = { ...DATA, "content-type": "image/png" };
const headersOf = (headers: Record<string, string>): HeadersList => HeadersList.from(Object.entries(headers));
const changeOf = (...urls: string[]) => ({ urls, site: "http://site.test/", groups: [] });

const inputWith = (us: object = {}, route: object = {}): ConfigInput => ({
  regions: { wnam: {}, enam: {}, weur: {}, eeur: {} },
  origins: {
    us: { url: "http://us.test", place: "enam", replicas: ["eu"], ...us },
    eu: { url: "http://eu.test", place: "weur" },
    spare: { url: "http://spare.test" },
  },
  routes: [{ name: "all", origin: "us", ...route }],
});

const requestWith = (more: Partial<UpstreamRequest> = {}, context: Partial<RequestContext> = {}): UpstreamRequest => ({
  method: "GET",
  headers: new HeadersList(),
  keyed: { url: URL_A, key: "k", forwardPath: "/a" },
  vector: {},
  context: contextWith({ url: URL_A, route: "all", budgetMillis: millis(10_000), ...context }),
  ...more,
});

class Site extends ShardWorld {
  readonly disk = new Map<string, number>();
  readonly route = this.config.routes[0] as Route;
  readonly place = regionPlace(this.config, "weur");
  lag = this.restarted();
  down: string[] = [];
  status = 200;
  headers: Record<string, string> = PUBLIC;
  servers: string[] = [];
  sent: UpstreamRequest | undefined;

  constructor(input = inputWith()) {
    super(input);
    // A hub's first two events are no user's purges.
    for (const tag of ["first", "second"]) this.purge({ kind: "tag", tag });
  }

  restarted(): ReplicaLag {
    const disk = { get: (key: string) => this.disk.get(key), put: (key: string, at: number) => this.disk.set(key, at) };
    return new ReplicaLag({ disk, purgeState: this.purgeState, now: () => this.now });
  }

  get response(): UpstreamResponse {
    const times = { requestAt: this.now, responseAt: this.now, timings: {} };
    return { kind: "response", status: this.status, headers: headersOf(this.headers), body: NO_BODY, ...times };
  }

  fetchFromServers(request: UpstreamRequest, reader: Reader): Promise<UpstreamResult> {
    this.servers = [];
    this.sent = request;
    const inTurn = async (servers: readonly string[]): Promise<UpstreamResult> => {
      for (const origin of servers) {
        this.servers.push(origin);
        if (!this.down.includes(origin)) return { ...this.response, origin };
      }
      return SHIELD_FAILURES.lost;
    };
    return fetchFromNearest(request, this, () => reader, inTurn);
  }

  /** The servers that were contacted, and the replica that responded or why the primary did. */
  async read(request = requestWith(), reader = this.lag.readerFor(request, this.route, this.place)): Promise<string> {
    const result = await this.fetchFromServers(request, reader);
    return `${this.servers.join(" ")}: ${result.kind === "failure" ? "fails" : (result.whyPrimary ?? result.origin)}`;
  }

  /** The headers that a client gets from an edge. */
  async visit(method: string, headers: Record<string, string> = {}): Promise<HeadersList> {
    const ports = edgePorts(this.config, "weur", {
      fetchFromOrigin: (request, admitted) => this.fetchFromServers(request, edgeReader(request, admitted)),
    });
    const received = { method, url: URL_A, headers: headersOf(headers) };
    const served = await serveAt(new EdgeIsolate(() => this.now), ports, received);
    return served.kind === "response" ? served.sent : expect.unreachable(served.code);
  }
}

describe("a shard", () => {
  const own = (headers: Record<string, string>) => requestWith({ isOwn: true, headers: headersOf(headers) });

  test.each<[string, UpstreamRequest, Partial<Site>, string]>([
    ["a miss", requestWith(), {}, "eu: eu"],
    ["a miss without the replica", requestWith(), { down: ["eu"] }, "eu us: failover"],
    ["a miss without a lease", requestWith(), { leases: false }, "us: cut-off"],
    ["a miss with unknown purges", requestWith({ vector: { "enam.abcd": 9 } }), {}, "us: purged"],
    ["a POST without the primary", requestWith({ method: "POST" }), { down: ["us"] }, "us: fails"],
    ["a WebSocket", own({ upgrade: "websocket" }), {}, "us: write"],
    ["a writer", requestWith({}, { hasWritten: true }), {}, "us: wrote"],
    ["a token", own({ authorization: "Bearer 1" }), {}, "us: no-cookies"],
    ["a token without the primary", own({ authorization: "Bearer 1" }), { down: ["us"] }, "us eu: eu"],
    ["a program's private page", own({}), { headers: PRIVATE }, "eu us: no-cookies"],
    ["the same by a fill", requestWith(), { headers: PRIVATE }, "eu us: no-cookies"],
    ["a program's data without a lifetime", own({}), { headers: DATA }, "eu us: no-cookies"],
    ["its revalidation", requestWith({ stored: headersOf(DATA) }), { status: 304, headers: {} }, "eu us: no-cookies"],
    ["an endpoint's image without a lifetime", own({}), { headers: IMAGE }, "eu us: no-cookies"],
    ["a static file without one", requestWith({}, { url: `${URL_A}.png` }), { headers: IMAGE }, "eu: eu"],
    ["a program's public page", own({}), {}, "eu: eu"],
    ["a browser's private page", own({ cookie: "session=1" }), { headers: PRIVATE }, "eu: eu"],
    ["a redirect", requestWith(), { status: 308 }, "eu: eu"],
    ["a 400", requestWith(), { status: 400 }, "eu us: checked"],
    ["a 404", requestWith(), { status: 404 }, "eu us: checked"],
    ["a 409", requestWith(), { status: 409 }, "eu us: checked"],
    ["a 429", requestWith(), { status: 429 }, "eu: eu"],
    ["a 500", requestWith(), { status: 500 }, "eu us: checked"],
    ["a 500 without the primary", requestWith(), { status: 500, down: ["us"] }, "eu us: eu"],
    ["a 503 that failover has left", requestWith(), { status: 503 }, "eu: eu"],
    ["a 404 without the primary", requestWith(), { status: 404, down: ["us"] }, "eu us: eu"],
    ["a 304 for the client's copy", own({}), { status: 304, headers: {} }, "eu us: checked"],
    ["a 304 for its own", requestWith({ stored: headersOf(PUBLIC) }), { status: 304, headers: {} }, "eu: eu"],
  ])("chooses the servers for %s", async (_name, request, state, expected) => {
    expect(await Object.assign(new Site(), state).read(request)).toBe(expected);
  });

  test("tries a backup after all replicas", async () => {
    const site = Object.assign(new Site(inputWith({ backups: ["spare"] })), { down: ["eu", "us"] });
    expect(await site.read()).toBe("eu us spare: failover");
  });

  test.each([
    [{ kind: "url", url: URL_A }, "us: purged", "us: fails"],
    [{ kind: "tag", tag: "news" }, "eu us: purged", "eu us: fails"],
    [{ kind: "tag", tag: "other" }, "eu: eu", "eu: eu"],
  ] as const)(
    "takes no replica's response for a minute if the purge %j matches",
    async (scope, usual, withoutPrimary) => {
      const site = new Site();
      site.purge(scope);
      expect(await site.read()).toBe(usual);
      site.down = ["us"];
      site.now = epochMillis(site.now + 59_999);
      expect(await site.read()).toBe(withoutPrimary);
      site.now = epochMillis(site.now + 1);
      expect(await site.read()).toBe("eu: eu");
    },
  );

  test("revalidates with the primary after a soft purge of a stored tag", async () => {
    const site = Object.assign(new Site(), { status: 304, headers: {} });
    site.purge({ kind: "tag", tag: "news" }, "soft");
    expect(await site.read(requestWith({ stored: headersOf(PUBLIC) }))).toBe("us: purged");
  });

  test("reads other URLs from a replica during twenty forms a second", async () => {
    const site = new Site();
    site.lag.note(changeOf(...Array.from({ length: 20 * 60 * 9 }, (_, index) => `${URL_A}/${index}`)));
    expect(await site.read()).toBe("eu: eu");
  });

  test("remembers a change among many others and across a restart, but not for ever", async () => {
    const site = new Site();
    site.lag.note(changeOf(`${URL_A}/other`));
    site.lag.save();
    expect(await site.read()).toBe("eu: eu");
    site.lag.note(changeOf(URL_A));
    expect(await site.read()).toBe("us: changed");
    site.lag.note(changeOf(...Array.from({ length: 13_000 }, (_, index) => `${URL_A}/${index}`)));
    expect(await site.read()).toBe("us: changed");
    site.lag = site.restarted();
    expect(await site.read()).toBe("us: changed");
    site.now = epochMillis(site.now + 70_000);
    expect(await site.read()).toBe("eu: eu");
  });

  test("fetches a segment from the next server only if its ETag differs", () => {
    const request = requestWith({}, { segment: { etag: '"1"', total: 9 } } as Partial<RequestContext>);
    const sites = ['"1"', '"2"'].map((etag) => Object.assign(new Site(), { status: 206, headers: { etag } }));
    expect(sites.map((site) => isOtherFile(request, site.response, site))).toEqual([false, true]);
  });

  test("has only shields with the same nearest server", () => {
    const { config } = new Site(inputWith({ shield: "weur" }));
    const regions = ["wnam", "enam", "weur", "eeur"] as const;
    const shields = regions.map((region) => shieldsBefore(region, config.origins.us as Origin, config));
    expect(shields).toEqual([["enam"], [], [], ["weur"]]);
  });
});

describe("an edge", () => {
  test.each<[string, Admitted["fallback"], Partial<Site>, string]>([
    ["a private page", undefined, { headers: PRIVATE }, "eu: eu"],
    ["a private error", undefined, { status: 500, headers: PRIVATE }, "eu us: checked"],
    ["a public page", undefined, {}, "eu us: cacheable"],
    ["a page with Expires", undefined, { headers: { expires: "Fri, 01 Jan 2100 00:00:00 GMT" } }, "eu us: cacheable"],
    ["a public page with a cookie", undefined, { headers: { ...PUBLIC, "set-cookie": "a=1" } }, "eu us: cacheable"],
    ["a page with only a cookie", undefined, { headers: { "set-cookie": "a=1" } }, "eu: eu"],
    ["a fallback", "shards-unavailable", {}, "us: cacheable"],
    ["a fallback without the primary", "shards-unavailable", { down: ["us"] }, "us eu: eu"],
  ])("chooses the servers for %s", async (_name, fallback, state, expected) => {
    const site = Object.assign(new Site(), state);
    const request = requestWith({ headers: headersOf({ cookie: "session=1" }) }, { passes: true });
    const admitted = { config: site.config, route: site.route, place: { coordinates: site.place }, fallback };
    expect(await site.read(request, edgeReader(request, admitted as Admitted))).toBe(expected);
  });

  test.each<[string, string, ConfigInput, Partial<Site>, boolean]>([
    ["a write", "POST", inputWith(), {}, true],
    ["a write without replicas", "POST", inputWith({ replicas: undefined }), {}, false],
    ["a write that finds no primary", "POST", inputWith(), { down: ["us"] }, false],
    ["a read", "GET", inputWith({}, { mode: "bypass" }), { headers: { "set-cookie": "a=1" } }, false],
    ["a login", "GET", inputWith({}, { mode: "bypass" }), { headers: { "set-cookie": "a=1", location: "/" } }, true],
  ])("decides whether %s marks its client", async (_name, method, input, state, isMarked) => {
    const headers = await Object.assign(new Site(input), state).visit(method);
    expect(headers.all("set-cookie").some((line) => line.startsWith("meridian-wrote=1;"))).toBe(isMarked);
  });

  // A browser drops a `Secure` cookie over HTTP, and withholds a `Lax` one from another site's fetches.
  test.each([
    ["https", "SameSite=None; Secure"],
    ["http", "SameSite=Lax"],
  ])("marks a writer over %s with %s", (scheme, reach) => {
    const { config, route } = new Site();
    const response = new HeadersList();
    markWriter(response, 200, "POST", { config, route, client: { scheme } });
    expect(response.all("set-cookie")).toEqual([`meridian-wrote=1; Path=/; Max-Age=10; HttpOnly; ${reach}`]);
  });

  test.each([
    ["a=1; meridian-wrote=1; b=2", "a=1; b=2", /meridian-origin=us;meridian-primary=wrote/],
    ["meridian-wrote=1", undefined, /meridian-primary=wrote/],
    ["a=meridian-wrote=1", "a=meridian-wrote=1", /meridian-origin=eu$/],
  ])("forwards the cookies %s as %s, and names the server", async (cookie, forwarded, status) => {
    const site = new Site(inputWith({}, { mode: "bypass" }));
    expect((await site.visit("GET", { cookie })).get("cache-status")).toMatch(status);
    expect(site.sent?.headers.get("cookie")).toBe(forwarded);
  });
});

test.each([
  [{ replicas: ["typo"] }, {}, "must be an origin of this configuration"],
  [{ replicas: ["us"] }, {}, "name only its copies"],
  [{ replicas: ["spare"] }, {}, "write a region such as"],
  [{ backups: ["eu"] }, {}, "remove it here or from backups"],
  [{ balance: { us: 1, eu: 1 } }, {}, "remove it here or from balance"],
  [{ sticky: "client" }, {}, "keep sessions in cookies"],
  [{}, { residency: ["weur"] }, "must contain the place of us"],
])("replicas with %j and the route %j are refused with a remedy", (us, route, remedy) => {
  expect(JSON.stringify(validate(inputWith(us, route)))).toContain(remedy);
});
