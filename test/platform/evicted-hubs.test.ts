// Repair with workerd's own evictions and alarms. It takes a minute or two, nearly all of it waiting: workerd evicts a
// hub after ten idle seconds, and only the fourth or fifth pause between repairs is so long.
// workerd cancels an alarm's handler if the new instance postpones that alarm. That is a race, which the handler
// sometimes wins. So a purge that arrives proves too little, and the test also counts the starts without a handler.

import { expect, onTestFinished, test } from "vitest";
import { LIMITS } from "../../config/limits.ts";
import type { Receipt } from "../../control-plane/hub/commands.ts";
import { covers, type Dot, parseDot, type Vector } from "../../control-plane/purge/vector.ts";
import { launchScript } from "../fixtures/whole-script.node.ts";

/** A record of evicted-hubs.worker.ts. */
interface Instance {
  readonly region: string;
  readonly firstHandler: "none" | "alarm" | "fetch";
  readonly vector?: Vector;
}

const OTHERS = ["weur", "enam"];
/** The timeout only ends a hang. */
const SLOWLY = { interval: 250, timeout: 200_000 };

test("hubs that are evicted between their alarms repair a returning region without a visitor", async () => {
  const miniflare = await launchScript(new URL("./evicted-hubs.worker.ts", import.meta.url), {
    origins: { site: { url: "https://origin.example.com" } },
    regions: { weur: { shards: 1 }, enam: { shards: 1 }, apac: { shards: 1 } },
    // Without a heartbeat, only a repair can deliver the purge.
    routes: [{ name: "all", origin: "site", whenCutOff: "revalidate" }],
  });
  onTestFinished(() => miniflare.dispose());
  const door = await miniflare.ready;
  const call = async <Result>(path: string, body?: object): Promise<Result> =>
    (await fetch(new URL(path, door), body && { method: "POST", body: JSON.stringify(body) })).json() as Result;
  const instancesOf = async (...regions: string[]): Promise<Instance[]> =>
    (await call<Instance[]>("/instances")).filter(({ region }) => regions.includes(region));
  const purge = (wait: string): Promise<Receipt> => {
    const command = { v: 1, scopes: [{ kind: "tag", tag: wait }], severity: "hard", by: "test", wait };
    return call("/weur/purges", { ...command, timeoutSeconds: LIMITS.purgeWaitSeconds });
  };

  // A hub that rests sends nothing, so apac cannot fetch the second purge by itself.
  expect(await purge("complete")).toMatchObject({ state: "complete" });
  for (const region of [...OTHERS, "apac"]) await expect.poll(() => call(`/${region}/rests`), SLOWLY).toBe(true);
  await call("/cut?region=apac");
  const dot = parseDot((await purge("accepted")).id) as Dot;
  const hasPurge = async (): Promise<boolean> =>
    (await instancesOf("apac")).some(({ vector = {} }) => covers(vector, dot));

  // From here on, the test calls no hub. A further instance of a hub shows that workerd has evicted the one before.
  const earlier = (await instancesOf(...OTHERS)).length;
  const restarts = async (): Promise<Instance[]> => (await instancesOf(...OTHERS)).slice(earlier);
  const notByRequest = async (): Promise<Instance[]> =>
    (await restarts()).filter(({ firstHandler }) => firstHandler !== "fetch");
  const startsWithoutHandler = async (): Promise<Instance[]> =>
    (await restarts()).filter(({ firstHandler }) => firstHandler === "none");

  await expect
    .poll(async () => new Set((await notByRequest()).map(({ region }) => region)), SLOWLY)
    .toEqual(new Set(OTHERS));
  // A handler begins a moment after its constructor. A cancelled one never does, so its record stays.
  await expect.poll(startsWithoutHandler, { ...SLOWLY, timeout: 60_000 }).toEqual([]);
  expect(await hasPurge()).toBe(false);

  const restartsWhileAway = (await restarts()).length;
  await call("/rejoin");
  await expect.poll(hasPurge, SLOWLY).toBe(true);
  expect((await restarts()).length).toBeGreaterThan(restartsWhileAway);
  await expect.poll(startsWithoutHandler, { ...SLOWLY, timeout: 60_000 }).toEqual([]);
}, 600_000);
