// Buffers lines of the request log or of traces for an external receiver. They are retained until the receiver has
// them: the platform may end a delivery without a result, and another one then sends the same batch. A receiver that
// fails must not cost the site its memory, so the buffer is bounded: new lines are dropped once it is full, and
// counted.

/** Lines that are sent together. A batch is resent unchanged, so that a receiver can detect the duplicate. */
export interface LineBatch {
  readonly id: string;
  /** When the batch was created, in milliseconds since 1970. */
  readonly at: number;
  readonly lines: readonly string[];
}

export interface BufferLimits {
  /** The buffer's capacity in characters. */
  readonly characters: number;
  /** A batch of this size is worth sending early. */
  readonly batchCharacters: number;
  /** After this time, a delivery without a result counts as ended by the platform, and is repeated. */
  readonly deliveryMillis: number;
}

const charactersOf = ({ lines }: LineBatch): number => lines.reduce((sum, line) => sum + line.length, 0);

export class BatchBuffer {
  readonly #limits: BufferLimits;
  readonly #newId: () => string;
  #lines: string[] = [];
  /** The characters of the lines that are not in a batch yet. */
  #gathered = 0;
  /** Batches that the receiver does not have yet, in the order of sending, and until when each is being delivered. */
  readonly #batches = new Map<LineBatch, number>();
  /** The latest batch, until its first delivery begins. No receiver has seen it, so lines can still be added. */
  #unsent: (LineBatch & { lines: readonly string[] }) | undefined;
  /** The characters of all buffered lines, including those in batches. */
  #characters = 0;
  #dropped = 0;

  constructor(limits: BufferLimits, newId: () => string) {
    this.#limits = limits;
    this.#newId = newId;
  }

  add(line: string): void {
    if (this.#characters + line.length > this.#limits.characters) {
      this.#dropped += 1;
      return;
    }
    this.#lines.push(line);
    this.#gathered += line.length;
    this.#characters += line.length;
  }

  /** Whether enough new lines have gathered to send a batch at once. */
  get isFull(): boolean {
    return this.#gathered >= this.#limits.batchCharacters;
  }

  /** The batches to send at `now`: those whose delivery failed or timed out, and one with all new lines. */
  due(now: number): readonly LineBatch[] {
    if (this.#lines.length > 0) this.#batchNewLines(now);
    return [...this.#batches].filter(([, until]) => until <= now).map(([batch]) => batch);
  }

  /** Marks a batch as being delivered from `now`. Returns false if it is already being delivered, or is done. */
  begin(batch: LineBatch, now: number): boolean {
    const until = this.#batches.get(batch);
    if (until === undefined || until > now) return false;
    if (batch === this.#unsent) this.#unsent = undefined;
    this.#batches.set(batch, now + this.#limits.deliveryMillis);
    return true;
  }

  /**
   * The delivery has failed, so the batch is due again, after the others: the receiver may fail because of this batch
   * alone.
   */
  failed(batch: LineBatch): void {
    if (this.#batches.delete(batch)) this.#batches.set(batch, 0);
  }

  /** Removes a batch that the receiver has, or will never accept. */
  done(batch: LineBatch): void {
    if (this.#batches.delete(batch)) this.#characters -= charactersOf(batch);
  }

  /** The number of lines dropped since the last call. */
  takeDropped(): number {
    const dropped = this.#dropped;
    this.#dropped = 0;
    return dropped;
  }

  /** New lines join the unsent batch if they fit. Otherwise an outage would leave a small batch for each attempt. */
  #batchNewLines(now: number): void {
    if (this.#unsent !== undefined && charactersOf(this.#unsent) + this.#gathered <= this.#limits.batchCharacters) {
      this.#unsent.lines = [...this.#unsent.lines, ...this.#lines];
    } else {
      this.#unsent = { id: this.#newId(), at: now, lines: this.#lines };
      this.#batches.set(this.#unsent, now);
    }
    this.#lines = [];
    this.#gathered = 0;
  }
}
