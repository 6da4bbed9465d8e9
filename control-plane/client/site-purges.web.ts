// Sends a running site's purges. The site has already saved its change, so a purge never throws, and delays its caller
// only for a bounded time. No purge is lost while the process lives: failed ones are replaced by one purge of the whole
// site, which is repeated until the control API accepts it. That needs no queue.

import { CLIENT_LIMITS } from "./limits.ts";
import type { PurgeRequest } from "./messages.ts";

/** The part of `MeridianClient` that a site needs. */
export interface PurgingClient {
  purge(request: Omit<PurgeRequest, "dryRun">): Promise<unknown>;
}

export class SitePurges {
  readonly #cdn: PurgingClient;
  readonly #site: string;
  /** The reason for a pending purge of the whole site; undefined if none is pending. */
  #due: string | undefined;
  #isSending = false;

  constructor(cdn: PurgingClient, site: string) {
    this.#cdn = cdn;
    this.#site = site;
  }

  /** Waits until a hard purge is complete, so that authors see their changes, but at most `sitePurgeWaitMillis`. */
  async purge(request: Omit<PurgeRequest, "dryRun">): Promise<void> {
    const sent = this.#cdn.purge({ ...request, wait: request.soft ? "accepted" : "complete" }).catch((error) => {
      // `not-reached` is no failure: the purge was accepted, and completes by itself.
      if (error?.code === "not-reached") return;
      console.error(`Meridian: a purge failed, so all of ${this.#site} will be purged. ${error}`);
      void this.purgeAll("an earlier purge failed");
    });
    await Promise.race([sent, pause(CLIENT_LIMITS.sitePurgeWaitMillis)]);
  }

  /**
   * Purges the whole site, retrying until the API accepts it. A call during an attempt causes one more, because the
   * running attempt may predate the caller's change.
   */
  async purgeAll(reason: string): Promise<void> {
    this.#due = reason;
    if (this.#isSending) return;
    this.#isSending = true;
    while (this.#due !== undefined) {
      const due: string = this.#due;
      this.#due = undefined;
      try {
        await this.#cdn.purge({ prefixes: [this.#site], reason: due });
      } catch (error) {
        this.#due = due;
        console.error(`Meridian: ${this.#site} could not be purged yet, so visitors may get old pages. ${error}`);
        await pause(CLIENT_LIMITS.sitePurgeRetryMillis);
      }
    }
    this.#isSending = false;
  }
}

/** A pause that does not keep a Node process alive. */
const pause = (millis: number): Promise<void> =>
  new Promise((resolve) => (setTimeout(resolve, millis) as { unref?(): void }).unref?.());
