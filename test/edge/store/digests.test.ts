// Every digest that a client gets is true, also after Meridian has cut a range from a file, or made a file of ranges.

import { hash } from "node:crypto";
import { expect, test } from "vitest";
import { type Seen, TwoTiers } from "../../fixtures/two-tiers.ts";

const digestsOf = (text: string) => ({
  "content-digest": `sha-256=:${hash("sha256", text, "base64")}:`,
  "content-md5": hash("md5", text, "base64"),
});

function siteWith(file: string): TwoTiers {
  const usual = {
    "content-type": "application/zip",
    "cache-control": "max-age=600",
    etag: '"1"',
    "repr-digest": digestsOf(file)["content-digest"],
  };
  return new TwoTiers({}, ({ headers }: Seen) => {
    const [, from, to] = /^bytes=(\d+)-(\d*)$/.exec(headers.get("range") ?? "") ?? [];
    const body = from === undefined ? file : file.slice(Number(from), to ? Number(to) + 1 : undefined);
    const own = { ...usual, ...digestsOf(body), "content-length": `${body.length}` };
    if (from === undefined) return { headers: own, body };
    const range = `bytes ${from}-${Number(from) + body.length - 1}/${file.length}`;
    return { status: 206, headers: { ...own, "content-range": range }, body };
  });
}

const get = (cdn: TwoTiers, range?: string) => cdn.get("/a.zip", { "user-agent": "curl", ...(range && { range }) });
const fileOf = (length: number): string => "0123456789".repeat(length / 10);

const WHOLE = undefined;
test.each([
  [5_000, [WHOLE, WHOLE, "bytes=10-19", "bytes=0-9,4000-4009", WHOLE]],
  [5_000, ["bytes=10-19", "bytes=20-29", "bytes=30-39", WHOLE, WHOLE]],
  [1_500_000, ["bytes=0-99", "bytes=100-199", "bytes=1400000-", WHOLE, WHOLE]],
  [3_000_000, ["bytes=0-99", "bytes=100-199", "bytes=2000000-2000099", WHOLE, WHOLE]],
])("no digest of a file of %i bytes is false after the ranges %j", async (length, ranges) => {
  const file = fileOf(length);
  const cdn = siteWith(file);
  for (const range of ranges) {
    const { text, response } = await get(cdn, range);
    for (const [name, value] of Object.entries(digestsOf(text))) {
      expect([range, response.headers.get(name) ?? value]).toEqual([range, value]);
    }
    expect(response.headers.get("repr-digest")).toBe(digestsOf(file)["content-digest"]);
  }
});

test("a range that is the whole file keeps its digests, and so does the file", async () => {
  const file = fileOf(5_000);
  const cdn = siteWith(file);
  for (const range of ["bytes=0-", "bytes=0-", "bytes=0-", WHOLE]) {
    expect(Object.fromEntries((await get(cdn, range)).response.headers)).toMatchObject(digestsOf(file));
  }
});
