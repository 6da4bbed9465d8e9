// The region that a bucket's redirect names reaches the error that its owner reads.

import { expect, test } from "vitest";
import type { Environment } from "../../../config/rpc/environment.worker.ts";
import { after } from "../../../config/runtime/time/timers.worker.ts";
import { originSchema } from "../../../config/schema/origin-schema.ts";
import { originFailed } from "../../../edge/tier/failures.ts";
import { createOriginClient } from "../../../origin/transport/fetch.worker.ts";

test("a bucket's redirect is a 502 that names the region", async () => {
  const s3 = { region: "us-east-1", accessKeyId: "KEY_ID", secretAccessKey: "KEY" };
  const origin = originSchema.parse({ url: "https://media.s3.example", s3 });
  const fetch = async () => new Response(null, { status: 301, headers: { "x-amz-bucket-region": "eu-west-1" } });
  const environment = { ORIGIN_MEDIA: { fetch } } as unknown as Environment;
  const client = createOriginClient(environment, "media", origin, { after, count: () => undefined });
  const outcome = await client.request({ method: "GET", path: "/a", headers: [] });
  expect(outcome.kind === "failure" && originFailed(outcome, "media")).toMatchObject({
    status: 502,
    code: "origin-bucket-redirect",
    detail: expect.stringContaining("eu-west-1"),
  });
});
