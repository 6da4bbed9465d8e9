// The relay: it stands where a site expects its Varnish, and passes the site's purges on to the control API.
// Invariant: a request gets 200 only after its purges are on the disk. Requests that arrive together share one write.
// The journal's file is named after the listening address, so two relays cannot share it. The token is checked before
// the journal is opened, so a start with a wrong one leaves the file as it is.

import { join } from "node:path";
import { setImmediate as nextTurn, setTimeout as sleep } from "node:timers/promises";
import { parseJson } from "../../config/runtime/parse-json.ts";
import { TokenBucket } from "../../config/runtime/time/token-bucket.ts";
import { epochMillis } from "../../config/runtime/units.ts";
import { isLoopback } from "../../config/runtime/url/loopback.ts";
import { callApi } from "../client/transport.web.ts";
import { Backlog } from "./backlog.ts";
import { type Health, isHealthCheck } from "./health.ts";
import { ageOfJournal, Journal, readJournal } from "./journal.node.ts";
import { type ListenAddress, listen, type Received, type RelayResponse } from "./listener.node.ts";
import { quoted, type RelayEvent, type RelayLog, summaryOf } from "./log.ts";
import { type Purge, translate } from "./purge-forms.ts";
import { type RelayEndpoint, Sender, silenceOf, withProxy } from "./sender.node.ts";
import { onSites, type Sites, wholeCache, widened } from "./sites.ts";
import { probeOf, type TokenVerdict, unchecked, verdictOf } from "./token-check.ts";

/** How long the start waits for the check of the token. */
const CHECK_MILLIS = 3_000;
/** How long a relay that is being stopped continues to send. */
const STOP_MILLIS = 3_000;
/** The rate limit for log lines about single requests. A web page could otherwise fill the disk through the log. */
const REQUEST_LINES = { burst: 100, perSecond: 1 };

export interface RelayOptions {
  readonly listen: ListenAddress;
  readonly endpoint: RelayEndpoint;
  /** The hosts that visitors use, if they were given. */
  readonly sites: readonly string[];
  /** The host of the local run's front door; absent when purging a deployed CDN. */
  readonly frontDoor?: string | undefined;
  /** The folder in which unsent purges are saved. */
  readonly state: string;
  readonly log: RelayLog;
  /** For tests: how long the start waits for the check of the token. */
  readonly checkMillis?: number;
}

export interface RunningRelay {
  readonly address: ListenAddress;
  /** Keeps sending queued purges for a few seconds at most, then stops listening. Unsent purges stay on disk. */
  stop(): Promise<void>;
}

const now = () => epochMillis(Math.round(performance.now()));
const hostAndPort = ({ host, port }: ListenAddress): string => `${host.includes(":") ? `[${host}]` : host}:${port}`;
const messageOf = (error: unknown): string => (error instanceof Error ? error.message : String(error));

/** Starts a relay. Rejects with a message for the user if it cannot listen or keep a journal, or if its token is refused. */
export async function startRelay(options: RelayOptions): Promise<RunningRelay> {
  const { log } = options;
  // Requests wait during the check of the token. They would be lost if the socket were opened only after it.
  const { promise: opened, resolve: open } = Promise.withResolvers<Relay>();
  const onError = (error: Error): void =>
    void opened.then((relay) => relay.note({ kind: "refused", text: `A connection: ${error.message}` }));
  const respond = async (received: Received): Promise<RelayResponse> => (await opened).respond(received);
  const listener = await listen(options.listen, respond, onError).catch((error) => {
    throw new Error(`cannot listen on ${hostAndPort(options.listen)}: ${messageOf(error)}. Give another --listen`);
  });
  const { address } = listener;
  const file = join(options.state, `relay-${hostAndPort(address).replace(/[^\w.]+/g, "-")}.txt`);
  const api = isLoopback(new URL(options.endpoint.api).hostname) ? "local" : "deployed";
  const verdict = await checkToken(options);
  if (verdict.kind === "refused") {
    listener.close();
    throw new Error(`${withProxy(verdict.text, options.endpoint)}. Any unsent purges stay in ${file}`);
  }
  let relay: Relay;
  try {
    relay = new Relay(options, { given: options.sites, frontDoor: options.frontDoor, api, port: address.port }, file);
  } catch (error) {
    listener.close();
    throw new Error(`cannot keep unsent purges in ${file}: ${messageOf(error)}. Give another folder with --state`);
  }
  open(relay);
  if (!isLoopback(address.host)) {
    log({ kind: "warning", text: "Everybody who can reach this address can purge. Protect it with a firewall." });
  }
  const hosts = options.sites.join(", ") || "the host that each request names";
  const also = options.sites.length === 0 && options.frontDoor !== undefined ? ` and on ${options.frontDoor}` : "";
  const way = withProxy(`It purges URLs on ${hosts}${also}, through ${options.endpoint.api}`, options.endpoint);
  const text = `The relay is ready at http://${hostAndPort(address)}. ${way}. ${relay.unsent} unsent in ${file}`;
  log({ kind: "listening", text, address: hostAndPort(address) });
  // This warning comes after the address, which scripts read from the first line.
  if (verdict.kind !== "accepted") log({ kind: "warning", text: verdict.text });
  const stop = async (): Promise<void> => {
    await relay.stop();
    // The address is released last: another relay could then take it, and would use the same journal.
    listener.close();
    log({ kind: "stopped", text: `${relay.unsent} unsent in ${file}` });
  };
  return { address, stop };
}

