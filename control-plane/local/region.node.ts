// One region of the local run: one Miniflare instance, which is one workerd process, with three ports of its own
// (clients, other regions, control API). It starts, stops at once like a power failure, and starts again on the same
// ports and state. If its process exits by itself, the region reports it and stays down: supervised.node.ts restarts
// it.

import { statSync } from "node:fs";
import { rm } from "node:fs/promises";
import { createRequire } from "node:module";
import { join } from "node:path";
import { convertV4MiniflareOptions, LogLevel, Miniflare, Response, Log as RuntimeLog } from "miniflare";
import type { RegionId } from "../../config/runtime/world/regions.ts";
import { packageFile } from "../package/locations.node.ts";
import { LOCAL_LIMITS } from "./limits.ts";
import type { Variables } from "./own-code/given-bindings.ts";
import { COMPATIBILITY } from "./prepare/bundle.node.ts";
import { becomesFree, PortInUse } from "./prepare/free-ports.node.ts";
import { LogFile } from "./state/log-file.node.ts";
import { watchChildren } from "./supervision/processes.node.ts";
import {
  failoverNews,
  originNews,
  Repetition,
  type RuntimeLine,
  screenText,
  stallNews,
  storageNews,
  whyNotStarted,
  withheldNews,
} from "./supervision/runtime-lines.ts";

/**
 * The JavaScript heap of a region's runtime: an isolate's on the platform. V8 otherwise lets it grow with the
 * machine's memory.
 */
const HEAP_MIB = 128;
/**
 * The size at which V8 first collects an isolate's old objects. Miniflare emulates the Cache API in two more isolates,
 * where each call leaves 16 KB of garbage. Most of it is native memory, which V8 does not count. By default, they
 * gather more than 200 MiB before their first collection, and the allocator does not return that to the system.
 */
const FIRST_COLLECTION_MIB = 4;

export interface LocalRegionPorts {
  readonly edge: number;
  readonly internal: number;
  readonly control: number;
  /** The port of Miniflare's own entry. It is unused, but identifies the region's process. */
  readonly unused: number;
}

export interface RegionOptions {
  readonly region: RegionId;
  readonly ports: LocalRegionPorts;
  readonly script: string;
  /** A folder with the address database, which the script may read. */
  readonly geoFolder: string;
  /** Text bindings: configuration, keys, the region's own name. */
  readonly bindings: Readonly<Record<string, string>>;
  readonly hasOwnCode: boolean;
  /** The user's variables and secrets. */
  readonly variables: Variables;
  /** The user's compatibility flags. */
  readonly flags: readonly string[];
  /** HTTP service bindings by name: the local port that each leads to. */
  readonly peers: Readonly<Record<string, number>>;
  readonly stateFolder: string;
  readonly logFile: string;
  /** Repairs the region's files, before each start of its process. Rejects if the user has to decide. */
  readonly mend: () => Promise<void>;
  /** Called when the process has exited by itself, after clean-up. */
  readonly onLost: (region: RegionId) => void;
  /** Called with an error of the runtime, in one line. */
  readonly onError: (region: RegionId, text: string) => void;
  /** Called with every line of the runtime. Returns whether it has reported the line to the user. */
  readonly onLine?: (line: RuntimeLine) => boolean;
}

/** A region's process. `start` and `stop` wait for each other; calling either twice does nothing more. */
export class LocalRegion {
  readonly options: RegionOptions;
  /** Further text bindings, for its next start. */
  laterBindings: RegionOptions["bindings"] = {};
  #miniflare: Miniflare | undefined;
  #pid: number | undefined;
  #log: LogFile | undefined;
  readonly #said = new Repetition();
  /** The last breaker state reported for each origin, of which the configuration has few. */
  readonly #breakerTexts = new Map<string, string>();
  #turn: Promise<void> = Promise.resolve();

  constructor(options: RegionOptions) {
    this.options = options;
  }

  get id(): RegionId {
    return this.options.region;
  }

  get name(): string {
    return `region ${this.id}`;
  }

  /** A text that identifies this region's runtime by its command line. */
  get sign(): string {
    return `=127.0.0.1:${this.options.ports.unused}`;
  }

  /** The runtime's process; undefined while the region is down. */
  get pid(): number | undefined {
    return this.#pid;
  }

  /** Starts the process. Rejects when it does not come up within LOCAL_LIMITS.regionStartMillis. */
  start = (): Promise<void> => this.#inTurn(() => this.#start());

  /** Kills the process at once. */
  stop = (): Promise<void> => this.#inTurn(() => this.#stop());

