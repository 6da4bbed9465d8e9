// Runs a shard's transformations, a few at a time and a limited number in a day. A list of widths does not bound the
// bill, because `?x=1` and `?x=2` are two originals. The count is on disk, because an idle shard loses its memory.
// It is raised before the service is called, and lowered only if the service refuses: a broken image must not spend the day.

import { IMAGES_BINDING } from "../../config/runtime/images-binding.ts";
import type { After } from "../../config/runtime/timers.ts";
import { type EpochMillis, type Millis, millis } from "../../config/runtime/units.ts";
import type { Connections } from "../../origin/admission/connections.ts";
import { lengthOf } from "../body/body-parts.ts";
import type { Hold } from "../body/flight-memory.ts";
import { waitFor } from "../body/in-flight.ts";
import { type Body, discard } from "../body/source.ts";
import { type Gathered, gathered } from "../body/whole-body.ts";
import { EDGE_LIMITS } from "../limits.ts";
import { IMAGE_LIMITS } from "./limits.ts";

const DAY_MILLIS = 86_400_000;
const COUNT_KEY = "transformations";

/** An encoded image with its media type. */
export interface Picture {
  readonly type: string;
  readonly bytes: Uint8Array;
}

/** Makes a rendition, such as `640.webp.75`. `refused`: nothing was made. `broken`: the result was lost. Never rejects. */
export type ImageService = (original: Picture, rendition: string) => Promise<Picture | "refused" | "broken">;

interface TransformerPorts {
  readonly service: ImageService;
  readonly disk: { get(key: string): unknown; put(key: string, value: unknown): void };
  readonly connections: Connections | undefined;
  readonly hold: Hold;
  readonly now: () => EpochMillis;
  readonly after: After;
}

interface Job {
  readonly body: Body;
  readonly type: string;
  readonly rendition: string;
  readonly perDay: number;
  readonly rank: number | undefined;
}

/** Why a job has no result. */
export type Untransformed = "too-large" | "per-day" | "failed" | "slow";

/** `not-smaller` has the original's bytes. They are stored as the rendition, so that it is not paid for again. */
type Result = (Picture & { readonly outcome: "made" | "not-smaller" }) | Untransformed;

/** One for each shard, shared by all routes and versions of the configuration. */
export class Transformer {
  readonly #ports: TransformerPorts;
  /** Each belongs to a flight, so the limit on flights bounds them. */
  readonly #waiting: (() => void)[] = [];
  #jobs = 0;

  constructor(ports: TransformerPorts) {
    this.#ports = ports;
  }

  /** Reads or discards the job's body. Rejects only if the disk fails. */
  async transform(job: Job): Promise<Result> {
    const { hold, now } = this.#ports;
    const until = now() + IMAGE_LIMITS.transformMillis;
    const heldInQueue = job.body.kind === "bytes" ? job.body.bytes.byteLength : 0;
    hold(heldInQueue);
    if (++this.#jobs > IMAGE_LIMITS.atOnce) await new Promise<void>((resolve) => this.#waiting.push(resolve));
    // The original, and a result of about its size at most.
    const held = 2 * (lengthOf(job.body) ?? EDGE_LIMITS.entryBytes);
    hold(held - heldInQueue);
    try {
      return await this.#inTurn(job, () => millis(Math.max(0, until - now())));
    } finally {
      hold(-held);
      this.#jobs -= 1;
      this.#waiting.shift()?.();
    }
  }

  async #inTurn(job: Job, left: () => Millis): Promise<Result> {
    const { connections, after } = this.#ports;
    const { body, type, rank } = job;
    const whole: Gathered = body.kind === "stream" ? await gathered(body, EDGE_LIMITS.entryBytes, left(), after) : body;
    if (whole.kind !== "bytes") {
      discard(whole);
      return whole.stoppedBy === "size" ? "too-large" : whole.stoppedBy === "time" ? "slow" : "failed";
    }
    const connection = await connections?.take({ to: IMAGES_BINDING, rank, signal: undefined });
    if (connection !== undefined && connection.kind !== "admitted") return "slow";
    return this.#call({ type, bytes: whole.bytes }, job, left()).finally(connection?.leave);
  }

  async #call(original: Picture, { rendition, perDay }: Job, left: Millis): Promise<Result> {
    const { service, disk, after } = this.#ports;
    // A call with so little time would probably be paid for in vain.
    if (left < IMAGE_LIMITS.patienceMillis) return "slow";
    const { day, count } = this.#today();
    if (count >= perDay) return "per-day";
    disk.put(COUNT_KEY, { day, count: count + 1 });
    const made = await waitFor(service(original, rendition), left, after);
    if (made === undefined) return "slow";
    if (made === "refused") {
      const later = this.#today();
      if (later.day === day) disk.put(COUNT_KEY, { day, count: later.count - 1 });
    }
    if (typeof made === "string") return "failed";
    const isSmaller = made.bytes.byteLength < original.bytes.byteLength;
    return isSmaller ? { ...made, outcome: "made" } : { ...original, outcome: "not-smaller" };
  }

  #today(): { readonly day: number; readonly count: number } {
    const day = Math.floor(this.#ports.now() / DAY_MILLIS);
    const stored = this.#ports.disk.get(COUNT_KEY) as { day: number; count: number } | undefined;
    return stored?.day === day ? stored : { day, count: 0 };
  }
}
