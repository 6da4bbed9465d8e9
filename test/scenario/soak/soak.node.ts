// A soak: a CDN of real processes under continuous load and with purges from all regions, while links are cut and
// processes are killed. After the last fault, every accepted purge must become complete and be known to every hub, and
// every page must be available. The soak stops at the first response that breaks a promise.

import { setTimeout as sleep } from "node:timers/promises";
import type { RegionId } from "../../../config/runtime/geo/regions.ts";
import { type Running, startCdn } from "../../fixtures/cluster.node.ts";
import { type Chance, Chances } from "../../sim/chance.ts";
import { MUTANTS } from "../../sim/mutants.ts";
import { Book } from "./book.ts";
import { Clients } from "./clients.node.ts";
import { Faults, nextFault } from "./faults.node.ts";
import { mutatedTree, SOAK_ENTRY } from "./mutated-tree.node.ts";
import { PAGES } from "./pages.ts";
import { Purger, wishBy } from "./purger.node.ts";
import { configurationFor, type Site, startSite } from "./site.node.ts";

export interface SoakOptions {
  readonly regions: readonly RegionId[];
  /** The soak continues until both are reached. */
  readonly purges: number;
  readonly minutes: number;
  readonly seed: number;
  readonly frontDoor: number;
  /** The number of clients at each region's place, and of concurrent purges. */
  readonly clientsEach: number;
  readonly purgers: number;
  /** A mutant of the simulator, by name. */
  readonly mutant?: string | undefined;
  /** Called with each line of the log. */
  readonly say: (line: string) => void;
}

/** The result of a soak. It passed if there are neither breaches nor problems. */
export interface SoakOutcome {
  readonly book: Book;
  readonly purger: Purger;
  readonly clients: Clients;
  readonly faults: Faults;
  readonly originRequests: number;
  readonly seconds: number;
  /** Problems that remained after all links and regions had recovered. */
  readonly problems: readonly string[];
}

/** The longest time until everything is idle after the last fault. */
const REST_MILLIS = 150_000;
/**
 * How long a purger waits for a purge before it continues with the next. The purge is still observed until it is
 * complete.
 */
const WAIT_SECONDS = 6;

/** Runs a soak. Throws if there is no such mutant, or if the CDN does not start. */
export async function soak(options: SoakOptions): Promise<SoakOutcome> {
  const mutant = MUTANTS.find(({ name }) => name === options.mutant);
  if (options.mutant !== undefined && mutant === undefined) throw new Error(`there is no mutant ${options.mutant}`);
  const tree = mutant === undefined ? undefined : await mutatedTree(mutant);
  const chances = new Chances(options.seed);
  const book = new Book();
  const site = await startSite(book, chances.of("origin"));
  let cdn: Running | undefined;
  try {
    cdn = await startCdn({
      frontDoor: options.frontDoor,
      regions: options.regions,
      distances: "emulated",
      input: configurationFor(site.url, options.regions),
      workerEntry: tree?.workerEntry ?? SOAK_ENTRY,
      onEvent: (event) => event.kind === "step" && options.say(event.step),
    });
    return await run(options, { cdn, site, book, chances });
  } finally {
    await cdn?.end();
    await site.stop();
    await tree?.remove();
  }
}

interface World {
  readonly cdn: Running;
  readonly site: Site;
  readonly book: Book;
  readonly chances: Chances;
}

async function run(options: SoakOptions, { cdn, site, book, chances }: World): Promise<SoakOutcome> {
  const { regions, say } = options;
  const startedAt = performance.now();
  const purger = new Purger(cdn, book);
  const clients = new Clients(cdn, book, purger.lately);
  const faults = new Faults(cdn, regions);
  const problems: string[] = [];
  const seconds = (): number => Math.round((performance.now() - startedAt) / 1000);
  const said = (what: string): void =>
    say(
      `${String(seconds()).padStart(5)} s  ${purger.requested} purges, ${purger.purges.filter(({ completeAt }) => completeAt).length} complete, ${book.counts.checked} answers checked, ${book.breaches.length} old  ${what}`,
    );
  const isOver = (): boolean =>
    book.breaches.length > 0 || (seconds() >= options.minutes * 60 && purger.requested >= options.purges);
  const chanceOf = (name: string): Chance => chances.of(name);

  clients.start(regions, options.clientsEach, chanceOf);
  purger.start(regions, options.purgers, WAIT_SECONDS, chanceOf);
  const chance = chances.of("faults");
  while (!isOver()) {
    await pause(chance.between(2_000, 7_000), isOver);
    if (isOver()) break;
    const kind = nextFault(chance);
    // Purges that only two hubs have would be lost with two disks. The guarantee does not cover that.
    if (kind === "disk lost" && !(await isWithin(20_000, async () => (await heldBy(purger, regions)).length === 0))) {
      said("no disk is lost now: not everybody knows everything");
      continue;
    }
    const episode = await faults.begin(kind, chance, (region) => burst(purger, region, chance));
    said(episode.what);
    await pause(episode.lastsMillis, isOver);
    await episode.end();
    said("healed");
  }

  await purger.stop();
  if (book.breaches.length === 0) problems.push(...(await afterHealing(options, { cdn, book, purger, clients }, said)));
  await clients.stop();
  if (book.breaches.length === 0) problems.push(...untested(book));
  return { book, purger, clients, faults, originRequests: site.requests(), seconds: seconds(), problems };
}

