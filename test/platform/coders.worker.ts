// Passes a request's body through the shard's coders or the digest, in one chunk, as it comes from the store. The path
// is `/ACTION/ENCODING`.

import { createHash } from "node:crypto";
import { after, sleep } from "../../config/runtime/time/timers.worker.ts";
import { bytes, MiB } from "../../config/runtime/units.ts";
import { once, sourceOf } from "../../edge/body/body-parts.ts";
import { type Body, type ByteSource, unsized } from "../../edge/body/source.ts";
import type { Encoding } from "../../edge/http/accept-encoding.ts";
import { codersWith } from "../../edge/shard/encoding/encode.worker.ts";
import { digesterWith } from "../../edge/sharing/content.worker.ts";

async function readAll(source: ByteSource): Promise<object> {
  const hash = createHash("sha256");
  let [length, longestChunk, lengthAtTimer] = [0, 0, Number.NaN];
  const timer = sleep(0).then(() => {
    lengthAtTimer = length;
  });
  for (let chunk = await source.read(); chunk !== undefined; chunk = await source.read()) {
    hash.update(chunk);
    length += chunk.length;
    longestChunk = Math.max(longestChunk, chunk.length);
  }
  await timer;
  return { length, sha256: hash.digest("hex"), longestChunk, lengthAtTimer };
}

export default {
  async fetch(request: Request): Promise<Response> {
    const [, action, encoding] = new URL(request.url).pathname.split("/") as [string, string, Encoding];
    const body = await request.bytes();
    let held = 0;
    const holdCoder = (more: number): void => {
      held += more;
    };
    const coders = codersWith({ after, holdCoder }, bytes(8 * MiB));
    const decode = (source: ByteSource): ByteSource => coders.decode(source, encoding) as ByteSource;
    const actions: Readonly<Record<string, () => Promise<object>>> = {
      digest: async () => ({ digest: digesterWith(holdCoder)(encoding).end(body) }),
      decode: () => readAll(decode(once(body))),
      "round-trip": () => readAll(decode(sourceOf(coders.encode(unsized(once(body)), encoding) as Body))),
      "round-trip-with-length": () =>
        readAll(decode(sourceOf(coders.encode({ kind: "bytes", bytes: body }, encoding) as Body))),
      async leave() {
        const source = decode(once(body));
        await source.read();
        // The runtime's coders work in microtasks, which all run before a timer.
        await sleep(0);
        const { length } = (await source.read()) as Uint8Array;
        const isAtWork = held > 0;
        source.cancel();
        return { length, isAtWork, hasMore: (await source.read()) !== undefined };
      },
    };
    const result = await actions[action]?.().catch((cause: unknown) => ({ error: `${cause}` }));
    return Response.json({ ...result, held });
  },
};
