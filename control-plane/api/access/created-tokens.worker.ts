// The tokens that were created at run time, as the nearest hub lists them. A list is used for a second, counted from
// before it was requested: so a revocation holds in every isolate a second after the hubs know it, and an attacker who
// guesses tokens costs a hub one request a second. Without a response from a hub that may know every revocation, no
// such token is accepted; the deployment's own are.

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

  /** Whether a token that was admitted earlier still is: a response that takes minutes ends with its token. */
  async isValid(ports: ControlPorts, { id }: TokenRecord): Promise<boolean> {
    if (id === undefined) return true;
    const listed = await this.read(ports);
    return listed.kind === "tokens" && listed.tokens.some((one) => one.id === id && ports.now() < one.expiresAt);
  }

  /** A token was created or revoked through this isolate. */
  forget(): void {
    this.#last = undefined;
  }
}
