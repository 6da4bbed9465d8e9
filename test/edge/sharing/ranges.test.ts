// What ranges cost an origin, through an edge, a shard and its shield. A body counts in full even if it is cancelled,
// because a real origin has sent much of it by then.

import { describe, expect, test } from "vitest";
import { KiB, MiB } from "../../../config/runtime/units.ts";
import { once } from "../../../edge/body/body-parts.ts";
import { UNCONFIRMED_MILLIS } from "../../../edge/shard/fetch/part-fill.ts";
import { fetchHeaders } from "../../fixtures/browser-headers.ts";
import { type PendingRequest, streamed } from "../../fixtures/shard-world.ts";
import { TwoTiers } from "../../fixtures/two-tiers.ts";

const [SMALL, MEDIUM, LARGE] = [MiB / 2, 8 * MiB, 8 * MiB + 1];
const CONTENT = Buffer.alloc(LARGE, "the tiles of a map;");
const RANGES = 10;
const RANGE_BYTES = 16 * KiB;
const REQUESTED_BYTES = RANGES * RANGE_BYTES;
const [HOUR, NO_LIFETIME] = ["public, max-age=3600", "public, max-age=0"];
/** Permits sharing a file without a lifetime, although each request must be revalidated. */
const PUBLIC_FILES = { sameForAll: true };
const BROWSER = { ...fetchHeaders(), "accept-encoding": "identity" };
const DATE = { "last-modified": "Mon, 01 Dec 2025 10:00:00 GMT" };

/** The validators of an origin's response with this number. */
const VALIDATORS = {
  strong: () => ({ ...DATE, etag: '"1"' }),
  weak: () => ({ ...DATE, etag: 'W/"1"' }),
  "changing strong": (serial: number) => ({ ...DATE, etag: `"${serial}"` }),
  "changing weak": (serial: number) => ({ ...DATE, etag: `W/"${serial}"` }),
  "a date": () => DATE,
  none: () => ({}),
};
type Validator = keyof typeof VALIDATORS;

class FileSite {
  readonly tiers: TwoTiers;
  readonly #file: Buffer;
  readonly #control: string;
  validators: (serial: number) => Record<string, string>;
  ignoresConditions = false;
  hidesLength = false;
  #serial = 0;
  #cost = { requests: 0, bytes: 0 };

  constructor(total: number, validator: Validator, control: string, route = {}) {
    this.#file = CONTENT.subarray(0, total);
    this.#control = control;
    this.validators = VALIDATORS[validator];
    this.tiers = new TwoTiers(route, () => ({}));
    const { shard, shield } = this.tiers;
    const fetchFromShield = shard.upstream;
    shard.upstream = async (request) => {
      const result = await fetchFromShield(request);
      return result.kind === "response" ? { ...result, body: streamed(result.body) } : result;
    };
    shield.upstream = (request) => {
      const result = shield.heldUpstream(request);
      for (const call of shield.requests.splice(0)) this.#respond(call);
      return result;
    };
  }

