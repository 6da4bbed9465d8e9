// How `init` and `doctor` read an encoded response.

import { expect, onTestFinished, test } from "vitest";
import { COMPARED_BYTES, fetchResponse } from "../../../control-plane/site/fetch-response.node.ts";
import { inFrames } from "../../fixtures/zstd-frames.node.ts";
import { listen } from "../../platform/fixture/relay.node.ts";

async function fetchZstd(body: Buffer): ReturnType<typeof fetchResponse> {
  const origin = await listen((_, response) => response.writeHead(200, { "content-encoding": "zstd" }).end(body));
  onTestFinished(() => origin.stop());
  return fetchResponse({ server: `http://127.0.0.1:${origin.port}`, path: "/", headers: {} });
}

test("every frame of a zstd body is read, up to the compared length", async () => {
  expect(await fetchZstd(inFrames("Hello ", "Alice"))).toMatchObject({ body: "Hello Alice", isWhole: true });
  expect(await fetchZstd(inFrames("Hello ", "a".repeat(3 * COMPARED_BYTES)))).toMatchObject({ isWhole: false });
});

test("a zstd body that ends within a later frame is an error", async () => {
  expect(await fetchZstd(inFrames("Hello ", "Alice").subarray(0, -12))).toHaveProperty("clause");
});
