// `meridian purge --file` with more than one purge can take, against a fake API.

import { expect, test } from "vitest";
import { API_BODY_BYTES } from "../../../control-plane/api/body.worker.ts";
import { REASON_CHARACTERS } from "../../../control-plane/api/purges/purge-body.ts";
import { register } from "../../../control-plane/cli/commands/purge.node.ts";
import { type ApiRequest, apiForEachTest, problemReply, RECEIPT, type Responder } from "./fake-api.ts";
import { runCommand } from "./run-command.ts";

const api = apiForEachTest();

const urlsUpTo = (length: number, name = "page"): string[] =>
  Array.from({ length }, (_, index) => `https://h/${name}-${index}`);
const URLS = urlsUpTo(6_000);

async function purge(respond: Responder, input: string | Uint8Array, ...args: string[]) {
  const words = ["purge", "--file", "-", ...args, "--api", await api.start(respond), "--token", "secret"];
  return runCommand(register, words, { input });
}

const urlsOf = ({ body }: ApiRequest): string[] => body?.urls as string[];
const keysSent = () => api.requests.map(({ body }) => body?.idempotencyKey);
const receipt = (request: ApiRequest, changes: object = {}, status = 200) => ({
  status,
  body: {
    ...RECEIPT,
    id: `weur.k3f9x2.${api.requests.length}`,
    scopes: { ...RECEIPT.scopes, urls: urlsOf(request) },
    ...changes,
  },
});

test("every URL is sent once, with progress and one summary", async () => {
  const run = await purge((request) => receipt(request), URLS.join("\n"), "--idempotency-key", "k");
  expect(api.requests.flatMap(urlsOf)).toEqual(URLS);
  expect(keysSent()).toEqual(["k.1", "k.2", "k.3"]);
  expect(run).toMatchObject({ exit: 0, err: expect.stringContaining("Sent 5,000 of 6,000 scopes.") });
  expect(run.out).toMatch(
    /^applied {2}hard purge of 6000 URLs, in 3 batches\nreceipts weur.k3f9x2.1 to weur.k3f9x2.3;/,
  );
});

test("a list that one purge can take is one purge, with the given key and a receipt as its result", async () => {
  const run = await purge(
    (request) => receipt(request),
    urlsUpTo(5_000).join("\n"),
    "--idempotency-key",
    "k",
    "--json",
  );
  expect([keysSent(), JSON.parse(run.out).id]).toEqual([["k"], "weur.k3f9x2.1"]);
});

test("long URLs are divided so that each request fits the API's body", async () => {
  const long = urlsUpTo(2_000, "x".repeat(1_000));
  await purge((request) => receipt(request), long.join("\n"), "--reason", "é".repeat(REASON_CHARACTERS));
  expect(api.requests.flatMap(urlsOf)).toEqual(long);
  for (const { body } of api.requests) expect(Buffer.byteLength(JSON.stringify(body))).toBeLessThan(API_BODY_BYTES);
});

test("a batch beyond the API's rate is repeated after the time that the API names", async () => {
  const tooMany = { ...problemReply("too-many-requests", "later"), headers: { "retry-after": "0.01" } };
  const run = await purge(
    (request, count) => (count === 2 ? tooMany : receipt(request)),
    URLS.join("\n"),
    "--idempotency-key",
    "k",
  );
  expect([run.exit, keysSent()]).toEqual([0, ["k.1", "k.2", "k.2", "k.3"]]);
});

test("a refused batch ends the command with its line, and with how to send the rest", async () => {
  const refusal = problemReply("host-not-allowed", "outside", [{ pointer: "/urls/1", detail: "the token is limited" }]);
  const run = await purge((request, count) => (count === 2 ? refusal : receipt(request)), URLS.join("\n"));
  expect(run).toMatchObject({ exit: 1, out: "" });
  expect(run.err).toMatch(
    /line 2502 of the list: https:\/\/h\/page-2501\nOnly 1 of 3 batches .* --idempotency-key cli-/,
  );
});

