// The site whose state each release has recorded: its configuration, its origin, and requests to it. The recorded
// cache keys and versions depend on the configuration, so it cannot change, and neither can the origin's port.

import { once } from "node:events";
import { createServer, type IncomingHttpHeaders, type Server } from "node:http";
import { request } from "undici";
import type { ConfigInput } from "../../../config/schema/schema.ts";
import { portPlan } from "../../../control-plane/local/prepare/ports.ts";

const ORIGIN_PORT = 28_990;
export const ADMIN_TOKEN = "admin-token-of-the-state-fixtures";

export const CONFIG: ConfigInput = {
  origins: { site: { url: `http://127.0.0.1:${ORIGIN_PORT}`, shield: "weur", idleTimeoutSeconds: 90 } },
  regions: { weur: { shards: 1 }, enam: { shards: 1 } },
  routes: [{ name: "pages", origin: "site" }],
};

export const PURGE = { tags: ["purged"], idempotencyKey: "once", wait: "complete", timeoutSeconds: 60 } as const;

export interface Receipt {
  readonly id: string;
  readonly state: string;
  readonly scopes: unknown;
}

/** What a release returned before it was stopped. Optional members are absent if it lacked the feature. */
export interface Recorded {
  readonly stoppedAt: number;
  readonly tokens: { readonly kept: string; readonly revoked: string };
  readonly receipt: Receipt;
  readonly keys: unknown;
  readonly requests: number;
  readonly audit?: readonly object[];
  readonly version?: string;
  readonly hasDiskRows?: true;
}

/** Starts an origin that responds with `body`, and tags each response with its path. */
export async function startOrigin(body: string): Promise<Server> {
  const server = createServer(({ url = "" }, response) => {
    const headers = { "content-type": "text/plain", "cache-control": "public, max-age=86400" };
    response.writeHead(200, { ...headers, "cache-tag": url.slice(1) }).end(body);
  });
  await once(server.listen(ORIGIN_PORT, "127.0.0.1"), "listening");
  return server;
}

/** A client of the run at `frontDoor`. */
export class Site {
  readonly #edge: string;
  readonly control: string;

  constructor(frontDoor: number) {
    const { edges, control } = portPlan(frontDoor);
    this.#edge = `http://127.0.0.1:${edges.weur}`;
    this.control = `http://127.0.0.1:${control}`;
  }

  async get(path: string): Promise<{ readonly text: string; readonly headers: IncomingHttpHeaders }> {
    const { body, headers } = await request(this.#edge + path, { headers: { host: "shop.example" }, reset: true });
    return { text: await body.text(), headers };
  }

  call(path: string, body?: object, token: string = ADMIN_TOKEN): Promise<Response> {
    const headers = { authorization: `Bearer ${token}`, "content-type": "application/json" };
    return fetch(this.control + path, { headers, ...(body && { method: "POST", body: JSON.stringify(body) }) });
  }

  /** The control API's response. Rejects unless it is a success. */
  async api<Result>(path: string, body?: object): Promise<Result> {
    const response = await this.call(path, body);
    if (!response.ok) throw new Error(`${path}: ${response.status} ${await response.text()}`);
    return (await response.json()) as Result;
  }

  /** The sum of the metrics' samples that begin with `start`. */
  async counted(start: string): Promise<number> {
    const lines = (await (await this.call("/metrics")).text()).split("\n");
    return lines.filter((line) => line.startsWith(start)).reduce((sum, line) => sum + Number(line.split(" ").pop()), 0);
  }
}
