// `meridian chaos` with a local run: clients notice an origin that is down, and not a region that is lost. Afterwards
// the run is as before.

import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it, vi } from "vitest";
import type { Diagnosis } from "../../../control-plane/api/observe/diagnosis.ts";
import type { PhaseReport } from "../../../control-plane/chaos/timeline.ts";
import { register } from "../../../control-plane/cli/commands/chaos.node.ts";
import { runCommand } from "../../control-plane/cli/run-command.ts";
import { type Running, startCdn } from "../../fixtures/cluster.node.ts";

let folder: string;
let cdn: Running;
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), "meridian-chaos-"));
  cdn = await startCdn({
    stateFolder: join(folder, ".meridian"),
    regions: ["weur", "enam"],
    waits: "by-faults",
  });
});
afterAll(async () => {
  await cdn?.end();
  await rm(folder, { recursive: true, force: true });
});

const chaos = (...words: string[]) =>
  runCommand(register, ["chaos", "--for", "2", "--rest", "2", ...words], { folder });

it("every fault is caused, noticed, and ended", async () => {
  const experiments = vi.spyOn(cdn.cluster.waits, "duringExperiment");
  const { out, exit } = await chaos("freeze:enam", "origin-down", "--json");
  expect(experiments).toHaveBeenCalledOnce();
  await expect.poll(() => cdn.cluster.waits.current).toBe("endless");
  const [healthy, frozen, down] = (JSON.parse(out) as { readonly faults: readonly PhaseReport[] }).faults;
  expect(healthy?.received).toMatchObject({ error: 0, nothing: 0 });
  expect(frozen?.slowest.took).toBeGreaterThan(1_000);
  // URLs that no cache has need the origin.
  expect(down?.received.error).toBeGreaterThan(0);
  expect(exit).toBe(3);
  expect(cdn.cluster.regions().every(({ state, cut }) => state === "live" && cut.length === 0)).toBe(true);
  expect((await cdn.visit("/?after")).status).toBe(200);
});

/** Begins or ends a fault, as the command does. */
const change = async (path: string): Promise<void> => {
  const headers = { authorization: `Bearer ${cdn.cluster.token}` };
  const response = await cdn.request(`${cdn.cluster.addresses.admin}/regions/${path}`, { method: "POST", headers });
  expect(response.status, response.text).toBe(200);
};

it("the visitors of a frozen region are served by the other, and then the run waits endlessly again", async () => {
  await change("weur/freeze");
  expect((await cdn.visit("/?frozen", "DE")).status).toBe(200);
  await change("weur/thaw");
  expect(cdn.cluster.waits.current).toBe("endless");
});

// Only Linux can limit another process.
it.skipIf(process.platform !== "linux")(
  "a region with a full disk stores no purges until it has space again",
  async () => {
    const purge = async () => (await cdn.api("/v1/purges", { tags: ["unused"] })).status;
    expect(await purge()).toBeLessThan(300);
    await change("weur/fill-disk");
    // Of two regions, both must store a purge.
    expect(await purge()).toBeGreaterThanOrEqual(500);
    await change("weur/free-disk");
    await vi.waitFor(async () => expect(await purge()).toBeLessThan(300), { timeout: 20_000 });
  },
);

it("a region's clock can be wrong, and right again", async () => {
  const difference = async (): Promise<number> => {
    const { nodes } = (await cdn.api("/v1/diagnosis")).json as Diagnosis;
    const ahead = nodes.flatMap(({ clockAheadMillis }) => clockAheadMillis ?? []);
    return Math.max(...ahead) - Math.min(...ahead);
  };
  await change("weur/clock?ahead=15000");
  expect(await difference()).toBeGreaterThan(10_000);
  await change("weur/clock");
  expect(await difference()).toBeLessThan(5_000);
});

it("a fault that this run cannot have is refused before anything is caused", async () => {
  expect(await chaos("freeze:enam", "kill:oc")).toMatchObject({ exit: 2, out: "" });
});
