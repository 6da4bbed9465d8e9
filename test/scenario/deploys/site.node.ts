// A CDN of three regions that can be deployed again under its clients (redeployed.worker.ts), and its origin, which can
// keep requests waiting.

import type { RequestInit } from "miniflare";
import type { ConfigInput } from "../../../config/schema/schema.ts";
import { makeToken } from "../../../control-plane/deploy/secrets/new-token.node.ts";
import { type BrowserHeaders, navigationHeaders } from "../../fixtures/browser-headers.ts";
import { startServer } from "../../fixtures/local-server.node.ts";
import { launchScript } from "../../fixtures/whole-script.node.ts";

/** Clients at data centres that are near one region each. */
export const CLIENTS = {
  weur: { country: "NL", continent: "EU", colo: "AMS" },
  enam: { country: "US", continent: "NA", colo: "IAD" },
  apac: { country: "JP", continent: "AS", colo: "NRT" },
} as const;
export type ClientOf = keyof typeof CLIENTS;

/** What a client got. `region`: the region that responded; null if none did. */
export interface Visit {
  readonly status: number;
  readonly region: string | null;
  readonly text: string;
}

export interface Site {
  /** Requests that the origin has received, such as `GET /page`. */
  readonly requests: string[];
  /** The body of all pages. */
  page: string;
  /** How long the origin takes; "held" until it is set to another value. */
  respondsIn: number | "held";
  visit(from: ClientOf, path: string, init?: RequestInit): Promise<Visit>;
  /** Visits a page until it is a hit, so that the fill after its scout has ended. */
  prime(from: ClientOf, path: string, init?: RequestInit): Promise<void>;
  /** Sends a purge to the control API, and waits until it is complete. Returns its receipt. */
  purge(scopes: object): Promise<{ readonly state?: string }>;
  /** Deploys the next release to edges, as if all objects were still in use. */
  deployEdge(): Promise<void>;
  /** Deploys the next release everywhere. Returns the number of objects that this reset. */
  deploy(): Promise<number>;
  stop(): Promise<void>;
}

const REGIONS = { weur: {}, enam: {}, apac: {} };
const ROUTES: ConfigInput["routes"] = [
  { name: "bound", origin: "shop", match: { paths: ["/bound/*"] }, residency: ["weur"] },
  // On one machine, measured round trips say nothing about distances.
  { name: "all", origin: "shop", prefer: { NL: ["weur"], US: ["enam"], JP: ["apac"] } },
];

type Settings = Partial<Pick<ConfigInput, "routes" | "regions">>;

/** Starts it. It can be deployed once, with the settings of `next`. */
export async function startSite(now: Settings = {}, next = now): Promise<Site> {
  const held: (() => void)[] = [];
  let respondsIn: Site["respondsIn"] = 0;
  const origin = await startServer((request, response) => {
    site.requests.push(`${request.method} ${request.url}`);
    request.resume();
    const respond = () => {
      response.writeHead(200, { "content-type": "text/plain", "cache-control": "max-age=300" }).end(site.page);
    };
    if (respondsIn === "held") held.push(respond);
    else setTimeout(respond, respondsIn);
  });
  const shop = { url: origin.url, shield: "enam", maxConcurrent: 16 } as const;
  const { token, record } = makeToken({ name: "test", scopes: ["admin"] });
  const miniflare = await launchScript(
    new URL("./redeployed.worker.ts", import.meta.url),
    [now, next].map((settings) => ({ origins: { shop }, regions: REGIONS, routes: ROUTES, ...settings })),
    { releases: 2, tokens: [record] },
  );
  const door = await miniflare.ready;
  let visitors = 0;
  const send = (from: ClientOf, path: string, init?: RequestInit) => {
    visitors += 1;
    const headers = { ...navigationHeaders(visitors), ...(init?.headers as BrowserHeaders | undefined) };
    return miniflare.dispatchFetch(new URL(path, door), { ...init, headers, cf: CLIENTS[from] });
  };
  const site: Site = {
    requests: [],
    page: "page",
    get respondsIn() {
      return respondsIn;
    },
    set respondsIn(time) {
      respondsIn = time;
      if (time !== "held") for (const respond of held.splice(0)) respond();
    },
    async visit(from, path, init) {
      const response = await send(from, path, init);
      return { status: response.status, region: response.headers.get("meridian-region"), text: await response.text() };
    },
    async prime(from, path, init) {
      for (;;) {
        const response = await send(from, path, init);
        await response.text();
        if (/^meridian-(?:edge|shard);hit/.test(response.headers.get("cache-status") ?? "")) return;
      }
    },
    async purge(scopes) {
      const response = await miniflare.dispatchFetch("http://control.localhost/v1/purges", {
        method: "POST",
        headers: { authorization: `Bearer ${token}`, "content-type": "application/json" },
        body: JSON.stringify({ ...scopes, wait: "complete", timeoutSeconds: 20 }),
      });
      return (await response.json()) as { state?: string };
    },
    async deployEdge() {
      await miniflare.dispatchFetch(new URL("/deploy/edge", door));
    },
    async deploy() {
      await site.deployEdge();
      const response = await miniflare.dispatchFetch(new URL("/deploy/objects", door));
      return ((await response.json()) as { reset: number }).reset;
    },
    async stop() {
      await miniflare.dispose();
      origin.stop();
    },
  };
  return site;
}
