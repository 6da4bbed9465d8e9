// Some origins name a header in `Vary` only if it has changed the response. Their variants stay apart.

import { describe, expect, test } from "vitest";
import { type Said, type Seen, TwoTiers } from "../../../fixtures/two-tiers.ts";

const PUBLIC = { "cache-control": "public, max-age=60", "content-type": "text/plain" };
const SITES = ["https://shop.test", "https://blog.test"];

/** The responses to one request for each value of a header. */
async function round(world: TwoTiers, name: string, values: readonly (string | undefined)[]) {
  const responses = [];
  for (const value of values) responses.push(await world.get("/a", value === undefined ? {} : { [name]: value }));
  return responses;
}

describe("a Vary that the origin sends only sometimes survives a purge", () => {
  const bucket = ({ headers }: Seen): Said => {
    const origin = headers.get("origin") ?? "";
    return {
      headers: { ...PUBLIC, ...(SITES.includes(origin) && { vary: "Origin", "access-control-allow-origin": origin }) },
    };
  };

  test.each([undefined, "https://other.test"])("at a bucket whose next request is from %s", async (first) => {
    const world = new TwoTiers({}, bucket);
    await round(world, "origin", [...SITES, ...SITES]);
    const origins = [first, ...SITES, first];
    for (const _ of [1, 2, 3]) {
      for (const _ of [1, 2]) {
        const responses = await round(world, "origin", origins);
        const allowed = responses.map(({ response }) => response.headers.get("access-control-allow-origin"));
        expect(allowed).toEqual([undefined, ...SITES, undefined]);
      }
      world.purge({ kind: "everything" });
    }
    // The variant without CORS stays while another one is fetched.
    await round(world, "origin", [first, first, SITES[0]]);
    expect((await round(world, "origin", [first]))[0]?.cache).toContain("meridian-shard;hit");
  });

  test("at a page that is translated into one language", async () => {
    const world = new TwoTiers({}, ({ headers }) =>
      headers.get("accept-language") === "de"
        ? { headers: { ...PUBLIC, vary: "Accept-Language" }, body: "de" }
        : { headers: PUBLIC, body: "en" },
    );
    async function expectOwn(...languages: string[]) {
      expect((await round(world, "accept-language", languages)).map(({ text }) => text)).toEqual(languages);
    }
    await expectOwn("de", "de", "de", "en", "en", "de");
    world.purge({ kind: "everything" });
    await expectOwn("en", "de", "de", "de");
    await world.pass(70_000);
    await expectOwn("de", "de", "en", "de");
  });

  test("at a page that redirects one language", async () => {
    const world = new TwoTiers({}, ({ headers }) =>
      headers.get("accept-language") === "fr"
        ? { status: 302, headers: { ...PUBLIC, location: "/fr", vary: "Accept-Language" } }
        : { headers: PUBLIC },
    );
    await round(world, "accept-language", ["fr", "fr", "fr", "en", "en"]);
    world.purge({ kind: "everything" });
    const responses = await round(world, "accept-language", ["en", "en", "de", "fr", "fr"]);
    expect(responses.map(({ status }) => status)).toEqual([200, 200, 200, 302, 302]);
  });
});