  #inTurn(action: () => Promise<void>): Promise<void> {
    const done = this.#turn.then(action);
    // A failure is reported to its caller, and does not prevent the next operation.
    this.#turn = done.catch(() => undefined);
    return done;
  }

  async #start(): Promise<void> {
    if (this.#miniflare !== undefined) return;
    await this.#emptyStore();
    await this.options.mend();
    const { edge, internal, control } = this.options.ports;
    for (const [port, purpose] of [
      [edge, `edge of ${this.id}`],
      [internal, `internal traffic of ${this.id}`],
      [control, `control API of ${this.id}`],
    ] as const) {
      if (!(await becomesFree(port))) throw new PortInUse(port, purpose);
    }
    this.#log = new LogFile(this.options.logFile);
    this.#log.line(`--- ${new Date().toISOString()} region ${this.id} starts`);
    limitHeap();
    surviveFullDisk();
    const miniflare = withoutSignalHandlers(() => new Miniflare(this.#configuration(() => this.#lost(miniflare))));
    this.#miniflare = miniflare;
    const children = watchChildren();
    try {
      await within(
        miniflare.ready,
        LOCAL_LIMITS.regionStartMillis,
        "it took too long. If this machine is slow or busy, start fewer: npx meridian up --regions weur",
      );
      this.#pid = children.pidOf(this.sign);
    } catch (error) {
      await this.#stop();
      throw startFailure(this.options, error as Error);
    } finally {
      children.stop();
    }
  }

  async #stop(): Promise<void> {
    const miniflare = this.#miniflare;
    this.#miniflare = undefined;
    this.#pid = undefined;
    // If the runtime never started, Miniflare reports the cause again; the start has already reported it.
    await miniflare?.dispose().catch((error: Error) => this.#log?.line(`its end: ${error.message}`));
    if (miniflare !== undefined) await this.#emptyStore();
    this.#log?.close();
    this.#log = undefined;
  }

  /** Deletes the files of Miniflare's Cache API. A process reads only the records that it has written itself. */
  async #emptyStore(): Promise<void> {
    await rm(join(this.options.stateFolder, "cache"), { recursive: true, force: true }).catch((error: Error) =>
      this.#log?.line(`its data centres' store: ${error.message}`),
    );
  }

  /** The runtime exited by itself. It is disposed of, since Miniflare would restart it endlessly without a pause. */
  #lost(miniflare: Miniflare): void {
    if (this.#miniflare !== miniflare) return;
    this.#pid = undefined;
    void this.stop().then(() => this.options.onLost(this.id));
  }

  #heard(line: RuntimeLine): void {
    this.#log?.line(`${line.level}: ${line.message}`);
    if (this.options.onLine?.(line)) return;
    const news = originNews(line);
    // Every shard has its own breaker; only the first change is reported.
    if (news !== undefined && this.#breakerTexts.get(news.origin) !== news.text) {
      this.#breakerTexts.set(news.origin, news.text);
      this.options.onError(this.id, news.text);
    }
    const storage = storageNews(line, this.options.stateFolder);
    // A start that fails because of its storage reports that itself.
    if (storage !== undefined && this.#pid === undefined) return;
    const text = storage ?? stallNews(line) ?? screenText(line) ?? withheldNews(line) ?? failoverNews(line);
    if (text !== undefined && this.#said.isNews(text, performance.now())) this.options.onError(this.id, text);
  }

  #configuration(onLost: () => void): ConstructorParameters<typeof Miniflare>[0] {
    const { ports, script, geoFolder, bindings, variables, flags, peers, stateFolder } = this.options;
    const host = "127.0.0.1";
    const object = (className: string) => ({ className, useSQLite: true });
    const leadingTo = (port: number) => ({ external: { address: `${host}:${port}`, http: {} } });
    return convertV4MiniflareOptions({
      host,
      port: ports.unused,
      cf: false,
      // Otherwise the runtime does not report a rejection in `waitUntil`.
      verbose: this.options.hasOwnCode,
      log: new CrashLog(onLost),
      // The folder for durable data. Without it, Miniflare uses one that is deleted when the process exits.
      resourcePersistencePath: stateFolder,
      unsafeHandleRuntimeRestart: onLost,
      handleStructuredLogs: (line) => this.#heard(line),
      unsafeModuleFallbackService: ({ url }: { readonly url: string }) => moduleAt(url, script),
      workers: [
        {
          name: "meridian",
          modules: [{ type: "ESModule", path: "main.js", contents: MAIN_MODULE }],
          unsafeUseModuleFallbackService: true,
          compatibilityDate: COMPATIBILITY.date,
          compatibilityFlags: [...COMPATIBILITY.flags, ...flags],
          bindings: {
            ...(variables as object),
            ...bindings,
            ...this.laterBindings,
            MERIDIAN_STARTED_AT: String(Date.now()),
          },
          durableObjects: {
            // A shard that starts again after an eviction opens a database, which fails if the disk is full.
            SHARD: { ...object("Shard"), unsafePreventEviction: true },
            HUB: object("Hub"),
            METER: object("Meter"),
          },
          serviceBindings: {
            ...Object.fromEntries(Object.entries(peers).map(([name, port]) => [name, leadingTo(port)])),
            GEO: { disk: { path: geoFolder, writable: false } },
          },
          unsafeDirectSockets: [
            { host, port: ports.edge },
            { host, port: ports.internal, entrypoint: "Internal" },
            { host, port: ports.control, entrypoint: "Control" },
          ],
        },
      ],
    });
  }
}

