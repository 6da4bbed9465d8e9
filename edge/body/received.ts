// Reads a body from another process with an idle timeout, and counts the memory of each read. If the sender hangs or
// its connection is cut, no error arrives, and all requests for the URL would join the dead fetch. Only the sender's
// pauses count, not the reader's.

import type { After } from "../../config/runtime/time/timers.ts";
import { type Millis, millis } from "../../config/runtime/units.ts";
import { originGroup } from "../../config/schema/origin-group.ts";
import type { Config } from "../../config/schema/schema.ts";
import { flightMemory, type Hold } from "./flight-memory.ts";
import type { Body, ByteSource } from "./source.ts";

/** Added to the origin's idle timeout, so that the tier which contacts the origin reports the failure first. */
const BODY_SILENCE_BEYOND_MILLIS = 5_000;

/**
 * The idle timeout for a body from the origin `name`: the longest among it and its balanced origins, replicas and
 * backups, plus a margin.
 */
function silenceOf(name: string, config: Pick<Config, "origins">): Millis {
  const idle = originGroup(name, config).map((origin) => config.origins[origin]?.idleTimeoutSeconds ?? 0);
  return millis(Math.max(...idle) * 1000 + BODY_SILENCE_BEYOND_MILLIS);
}

interface ReceiverPorts {
  readonly config: Pick<Config, "origins">;
  readonly after: After;
  readonly hold: Hold;
}

/** Opens a body that comes from `origin`, directly or through a tier. After the timeout, the read rejects. */
export function received(
  body: Extract<Body, { kind: "stream" }>,
  origin: string,
  { config, after, hold }: ReceiverPorts,
  size: "readBytes" | "segmentReadBytes" = "readBytes",
): ByteSource {
  const source = body.open();
  const silence = silenceOf(origin, config);
  return {
    read: () =>
      new Promise((resolve, reject) => {
        let buffer: number = flightMemory[size];
        hold(buffer);
        const release = (): void => {
          hold(-buffer);
          buffer = 0;
        };
        const stopTimer = after(silence, () => {
          // Release the memory here, because the read of a cancelled source may never end.
          release();
          source.cancel();
          reject(new Error(`the body paused for ${silence} ms`));
        });
        const ended = (): void => {
          stopTimer();
          release();
        };
        source.read(buffer).then(
          (chunk) => {
            ended();
            resolve(chunk);
          },
          (cause) => {
            ended();
            reject(cause);
          },
        );
      }),
    cancel: () => source.cancel(),
  };
}
