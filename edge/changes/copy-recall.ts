// Recalls edges' copies of what an unsafe method has changed. The shard reports the change to its hub, which gives it a
// sequence number. Every later lease then carries the change to the edges. Only one message to the hub is in progress
// at a time, and changes that arrive meanwhile share the next, so clients cannot overload the hub.

import type { After } from "../../config/runtime/time/timers.ts";
import { type EpochMillis, type Millis, millis } from "../../config/runtime/units.ts";
import type { ChangedRequest, ChangedResponse } from "../../control-plane/purge/wire.ts";
import type { EdgesBefore, ShardChange } from "../tier/wire.ts";
import type { CopyList } from "./copy-list.ts";

export interface RecallPorts {
  readonly copyList: CopyList;
  readonly now: () => EpochMillis;
  readonly after: After;
  /** Reports changed URLs and groups to the hub. Rejects if it does not respond in time. */
  readonly tellHub: (request: ChangedRequest) => Promise<ChangedResponse>;
}

export class CopyRecall {
  readonly #ports: RecallPorts;
  /** The latest recall message to the hub, sent or not. */
  #latest: Promise<unknown> = Promise.resolve();
  /** The next recall message to the hub, which further changes share until it is sent. */
  #next: Promise<Millis | undefined> | undefined;
  #messages = 0;

  constructor(ports: RecallPorts) {
    this.#ports = ports;
  }

  /**
   * Applies a change: `forget` deletes the shard's own entries, under each version of the configuration. Returns
   * whether edges may have outdated copies, and for how long. Rejects if `forget` throws, or if the hub does not
   * respond.
   */
  async change(change: ShardChange, forget: () => readonly { readonly isRead: boolean }[]): Promise<EdgesBefore> {
    const { copyList, now } = this.#ports;
    const copied = copyList.change(change, now());
    // The recall is queued first, because `forget` may throw and the edges must learn of the change anyway.
    const sent = copied ? this.#sendSoon() : millis(0);
    const isRead = forget().some((result) => result.isRead) || undefined;
    const leasedFor = await sent;
    if (leasedFor === undefined) throw new Error("the hub did not confirm that edges' copies are recalled");
    return { leasedFor, isRead };
  }

  /** Repeats recalls that have failed. Call it under a lease, which shows that the hub responds. */
  resume(): void {
    if (this.#messages === 0 && this.#ports.copyList.owed !== undefined) void this.#sendSoon();
  }

  #sendSoon(): Promise<Millis | undefined> {
    if (this.#next !== undefined) return this.#next;
    this.#messages += 1;
    this.#next = this.#latest.then(() => {
      this.#next = undefined;
      return this.#send().finally(() => {
        this.#messages -= 1;
      });
    });
    this.#latest = this.#next;
    return this.#next;
  }

  async #send(): Promise<Millis | undefined> {
    const { copyList, after, tellHub } = this.#ports;
    // Another shard of the isolate may have sent the changes already. An empty recall is then sent, to learn how long
    // edges may still use their copies.
    const recall = copyList.owed ?? { changed: [], upTo: 0 };
    const scopes = recall.changed === "everything" ? undefined : recall.changed;
    const response = await tellHub({ v: 1, scopes }).catch(() => undefined);
    if (response === undefined) return undefined;
    copyList.numbered(recall);
    // The copies stay listed until the recall takes effect, so that a second change waits for them too.
    // mutant: recalled-at-once, with copyList.recalled(recall);
    after(response.appliesIn, () => copyList.recalled(recall));
    return response.appliesIn;
  }
}