  /** Reads ranges all over the file, checks their bytes, and returns what they have cost. */
  async read(count = RANGES) {
    this.#cost = { requests: 0, bytes: 0 };
    for (let index = 0; index < count; index += 1) {
      const first = (index * 1_300_021) % (this.#file.length - RANGE_BYTES);
      const { status, text } = await this.get({ range: `bytes=${first}-${first + RANGE_BYTES - 1}` });
      expect([status, text === this.#file.toString("latin1", first, first + RANGE_BYTES)]).toEqual([206, true]);
    }
    return { ...this.#cost };
  }

  async get(headers: Record<string, string> = {}) {
    await this.tiers.pass(1000);
    return this.tiers.get("/land.pmtiles", { ...BROWSER, ...headers }, "GET", { address: "192.0.2.1" });
  }

  #respond({ request: { headers: requestHeaders }, respond, respondWith }: PendingRequest): void {
    const validators = this.validators(++this.#serial);
    const headers = { "content-type": "application/octet-stream", "cache-control": this.#control, ...validators };
    const names = (header: string) => Object.values(validators).includes(requestHeaders.get(header) ?? "");
    this.#cost.requests += 1;
    if (!this.ignoresConditions && names(requestHeaders.has("if-none-match") ? "if-none-match" : "if-modified-since")) {
      respond(304, headers);
      return;
    }
    const range = requestHeaders.has("if-range") && !names("if-range") ? undefined : requestHeaders.get("range");
    const [first = 0, last = this.#file.length] = range?.match(/\d+/g)?.map(Number) ?? [];
    const body = this.#file.subarray(first, last + 1);
    const where = `bytes ${first}-${first + body.length - 1}/${this.hidesLength ? "*" : this.#file.length}`;
    const all = { ...headers, "content-length": `${body.length}`, ...(range && { "content-range": where }) };
    this.#cost.bytes += body.length;
    respondWith(range ? 206 : 200, all, once(body), body.length);
  }
}

const AS_REQUESTED = { requests: RANGES, bytes: REQUESTED_BYTES };
const NOT_STRONG = ["weak", "changing weak", "a date", "none"] as const;

describe("ranges of a file above 8 MiB", () => {
  test.each(NOT_STRONG)("cost what they request if its validator is %s", async (validator) => {
    for (const control of [HOUR, NO_LIFETIME])
      expect(await new FileSite(LARGE, validator, control).read()).toEqual(AS_REQUESTED);
  });

  test("cost the same between downloads and a browser's revalidations, and say why", async () => {
    const site = new FileSite(LARGE, "weak", HOUR);
    await site.get();
    expect(await site.read()).toEqual(AS_REQUESTED);
    expect((await site.get({ range: "bytes=0-9", "if-none-match": 'W/"1"' })).status).toBe(304);
    expect(await site.read()).toEqual(AS_REQUESTED);
    expect((await site.get({ range: "bytes=0-9" })).cache).toContain("detail=too-large");
  });

  test("cost the same if the origin does not tell the length", async () => {
    const site = Object.assign(new FileSite(LARGE, "strong", HOUR), { hidesLength: true });
    expect(await site.read()).toEqual(AS_REQUESTED);
  });

  test("are cached as soon as the origin sends a strong tag", async () => {
    const site = new FileSite(LARGE, "weak", HOUR);
    await site.read();
    site.validators = VALIDATORS.strong;
    await site.read();
    await site.read();
    expect(await site.read()).toEqual({ requests: 0, bytes: 0 });
  });

  test("cost one segment if the file was replaced before its expiry", async () => {
    const site = new FileSite(LARGE, "strong", "max-age=60, must-revalidate");
    await site.read();
    site.validators = () => ({ ...DATE, etag: '"2"' });
    await site.tiers.pass(60_000);
    expect(await site.read(1)).toEqual({ requests: 1, bytes: MiB });
  });

  test.each([HOUR, NO_LIFETIME])(
    "cost a few segments once if a strong tag keeps changing, with %s",
    async (control) => {
      const site = new FileSite(LARGE, "changing strong", control);
      expect((await site.read()).bytes).toBeLessThanOrEqual(REQUESTED_BYTES + 5 * MiB);
      expect(await site.read()).toEqual(AS_REQUESTED);
    },
  );
});

describe.each([
  ["half a MiB", SMALL, {}],
  ["8 MiB", MEDIUM, {}],
  ["8 MiB on a route that forwards everything", MEDIUM, { forward: "all" }],
])("a file of %s that is read by ranges", (_name, total, route) => {
  const oneFetch = total + MiB + REQUESTED_BYTES;

  test.each(NOT_STRONG)("is cached whole if its validator is %s", async (validator) => {
    const { requests, bytes } = await new FileSite(total, validator, HOUR, route).read();
    expect(requests).toBeLessThanOrEqual(3);
    expect(bytes).toBeLessThanOrEqual(oneFetch);
  });

  test("is not fetched without a lifetime and a validator, also after downloads", async () => {
    const site = new FileSite(total, "none", NO_LIFETIME, route);
    expect(await site.read()).toEqual(AS_REQUESTED);
    await site.get();
    await site.get();
    expect(await site.read()).toEqual(AS_REQUESTED);
  });
});

test.each([NO_LIFETIME, `${NO_LIFETIME}, stale-if-error=600`])(
  "a file with %s costs its origin exactly the visitors' ranges",
  async (control) => {
    const site = new FileSite(MEDIUM, "weak", control);
    expect([await site.read(), await site.read()]).toEqual([AS_REQUESTED, AS_REQUESTED]);
  },
);

describe("a stored file without a lifetime", () => {
  test.each([
    [SMALL, "weak", PUBLIC_FILES, 0],
    [MEDIUM, "weak", PUBLIC_FILES, 0],
    [MEDIUM, "weak", { forward: "all" }, 0],
    [SMALL, "changing weak", PUBLIC_FILES, REQUESTED_BYTES],
    [MEDIUM, "changing weak", PUBLIC_FILES, REQUESTED_BYTES],
    [MEDIUM, "changing weak", { forward: "all" }, REQUESTED_BYTES],
  ] as const)("of %i bytes is fetched once if its tag is %s, under %j", async (total, validator, route, later) => {
    const site = new FileSite(total, validator, NO_LIFETIME, route);
    expect((await site.read()).bytes).toBeLessThanOrEqual(total + MiB + REQUESTED_BYTES);
    expect(await site.read()).toEqual({ requests: RANGES, bytes: later });
  });

  test("is not fetched again for a range if the origin ignores conditions", async () => {
    const site = Object.assign(new FileSite(MEDIUM, "weak", NO_LIFETIME, PUBLIC_FILES), { ignoresConditions: true });
    await site.read();
    expect(await site.read()).toEqual(AS_REQUESTED);
  });

  test("is replaced by its next version after ten minutes of ranges", async () => {
    const site = new FileSite(MEDIUM, "weak", NO_LIFETIME, PUBLIC_FILES);
    await site.read();
    site.validators = () => ({ ...DATE, etag: 'W/"2"' });
    expect((await site.get({ range: "bytes=0-9" })).response.headers.get("etag")).toBe('W/"2"');
    await site.tiers.pass(UNCONFIRMED_MILLIS);
    await site.read();
    expect(await site.read()).toEqual({ requests: RANGES, bytes: 0 });
  });

  test("gives each client of a crowd its own range if the origin does not confirm it", async () => {
    const site = new FileSite(SMALL, "changing weak", NO_LIFETIME, PUBLIC_FILES);
    await site.read();
    const responses = await Promise.all(["0-2", "4-8", "0-2"].map((range) => site.get({ range: `bytes=${range}` })));
    expect(responses.map(({ text }) => text)).toEqual(["the", "tiles", "the"]);
  });

  test("is revalidated without a range that an origin may refuse", async () => {
    const site = new FileSite(SMALL, "changing weak", NO_LIFETIME, PUBLIC_FILES);
    await site.read();
    const { text, cache } = await site.get({ range: `bytes=${"0".repeat(16)}-2` });
    expect([text, cache]).toEqual(["the", expect.stringContaining("fwd-status=200")]);
  });
});
