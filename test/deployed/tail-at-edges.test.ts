// What `meridian tail` shows of the requests that reach no shard, with the deployed script in short-lived isolates.

import { expect, test } from "vitest";
import { page, WholeSite, WORLDS } from "./whole-site.node.ts";

const closed = { access: { deny: { addresses: ["198.51.100.0/24"] } } };
const routes = [
  { name: "api", match: { paths: ["/api"] }, origin: "site", mode: "bypass" },
  { name: "closed", match: { paths: ["/closed"] }, origin: "site", actions: closed },
  { name: "all", origin: "site" },
];
const VISITS = 8;

const startSite = (world) => WholeSite.start({ world, config: { routes }, respond: () => page() });

/** Begins `tail`, and returns its lines. The list grows while time passes. */
async function listen(site, query = "") {
  const lines = [];
  const { body } = await site.control(`/v1/tail${query}`);
  const collect = (text) => void lines.push(...text.split("\n").filter(Boolean).map(JSON.parse));
  void body.pipeThrough(new TextDecoderStream()).pipeTo(new WritableStream({ write: collect }));
  await site.pass(15_000);
  return lines;
}

/** Visitors in Frankfurt request each path every four seconds. Returns how many of each path the listener sees. */
async function shown(site, paths, query) {
  const lines = await listen(site, query);
  const visit = (n) => site.visit(paths[n % paths.length], { from: "FRA" });
  await site.steadily(VISITS * paths.length, 4_000 / paths.length, visit);
  await site.pass(5_000);
  return paths.map((path) => lines.filter((line) => line.path === path).length);
}

test.each(WORLDS)("tail shows every uncached request and refusal (world: %s)", async (world) => {
  expect(await shown(await startSite(world), ["/api", "/closed"])).toEqual([VISITS, VISITS]);
});

test.each(WORLDS)("tail shows them while their region is silent (world: %s)", async (world) => {
  const site = await startSite(world);
  site.silent.add("weur");
  expect(await shown(site, ["/api", "/closed"])).toEqual([VISITS, VISITS]);
});

test("tail shows the refusals of an isolate that has left its silent region, and so queries no version", async () => {
  const site = await startSite("one");
  site.silent.add("weur");
  await site.steadily(10, 1_000, () => site.visit("/page", { from: "FRA" }));
  const [, refusals] = await shown(site, ["/page", "/closed"]);
  expect(refusals).toBe(VISITS);
});

test("a listener of one region sees no requests of another that works", async () => {
  expect(await shown(await startSite("new"), ["/api", "/closed", "/page"], "?region=enam")).toEqual([0, 0, 0]);
});

test("another region shows a silent one's uncached requests only until that responds again", async () => {
  const site = await startSite("one");
  const lines = await listen(site, "?region=enam");
  site.silent.add("weur");
  await site.get("/api?during", { from: "FRA" });
  site.silent.clear();
  await site.pass(6_000);
  await site.get("/api?after", { from: "FRA" });
  await site.pass(5_000);
  expect(lines.filter(({ kind }) => kind === "request")).toMatchObject([{ region: "enam", path: "/api?during" }]);
});

test("a stream of a trial's three regions ends within the Free plan's 1,000 calls", async () => {
  const site = await startSite("new");
  let polls = 0;
  site.platform.delays = (name) => {
    if (name.startsWith("meter:")) polls += 1;
    return [0, 0];
  };
  const lines = await listen(site);
  while (lines.at(-1).kind !== "ended") await site.pass(1_000);
  expect(polls).toBeGreaterThan(500);
  expect(polls).toBeLessThan(1_000);
});
