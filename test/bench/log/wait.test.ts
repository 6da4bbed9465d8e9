// How long a log's visitors wait: the visits that a log describes, the arithmetic of the two baselines, and what the
// deployed script's replay notices. The logs are tiny, and all times are virtual.

import { expect, onTestFinished, test, vi } from "vitest";
import { Chances } from "../../sim/chance.ts";
import type { Logged } from "./access-log.node.ts";
import { type Audience, byAddresses, mostlyNear } from "./audience.node.ts";
import type { Waits } from "./browsers.node.ts";
import { isPrivate } from "./logged-site.ts";
import { type Options, optionsOf } from "./options.node.ts";
import { tripBetween } from "./places.ts";
import { type Traffic, trafficOf } from "./traffic.ts";
import { figuresOf } from "./wait-figures.ts";
import { reportWaits, type WaitOptions } from "./wait-report.node.ts";
import { type MeridianOptions, waitsBehindMeridian, waitsBehindOrdinaryCdn, waitsWithoutCdn } from "./waits.node.ts";

/** A client's name begins with its data centre. */
const BY_NAME: Audience = { description: "where their names say", dataCentreOf: (client) => client.slice(0, 3) };
const ORIGIN = { at: "FRA", pageMillis: 100 };
const ATLANTIC = tripBetween("IAD", "FRA");

const get = (second: number, client: string, target = "/", rest: Partial<Logged> = {}): Logged => ({
  ...{ at: 1_000 * second, client, method: "GET", target, status: 200, bytes: 100, agent: undefined },
  ...rest,
});
const traffic = (log: readonly Logged[], denser = 1): Traffic =>
  trafficOf(log, { ttlSeconds: 60, audience: BY_NAME, denser });
const loggedSteps = ({ steps }: Traffic) => steps.filter(({ request }) => !isPrivate(request));
const inOrder = (log: readonly Logged[], { ofRequest }: Waits) => log.map((request) => ofRequest.get(request));
const waitOptions = async (...args: string[]) => ((await optionsOf(["file", ...args])) as Options).wait as WaitOptions;

test("files belong to the page before them, and a pause of over two minutes begins a new visit", () => {
  const log = [
    [0, "/"],
    [1, "/a.css"],
    [11, "/b.png"],
    [22, "/c.png"],
    [142, "/next"],
    [263, "/"],
  ] as const;
  const steps = loggedSteps(traffic(log.map(([second, target]) => get(second, "FRA", target))));
  expect(steps.map(({ kind, files, isFirst }) => [kind, files.length, isFirst])).toEqual([
    ["first page", 2, true],
    ["file", 0, false],
    ["later page", 0, false],
    ["first page", 0, true],
  ]);
});

test("denser traffic moves visits together, and keeps the pauses within each", () => {
  const log = [get(0, "FRA"), get(30, "FRA"), get(600, "IAD"), get(630, "IAD")];
  expect(loggedSteps(traffic(log, 60)).map(({ at }) => at / 1_000)).toEqual([0, 10, 30, 40]);
});

test("a quarter of the visits get a private page, a quarter a member's page, and a quarter a POST", () => {
  const { steps } = traffic(Array.from({ length: 8 }, (_, visit) => get(visit, `FRA${visit}`)));
  const added = ["uncacheable page", "member's page", "POST"];
  expect(steps.slice(8).map(({ kind }) => kind)).toEqual([...added, ...added]);
});

test.each([
  ["the first fifth of a log", Array.from({ length: 5 }, () => undefined), [false, true, true, true, true]],
  ["a robot", ["Mozilla/5.0", "Mozilla/5.0 (Googlebot)", "curl/8", "-"], [true, false, false, false]],
  ["nobody in a short log without agents", ["-", "-"], [true, true]],
])("%s only fills the caches", (_, agents, counted) => {
  const log = agents.map((agent, second) => get(second, "FRA", "/a.png", { agent }));
  expect(traffic(log).steps.map(({ isCounted }) => isCounted)).toEqual(counted);
});

test("without a CDN, a visit's first request takes three round trips, and later ones take one", async () => {
  const log = [get(0, "IAD"), get(1, "IAD", "/a.png"), get(2, "IAD", "/b.png")];
  const played = traffic(log);
  const waits = await waitsWithoutCdn(played, ORIGIN);
  const [page, file] = [3 * (10 + ATLANTIC) + 100, 10 + ATLANTIC + 5];
  expect(inOrder(log, waits)).toEqual([page, file, file]);
  expect(figuresOf("page view", played.steps, waits, waits)).toMatchObject({ count: 1, mean: page + 50 + file });
});

/** A new visit's connection. */
const HIT = 3 * 10;
/** A request from the upper cache to the origin next to it. */
const [FETCH, HANDSHAKES] = [2 + 100, 2 * 2];
const MISS = HIT + ATLANTIC + FETCH;

test.each([
  ["hits in the data centre", get(59, "IAD2"), HIT],
  ["ignores a campaign's parameters", get(1, "IAD2", "/?utm_source=a"), HIT],
  ["hits in the upper cache", get(1, "FRA"), HIT + 2],
  ["joins equal requests", get(0.05, "IAD2"), MISS + HANDSHAKES - 50],
  ["keeps its connection to the origin", get(1, "IAD2", "/other"), MISS],
  ["fetches an expired page again", get(90, "IAD2"), MISS + HANDSHAKES],
  ["sends a POST straight to the origin", get(1, "IAD2", "/", { method: "POST" }), 3 * 10 + 3 * ATLANTIC + 100],
])("the ordinary CDN %s", async (_, second, millis) => {
  const log = [get(0, "IAD1"), second];
  expect(inOrder(log, await waitsBehindOrdinaryCdn(traffic(log), ORIGIN))).toEqual([MISS + HANDSHAKES, millis]);
});

