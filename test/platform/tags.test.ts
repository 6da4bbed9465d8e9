// Purges by tag where the platform removes `Cache-Tag`: the example shop's work, and one that cannot work says so.

import type { AddressInfo } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { register } from "../../control-plane/cli/commands/purge.node.ts";
import { createExampleOrigin } from "../../origin/example/server.node.ts";
import { runCommand } from "../control-plane/cli/run-command.ts";
import { startPlainOrigin } from "../fixtures/plain-origin.node.ts";
import { type Platform, startPlatform, WITHOUT_TIMEOUTS } from "./fixture/platform.node.ts";

/** A deployment whose origin is at `url`. Only weur has the control API's requests, and the origin's shield is enam. */
async function deployedBefore(url: string): Promise<Platform> {
  const platform = await startPlatform({
    entry: WITHOUT_TIMEOUTS,
    names: { "origin.example.com": url },
    config: {
      origins: { site: { url: "https://origin.example.com", shield: "enam" } },
      regions: { weur: {}, enam: {}, apac: {} },
      routes: [{ name: "all", origin: "site" }],
    },
  });
  onTestFinished(() => platform.stop());
  return platform;
}

test("a purge of a tag, in any case, brings the example shop's next version", async () => {
  const shop = createExampleOrigin();
  await new Promise<void>((resolve) => shop.listen(0, "127.0.0.1", resolve));
  onTestFinished(() => void shop.close());
  const url = `http://127.0.0.1:${(shop.address() as AddressInfo).port}`;
  const platform = await deployedBefore(url);
  const page = async (id: number): Promise<string> => (await platform.fetch(`/products/${id}`, { from: "apac" })).text;
  for (const id of [7, 8]) await platform.store(`/products/${id}`, { from: "apac" });
  const [seventh, eighth] = [await page(7), await page(8)];
  for (const id of [7, 8]) await fetch(`${url}/admin/products/${id}`, { method: "POST" });
  expect(await page(7)).toBe(seventh);

  const receipt = await platform.purge({ tags: ["Product-7"] });
  expect([receipt.state, receipt.warnings]).toEqual(["complete", undefined]);
  expect(await page(7)).toBe(await (await fetch(`${url}/products/7`)).text());
  expect(await page(7)).not.toBe(seventh);
  expect(await page(8)).toBe(eighth);
});

test("a purge warns while the origin sends only Cache-Tag, and never again after one tag has arrived", async () => {
  const origin = await startPlainOrigin();
  onTestFinished(() => origin.stop());
  const platform = await deployedBefore(origin.url);
  const purge = () => {
    const { MERIDIAN_API, MERIDIAN_TOKEN } = platform.env;
    return runCommand(register, ["purge", "--tag", "news", "--api", MERIDIAN_API, "--token", MERIDIAN_TOKEN]);
  };
  // A page's hit would change the exit code as soon as a meter has counted it. A file's hit never does.
  origin.pages.set("/old.css", {
    body: Buffer.from("old"),
    headers: { "cache-tag": "news", "content-type": "text/css" },
  });
  await platform.store("/old.css");
  expect(await purge()).toMatchObject({ exit: 0, err: expect.stringMatching(/^warning: No cached response/) });

  origin.pages.set("/new", { body: Buffer.from("new"), headers: { "edge-cache-tag": "news" } });
  await platform.store("/new", { from: "apac" });
  expect(await purge()).toMatchObject({ exit: 0, err: "" });
  await platform.restart();
  await platform.joined();
  expect(await purge()).toMatchObject({ exit: 0, err: "" });
});
