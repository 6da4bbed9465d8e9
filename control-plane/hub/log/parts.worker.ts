// Stores texts of a hub's log that may not fit into a row, which the platform limits to 2 MB (Cloudflare, "Limits" of
// Durable Objects). Such a text is stored in parts, and its own row has a placeholder, the stand-in. A text that fits
// stays in its row. Call all methods that write within the transaction of that row.

/** The maximum size of a value in one SQLite row. The platform allows 2 MB, including the other columns. */
export const ROW_BYTES = 1_900_000;

/**
 * The key of a stored text. An event uses its hub and counter. Other texts use a reserved name, as in `["base", 0]`.
 */
export type PartsOwner = readonly [name: string, number: number];

/** The prefix that marks a row as a placeholder for a text in parts. No other row begins with it. */
const STAND_IN = '{"inParts":true,';

export class TextParts {
  readonly #sql: SqlStorage;

  constructor(sql: SqlStorage) {
    this.#sql = sql;
    sql.exec(`CREATE TABLE IF NOT EXISTS parts (
      name TEXT NOT NULL, number INTEGER NOT NULL, part INTEGER NOT NULL, body BLOB NOT NULL, UNIQUE (name, number, part)
    )`);
  }

  /**
   * Returns the value to store in a JSON text's row: the text itself if it fits. Otherwise stores the text in parts,
   * and returns the placeholder `standIn`, which must have at least one property.
   */
  rowFor(owner: PartsOwner, text: string, standIn: object): string {
    // Avoids encoding a short text: a UTF-16 code unit takes at most three bytes in UTF-8.
    if (3 * text.length <= ROW_BYTES) return text;
    const encoded = new TextEncoder().encode(text);
    if (encoded.length <= ROW_BYTES) return text;
    this.#write(owner, encoded);
    return `${STAND_IN}${JSON.stringify(standIn).slice(1)}`;
  }

  /** Reverses `rowFor`. */
  textOf(owner: PartsOwner, row: string): string {
    return row.startsWith(STAND_IN) ? this.read(owner) : row;
  }

  /** Stores `text` in the `parts` table under the key `owner`, whatever its size. */
  write(owner: PartsOwner, text: string): void {
    this.#write(owner, new TextEncoder().encode(text));
  }

  /** The text stored under the key `owner`; empty if there is none. */
  read(owner: PartsOwner): string {
    const query = "SELECT body FROM parts WHERE name = ? AND number = ? ORDER BY part";
    const decoder = new TextDecoder();
    let text = "";
    for (const { body } of this.#sql.exec<{ body: ArrayBuffer }>(query, ...owner)) {
      text += decoder.decode(body, { stream: true });
    }
    return text;
  }

  /** Given a hub and a counter as `owner`, returns the bytes that the hub's later events take in the `parts` table. */
  bytesAfter(owner: PartsOwner): number {
    const query = "SELECT TOTAL(LENGTH(body)) AS bytes FROM parts WHERE name = ? AND number > ?";
    return this.#sql.exec<{ bytes: number }>(query, ...owner).toArray()[0]?.bytes ?? 0;
  }

  /** Deletes the texts stored under `name` with numbers up to `upTo`. */
  delete(name: string, upTo = Number.MAX_SAFE_INTEGER): void {
    this.#sql.exec("DELETE FROM parts WHERE name = ? AND number <= ?", name, upTo);
  }

  clear(): void {
    this.#sql.exec("DELETE FROM parts");
  }

  #write(owner: PartsOwner, encoded: Uint8Array): void {
    // Deletes leftover parts first: a stored log of an earlier release may have parts without their row.
    this.#sql.exec("DELETE FROM parts WHERE name = ? AND number = ?", ...owner);
    for (let part = 0; part * ROW_BYTES < encoded.length; part++) {
      const body = encoded.slice(part * ROW_BYTES, (part + 1) * ROW_BYTES);
      this.#sql.exec("INSERT INTO parts (name, number, part, body) VALUES (?, ?, ?, ?)", ...owner, part, body);
    }
  }
}
