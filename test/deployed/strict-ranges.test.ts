// Some file servers send 416 for a range that ends after the file. A fill widens a range to its segment, so it gets
// that 416 where its visitor would not. Each visitor must still get what the origin would have sent, whatever others
// request. The deployed script runs on virtual time.

import { describe, expect, test } from "vitest";
import { MiB } from "../../config/runtime/units.ts";
import { scriptOf } from "../cost/isolate.node.ts";
import { subresourceHeaders } from "../fixtures/browser-headers.ts";
import { type SiteOptions, SlowSite, slowest } from "./slow-site.node.ts";
import { oneRoute, type Visited, type Visitor } from "./whole-site.node.ts";

const start = await scriptOf();

const SOUND = 30_000;
const FILM = 2.5 * MiB;
const TAKES = 300;
const SAME_FOR_ALL = { sameForAll: true };
/** Letters, with a period that divides no segment. */
const TEXT = "abcdefghijklmnopqrstuvw".repeat(FILM / 20);

interface ServerOptions {
  readonly size: number;
  readonly route?: object;
  /** It ends a range with the file, as RFC 9110 says. */
  readonly isLenient?: boolean;
  /** Its 416 has no `Content-Range`. */
  readonly hidesLength?: boolean;
  /** Its `Content-Range` repeats the requested end, even beyond the file. */
  readonly isSloppy?: boolean;
  /** Its response to a range that it does not know. By default a 500. */
  readonly failure?: object;
  /** The number of the one request that gets a 503. */
  readonly failsAt?: number;
}

/** A site with one file. Its server knows only `bytes=FIRST-` and `bytes=FIRST-LAST`, and sends 500 for other ranges. */
class FileSite {
  /** The ranges that were requested from the origin; "whole" for a request without one. */
  readonly requests: string[] = [];
  version = 0;
  /** Replaces the file's default `Cache-Control`. */
  cacheControl?: string;
  site!: SlowSite;
  readonly #options: ServerOptions;
  readonly #from: string;
  #visitors = 0;