/**
 * The runtime fetches the script while it starts. As a part of its configuration, the script would be copied up to a
 * hundred times, once for each piece that Miniflare appends, and this process would keep much of that memory.
 */
const MAIN_MODULE = 'export * from "./worker.js"; export { default } from "./worker.js";';

/** Answers the runtime's request for a module that its configuration lacks. */
function moduleAt(url: string, script: string): Response {
  const isScript = new URL(url).searchParams.get("specifier") === "/worker.js";
  return isScript ? Response.json({ name: "worker.js", esModule: script }) : new Response(null, { status: 404 });
}

/**
 * Limits the JavaScript heap of the runtimes that this process starts. Beyond the limit, the runtime's process exits.
 * Miniflare takes V8's options only from the environment.
 */
export function limitHeap(): void {
  process.env.MINIFLARE_WORKERD_V8_FLAGS ??= `--max-heap-size=${HEAP_MIB} --initial-old-space-size=${FIRST_COLLECTION_MIB}`;
}

/**
 * Makes Miniflare start runtimes with runtime.sh, which passes everything on to the same program. Only the emulation of
 * a full disk needs that, so a system that cannot run the script does without it.
 */
function surviveFullDisk(): void {
  const script = packageFile("control-plane/local/runtime.sh");
  if (process.env.MERIDIAN_RUNTIME !== undefined || !["/bin/sh", script].every(isExecutable)) return;
  const { default: own } = createRequire(import.meta.resolve("miniflare"))("workerd") as { readonly default: string };
  process.env.MERIDIAN_RUNTIME = process.env.MINIFLARE_WORKERD_PATH ?? own;
  process.env.MINIFLARE_WORKERD_PATH = script;
}

const isExecutable = (file: string): boolean => ((statSync(file, { throwIfNoEntry: false })?.mode ?? 0) & 0o111) !== 0;

/** Miniflare's own log. Its warning before it restarts a runtime reveals a crash. */
class CrashLog extends RuntimeLog {
  readonly #onCrash: () => void;

  constructor(onCrash: () => void) {
    super(LogLevel.NONE);
    this.#onCrash = onCrash;
  }

  override warn(message: string): void {
    if (/runtime crashed/i.test(message)) this.#onCrash();
  }
  override error(): void {
    // A failed restart: the region is disposed of as lost already.
  }
}

/** Why a start failed, without Miniflare's guesses. */
function startFailure({ region, logFile, stateFolder }: RegionOptions, error: Error): Error {
  if (error instanceof PortInUse) return error;
  const isRuntime = (error as NodeJS.ErrnoException).code === "ERR_RUNTIME_FAILURE";
  const said = isRuntime ? whyNotStarted(error.message, stateFolder) : error.message;
  return new Error(`region ${region} did not start: ${said} (its log: ${logFile})`);
}

/**
 * Runs `make` and removes the signal handlers that it adds. Miniflare's would exit the whole process at once, but here
 * the launcher handles signals. Its handler for the process's exit stays, and stops the runtimes.
 */
function withoutSignalHandlers<Made>(make: () => Made): Made {
  const signals = ["SIGINT", "SIGTERM", "SIGHUP"] as const;
  const before = signals.map((signal) => new Set(process.listeners(signal)));
  const made = make();
  for (const [index, signal] of signals.entries()) {
    for (const listener of process.listeners(signal)) {
      if (!before[index]?.has(listener)) process.removeListener(signal, listener);
    }
  }
  return made;
}

async function within<Value>(promise: Promise<Value>, limitMillis: number, otherwise: string): Promise<Value> {
  let timer: NodeJS.Timeout | undefined;
  const late = new Promise<never>((_resolve, reject) => {
    timer = setTimeout(() => reject(new Error(otherwise)), limitMillis);
  });
  return Promise.race([promise, late]).finally(() => clearTimeout(timer));
}
