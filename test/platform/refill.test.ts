// A refill on a deployment, where counts travel from edges through shards to meters, and the platform rewrites
// Accept-Encoding: the visitors' route and encodings are cached, and a deleted page fails no deployment.

import { expect, onTestFinished, test } from "vitest";
import { register } from "../../control-plane/cli/commands/purge.node.ts";
import { runCommand } from "../control-plane/cli/run-command.ts";
import { startPlainOrigin } from "../fixtures/plain-origin.node.ts";
import { SITE, startPlatform, WITHOUT_TIMEOUTS } from "./fixture/platform.node.ts";

const VISITS = [
  ["/page", { headers: { "x-app": "1" } }],
  ["/page", { headers: { "x-app": "1", "accept-encoding": "gzip, deflate, br, zstd" } }],
] as const;

test("a refill fetches what visitors used, skips a deleted page once, and says what it may not know", async () => {
  const origin = await startPlainOrigin();
  onTestFinished(() => origin.stop());
  const platform = await startPlatform({
    entry: WITHOUT_TIMEOUTS,
    names: { "origin.example.com": origin.url },
    config: {
      origins: { site: { url: "https://origin.example.com" } },
      regions: { weur: {} },
      routes: [
        { name: "app", match: { when: { fields: { "x-app": ["1"] } } }, origin: "site" },
        { name: "all", origin: "site" },
      ],
    },
  });
  onTestFinished(() => platform.stop());
  origin.pages.set("/page", { body: Buffer.from("old"), headers: { vary: "Accept-Encoding" } });
  origin.pages.set("/offer", { body: Buffer.from("offer") });
  for (const [path, options] of VISITS) await platform.store(path, options);
  await platform.store("/offer");
  // An edge sends its counts along with a request to a shard.
  const counted = async (): Promise<string> => {
    await platform.fetch(`/missing?${crypto.randomUUID()}`);
    return (await platform.api("/v1/top?limit=100")).text;
  };
  await expect.poll(counted, { interval: 250, timeout: 40_000 }).toContain("/offer");

  origin.pages.set("/page", { body: Buffer.from("new"), headers: { vary: "Accept-Encoding" } });
  origin.pages.delete("/offer");
  const { MERIDIAN_API, MERIDIAN_TOKEN } = platform.env;
  const words = ["purge", "--everything", "--refill", "9", "--wait", "complete"];
  const deploy = () => runCommand(register, [...words, "--api", MERIDIAN_API, "--token", MERIDIAN_TOKEN]);
  const { exit, out } = await deploy();
  expect(out).toContain("Refill: 1 warm");
  expect(out).toContain(`Skipped ${SITE}/offer: it is gone (status 404).`);
  expect(out).toMatch(/may not know requests of the last \d+ s before the purge/);
  expect(exit).toBe(0);
  for (const [path, options] of VISITS) {
    const { text, headers } = await platform.fetch(path, options);
    expect([text, headers["cache-status"]]).toEqual(["new", expect.stringContaining(";hit")]);
  }

  await platform.evict("meter");
  const requestCount = origin.requests("/offer");
  expect((await deploy()).exit).toBe(0);
  expect(origin.requests("/offer")).toBe(requestCount);
}, 60_000);
