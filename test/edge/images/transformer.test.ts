// The day's count of transformations, and the turns of calls that never end.

import { expect, test } from "vitest";
import { epochMillis } from "../../../config/runtime/units.ts";
import { IMAGE_LIMITS } from "../../../edge/images/limits.ts";
import { type ImageService, Transformer } from "../../../edge/images/transformer.ts";
import { VirtualTime } from "../../sim/scheduler.ts";

const PICTURE = { type: "image/webp", bytes: new Uint8Array(1) };
const body = { kind: "bytes", bytes: new Uint8Array(9) } as const;
const JOB = { body, type: "image/png", rendition: "640.webp.75", perDay: 2, rank: 0 };

test("calls that hang are given up and stay counted, until the next day", async () => {
  const [time, disk] = [new VirtualTime(), new Map<string, unknown>()];
  let result: ReturnType<ImageService> = new Promise(() => undefined);
  let held = 0;
  const transformer = new Transformer({
    service: () => result,
    disk: { get: (key) => disk.get(key), put: (key, value) => disk.set(key, value) },
    connections: undefined,
    hold: (bytes) => {
      held += bytes;
    },
    now: () => epochMillis(time.now),
    after: (delay, act) => time.at(delay, act),
  });
  const hanging = Promise.all([1, 2, 3].map(() => transformer.transform(JOB)));
  await new Promise(setImmediate);
  await time.run(IMAGE_LIMITS.transformMillis + 1);
  expect([await hanging, held]).toEqual([["slow", "slow", "slow"], 0]);
  result = Promise.resolve(PICTURE);
  await time.run(86_399_999);
  expect(await transformer.transform(JOB)).toBe("per-day");
  await time.run(86_400_000);
  expect(await transformer.transform(JOB)).toMatchObject({ outcome: "made" });
});
