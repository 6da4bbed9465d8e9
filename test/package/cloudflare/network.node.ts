// Everything outside the user's machine, on one port of 127.0.0.1: the API, the zone's proxy with the uploaded scripts
// in workerd, and the site's server. A route needs a proxied record and precedes a custom domain, and a Worker's fetch
// to its own zone reaches the server (Cloudflare's documents, "Routes"). The port takes TLS and plain HTTP. The zone
// keeps a request's scheme ("Encryption modes", "Full"), and the server's port 80 is as certbot sets it up.
// Workers that service bindings connect share one workerd, which starts again when one of them changes.

import { once } from "node:events";
import { mkdirSync, writeFileSync } from "node:fs";
import { createServer as createPlainServer, type IncomingMessage, type ServerResponse } from "node:http";
import { createServer } from "node:https";
import { type AddressInfo, createServer as createDoor, type Socket } from "node:net";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import {
  convertV4MiniflareOptions,
  Miniflare,
  type Request as WorkerRequest,
  Response as WorkerResponse,
} from "miniflare";
import { API_TOKEN, type ScriptVersion, StandInAccount } from "./account.node.ts";
import { ZONE_CERTIFICATE, ZONE_KEY } from "./certificate.ts";
import { HANDSHAKE_FAILURE, spreadingResponse, throwingObjects } from "./new-workers.ts";
import { type ExceededLimit, limitedObjects, limitResponse } from "./plan-limits.ts";
import type { StandInResolver } from "./resolver.node.ts";

const API_HOST = "api.cloudflare.test";
/** The first byte of a TLS connection (RFC 8446 section 5.1). */
const TLS_HANDSHAKE = 22;
/** Cloudflare serves this path itself, on every host (its documents, "/cdn-cgi/ endpoint"). */
const TRACE_PATH = "/cdn-cgi/trace";
const TRACE = "colo=FRA\nloc=DE\n";
/** The body for a workers.dev host at which no Worker runs. */
const NO_WORKER = "error code: 1042";

/** A Worker's live version, and the earlier one that its objects still have. */
interface LiveWorker {
  readonly name: string;
  readonly version: ScriptVersion;
  readonly ofObjects: ScriptVersion | undefined;
}

