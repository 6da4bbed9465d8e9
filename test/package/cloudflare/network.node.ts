// Everything outside the user's machine, on one port of 127.0.0.1: the API, the zone's proxy with the uploaded scripts
// in workerd, and the site's server. A route needs a proxied record and precedes a custom domain, and a Worker's fetch
// to its own zone reaches the server (Cloudflare's documents, "Routes").

import { once } from "node:events";
import { writeFileSync } from "node:fs";
import type { IncomingMessage, ServerResponse } from "node:http";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import { convertV4MiniflareOptions, Miniflare, Response as WorkerResponse } from "miniflare";
import { API_TOKEN, type ScriptVersion, StandInAccount } from "./account.node.ts";
import { ZONE_CERTIFICATE, ZONE_KEY } from "./certificate.ts";

const API_HOST = "api.cloudflare.test";

/** The stand-in. */
export class StandInNetwork {
  readonly account = new StandInAccount();
  /** The value of `X-Origin-Key` in the last request that a Worker sent to the site's server. */
  lastKey: string | null = null;
  readonly #runtimes = new Map<string, { readonly id: string; readonly runtime: Miniflare }>();
  readonly #server = createServer({ cert: ZONE_CERTIFICATE, key: ZONE_KEY }, (request, response) => {
    this.#serve(request, response).catch((error: Error) => response.writeHead(500).end(error.stack));
  });

  /** Listens, and returns the variables that send a command's requests here. `home` replaces the user's settings. */
  async start(home: string): Promise<Record<string, string | undefined>> {
    await once(this.#server.listen(0, "127.0.0.1"), "listening");
    writeFileSync(join(home, "zone.pem"), ZONE_CERTIFICATE);
    const inherited = Object.keys(process.env).filter((name) => /^(?:CLOUDFLARE|CF)_|_proxy$/i.test(name));
    return {
      ...Object.fromEntries(inherited.map((name) => [name, undefined])),
      HOME: home,
      XDG_CONFIG_HOME: home,
      STAND_IN_PORT: `${(this.#server.address() as AddressInfo).port}`,
      NODE_OPTIONS: `--import=${new URL("only-loopback.mjs", import.meta.url)}`,
      NODE_EXTRA_CA_CERTS: join(home, "zone.pem"),
      CLOUDFLARE_API_BASE_URL: `https://${API_HOST}/client/v4`,
      CLOUDFLARE_API_TOKEN: API_TOKEN,
      WRANGLER_HIDE_BANNER: "true",
      WRANGLER_SEND_ERROR_REPORTS: "false",
      npm_config_update_notifier: "false",
    };
  }

  async stop(): Promise<void> {
    this.#server.close().closeAllConnections();
    for (const { runtime } of this.#runtimes.values()) await runtime.dispose();
  }

  /** The response that a visitor gets. */
  async visit(request: Request): Promise<Response> {
    const { hostname } = new URL(request.url);
    if (hostname === API_HOST) return this.account.answer(request);
    const { records, routes, domains, workers } = this.account;
    if (records.get(hostname) === false) return new Response(PAGE, { headers: PAGE_FIELDS });
    const devName = hostname.replace(/\.team\.workers\.dev$/, "");
    const worker =
      (records.has(hostname) ? routes.get(`${hostname}/*`) : undefined) ??
      domains.get(hostname) ??
      (workers.get(devName)?.workersDev ? devName : undefined);
    const ray = { "cf-ray": "0-FRA" };
    if (worker === undefined)
      return records.has(hostname)
        ? new Response(PAGE, { headers: { ...PAGE_FIELDS, ...ray } })
        : new Response(null, { status: 530 });
    const { method, url } = request;
    const body = request.body && (await request.arrayBuffer());
    const init = { method, headers: [...request.headers], body, redirect: "manual" } as const;
    const response = await (await this.#runtimeOf(worker)).dispatchFetch(url, { ...init, headers: [...init.headers] });
    const headers = [...response.headers].filter(
      ([name]) => !/^(?:content-(?:length|encoding)|transfer-encoding)$/.test(name),
    );
    const content = await response.arrayBuffer();
    return new Response(content.byteLength === 0 ? null : content, {
      status: response.status,
      headers: [...headers, ...Object.entries(ray)],
    });
  }

  async #serve(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { method = "GET", url, headers } = request;
    const body = await buffer(request);
    const fields = Object.entries(headers).filter(([name]) => !/^(?:connection|transfer-encoding)$/.test(name));
    const init = { method, headers: fields as [string, string][], body: body.length === 0 ? null : body };
    const answer = await this.visit(new Request(`https://${headers.host}${url}`, init));
    response.writeHead(answer.status, Object.fromEntries(answer.headers)).end(await answer.bytes());
  }

  async #runtimeOf(worker: string): Promise<Miniflare> {
    const version = this.account.live(worker) as ScriptVersion;
    const running = this.#runtimes.get(worker);
    if (running?.id === version.id) return running.runtime;
    const { id, script, secrets, metadata } = version;
    const of = (kind: string) => metadata.bindings.filter(({ type }) => type === kind);
    const runtime = new Miniflare(
      convertV4MiniflareOptions({
        modules: [{ type: "ESModule", path: "worker.js", contents: script }],
        compatibilityDate: metadata.compatibility_date,
        compatibilityFlags: metadata.compatibility_flags,
        cf: false,
        host: "127.0.0.1",
        port: 0,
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
        serviceBindings: Object.fromEntries(
          [...of("vpc_service"), ...of("vpc_network")].map(({ name }) => [
            name,
            ({ url }: { url: string }) => new WorkerResponse(`private ${url}`, { headers: PAGE_FIELDS }),
          ]),
        ),
        outboundService: ({ url, headers }) => {
          if (!this.account.records.has(new URL(url).hostname)) return new WorkerResponse(null, { status: 530 });
          this.lastKey = headers.get("x-origin-key");
          return new WorkerResponse(PAGE, { headers: PAGE_FIELDS });
        },
      }),
    );
    this.#runtimes.set(worker, { id, runtime });
    await running?.runtime.dispose();
    return runtime;
  }
}

/** What the site's server answers to everything. */
export const PAGE = "<!doctype html><title>The site</title>";
const PAGE_FIELDS = { "content-type": "text/html", "cache-control": "public, max-age=3600" };
