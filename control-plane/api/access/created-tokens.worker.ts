// Caches the nearest hub's list of the tokens that were created at run time. The list is used for a second from when it
// was requested. So a revocation takes effect in every isolate a second after the hubs know it, and an attacker who
// guesses tokens costs a hub one request a second. If no hub is up to date with revocations, only the tokens in
// API_TOKENS are accepted.

import type { EpochMillis } from "../../../config/runtime/units.ts";
import type { TokenRecord } from "../../access/access.ts";
import type { TokenList } from "../../hub/commands.ts";
import type { ActiveToken } from "../../membership/tokens.ts";
import { API_LIMITS } from "../limits.ts";
import { callHubs, type NodeFailure } from "../nodes.worker.ts";
import type { ControlPorts } from "../ports.worker.ts";

export type CreatedTokensResponse =
  | { readonly kind: "tokens"; readonly tokens: readonly ActiveToken[] }
  | { readonly kind: "unknown"; readonly failure: NodeFailure };

export class CreatedTokens {
  #last: { readonly at: EpochMillis; readonly response: CreatedTokensResponse } | undefined;

  async read(ports: ControlPorts): Promise<CreatedTokensResponse> {
    const at = ports.now();
    const age = this.#last === undefined ? Number.POSITIVE_INFINITY : at - this.#last.at;
    if (this.#last !== undefined && age >= 0 && age < API_LIMITS.tokenListMillis) return this.#last.response;
    const listed = await callHubs<TokenList>(ports, ports.ownRegion, { path: "/tokens" });
    const response: CreatedTokensResponse =
      listed.kind === "response"
        ? { kind: "tokens", tokens: listed.body.tokens }
        : { kind: "unknown", failure: listed };
    this.#last = { at, response };
    return response;
  }

  /** Whether an admitted token is still valid. A streamed response must end when its token expires or is revoked. */
  async isValid(ports: ControlPorts, { id }: TokenRecord): Promise<boolean> {
    if (id === undefined) return true;
    const listed = await this.read(ports);
    return listed.kind === "tokens" && listed.tokens.some((one) => one.id === id && ports.now() < one.expiresAt);
  }

  /** Drops the cached list, so that the next `read` queries a hub. */
  forget(): void {
    this.#last = undefined;
  }
}