async function checkToken({ endpoint, sites, checkMillis = CHECK_MILLIS }: RelayOptions): Promise<TokenVerdict> {
  const distinct = [...new Set(sites)];
  const result = await callApi(endpoint, { path: "/v1/purges", body: probeOf(distinct), timeoutMillis: checkMillis });
  if (result.kind === "unreachable") return unchecked(silenceOf(endpoint, result.cause));
  return verdictOf(distinct, result.kind === "response" ? { ...result, json: parseJson(result.text) } : result);
}

class Relay {
  readonly #log: RelayLog;
  readonly #sites: Sites;
  readonly #backlog: Backlog;
  readonly #journal: Journal;
  readonly #sender: Sender;
  readonly #stopping = new AbortController();
  /** The purges for the next write to disk. `isStored` resolves to whether that write succeeded. */
  #writing: { readonly purges: Purge[]; readonly isStored: Promise<boolean> } | undefined;
  readonly #lines = new TokenBucket(REQUEST_LINES);
  #omittedLines = 0;

  constructor({ endpoint, log }: RelayOptions, sites: Sites, file: string) {
    this.#log = log;
    this.#sites = sites;
    const { purges, damaged } = readJournal(file);
    const instead = damaged === 0 ? [] : wholeCache(sites).map((scope): Purge => ({ scope, severity: "hard" }));
    if (damaged > 0) {
      log({ kind: "warning", text: `${file} has ${damaged} damaged lines. Purging ${summaryOf(instead)} instead.` });
    }
    const stored = purges.flatMap(({ scope, severity }) =>
      onSites(sites, scope).map((one) => ({ scope: one, severity })),
    );
    const storedAt = epochMillis(now() - ageOfJournal(file));
    const backlog = new Backlog((scope) => widened(sites, scope), [...instead, ...stored], storedAt);
    this.#backlog = backlog;
    this.#journal = new Journal(file, backlog, () => backlog.oldestAge(now()));
    const { signal } = this.#stopping;
    // The timer rejects only when the signal aborts.
    const pause = (millis: number): Promise<void> => sleep(millis, undefined, { signal }).catch(() => undefined);
    const onProgress = (): void => void this.#onDisk(() => this.#journal.compact());
    this.#sender = new Sender({ endpoint, backlog, log, onProgress, now, pause, signal });
    void this.#sender.drain();
  }

  get unsent(): number {
    return this.#backlog.unsent;
  }

  async respond(received: Received): Promise<RelayResponse> {
    if (received.kind === "unreadable") return this.#refuse(received.status, quoted(received.detail));
    if (isHealthCheck(received.head))
      return { status: 200, text: JSON.stringify(this.#health()), type: "application/json" };
    const request = `${received.head.method} ${quoted(received.head.target)}`;
    const translation = translate(received.head, this.#sites);
    if (translation.kind === "refused") return this.#refuse(translation.status, `${request}: ${translation.detail}`);
    const warn = (text: string): void => this.note({ kind: "warning", text: `${request}: ${text}` });
    if (translation.ignored.length > 0) warn(`no cached response can have the tags ${translation.ignored.join(" ")}`);
    const { kind, purges } = this.#backlog.add(translation.purges, now());
    if (kind === "full") return this.#refuse(503, `${request}: too many purges are unsent`);
    if (kind === "widened") warn(`too many purges are unsent, so this becomes ${summaryOf(purges)}`);
    void this.#sender.drain();
    if (await this.#store(purges)) return { status: 200, text: `Queued: ${summaryOf(purges)}` };
    return { status: 503, text: "The purge cannot be written to the disk. It is sent unless the relay stops first." };
  }

  /** Logs an event about a single request, subject to `REQUEST_LINES`. */
  note(event: RelayEvent): void {
    if (!this.#lines.take(now())) this.#omittedLines += 1;
    else {
      this.#noteOmitted();
      this.#log(event);
    }
  }

  async stop(): Promise<void> {
    const timer = setTimeout(() => this.#stopping.abort(), STOP_MILLIS);
    await this.#sender.drain();
    clearTimeout(timer);
    this.#stopping.abort();
    await this.#writing?.isStored;
    this.#onDisk(() => this.#journal.rewrite());
    this.#noteOmitted();
  }

  #health(): Health {
    const { unsent, refusedCount: refused } = this.#backlog;
    return { unsent, oldestUnsentSeconds: Math.floor(this.#backlog.oldestAge(now()) / 1000), refused };
  }

  #noteOmitted(): void {
    if (this.#omittedLines > 0) this.#log({ kind: "warning", text: `${this.#omittedLines} lines were omitted.` });
    this.#omittedLines = 0;
  }

  #refuse(status: number, text: string): RelayResponse {
    this.note({ kind: "refused", text });
    return { status, text };
  }

  #store(purges: readonly Purge[]): Promise<boolean> {
    if (this.#writing === undefined) {
      const waiting: Purge[] = [];
      const isStored = nextTurn().then(() => {
        this.#writing = undefined;
        return this.#onDisk(() => this.#journal.append(waiting));
      });
      this.#writing = { purges: waiting, isStored };
    }
    for (const purge of purges) this.#writing.purges.push(purge);
    return this.#writing.isStored;
  }

  /** Runs a write to the journal, logs any failure, and returns whether it succeeded. */
  #onDisk(write: () => void): boolean {
    try {
      write();
      return true;
    } catch (error) {
      this.note({ kind: "failed", text: `Unsent purges are only in memory: ${messageOf(error)}` });
      return false;
    }
  }
}
