// Filters a page of receipts by what a token may see. A limited token sees a purge only if all its scopes are within
// the token's limits. With `brief=true`, a large purge's receipt omits most scopes, so the whole receipt is fetched.
// The result is cached: scopes never change, and a dashboard polls every two seconds.

import { setLatest } from "../../../config/runtime/set-latest.ts";
import type { TokenRecord } from "../../access/access.ts";
import { isLimited, maySee } from "../../access/token-limits.ts";
import type { Receipt, ReceiptPage } from "../../hub/commands.ts";
import { formatCursor } from "../../hub/receipts/purge-list.ts";
import { parseDot } from "../../purge/vector.ts";
import type { Result } from "../problems.ts";

/**
 * How many results of "may this token see this purge?" an isolate caches: enough for fifty limited tokens' dashboards.
 */
const MAX_VERDICTS = 1_000;

/** Reads a whole receipt. One that the token may not see is `no-such-purge`. */
type ReadReceipt = (id: string, token: TokenRecord) => Promise<Result<Receipt>>;

export class VisiblePurges {
  readonly #read: ReadReceipt;
  /** Caches whether a token may see a large purge. The key is the purge's id plus the token's limits. */
  readonly #verdicts = new Map<string, boolean>();

  constructor(read: ReadReceipt) {
    this.#read = read;
  }

  /** The first `limit` receipts that a token may see, with the cursor for those after them. */
  async of(page: ReceiptPage, token: TokenRecord, limit: number): Promise<Result<ReceiptPage>> {
    const purges: Receipt[] = [];
    for (const receipt of page.purges) {
      const isVisible = await this.#isVisible(receipt, token);
      if (isVisible.kind === "problem") return isVisible;
      if (!isVisible.value) continue;
      const last = purges[limit - 1];
      const dot = last && parseDot(last.id);
      if (last && dot) return { kind: "value", value: { purges, cursor: formatCursor({ at: last.acceptedAt, dot }) } };
      purges.push(receipt);
    }
    return { kind: "value", value: { ...page, purges } };
  }

  async #isVisible(receipt: Receipt, token: TokenRecord): Promise<Result<boolean>> {
    if (!maySee(token, receipt)) return { kind: "value", value: false };
    if (receipt.omittedScopes === undefined || !isLimited(token)) return { kind: "value", value: true };
    const key = JSON.stringify([receipt.id, token.hosts, token.prefixes, token.tags]);
    const known = this.#verdicts.get(key);
    if (known !== undefined) return { kind: "value", value: known };
    const whole = await this.#read(receipt.id, token);
    if (whole.kind === "problem" && !["no-such-purge", "purge-forgotten"].includes(whole.problem.code)) return whole;
    const value = whole.kind === "value";
    setLatest(this.#verdicts, key, value, MAX_VERDICTS);
    return { kind: "value", value };
  }
}
