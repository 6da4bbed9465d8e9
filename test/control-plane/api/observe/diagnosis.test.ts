// GET /v1/diagnosis: it queries every node of every region, and names a silent one with the reason.

import { expect, test } from "vitest";
import type { Diagnosis } from "../../../../control-plane/api/observe/diagnosis.ts";
import { Deployment } from "../deployment.ts";

async function diagnose(world: Deployment): Promise<Diagnosis> {
  return (await (await world.request("/v1/diagnosis", { as: "admin" })).json()) as Diagnosis;
}

test("a diagnosis has the hub, the meter and all shards of each region, with distance and clock", async () => {
  const { nodes, missingSecrets } = await diagnose(await Deployment.start());
  const weur = nodes.filter(({ region }) => region === "weur");
  expect(weur.map(({ kind, index = "" }) => `${kind}${index}`)).toEqual(["hub", "meter", "shard0", "shard1"]);
  expect(weur[0]).toMatchObject({ clockAheadMillis: 40, facts: { isolate: "one", computationMillis: 9 } });
  expect(missingSecrets).toEqual(["SHOP_KEY"]);
});

test("a node that cannot be reached has a reason in place of its information", async () => {
  const world = await Deployment.start();
  world.hub("apac").mood = "down";
  const hub = (await diagnose(world)).nodes.find(({ kind, region }) => kind === "hub" && region === "apac");
  expect(hub).toEqual({ kind: "hub", region: "apac", reason: "cannot be reached" });
});
