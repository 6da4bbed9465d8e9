// The tokens and the audit log of a deployment in tests: a real hub's registry over a log in memory, which all regions'
// hubs share, as if they replicated at once. `mood` sets what the hubs know of each other.

import type { EpochMillis } from "../../../config/runtime/units.ts";
import { Ledger } from "../../../control-plane/hub/log/ledger.ts";
import { messages } from "../../../control-plane/hub/messages.ts";
import { TokenRegistry } from "../../../control-plane/hub/token-registry.ts";
import { Condition } from "../../../control-plane/hub/wait-until.ts";
import { MemoryLog } from "../hub/memory-log.ts";

export class SharedRegistry {
  /** `cut-off`: no hub has heard enough others. `apart`: another region's hub does not get this change. */
  mood: "up" | "cut-off" | "apart" = "up";
  readonly log = new MemoryLog();
  readonly ledger: Ledger;
  readonly #tokens: TokenRegistry;

  constructor(now: () => EpochMillis) {
    let seed = 0;
    const ports = { log: this.log, now, random: () => (seed = (seed * 5 + 0.3) % 1) };
    this.ledger = new Ledger(ports, "weur");
    const peers = {
      others: ["apac"],
      holds: () => this.mood !== "apart",
      push: () => undefined,
      quorum: { heldByMajoritySince: () => now() },
    };
    const condition = new Condition(() => ({ done: Promise.resolve(), cancel: () => undefined }));
    const parts = { ports, ledger: this.ledger, peers, condition };
    this.#tokens = new TokenRegistry(parts as never, async () => this.mood !== "cut-off");
  }

  /** A hub's response on one of the registry's paths; undefined on others. */
  async respond(path: string, command: unknown): Promise<Response | undefined> {
    if (path === "/tokens")
      return respond(await (command ? this.#tokens.create(messages.tokens.parse(command)) : this.#tokens.list()));
    if (path === "/revocations") return respond(await this.#tokens.revoke(messages.revocations.parse(command)));
    if (path === "/requests") return respond(this.#tokens.note(messages.requests.parse(command)) ?? {});
    return path === "/audit" ? respond(this.#tokens.audit(messages.audit.parse(command))) : undefined;
  }
}

const respond = (outcome: object): Response =>
  "refusal" in outcome ? Response.json(outcome.refusal, { status: 503 }) : Response.json(outcome);
