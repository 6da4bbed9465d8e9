// Whose trial a project may delete after it was renamed, moved or copied, and how the commands name that trial.

import { cpSync, mkdirSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { TRIAL_BINDING } from "../../../../config/deployment/trial.ts";
import {
  deleteTrial,
  describeDoubt,
  describeSpared,
  findTrial,
} from "../../../../control-plane/deploy/trial/inventory.node.ts";
import { readRecord, recordFileOf, writeRecord } from "../../../../control-plane/deploy/trial/record.node.ts";
import { describeRecorded, redeployCommand } from "../../../../control-plane/deploy/trial/reminders.node.ts";
import { deployQuestion } from "../../../../control-plane/deploy/trial/text.node.ts";
import { trialNames } from "../../../../control-plane/deploy/trial/workers.ts";
import { temporaryFolder } from "../../../fixtures/scoped.node.ts";
import { servedAccount } from "../served-account.node.ts";

const SHOP = ["shop-trial", "shop-trial-control"];

/** A project named `shop` with a trial. `state` is its state folder, and `elsewhere` a free path. */
async function deployed(options = "--trial") {
  const { cloud, account } = await servedAccount();
  for (const name of SHOP) cloud.addWorker(name, "", [{ type: "version_metadata", name: TRIAL_BINDING }]);
  const scratch = temporaryFolder();
  const [state, elsewhere] = [join(scratch, "original"), join(scratch, "other")];
  mkdirSync(state);
  const file = recordFileOf(state, account.id);
  writeRecord(file, { project: "shop", options });

  /** Deletes the trial of the project with this folder and name. */
  async function undeploy(folder: string, name: string) {
    const found = await findTrial(account, { name }, folder);
    if (!("own" in found)) throw new Error(found.join("\n"));
    await deleteTrial(account, found);
    const said = [...describeSpared(found), ...describeDoubt(found, { name })].join("\n");
    return { left: [...cloud.workers.keys()], said };
  }
  return { state, elsewhere, file, undeploy };
}

test("a project that was renamed in place deletes its earlier trial", async () => {
  const { state, file, undeploy } = await deployed();
  expect(await undeploy(state, "blog")).toEqual({ left: [], said: "" });
  expect(readRecord(file)).toBeUndefined();
});

test("a project that was moved and renamed deletes its earlier trial", async () => {
  const { state, elsewhere, undeploy } = await deployed();
  renameSync(state, elsewhere);
  expect((await undeploy(elsewhere, "blog")).left).toEqual([]);
});

test("a project that was restored at its path and renamed deletes its earlier trial", async () => {
  const { state, elsewhere, undeploy } = await deployed();
  renameSync(state, elsewhere);
  cpSync(elsewhere, state, { recursive: true });
  expect((await undeploy(state, "blog")).left).toEqual([]);
});

test("a copy with another name leaves the original's trial alone, and does not take it for its own", async () => {
  const { state, elsewhere, undeploy } = await deployed();
  cpSync(state, elsewhere, { recursive: true, preserveTimestamps: true });
  expect(await undeploy(elsewhere, "blog")).toEqual({ left: SHOP, said: expect.stringContaining("another folder") });
  expect(describeRecorded(elsewhere)).toEqual([]);
});

test("a copy with the same name is warned that the trial is not its own", async () => {
  const { state, elsewhere, undeploy } = await deployed();
  cpSync(state, elsewhere, { recursive: true });
  expect((await undeploy(elsewhere, "shop")).said).toMatch(/^shop-trial was not deployed from this folder/);
});

test.each([
  ["shop", /^$/],
  ["blog", /^If this project is a copy, shop-trial is the original's/],
])("a project named %s deletes the trial that 0.22 has recorded", async (name, warning) => {
  const { state, file, undeploy } = await deployed();
  writeFileSync(file, "shop");
  expect(await undeploy(state, name)).toEqual({ left: [], said: expect.stringMatching(warning) });
  expect(readRecord(file)).toBeUndefined();
});

test.each(["", "{", '{"project":"../shop"}'])("the damaged record %j deletes nothing", async (text) => {
  const { state, file, undeploy } = await deployed();
  writeFileSync(file, text);
  expect((await undeploy(state, "blog")).left).toEqual(SHOP);
});

test.each([
  [[], "Deploy the trial?"],
  [SHOP, "Deploy the trial, and replace shop-trial and shop-trial-control?"],
  [["old-trial", "shop-trial"], "Deploy the trial, and replace shop-trial, and delete old-trial?"],
])("the question names the Workers %j", (earlier, question) => {
  expect(deployQuestion(earlier, trialNames("shop"))).toBe(question);
});

test("the commands for a trial repeat the options with which it was deployed", async () => {
  const { state, elsewhere } = await deployed("--temporary --env staging");
  const api = "https://shop-trial-control.team.workers.dev";
  expect(redeployCommand(api, state)).toBe("npx meridian deploy --temporary --env staging");
  expect(redeployCommand(api, elsewhere)).toBe("npx meridian deploy --trial");
  expect(describeRecorded(state, "--temporary").join()).toMatch(/shop-trial .* undeploy --temporary --env staging$/);
  for (const other of ["https://shop.team.workers.dev", "https://shop-trial-control.example.com", "http://127.0.0.1:1"])
    expect(redeployCommand(other, state)).toBeUndefined();
});
