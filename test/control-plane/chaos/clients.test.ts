// The clients of `meridian chaos`.

import { expect, onTestFinished, test } from "vitest";
import { SteadyClients } from "../../../control-plane/chaos/clients.node.ts";
import { startPlainOrigin } from "../../fixtures/plain-origin.node.ts";

test("a request that falls due after the stop is not sent, and so is no failure", async () => {
  const origin = await startPlainOrigin();
  onTestFinished(origin.stop);
  origin.pages.set("/", { body: Buffer.from("page") });
  const places = [{ name: "here" }];
  const clients = new SteadyClients({ origin: origin.url, places, paths: ["/"], perSecond: 2, uncachedEvery: 10 });
  await Promise.all([clients.run(), clients.stop()]);
  await clients.stop();
  expect(clients.samples).toHaveLength(1);
  expect(clients.samples[0]?.received).not.toBe("nothing");
});
