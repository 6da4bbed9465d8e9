// A `Vary` that the origin has dropped is forgotten, and one that it sends only sometimes is not.

import { describe, expect, test } from "vitest";
import { type Said, type Seen, TwoTiers } from "../../../fixtures/two-tiers.ts";

const PUBLIC = { "cache-control": "public, max-age=60", "content-type": "text/plain" };
const LANGUAGES = "en de fr es it nl pl pt".split(" ");
const SITES = LANGUAGES.map((name) => `https://${name}.test`);

/** The answers to one request for each value of a header. */
async function round(world: TwoTiers, name: string, values: readonly (string | undefined)[]) {
  const answers = [];
  for (const value of values) answers.push(await world.get("/a", value === undefined ? {} : { [name]: value }));
  return answers;
}

describe("after a purge, a dropped Vary", () => {
  async function afterDrop(name: string, values: readonly (string | undefined)[]) {
    let vary: Said["fields"] = { vary: name };
    const world = new TwoTiers({}, () => ({ fields: { ...PUBLIC, "access-control-allow-origin": "*", ...vary } }));
    for (const _ of [1, 2]) await round(world, name, [undefined, ...values]);
    vary = {};
    world.purge({ kind: "everything" });
    await round(world, name, values);
    await world.pass(70_000);
    world.seen.length = 0;
    await round(world, name, values);
    return world;
  }

  test.each([
    ["accept-language", LANGUAGES],
    ["origin", SITES],
    ["x-app-version", ["1", "1", "1", "1", "1"]],
  ])("by %s costs one fetch in a lifetime", async (name, values) => {
    expect((await afterDrop(name, values)).seen).toHaveLength(1);
  });

  test("does not come back from the disk", async () => {
    const world = await afterDrop("accept-language", LANGUAGES);
    world.restartShield();
    world.moveToColdRegion();
    await round(world, "accept-language", LANGUAGES);
    expect(world.seen.length).toBeLessThanOrEqual(2);
  });
});

describe("a Vary that the origin sends only sometimes survives a purge", () => {
  const bucket = ({ fields }: Seen): Said => {
    const origin = fields.get("origin") ?? "";
    return {
      fields: { ...PUBLIC, ...(SITES.includes(origin) && { vary: "Origin", "access-control-allow-origin": origin }) },
    };
  };

  test.each([undefined, "https://other.test"])("at a bucket whose next request is from %s", async (first) => {
    const world = new TwoTiers({}, bucket);
    await round(world, "origin", [...SITES.slice(0, 2), ...SITES.slice(0, 2)]);
    const origins = [first, ...SITES.slice(0, 2), first];
    for (const _ of [1, 2, 3]) {
      for (const _ of [1, 2]) {
        const answers = await round(world, "origin", origins);
        const allowed = answers.map(({ answer }) => answer.fields.get("access-control-allow-origin"));
        expect(allowed).toEqual([undefined, ...SITES.slice(0, 2), undefined]);
      }
      world.purge({ kind: "everything" });
    }
    // The variant without CORS stays while another one is fetched.
    await round(world, "origin", [first, first, SITES[0]]);
    expect((await round(world, "origin", [first]))[0]?.cache).toContain("meridian-shard;hit");
  });

  test("at a page that redirects one language", async () => {
    const world = new TwoTiers({}, ({ fields }) =>
      fields.get("accept-language") === "fr"
        ? { status: 302, fields: { ...PUBLIC, location: "/fr", vary: "Accept-Language" } }
        : { fields: PUBLIC },
    );
    await round(world, "accept-language", ["fr", "fr", "fr", "en", "en"]);
    world.purge({ kind: "everything" });
    const answers = await round(world, "accept-language", ["en", "en", "de", "fr", "fr"]);
    expect(answers.map(({ status }) => status)).toEqual([200, 200, 200, 302, 302]);
  });
});
