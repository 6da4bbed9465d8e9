// `meridian purge --prefetch` against a fake API: which files it fetches, and how it reports a wrong folder or a file
// that the next purge would remove.

import { join } from "node:path";
import { expect, test } from "vitest";
import { emptyPrefetchResult } from "../../../../control-plane/api/prefetch/prefetch-run.ts";
import { register } from "../../../../control-plane/cli/commands/purge.node.ts";
import { buildErrors } from "../../../../control-plane/client/build-files.ts";
import { BUILD_URLS, buildApi, writeBuild } from "../../client/built-site.ts";
import { apiForEachTest, RECEIPT, type Responder } from "../fake-api.ts";
import { runCommand } from "../run-command.ts";

const api = apiForEachTest();

const PREFIX = ["--prefix", "https://h/docs/"];

async function ship(respond: Responder, args: readonly string[] = PREFIX, folder = writeBuild()) {
  const connection = ["--api", await api.start(respond), "--token", "secret"];
  return runCommand(register, ["purge", ...args, "--keep-immutable", "--prefetch", folder, ...connection]);
}

/** An API that refuses each request after the first `count`. */
const refusingAfter =
  (count: number): Responder =>
  (...request) =>
    api.requests.length > count ? { status: 400, body: "refused" } : buildApi()(...request);

test("only hashed scripts and styles are fetched, after the purge and as browsers spell them", async () => {
  const run = await ship(buildApi(), [...PREFIX, "--json"]);
  expect(run).toMatchObject({ exit: 0, err: expect.stringMatching(/^Not prefetched.*: \/config\.js\s*$/) });
  expect(api.requests[1]).toMatchObject({ url: "/v1/prefetch", body: { urls: BUILD_URLS, after: RECEIPT.id } });
  expect(JSON.parse(run.out)).toMatchObject({ id: RECEIPT.id, prefetch: { warm: 3 } });
});

test("a hash of small letters counts beside other hashed files, and a word elsewhere is named as left out", async () => {
  const hashed = ["assets/a-4f2aB9c1.js", "assets/b-qxk_z-ab.js", "assets/c.fedcbaab01234567.css"];
  const run = await ship(buildApi(), PREFIX, writeBuild([...hashed, "settings.js", "assets/logo-qxkwzpab.png"]));
  expect(api.requests[1]).toMatchObject({ body: { urls: hashed.map((path) => `https://h/docs/${path}`) } });
  expect(run.err).toMatch(/do not look hashed: \/settings\.js\s*$/);
});

test("Turbopack's names count as hashed", async () => {
  const hashed = ["00-oq1p4h3-64.js", "03jwh5lprxa-s.js", "0ky06-ir-w0ye.js", "turbopack-0d-2r3_6cj-9z.js"];
  await ship(buildApi(), PREFIX, writeBuild(hashed));
  expect(api.requests[1]).toMatchObject({ body: { urls: hashed.map((path) => `https://h/docs/${path}`) } });
});

test.each([
  ["weur responded with status 404", true],
  ["The regions that may serve this request cannot be reached.", false],
])("the cause '%s' is printed, and blames the folder: %s", (detail, blamesFolder) => {
  const failures = [{ url: BUILD_URLS[0], detail }];
  const errors = buildErrors({ ...emptyPrefetchResult(), failures });
  expect(errors.at(-1)).toBe(`${BUILD_URLS[0]}: ${detail}`);
  expect(errors.join().includes("this folder")).toBe(blamesFolder);
});

test.each(BUILD_URLS)("a warning names the one file that is not immutable: %s", async (unmarked) => {
  const run = await ship(buildApi({ unmarked }));
  expect(run).toMatchObject({ exit: 0, err: expect.stringContaining(`the next purge will remove ${unmarked},`) });
});

test.each([{ failed: 1 }, { unstored: 1 }, { warm: 0, passedOver: 3 }])("%j is exit code 3", async (counts) => {
  const run = await ship(buildApi({ counts }));
  expect(run).toMatchObject({ exit: 3, err: expect.stringContaining("this folder at that prefix") });
});

test("a refused prefetch does not hide the purge's receipt", async () => {
  const run = await ship(refusingAfter(1), [...PREFIX, "--json"]);
  expect(run).toMatchObject({ exit: 3, err: expect.stringContaining("The purge holds") });
  expect(JSON.parse(run.out)).toMatchObject({ id: RECEIPT.id });
});

test("a check that fails is a warning", async () => {
  expect(await ship(refusingAfter(2))).toMatchObject({ exit: 0, err: expect.stringContaining("could not check") });
});

test.each<[string, string[], () => string, string]>([
  ["no prefix", ["--everything"], writeBuild, "exactly one prefix"],
  ["two prefixes", [...PREFIX, "https://h/blog/"], writeBuild, "exactly one prefix"],
  ["a missing folder", PREFIX, () => join(writeBuild(), "missing"), "cannot read the folder"],
  ["a folder of sources", PREFIX, () => writeBuild(["main.js"]), "no script or style sheet with a hashed name"],
])("%s purges nothing", async (_name, args, folder, error) => {
  expect(await ship(buildApi(), args, folder())).toMatchObject({ exit: 2, err: expect.stringContaining(error) });
  expect(api.requests).toEqual([]);
});
