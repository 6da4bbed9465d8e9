// Accepts purges: only at a hub that has joined, once per idempotency key, and acknowledged only when another hub has
// stored it too. A purge that is not durable in time is refused but stays in the log: it still spreads, and a retry
// with the same key finds it. An unneeded purge costs a refetch; a false acknowledgement would break the guarantee.

import { describeStorageError } from "../../config/runtime/platform/storage-error.ts";
import type { PurgeEvent, Scope } from "../purge/event.ts";
import { respelt, scopeKey } from "../purge/scope.ts";
import { type Dot, formatDot } from "../purge/vector.ts";
import type { PurgeCommand, Refusal } from "./commands.ts";
import { HUB_LIMITS } from "./limits.ts";
import type { Unlogged } from "./log/ledger.ts";
import { awaitPeers } from "./peers/peer-wait.ts";
import type { ReceiptSources } from "./receipts/receipts.ts";

/** Why a hub does not carry out a command. */
export interface RefusedCommand {
  readonly kind: "refused";
  readonly refusal: Refusal;
}
/** A purge that is durable at two hubs, or at the only one. */
export interface Accepted {
  readonly kind: "accepted";
  readonly event: PurgeEvent;
}

/** A refusal with its reason, and the purge's id if it was logged nevertheless. */
export const refused = (code: Refusal["code"], detail: string, dot?: Dot): RefusedCommand => ({
  kind: "refused",
  refusal: { code, detail, id: dot && formatDot(dot) },
});

export type AcceptanceParts = Pick<ReceiptSources, "ports" | "ledger" | "peers" | "condition">;

export class Acceptance {
  readonly #parts: AcceptanceParts;
  readonly #logged: (event: PurgeEvent) => void;

  /** `logged` is called as soon as a purge is in the log: shards need not wait for other hubs. */
  constructor(parts: AcceptanceParts, logged: (event: PurgeEvent) => void) {
    this.#parts = parts;
    this.#logged = logged;
  }

  /**
   * Accepts a purge. Refusals: `not-joined`; `not-durable` with its id; `idempotency-conflict` with the other purge's
   * id; `storage-failed` if the log cannot be written.
   */
  async accept(command: PurgeCommand): Promise<Accepted | RefusedCommand> {
    const scopes = unique(command.scopes);
    const text = requestText(command, scopes);
    const digest = await this.#parts.ports.sha256(text);
    if (!(await this.#join()))
      return refused(
        "not-joined",
        "this hub's log or its set of regions is new, and too few other regions' hubs have responded since",
      );
    const { by, idempotencyKey: key } = command;
    if (key === undefined) return this.#append({ ...command, scopes }, digest);
    if (this.#parts.ports.log.findByKey(by, key) === undefined) await this.#queryHubsForKey(by, key);
    // Nothing is awaited between here and the append, so two concurrent requests with one key make one purge.
    const found = this.#parts.ports.log.findByKey(by, key);
    if (found === undefined) return this.#append({ ...command, scopes }, digest);
    // Another release may have logged the earlier purge, with another digest and another spelling of URLs.
    const isRetry = found.requestDigest === digest || requestText(found, unique(found.scopes.map(respelt))) === text;
    if (isRetry) return this.#waitUntilDurable(found);
    return refused("idempotency-conflict", "this idempotency key was used for another purge", found.dot);
  }

  async #append(command: PurgeCommand, requestDigest: string): Promise<Accepted | RefusedCommand> {
    const { v: _version, wait: _wait, timeoutSeconds: _timeout, ...purge } = command;
    const written = this.#write({ kind: "purge", ...purge, requestDigest });
    if (written.kind === "refused") return written;
    this.#logged(written.event);
    return this.#waitUntilDurable(written.event);
  }

  #write(purge: Unlogged<PurgeEvent>): Accepted | RefusedCommand {
    try {
      return { kind: "accepted", event: this.#parts.ledger.append(purge) };
    } catch (cause) {
      const error = describeStorageError(cause);
      if (error === undefined) throw cause;
      return refused("storage-failed", `this hub could not store the purge: ${error}, then retry`);
    }
  }

  /** Waits until another hub has stored the purge. */
  async #waitUntilDurable(event: PurgeEvent): Promise<Accepted | RefusedCommand> {
    const { ledger, peers } = this.#parts;
    const hub = ledger.hub;
    const isSafe = (): boolean => ledger.hub === hub && peers.isDurable(event.dot);
    if (!isSafe()) peers.push();
    // mutant: ack-before-durable
    if (await awaitPeers(this.#parts, isSafe, HUB_LIMITS.durableTimeoutMillis)) return { kind: "accepted", event };
    // If the hub has meanwhile abandoned its log for a new one, the purge is lost, so the refusal has no id.
    if (ledger.hub !== hub) return refused("not-durable", "this hub's log was an old copy and has been abandoned");
    return refused(
      "not-durable",
      "no other region's hub has stored it: none was reachable, or none could write to its log",
      event.dot,
    );
  }

  async #join(): Promise<boolean> {
    const { joining, leasePermission } = this.#parts.peers;
    if (joining.isDone) return true;
    leasePermission.query();
    return awaitPeers(this.#parts, () => joining.isDone, HUB_LIMITS.consultTimeoutMillis);
  }

  /**
   * Queries the other hubs for a purge with this idempotency key. Every acknowledged purge is at two hubs, so responses
   * from all but one suffice. If fewer respond in time, the purge proceeds: a repeated purge is harmless, a missing one
   * is not. Two hubs that get a new key at the same moment each create a purge.
   */
  async #queryHubsForKey(by: string, key: string): Promise<void> {
    const { ports, peers, condition } = this.#parts;
    let responseCount = 0;
    for (const region of peers.others) {
      void peers.exchangeWith(region).then((responded) => {
        if (responded) responseCount++;
        condition.notify();
      });
    }
    const isKnown = (): boolean => ports.log.findByKey(by, key) !== undefined;
    const isEnough = (): boolean => responseCount >= peers.others.length - 1;
    await awaitPeers(this.#parts, () => isKnown() || isEnough(), HUB_LIMITS.consultTimeoutMillis);
  }
}

function unique(scopes: readonly Scope[]): readonly Scope[] {
  return [...new Map(scopes.map((scope) => [scopeKey(scope), scope])).values()];
}

/** The parts of a request that a retry must repeat. The wait, its timeout and the order of scopes may differ. */
function requestText(command: PurgeCommand | PurgeEvent, scopes: readonly Scope[]): string {
  const { severity, reason, settleSeconds, minVersion: { notEtags, lastModified } = {} } = command;
  const parts = [scopes.map(scopeKey).sort(), severity, reason, settleSeconds, notEtags, lastModified];
  // `keepImmutable` is added only if set, so that other requests keep the digests that earlier releases logged.
  return JSON.stringify(command.keepImmutable ? [...parts, "keepImmutable"] : parts);
}
