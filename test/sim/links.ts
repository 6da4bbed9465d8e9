// Delivers messages over links that delay, lose, repeat and reorder them according to the seed, or are cut in one
// direction. A call is a request and its response. The caller gets an error for a refused or reset connection;
// otherwise its own timeout applies. When a node instance has ended, it neither sends nor receives.
// A request for a page may take minutes, so its caller cannot tell a lost message from a slow origin. As in TCP, its
// connection is reset some seconds after the loss.

import type { RegionId } from "../../config/runtime/geo/regions.ts";
import type { Body, ByteSource } from "../../edge/body/source.ts";
import type { Chances } from "./chance.ts";
import type { Plan } from "./plan.ts";
import type { Scheduler } from "./scheduler.ts";

/** One instance of a node, from its start to its crash, its eviction or the end of the run. */
export class Life {
  readonly region: RegionId;
  readonly name: string;
  #ended = false;
  readonly #listeners = new Set<() => void>();

  constructor(region: RegionId, name: string) {
    this.region = region;
    this.name = name;
  }

  get ended(): boolean {
    return this.#ended;
  }

  get isEdge(): boolean {
    return this.name.startsWith("edge");
  }

  end(): void {
    this.#ended = true;
    for (const listener of [...this.#listeners]) listener();
    this.#listeners.clear();
  }

  /** Calls `act` when the instance ends. Returns a function that cancels that. */
  onEnd(act: () => void): () => void {
    this.#listeners.add(act);
    return () => this.#listeners.delete(act);
  }
}

/** The result of a call. Silence has none: it lasts until the caller's own timeout. */
export type Reply<T> = { readonly kind: "answer"; readonly value: T } | { readonly kind: "refused" | "reset" };

/** A call's destination: the instance that runs when the message arrives. */
export interface Target<T> {
  readonly region: RegionId;
  /** The link inside a region, if it can be cut separately. */
  readonly line?: string;
  /** Undefined while no instance runs. */
  readonly life: () => Life | undefined;
  readonly act: () => Promise<T>;
}

export interface Call<T> {
  /** Resolves with a reply, if one comes. */
  readonly reply: Promise<Reply<T>>;
  /** The caller stops waiting: a late reply is dropped. */
  giveUp(): void;
}

export class Links {
  readonly #scheduler: Scheduler;
  readonly #chances: Chances;
  readonly #faults: Plan["links"];
  /** Cut links, as "from>to", each by how many cuts at once. */
  readonly #cut = new Map<string, number>();
  readonly #threw: (cause: unknown) => void;
  readonly #slowToHub: number;
  #mended = false;

  /** `threw` is called if a node rejects, which is a bug. */
  constructor(scheduler: Scheduler, chances: Chances, faults: Plan["links"], threw: (cause: unknown) => void) {
    this.#scheduler = scheduler;
    this.#chances = chances;
    this.#faults = faults;
    this.#slowToHub = Math.max(faults.slow, faults.hubSlow);
    this.#threw = threw;
  }

  /**
   * Cuts a link until the returned function is called: `from>to`, a line inside a region, or a region's name for all
   * calls to and from its hub and shards.
   */
  cut(link: string): () => void {
    this.#cut.set(link, (this.#cut.get(link) ?? 0) + 1);
    return () => this.#cut.set(link, (this.#cut.get(link) ?? 1) - 1);
  }

  /** Ends all faults: from now on, no message is lost or repeated, and no link is cut. */
  mend(): void {
    this.#mended = true;
    this.#cut.clear();
  }

  /**
   * Sends a request to the instance at `target` when it arrives, and returns its response. `dropped` is called with a
   * response that no caller gets.
   */
  call<T>(from: Life, path: string, target: Target<T>, dropped: (value: T) => void = () => undefined): Call<T> {
    let waits = true;
    const slow = this.#slowdown(path, target.region);
    const later = (delay: number | undefined, act: () => void) => (delay ? () => this.#scheduler.at(delay, act) : act);
    const reply = new Promise<Reply<T>>((resolve) => {
      const lost = (): void => {
        if (path !== "request") return;
        this.#scheduler.at(this.#chances.of(`${from.name} reset`).between(3_000, 15_000), () => {
          if (!waits || from.ended) return;
          waits = false;
          resolve({ kind: "reset" });
        });
      };
      const back = (response: Reply<T>): void => {
        const heard = (): void => {
          if (waits && !from.ended) {
            waits = false;
            resolve(response);
          } else if (response.kind === "answer") dropped(response.value);
        };
        const line = target.line ?? `${target.region}>${from.region}`;
        const sent = this.#deliver(
          line,
          target.region,
          from.region,
          pathOf(from, path),
          later(slow?.back, heard),
          "once",
        );
        if (!sent) lost();
        if (!sent && response.kind === "answer") dropped(response.value);
      };
      if (this.#isCut(target.region) || (!from.isEdge && this.#isCut(from.region))) return lost();
      const line = target.line ?? `${from.region}>${target.region}`;
      const isSent = this.#deliver(
        line,
        from.region,
        target.region,
        pathOf(from, path),
        later(slow?.there, () => this.#arrive(target, back, dropped)),
        "perhaps-twice",
      );
      if (!isSent) lost();
    });
    return {
      reply,
      giveUp: () => {
        waits = false;
      },
    };
  }

  /** How much longer a call takes that begins now. */
  #slowdown(path: string, region: RegionId): Plan["links"]["slowCalls"] {
    const { slowCalls } = this.#faults;
    if (slowCalls === undefined || this.#mended || this.#scheduler.now < slowCalls.from) return undefined;
    const { to } = slowCalls;
    const isSlow = to === undefined || (to.region === region && (to.node === "hub") === HUB_PATHS.includes(path));
    return isSlow ? slowCalls : undefined;
  }

  #arrive<T>(target: Target<T>, back: (response: Reply<T>) => void, dropped: (value: T) => void): void {
    const life = target.life();
    if (life === undefined) {
      back({ kind: "refused" });
      return;
    }
    let isOver = false;
    const respond = (reply: Reply<T>): void => {
      if (isOver) return;
      isOver = true;
      back(reply);
    };
    const forget = life.onEnd(() => respond({ kind: "refused" }));
    target.act().then(
      (value) => {
        forget();
        // A response sent after the instance's end is dropped.
        if (isOver) dropped(value);
        else respond({ kind: "answer", value });
      },
      (cause) => {
        // A failure caused by the stop of a machine is expected.
        if (!life.ended) this.#threw(cause);
        respond({ kind: "refused" });
      },
    );
  }