test("with three tiers, the ordinary CDN responds from the visitor's region, but makes no detour in the origin's", async () => {
  const log = [get(0, "IAD"), get(1, "ORD"), get(2, "MUC")];
  expect(inOrder(log, await waitsBehindOrdinaryCdn(traffic(log), ORIGIN, { tiers: 3 }))).toEqual([
    HIT + tripBetween("IAD", "enam") + tripBetween("enam", "FRA") + FETCH + HANDSHAKES,
    HIT + tripBetween("ORD", "enam"),
    HIT + tripBetween("MUC", "FRA"),
  ]);
});

test("with a window, the ordinary CDN serves an expired page at once", async () => {
  const log = [get(0, "IAD1"), get(90, "IAD2"), get(400, "IAD3")];
  const played = trafficOf(log, { ttlSeconds: 60, cachesPages: true, audience: BY_NAME, denser: 1 });
  const waits = await waitsBehindOrdinaryCdn(played, ORIGIN, { staleSeconds: 100 });
  expect(inOrder(log, waits)).toEqual([MISS + HANDSHAKES, HIT, MISS + HANDSHAKES]);
});

test("the ordinary CDN stores no 404", async () => {
  const log = [0, 1].map((second) => get(second, `IAD${second}`, "/", { status: 404 }));
  expect(inOrder(log, await waitsBehindOrdinaryCdn(traffic(log), ORIGIN))).toEqual([MISS + HANDSHAKES, MISS]);
});

test("a request is slower only by more than 20 ms, and one without a response has no time", () => {
  const log = [0, 1, 2, 3].map((second) => get(second, "FRA", "/a.png"));
  const waits = (...times: number[]): Waits => ({
    ofRequest: new Map(times.map((millis, index) => [log[index] as Logged, millis])),
    ofStep: new Map(),
  });
  const figures = figuresOf("file", traffic(log).steps, waits(31, 2, 30), waits(10, 10, 10, 10));
  expect(figures).toEqual({ count: 3, median: 30, p95: 31, mean: 21, slowerShare: 1 / 3 });
});

test("a wrong or missing place makes visitors wait longer, and so does an isolate's start", async () => {
  const page = get(0, "FRA");
  const waitWith = async (options: Partial<MeridianOptions>): Promise<number> => {
    const usual = { place: "weur", startMillis: 0, idleSeconds: 120 } as const;
    const { ofRequest, wrong } = await waitsBehindMeridian(traffic([page]), ORIGIN, { ...usual, ...options });
    expect([...wrong.values()]).toEqual([]);
    return ofRequest.get(page) as number;
  };
  const right = await waitWith({});
  expect(await waitWith({ place: "oc" })).toBeGreaterThan(right + tripBetween("FRA", "oc"));
  expect(await waitWith({ place: undefined })).toBeGreaterThan(right + tripBetween("FRA", "wnam"));
  // After an idle second, the shard needs a new isolate.
  expect(await waitWith({ startMillis: 500, idleSeconds: 1 })).toBeGreaterThan(right + 400);
});

test.each([
  ["a single file", get(0, "FRA", "/a.png"), "There are no page views"],
  ["only a robot", get(0, "FRA", "/", { agent: "curl/8" }), "No waits to compare"],
])("the report on a log with %s says what it cannot compare", async (_, request, sentence) => {
  const print = vi.spyOn(console, "log").mockReturnValue();
  onTestFinished(() => print.mockRestore());
  await reportWaits([request], await waitOptions());
  const printed = print.mock.calls.join("\n");
  expect(printed).toContain(sentence);
  expect(printed).not.toMatch(/NaN|undefined|Infinity/);
});

test("visitors are placed by their addresses, or near the origin", async () => {
  const chance = new Chances(1).of("test");
  const { dataCentreOf } = await byAddresses();
  expect(tripBetween(dataCentreOf("133.11.0.1", chance), "NRT")).toBeLessThan(10);
  for (const client of ["10.0.0.1", "host.test", "::1"]) expect(dataCentreOf(client, chance)).toMatch(/^[A-Z]{3}$/);
  expect(mostlyNear("oc").description).toContain("SYD");
});

test.each([
  [["--origin-at", "fra"], "FRA", "weur"],
  [["--origin-at", "apac-se"], "apac-se", "apac-se"],
  [["--origin-at", "AKL", "--place", "enam"], "AKL", "enam"],
  [["--place", "none"], "IAD", undefined],
])("with %j, the origin is at %s and its configured place is %s", async (args, at, place) => {
  expect(await waitOptions(...args)).toMatchObject({ origin: { at }, place });
});

test.each([
  ["origin-at", "Frankfurt"],
  ["origin-ms", "0.4"],
  ["origin-ms", "10001"],
  ["place", "FRA"],
  ["visitors", "DE"],
  ["denser", "0"],
  ["start-ms", ""],
  ["only", "both"],
])("--%s refuses %j, and says what it needs", async (option, value) => {
  await expect(waitOptions(`--${option}`, value)).rejects.toThrow(new RegExp(`^--${option} needs .+, not "${value}"`));
});