/** The stand-in. */
export class StandInNetwork {
  readonly account = new StandInAccount();
  /** The value of `X-Origin-Key` in the last request that a Worker sent to the site's port 443. */
  lastKey: string | null = null;
  /** The headers of each request that a Worker sent to its port 80. */
  readonly atPort80: Readonly<Record<string, string>>[] = [];
  /** Whether objects keep their storage across versions, as on the platform. Otherwise each has an empty cache. */
  keepsStorage = false;
  /**
   * After a deployment, `busy` objects keep their code for as long as it defers their update (Cloudflare's documents,
   * "Durable Objects code updates"). No time is documented for the restart itself: `late` ones wait until this changes.
   */
  objects: "idle" | "busy" | "late" = "idle";
  /** The page that the server has now. */
  page = PAGE;
  /**
   * What a Worker's fetch of the server gets. Cloudflare responds with 521 if the connection is refused ("5xx errors").
   */
  server: "up" | "refusing" | "hanging" | "forbidding" = "up";
  /** Responds to a Worker's fetch of the site's server instead of `page`, if it returns a response. */
  origin: ((request: WorkerRequest) => WorkerResponse | undefined) | undefined;
  /** The limit that every request exceeds. One of objects restarts them. */
  exceeded: ExceededLimit | undefined;
  /** For how many requests routes still spread, so that every second one goes straight to the server. */
  spreading = 0;
  /** For how many requests to workers.dev a new Worker still spreads, so that only every third one reaches it. */
  spreadingWorkers = 0;
  /** How many TLS handshakes for workers.dev still fail, because the account's new name has no certificate. */
  handshakesWithoutCertificate = 0;
  /** Whether every call of an object throws, as while its machine does not know the class. A change restarts them. */
  objectsThrow = false;
  /** Called with each request from the user's machine, when its response is ready. The response waits for it. */
  beforeResponse: ((request: Request) => Promise<void> | void) | undefined;
  readonly #runtimes = new Map<string, { readonly id: string; readonly runtime: Promise<Miniflare> }>();
  readonly #secure = createServer({ cert: ZONE_CERTIFICATE, key: ZONE_KEY }, this.#listener("https"));
  readonly #plain = createPlainServer(this.#listener("http"));
  #home = "";
  #resolver: StandInResolver | undefined;
  readonly #sockets = new Set<Socket>();
  readonly #server = createDoor((socket) => {
    this.#sockets.add(socket.on("error", () => socket.destroy()).on("close", () => this.#sockets.delete(socket)));
    socket.once("readable", () => {
      const first: Buffer | null = socket.read();
      if (first === null) return;
      const isForWorkersDev = first[0] === TLS_HANDSHAKE && first.includes(".team.workers.dev");
      if (isForWorkersDev && this.handshakesWithoutCertificate > 0) {
        this.handshakesWithoutCertificate -= 1;
        return void socket.end(HANDSHAKE_FAILURE);
      }
      socket.unshift(first);
      (first[0] === TLS_HANDSHAKE ? this.#secure : this.#plain).emit("connection", socket);
    });
  });

  /** Listens, and returns the variables that send a command's requests here. `home` replaces the user's settings. */
  async start(home: string, resolver?: StandInResolver): Promise<Record<string, string | undefined>> {
    this.#home = home;
    this.#resolver = resolver;
    resolver?.update(this.account);
    await once(this.#server.listen(0, "127.0.0.1"), "listening");
    writeFileSync(join(home, "zone.pem"), ZONE_CERTIFICATE);
    const inherited = Object.keys(process.env).filter((name) => /^(?:CLOUDFLARE|CF)_|_proxy$/i.test(name));
    return {
      ...Object.fromEntries(inherited.map((name) => [name, undefined])),
      HOME: home,
      XDG_CONFIG_HOME: home,
      STAND_IN_PORT: `${(this.#server.address() as AddressInfo).port}`,
      STAND_IN_RESOLVER: resolver?.folder,
      NODE_OPTIONS: `--import=${new URL("only-loopback.mjs", import.meta.url)}`,
      NODE_EXTRA_CA_CERTS: join(home, "zone.pem"),
      CLOUDFLARE_API_BASE_URL: `https://${API_HOST}/client/v4`,
      CLOUDFLARE_API_TOKEN: API_TOKEN,
      WRANGLER_TOKEN_URL: `https://${API_HOST}/oauth2/token`,
      WRANGLER_HIDE_BANNER: "true",
      WRANGLER_SEND_ERROR_REPORTS: "false",
      npm_config_update_notifier: "false",
    };
  }

  /** The arguments that send all of Chromium's requests here. */
  browserArguments(): string[] {
    const { port } = this.#server.address() as AddressInfo;
    return [`--host-resolver-rules=MAP * 127.0.0.1:${port}`, "--ignore-certificate-errors", "--no-proxy-server"];
  }

  /** Leaves a `wrangler login` whose token has just ended. wrangler renews it when it next runs without an API token. */
  endLogin(): void {
    const folder = join(this.#home, ".wrangler/config");
    const login = `oauth_token = "ended"\nexpiration_time = "${new Date(0).toISOString()}"\nrefresh_token = "again"\n`;
    mkdirSync(folder, { recursive: true });
    writeFileSync(join(folder, "default.toml"), login);
    this.account.login = undefined;
  }

  async stop(): Promise<void> {
    this.#server.close();
    for (const socket of this.#sockets) socket.destroy();
    for (const { runtime } of new Set(this.#runtimes.values())) await (await runtime).dispose();
  }

  /** The response that a visitor gets. `cf` names the visitor's data centre. */
  async visit(request: Request, cf?: { readonly colo: string }): Promise<Response> {
    const { hostname, protocol, pathname } = new URL(request.url);
    if (hostname === API_HOST) return this.account.respond(request).finally(() => this.#resolver?.update(this.account));
    const { records, routes, domains, workers } = this.account;
    if (records.get(hostname) === false) return new Response(...fromServer(this.page, request.url));
    const devName = hostname.replace(/\.team\.workers\.dev$/, "");
    const route = records.has(hostname) ? routeFor(new URL(request.url), [...routes.keys()]) : undefined;
    const isRouted = route !== undefined && (this.spreading === 0 || this.spreading-- % 2 === 0);
    const worker =
      (isRouted ? routes.get(route) : undefined) ??
      domains.get(hostname) ??
      (workers.get(devName)?.workersDev ? devName : undefined);
    const ray = { "cf-ray": "0-FRA" };
    if (pathname === TRACE_PATH) return new Response(TRACE, { headers: ray });
    if (worker === undefined && devName !== hostname) return new Response(NO_WORKER, { status: 404, headers: ray });
    if (worker === undefined)
      return records.has(hostname)
        ? new Response(...fromServer(this.page, request.url, ray))
        : new Response(null, { status: 530 });
    const accept = request.headers.get("accept") ?? "";
    const isSpreading = devName !== hostname && this.spreadingWorkers > 0;
    const refusal =
      (isSpreading ? spreadingResponse(this.spreadingWorkers--, accept) : undefined) ??
      limitResponse(this.exceeded, accept);
    if (refusal !== undefined) return refusal;
    const { method, url } = request;
    const body = request.body && (await request.arrayBuffer());
    // Cloudflare's documents, "HTTP headers".
    const visitor = { "cf-visitor": JSON.stringify({ scheme: protocol.slice(0, -1) }) };
    const init = {
      method,
      headers: { ...Object.fromEntries(request.headers), ...visitor, "mf-route-override": worker },
      body,
      redirect: "manual",
      ...(cf && { cf }),
    } as const;
    const response = await (await this.#runtimeOf(worker)).dispatchFetch(url, init);
    const headers = [...response.headers].filter(
      ([name]) => !/^(?:content-(?:length|encoding)|transfer-encoding)$/.test(name),
    );
    const content = await response.arrayBuffer();
    return new Response(content.byteLength === 0 ? null : content, {
      status: response.status,
      headers: [...headers, ...Object.entries(ray)],
    });
  }

  #listener(scheme: "http" | "https"): (request: IncomingMessage, response: ServerResponse) => void {
    return (request, response) =>
      void this.#serve(scheme, request, response).catch((error: Error) => response.writeHead(500).end(error.stack));
  }

  async #serve(scheme: string, request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { method = "GET", url, headers } = request;
    const body = await buffer(request);
    const lines = Object.entries(headers).filter(([name]) => !/^(?:connection|transfer-encoding)$/.test(name));
    const init = { method, headers: lines as [string, string][], body: body.length === 0 ? null : body };
    const sent = new Request(`${scheme}://${headers.host}${url}`, init);
    const upstream = await this.visit(sent);
    // Cloudflare starts a Worker in milliseconds. On a busy machine, workerd takes longer than `deploy` waits for a host.
    const [, withDomain] = /\/scripts\/([^/]+)\/domains\/records$/.exec(sent.url) ?? [];
    if (withDomain !== undefined && upstream.ok) await (await this.#runtimeOf(withDomain)).ready;
    await this.beforeResponse?.(sent);
    response.writeHead(upstream.status, Object.fromEntries(upstream.headers)).end(await upstream.bytes());
  }

  async #runtimeOf(worker: string): Promise<Miniflare> {
    const group = this.#connectedTo(worker).map((name): LiveWorker => {
      const { deployments = [], deferredUntil = 0 } = this.account.workers.get(name) ?? {};
      const isBehind = this.objects === "late" || (this.objects === "busy" && Date.now() < deferredUntil);
      return {
        name,
        version: this.account.live(name) as ScriptVersion,
        ofObjects: isBehind ? deployments[1] : undefined,
      };
    });
    const id = [
      this.exceeded,
      this.objectsThrow,
      ...group.flatMap(({ version, ofObjects }) => [version.id, ofObjects?.id]),
    ].join();
    const running = this.#runtimes.get(worker);
    if (running?.id === id) return running.runtime;
    // Two runtimes must not share the storage.
    const earlier = new Set(group.flatMap(({ name }) => this.#runtimes.get(name) ?? []));
    for (const [name, one] of this.#runtimes) if (earlier.has(one)) this.#runtimes.delete(name);
    const ended = Promise.all([...earlier].map(async ({ runtime }) => (await runtime).dispose()));
    const next = { id, runtime: ended.then(() => this.#run(group)) };
    for (const { name } of group) this.#runtimes.set(name, next);
    return next.runtime;
  }

  /** A Worker, and all that service bindings connect to it in either direction, the oldest first. */
  #connectedTo(worker: string): string[] {
    const [all, found] = [[...this.account.workers.keys()], new Set([worker])];
    const calls = (one: string, other: string): boolean => this.account.callersOf(other).includes(one);
    for (const one of found) for (const other of all) if (calls(one, other) || calls(other, one)) found.add(other);
    return all.filter((name) => found.has(name));
  }

  #run(group: readonly LiveWorker[]): Miniflare {
    const owner =
      group.find(({ version }) => version.metadata.bindings.some(({ class_name }) => class_name)) ?? group[0];
    // The first version names the storage, so a Worker that was deleted returns without its data.
    const storage = this.account.workers.get(owner?.name ?? "")?.versions[0]?.id ?? "";
    return new Miniflare(
      convertV4MiniflareOptions({
        cf: false,
        ...(this.keepsStorage && { resourcePersistencePath: join(this.#home, "objects", storage) }),
        host: "127.0.0.1",
        port: 0,
        workers: group.map((worker) => this.#optionsOf(worker)),
      }),
    );
  }

  #optionsOf({ name, version, ofObjects }: LiveWorker) {
    const { id, script, wasm, secrets, metadata } = version;
    const of = (kind: string) => metadata.bindings.filter(({ type }) => type === kind);
    const classes = new Set(of("durable_object_namespace").map(({ class_name = "" }) => class_name));
    const main = ofObjects === undefined ? "worker.js" : "entry.js";
    const limited = this.objectsThrow
      ? throwingObjects(main, [...classes])
      : limitedObjects(this.exceeded, main, [...classes]);
    return {
      name,
      modules: [
        ...(limited === undefined ? [] : [{ type: "ESModule" as const, path: "limited.js", contents: limited }]),
        ...(ofObjects === undefined ? [] : withObjectsOf(ofObjects)),
        { type: "ESModule" as const, path: "worker.js", contents: script },
        ...Object.entries(wasm).map(([path, contents]) => ({ type: "CompiledWasm" as const, path, contents })),
      ],
      compatibilityDate: metadata.compatibility_date,
      compatibilityFlags: metadata.compatibility_flags,
      bindings: Object.fromEntries([
        ...Object.entries(secrets),
        ...of("plain_text").map(({ name, text }) => [name, text]),
        ...of("version_metadata").map(({ name }) => [name, { id }]),
      ]),
      durableObjects: Object.fromEntries(
        of("durable_object_namespace").map(({ name, class_name = "" }) => [
          name,
          { className: class_name, useSQLite: true },
        ]),
      ),
      serviceBindings: Object.fromEntries([
        ...[...of("vpc_service"), ...of("vpc_network")].map(({ name }) => [name, fromPrivateServer]),
        ...of("service").map(({ name, service = "", entrypoint }) => [
          name,
          this.account.workers.has(service) ? { name: service, entrypoint } : fromDeletedWorker,
        ]),
      ]),
      outboundService: (request: WorkerRequest) => this.#fetchOfWorker(request),
    };
  }

  #fetchOfWorker(request: WorkerRequest): WorkerResponse | Promise<never> {
    const { url, headers } = request;
    const { hostname, pathname } = new URL(url);
    if (pathname === TRACE_PATH) return new WorkerResponse(TRACE);
    // Cloudflare's documents, "Limits", "Worker-to-Worker subrequests".
    if (hostname.endsWith(".team.workers.dev")) return new WorkerResponse(NO_WORKER, { status: 404 });
    if (!this.account.records.has(hostname)) return new WorkerResponse(null, { status: 530 });
    if (this.server === "refusing") return new WorkerResponse(null, { status: 521 });
    if (this.server === "forbidding") return new WorkerResponse("No Workers", { status: 403 });
    if (this.server === "hanging") return new Promise(() => undefined);
    if (url.startsWith("http:")) this.atPort80.push(Object.fromEntries(headers));
    else this.lastKey = headers.get("x-origin-key");
    return this.origin?.(request) ?? new WorkerResponse(...fromServer(this.page, url));
  }
}

const fromDeletedWorker = (): WorkerResponse => new WorkerResponse("The Worker was deleted.", { status: 500 });

/** The modules that put an earlier version's objects behind the edge in worker.js. */
function withObjectsOf({ id, script }: ScriptVersion): { type: "ESModule"; path: string; contents: string }[] {
  const entry = `import * as earlier from "./earlier.js";
    export * from "./worker.js";
    export { default } from "./worker.js";
    const kept = (Class) => class extends Class {
      constructor(ctx, env) { super(ctx, { ...env, VERSION: { id: "${id}" } }); }
    };
    export const Shard = kept(earlier.Shard), Hub = kept(earlier.Hub), Meter = kept(earlier.Meter);`;
  return [
    { type: "ESModule", path: "entry.js", contents: entry },
    { type: "ESModule", path: "earlier.js", contents: script },
  ];
}

/** The most specific pattern that matches a URL (Cloudflare's documents, "Routes", "Matching behavior"). */
function routeFor({ protocol, hostname, pathname, search }: URL, patterns: readonly string[]): string | undefined {
  const matching = patterns.flatMap((pattern) => {
    const [, scheme = protocol, any, host = "", path = "", rest] =
      /^(?:(https?:)\/\/)?(\*)?([^/]*)([^*]*)(\*)?$/.exec(pattern) ?? [];
    const hasHost = any ? hostname.endsWith(host) : hostname === host;
    const hasPath = rest ? (pathname + search).startsWith(path) : pathname + search === (path || "/");
    return scheme === protocol && hasHost && hasPath
      ? [{ pattern, host: host.length + (any ? 0 : 1), path: path.length }]
      : [];
  });
  return matching.sort((one, other) => other.host - one.host || other.path - one.path)[0]?.pattern;
}

/** What the site's server returns for every request on port 443. */
export const PAGE = "<!doctype html><title>The site</title>";
const PAGE_HEADERS = { "content-type": "text/html", "cache-control": "public, max-age=3600" };

/** The arguments of the server's response. Its port 80 has only certificates' tokens, each of which is its own name. */
function fromServer(
  page: string,
  url: string,
  added: Record<string, string> = {},
): [string, { status: number; headers: Record<string, string> }] {
  if (url.startsWith("https:")) return [page, { status: 200, headers: { ...PAGE_HEADERS, ...added } }];
  const [, token] = /\/\.well-known\/acme-challenge\/(.+)/.exec(url) ?? [];
  if (token !== undefined) return [token, { status: 200, headers: added }];
  return ["", { status: 301, headers: { location: url.replace("http:", "https:"), ...added } }];
}

/** An application in a VPC. It has no TLS of its own, so it reads the visitor's scheme from `X-Forwarded-Proto`. */
function fromPrivateServer({ url, headers }: WorkerRequest): WorkerResponse {
  if (headers.get("x-forwarded-proto") !== "http")
    return new WorkerResponse(`private ${url}`, { headers: PAGE_HEADERS });
  const location = `https://${headers.get("x-forwarded-host")}${new URL(url).pathname}`;
  return new WorkerResponse(null, { status: 301, headers: { location } });
}