test("a batch that misses its state makes the summary say so, and the others do not wait", async () => {
  const behind = { state: "partial", missing: ["apac"], detail: "timed out" };
  const respond: Responder = (request, count) => (count === 2 ? receipt(request, behind, 202) : receipt(request));
  const run = await purge(respond, URLS.join("\n"), "--json");
  expect(api.requests.map(({ body }) => body?.timeoutSeconds)).toEqual([30, 30, 0]);
  expect([run.exit, JSON.parse(run.out)]).toMatchObject([
    3,
    { state: "partial", missing: ["apac"], receipts: { length: 3 } },
  ]);
});

test("a warning that the purge was widened is shown once", async () => {
  const warnings = [{ code: "widened", detail: "widened to the whole host h" }];
  const run = await purge((request) => receipt(request, { warnings }), URLS.join("\n"));
  expect(run.err.match(/warning: widened to the whole host h/g)).toHaveLength(1);
});

test("a dry run adds up its batches", async () => {
  const counts = { entries: 2, bytes: 10 };
  const counted: Responder = (request) => {
    const { scopes } = receipt(request).body;
    const regions = [{ region: "weur", ...counts }];
    return { status: 200, body: { dryRun: true, soft: false, scopes, ...counts, regions, missing: [] } };
  };
  const run = await purge(counted, URLS.join("\n"), "--dry-run");
  expect(run).toMatchObject({ exit: 0, out: expect.stringContaining("6000 URLs would invalidate 6 entries") });
});

test.each([
  ["its last line is no scope", `${URLS.join("\n")}\nnews`, "standard input, line 6001 "],
  ["it is not UTF-8", Buffer.from("https://h/a\r\nhttps://h/café", "latin1"), "standard input, line 2 "],
  ["it is empty", "# nothing today\n\n", "the list is empty"],
])("nothing is sent if %s", async (_why, input, message) => {
  const run = await purge((request) => receipt(request), input);
  expect([run.exit, run.err, api.requests]).toEqual([2, expect.stringContaining(message), []]);
});

/** An API whose token is only for the host `h`. */
const limited = (request: ApiRequest) => {
  const errors = urlsOf(request).flatMap((url, index) =>
    url.startsWith("https://h/") ? [] : [{ pointer: `/urls/${index}`, detail: "the token is limited" }],
  );
  return errors.length > 0 ? problemReply("host-not-allowed", "outside", errors) : receipt(request);
};

const REFERRED = "url,referrer\nhttps://h/a,https://search.test/\nhttps://h/b,https://h/c";

test("another site's URL that the token may not purge fails the command, which names its cell and --column", async () => {
  const run = await purge(limited, REFERRED);
  expect([run.exit, api.requests.length]).toEqual([1, 1]);
  expect(run.err).toMatch(/line 2, column "referrer" of the list: https:..search.test.\n.* --column/);
});

test("--column purges only that column", async () => {
  const run = await purge(limited, REFERRED, "--column", "URL");
  expect([run.exit, api.requests.map(urlsOf)]).toEqual([0, [["https://h/a", "https://h/b"]]]);
});

test("--column without a list is a usage error", async () => {
  const words = ["purge", "https://h/a", "--column", "1", "--api", await api.start(limited), "--token", "secret"];
  expect(await runCommand(register, words)).toMatchObject({ exit: 2, err: expect.stringContaining("needs --file") });
});

test("each wrong cell has an error of its own, and nothing is sent", async () => {
  const run = await purge(limited, `${REFERRED}\nTBD,#REF!`);
  expect([run.exit, api.requests]).toEqual([2, []]);
  expect(run.err.trim().split("\n")).toEqual([
    expect.stringMatching(/^error: standard input, line 4, column "url" \("TBD"\): /),
    expect.stringMatching(/^error: standard input, line 4, column "referrer" \("#REF!"\): /),
    expect.stringContaining("--column"),
  ]);
});

test("a list's notes go to standard error, so the receipt stays as it was signed", async () => {
  const run = await purge(() => ({ status: 200, body: RECEIPT }), "URL\nhttps://h/a", "--json");
  expect([run.exit, JSON.parse(run.out)]).toEqual([0, RECEIPT]);
  expect(run.err.trim()).toBe('note: standard input, line 1 ("URL"): skipped as the heading');
});