/** A soak shows nothing about a way of serving requests that no complete purge has bounded. */
const untested = ({ copies }: Book): string[] =>
  Object.entries(copies)
    .filter(([, { bounded }]) => bounded === 0)
    .map(([how]) => `no edge answered a purged page from a copy (${how}): the soak was too short, or copies fail`);

/** Sends many purges to one region at once, and resolves when the first are accepted. */
async function burst(purger: Purger, region: RegionId, chance: Chance): Promise<void> {
  const before = purger.accepted.size;
  const all = Promise.all(Array.from({ length: 12 }, () => purger.purge(region, wishBy(chance), "accepted", 3)));
  const some = before + chance.between(1, 6);
  await Promise.race([all, isWithin(3_000, async () => purger.accepted.size >= some)]);
}

/**
 * Checks the CDN after its recovery: liveness, durability, and that every client gets the newest version of every page.
 */
async function afterHealing(
  { regions }: SoakOptions,
  { cdn, book, purger, clients }: { cdn: Running; book: Book; purger: Purger; clients: Clients },
  said: (what: string) => void,
): Promise<string[]> {
  said("all is healed; waiting for rest");
  const problems: string[] = [];
  for (const { region, state } of cdn.cluster.regions()) if (state !== "live") problems.push(`${region} is ${state}`);
  await isWithin(REST_MILLIS, async () => (await purger.follow(regions)).length === 0);
  for (const { id, requestedAt } of await purger.follow(regions)) {
    const receipt = JSON.stringify(await purger.receipt(regions[0] as RegionId, id));
    problems.push(`a purge of ${requestedAt} was accepted and does not become complete: ${receipt}`);
  }
  await isWithin(REST_MILLIS, async () => (await heldBy(purger, regions)).length === 0);
  problems.push(...(await heldBy(purger, regions)));
  for (const region of regions) {
    for (const id of await purger.unlisted(region)) problems.push(`${region} does not list ${id}`);
    for (const { id } of purger.purges.slice(-5)) {
      const { state } = await purger.receipt(region, id);
      if (state !== "complete") problems.push(`${region} says of ${id}: ${state}`);
    }
  }
  const last = await purger.purge(
    regions[0] as RegionId,
    { scope: { everything: true }, severity: "hard" },
    "complete",
    30,
  );
  if (last?.completeAt === undefined) problems.push("a purge of everything after healing does not become complete");
  for (const region of regions) {
    for (const page of PAGES) {
      const status = await clients.visit(region, page);
      if (status !== 200) problems.push(`${page.host}${page.path} from ${region}: ${status ?? "no answer"}`);
    }
  }
  // Every page has a new version and was purged, so every older response is a breach now.
  problems.push(...book.breaches.map(({ seen }) => `an old answer after healing from ${seen.place}`));
  return problems;
}

const heldBy = (purger: Purger, regions: readonly RegionId[]): Promise<readonly string[]> =>
  purger.unheld(regions[0] as RegionId, regions);

/** Waits until `isSo`, at most this long. Returns whether it became true. */
async function isWithin(limitMillis: number, isSo: () => Promise<boolean>): Promise<boolean> {
  const deadline = performance.now() + limitMillis;
  while (performance.now() < deadline) {
    if (await isSo()) return true;
    await sleep(200);
  }
  return isSo();
}

async function pause(millis: number, isOver: () => boolean): Promise<void> {
  const deadline = performance.now() + millis;
  while (performance.now() < deadline && !isOver()) await sleep(Math.min(200, deadline - performance.now()));
}