  static async start(from: string, options: ServerOptions): Promise<FileSite> {
    const files = new FileSite(from, options);
    const pageAt: SiteOptions["pageAt"] = (path, { headers }) => (path === "/clip.mp4" ? files.#respond(headers) : {});
    files.site = await SlowSite.start(start, { route: options.route ?? {}, pageAt });
    return files;
  }

  constructor(from: string, options: ServerOptions) {
    this.#from = from;
    this.#options = options;
  }

  get file(): string {
    return TEXT.slice(this.version, this.version + this.#options.size);
  }

  /** A player's request, at an isolate of its own. It ends only while time passes. */
  request(range?: string, { headers, after = 0 }: Visitor = {}): Promise<Visited> {
    const all = { ...subresourceHeaders("image"), accept: "*/*", "sec-fetch-dest": "video", ...headers };
    const sent = { ...all, "accept-encoding": "identity", ...(range && { range: `bytes=${range}` }) };
    return this.site.visit("/clip.mp4", { from: this.#from, isolate: ++this.#visitors, headers: sent, after });
  }

  async play(range?: string, visitor?: Visitor): Promise<Visited> {
    const visited = await this.site.until(this.request(range, visitor));
    await this.site.pass(1_500);
    return visited;
  }

  /** Plays from a byte to the end, and expects exactly those bytes. */
  async expectFrom(first: number): Promise<void> {
    const { status, text } = await this.play(`${first}-`);
    expect(status).toBe(206);
    expect(text === this.file.slice(first), "the bytes are the file's").toBe(true);
  }

  /** Sends the scout, if the route needs one. A scout keeps its range. */
  async scout(): Promise<void> {
    if (!("sameForAll" in (this.#options.route ?? {}))) await this.play("0-1");
    this.requests.length = 0;
  }

  #respond(request: Headers): ReturnType<SiteOptions["pageAt"]> {
    const { size, isLenient, hidesLength, isSloppy, failure, failsAt } = this.#options;
    const etag = `"${this.version}"`;
    const range = (request.get("if-range") ?? etag) === etag ? request.get("range")?.slice("bytes=".length) : undefined;
    const headers = { "content-type": "video/mp4", "accept-ranges": "bytes", etag };
    if (this.cacheControl) headers["cache-control"] = this.cacheControl;
    const error = { takes: TAKES, body: "", cacheControl: "" };
    this.requests.push(range ?? "whole");
    if (this.requests.length === failsAt) return { ...error, status: 503 };
    if (request.get("if-none-match") === etag) return { takes: TAKES, status: 304, headers };
    if (range === undefined) return { takes: TAKES, body: this.file, headers };
    const [, from, to] = /^(\d+)-(\d*)$/.exec(range) ?? [];
    if (from === undefined) return { ...error, status: 500, ...failure };
    const [first, last] = [Number(from), to ? Number(to) : size - 1];
    if (first >= size || (last >= size && !isLenient))
      return { ...error, status: 416, headers: hidesLength ? {} : { "content-range": `bytes */${size}` } };
    const body = this.file.slice(first, last + 1);
    const part = { "content-range": `bytes ${first}-${isSloppy ? last : first + body.length - 1}/${size}` };
    return { takes: TAKES, status: 206, body, headers: { ...headers, ...part } };
  }
}

describe.each([
  ["in the shield's region", "IAD", 1],
  ["behind a shield", "AMS", 2],
])("%s", (_, from, tiers) => {
  describe.each([
    ["a default route", {}],
    ["sameForAll", SAME_FOR_ALL],
  ])("with %s", (_, route) => {
    test.each([
      ["names the length", false],
      ["names no length", true],
    ])("a sound plays for every visitor, and is stored, if the 416 %s", async (_, hidesLength) => {
      const files = await FileSite.start(from, { size: SOUND, route, hidesLength });
      for (const _ of ["first", "second"]) await files.expectFrom(0);
      files.requests.length = 0;
      await files.expectFrom(0);
      expect(files.requests).toEqual([]);
    });

    test("every visitor gets the index at the end of a film", async () => {
      const files = await FileSite.start(from, { size: FILM, route });
      await files.scout();
      for (const _ of ["first", "second", "third"]) await files.expectFrom(FILM - 5_000);
    });

    test("the end of a stored film is right after the film has expired and changed", async () => {
      const files = await FileSite.start(from, { size: FILM, route });
      await files.scout();
      await files.expectFrom(0);
      files.version += 1;
      await files.site.pass(3_700_000);
      for (const _ of ["first", "second"]) await files.expectFrom(FILM - 5_000);
    });

    test.each([
      ["a suffix", "-500", {}],
      ["several ranges beyond the end, with If-Range", "40000-40001,50000-50001", { "if-range": '"0"' }],
    ])("the error for %s neither reaches nor delays other visitors", async (_, range, headers) => {
      const files = await FileSite.start(from, { size: SOUND, route });
      await files.scout();
      const others = [1, 2, 3].map(() => files.request(undefined, { after: 50 }));
      const [, ...visits] = await files.site.until(Promise.all([files.request(range, { headers }), ...others]));
      expect(files.requests).toContain(range);
      expect(visits.map(({ status }) => status)).toEqual([200, 200, 200]);
      expect(slowest(visits)).toBeLessThan(tiers === 1 ? 3 * TAKES : 5 * TAKES);
    });

    test("a crowd shares the file that a download with an outdated If-Range gets", async () => {
      const files = await FileSite.start(from, { size: SOUND, route, isLenient: true });
      await files.scout();
      const resumed = files.request(`${3 * MiB}-`, { headers: { "if-range": '"old"' } });
      const others = [1, 2, 3].map(() => files.request(undefined, { after: 50 }));
      const visits = await files.site.until(Promise.all([resumed, ...others]));
      expect(visits.map(({ text }) => text === files.file)).toEqual([true, true, true, true]);
      expect(files.requests).toEqual([...Array(tiers).fill(`${3 * MiB}-${4 * MiB - 1}`), "whole"]);
    });

    test.each([
      ["resuming a complete file", `${SOUND}-`],
      ["a range that is a whole segment", `0-${MiB - 1}`],
    ])("%s gets the origin's 416, by one request", async (_, range) => {
      const files = await FileSite.start(from, { size: SOUND, route });
      await files.scout();
      expect(await files.play(range)).toMatchObject({ status: 416 });
      expect(files.requests).toHaveLength(1);
    });
  });

  test("the error for one visitor's range is not stored, although its status has a TTL", async () => {
    const route = { ...SAME_FOR_ALL, ttl: { byStatus: { 500: 10 } } };
    const files = await FileSite.start(from, { size: SOUND, route });
    expect(await files.play("-500")).toMatchObject({ status: 500 });
    expect(await files.play()).toMatchObject({ status: 200 });
  });

  test.each([
    ["a 500", {}, {}],
    ["a 500 whose status has a TTL", {}, { ttl: { byStatus: { 500: 10 } } }],
    ["a 400 with max-age", { status: 400, cacheControl: "max-age=3600" }, {}],
  ])("after an unusable 206, %s for one visitor's range is neither shared nor stored", async (_, failure, route) => {
    const server = { size: SOUND, isLenient: true, isSloppy: true, failure };
    const files = await FileSite.start(from, { ...server, route: { ...SAME_FOR_ALL, ...route } });
    const others = [1, 2, 3].map(() => files.request("0-999", { after: 50 }));
    const visits = await files.site.until(Promise.all([files.request("-500"), ...others]));
    visits.push(await files.play("0-999"));
    expect(visits.map(({ status }) => status)).toEqual([failure.status ?? 500, 206, 206, 206, 206]);
  });

  test("a range beyond the end with an outdated If-Range gets the whole file", async () => {
    const files = await FileSite.start(from, { size: SOUND, route: SAME_FOR_ALL });
    const visited = await files.play(`${SOUND}-`, { headers: { "if-range": '"old"' } });
    expect(visited).toMatchObject({ status: 200, text: files.file });
  });

  test("a 416 without a length costs each tier one more request, and never the whole file", async () => {
    const files = await FileSite.start(from, { size: FILM, route: SAME_FOR_ALL, isLenient: true, hidesLength: true });
    expect(await files.play(`${30 * MiB}-`)).toMatchObject({ status: 416 });
    expect(files.requests).toEqual([...Array(tiers).fill(`${30 * MiB}-${31 * MiB - 1}`), `${30 * MiB}-`]);
  });

  test("20 ranges of one segment share one request", async () => {
    const files = await FileSite.start(from, { size: FILM, route: SAME_FOR_ALL, isLenient: true });
    const firsts = Array.from({ length: 20 }, (_, index) => index * 1_000);
    const visits = await files.site.until(Promise.all(firsts.map((first) => files.request(`${first}-${first + 99}`))));
    expect(visits.map(({ text }) => text)).toEqual(firsts.map((first) => files.file.slice(first, first + 100)));
    expect(files.requests).toEqual([`0-${MiB - 1}`]);
  });
});

test("at new isolates after config apply, each own range is requested once, and its error reaches only its visitor", async () => {
  const server = { size: SOUND, isLenient: true, isSloppy: true, failsAt: 3 };
  const files = await FileSite.start("IAD", { ...server, route: SAME_FOR_ALL });
  await files.site.submit(oneRoute({ ...SAME_FOR_ALL, ttl: { defaultSeconds: 300 } }));
  await files.site.pass(2_000);
  const others = [1, 2, 3].map(() => files.request("0-999", { after: 200 }));
  const visits = await files.site.until(Promise.all([files.request("7-99"), ...others]));
  expect(files.requests).toEqual([`0-${MiB - 1}`, "7-99", "0-999", "0-999", "0-999"]);
  expect(visits.map(({ status }) => status)).toEqual([206, 503, 206, 206]);
});

test("a region that revalidates with one visitor's range keeps the error of the shield's repetition from others", async () => {
  const files = await FileSite.start("AMS", { size: SOUND, isLenient: true, isSloppy: true, route: SAME_FOR_ALL });
  files.cacheControl = "public, no-cache";
  for (const _ of [1, 2, 3]) await files.play();
  // Only the shield loses the file.
  files.cacheControl = "no-store";
  await files.site.until(files.site.visit("/clip.mp4", { from: "IAD", headers: { "accept-encoding": "identity" } }));
  files.cacheControl = "public, no-cache";
  await files.site.pass(1_500);
  const others = [1, 2, 3].map(() => files.request("0-999", { after: 50 }));
  const visits = await files.site.until(Promise.all([files.request("-500"), ...others]));
  expect(visits.map(({ status }) => status)).toEqual([500, 206, 206, 206]);
});
