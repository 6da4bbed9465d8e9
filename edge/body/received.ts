// A body that another process sends: how long it may pause, and the buffer that its next chunk is read into. If that
// process hangs or its connection is cut, no error arrives, and all requests for the object would join its flight and
// wait. The limit here is longer than at the tier that asks the origin, so that that tier can report the error first.
// Pauses of the reader do not count.

import type { After } from "../../config/runtime/timers.ts";
import { type Millis, millis } from "../../config/runtime/units.ts";
import { originGroup } from "../../config/schema/origin-group.ts";
import type { Config } from "../../config/schema/schema.ts";
import { flightMemory, type Hold } from "./flight-memory.ts";
import type { Body, ByteSource } from "./source.ts";

/**
 * How much longer than at the origin a body from another tier may pause, so that the tier can report the failure
 * first.
 */
const BODY_SILENCE_BEYOND_MILLIS = 5_000;

/** How long a body may pause at any tier, if it comes from this origin or from another one of its site. */
function silenceOf(name: string, config: Pick<Config, "origins">): Millis {
  const idle = originGroup(name, config).map((origin) => config.origins[origin]?.idleTimeoutSeconds ?? 0);
  return millis(Math.max(...idle) * 1000 + BODY_SILENCE_BEYOND_MILLIS);
}

interface ReceiverPorts {
  readonly config: Pick<Config, "origins">;
  readonly after: After;
  readonly hold: Hold;
}

/**
 * The bytes of a body that comes from this origin, or from a tier that asked it. After a pause that is too long, the
 * read rejects and the source is cancelled. `size` selects the size of its chunks.
 */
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
          // The read of a cancelled source may never end.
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