  /** A body in transfer between two nodes: each chunk is requested over the link, and returns over it. */
  carry(from: Life, to: Life, body: Body): Body {
    if (body.kind === "none") return body;
    const bytes = body.kind === "bytes" ? body.bytes : undefined;
    const source: ByteSource = bytes === undefined && body.kind === "stream" ? body.open() : once(bytes as Uint8Array);
    const length = bytes?.byteLength ?? (body.kind === "stream" ? body.length : undefined);
    const carried = new Carried(source, from, to, (act) => {
      const delay = this.#delay(pathOf(to, "body"), from.region, to.region);
      // A stream is retransmitted until it arrives; a cut only delays it.
      const isCut = [`${from.region}>${to.region}`, `${to.region}>${from.region}`].some((link) => this.#isCut(link));
      const held = isCut ? 3_000 : 0;
      this.#scheduler.at(2 * delay + held, act);
    });
    return { kind: "stream", length, open: () => carried };
  }

  #deliver(
    line: string,
    from: RegionId,
    to: RegionId,
    path: string,
    act: () => void,
    times: "once" | "perhaps-twice",
  ): boolean {
    const chance = this.#chances.of(`${from}>${to} ${path}`);
    const isLost = chance.is(this.#faults.loss);
    const isRepeated = chance.is(this.#faults.repetition);
    const delay = this.#delay(path, from, to);
    const again = this.#delay(path, from, to);
    if (this.#isCut(line) || (isLost && !this.#mended)) return false;
    const { held } = this.#faults;
    const isHeld = held !== undefined && times === "once" && path === "edge request" && chance.is(held);
    this.#scheduler.at(delay + (isHeld && !this.#mended ? chance.between(0, 5_000) : 0), act);
    if (times === "perhaps-twice" && isRepeated && !this.#mended) this.#scheduler.at(3 * again, act);
    const isStraggler = path === "exchange" && times === "perhaps-twice" && chance.is(this.#faults.stragglers);
    if (isStraggler && !this.#mended) this.#scheduler.at(60_000 + chance.between(0, 15_000), act);
    return true;
  }

  /** The distance of an edge from the shards of its own region is part of the plan. Other shards are farther away. */
  #usual(path: string, from: RegionId, to: RegionId): number {
    const { delay } = this.#faults;
    const { hub, edge } = this.#mended ? NEAR_BY : this.#faults;
    const own = path === "sync" || path === "apply" ? hub : path.startsWith("edge") ? edge : 1;
    return from === to ? own : delay + (path.startsWith("edge") ? edge : 0);
  }

  #isCut(line: string): boolean {
    return (this.#cut.get(line) ?? 0) > 0;
  }

  #delay(path: string, from: RegionId, to: RegionId): number {
    const chance = this.#chances.of(`${from}>${to} ${path} delay`);
    const usual = this.#usual(path, from, to);
    const isSlow = chance.is(path === "sync" || path === "apply" ? this.#slowToHub : this.#faults.slow);
    const { late } = this.#faults;
    const lateBy = late?.to === to && from !== to && !this.#mended ? late.by : 0;
    const delay = usual * (0.5 + chance.number()) + lateBy;
    return isSlow && !this.#mended ? delay + chance.number() * 700 : delay;
  }
}

const HUB_PATHS = ["sync", "changed", "unshield", "reshield", "owed", "exchange"];

const NEAR_BY = { hub: 1, edge: 1 };

/** Messages from edges have other delays than messages from shards. */
const pathOf = (from: Life, path: string): string => (from.isEdge ? `edge ${path}` : path);

const once = (bytes: Uint8Array): ByteSource => {
  let rest: Uint8Array | undefined = bytes.byteLength === 0 ? undefined : bytes;
  return {
    read: async () => {
      const chunk = rest;
      rest = undefined;
      return chunk;
    },
    cancel: () => {
      rest = undefined;
    },
  };
};

/** The receiving end of a body. It fails if the sender or the receiver ends. */
class Carried implements ByteSource {
  readonly #source: ByteSource;
  readonly #over: (act: () => void) => void;
  #failure: Error | undefined;
  #reject: ((cause: Error) => void) | undefined;
  readonly #forget: readonly (() => void)[] = [];

  constructor(source: ByteSource, from: Life, to: Life, over: (act: () => void) => void) {
    this.#source = source;
    this.#over = over;
    // The platform cancels a body whose sender or reader is gone. Otherwise its bytes would be accounted for ever.
    const stop = (reason: string): void => {
      this.#fail(reason);
      source.cancel();
    };
    this.#forget = [from.onEnd(() => stop("the sender is gone")), to.onEnd(() => stop("the reader is gone"))];
    if (from.ended) stop("the sender was gone before");
  }

  read(): Promise<Uint8Array | undefined> {
    return new Promise((resolve, reject) => {
      if (this.#failure !== undefined) {
        reject(this.#failure);
        return;
      }
      this.#reject = reject;
      this.#over(() => {
        if (this.#failure !== undefined) return;
        this.#source.read().then(
          (chunk) => {
            if (chunk === undefined) for (const forget of this.#forget) forget();
            resolve(chunk);
          },
          (cause) => this.#fail(String(cause)),
        );
      });
    });
  }

  cancel(): void {
    this.#fail("cancelled");
    this.#source.cancel();
  }

  #fail(reason: string): void {
    for (const forget of this.#forget) forget();
    this.#failure ??= new Error(reason);
    this.#reject?.(this.#failure);
  }
}
