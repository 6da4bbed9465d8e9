// Generates JSON APIs with conditional writes, required keys, or a rate limit for each client. Their responses depend
// on earlier requests, so each visit names the response that it gets without a cache. Any `API_CYCLE` seeds in a row
// have every kind of API. Clients stay in one country, because a write invalidates only its own region at once.

import { Chances } from "../../sim/chance.ts";
import { digest, type HeaderRecord, type Request, type Response } from "../messages.ts";
import { NO_INPUT } from "./input.ts";
import { type Step, shuffled, type Visit } from "./script.ts";
import { type Api, type Site, siteOf } from "./site.ts";
import { type Visitor, visitorsOf } from "./visitors.ts";

const APIS: readonly Api[] = [
  { kind: "writes", route: "default", tags: "strong" },
  { kind: "writes", route: "default", tags: "weak" },
  { kind: "writes", route: "bypassed-writes", tags: "strong" },
  { kind: "writes", route: "resident", tags: "strong" },
  { kind: "writes", route: "forward-all", tags: "strong" },
  { kind: "keys", route: "default", header: "authorization" },
  { kind: "keys", route: "default", header: "x-api-key" },
  { kind: "keys", route: "keyed", header: "authorization" },
  { kind: "keys", route: "keyed", header: "x-api-key" },
  { kind: "limits", route: "default" },
  { kind: "limits", route: "resident" },
  { kind: "limits", route: "forward-all" },
];
export const API_CYCLE = APIS.length;

const KEYS = ["Bearer tenant-a", "Bearer tenant-b"];
/** The requests that each address may send. Those without an address share one quota. */
const QUOTA = 4;
const CLIENTS = [0, 1, 2, 3, 4, 5, 6];

/** The same seed always gives the same site. Its server leaves compression to the cache. */
export function apiSiteOf(seed: number): Site {
  const api = APIS[seed % API_CYCLE] as Api;
  const host = `site-${seed}.${api.route}.test`;
  return { ...siteOf(seed), host, api, story: "steady", input: NO_INPUT, encodings: [], delayMillis: 0 };
}

const bare = (status: number, headers: HeaderRecord = {}): Response => ({ status, headers, body: "" });

/** Long enough to be compressed. */
function record(target: string, version: number | string, prefix = ""): Response {
  const body = JSON.stringify({ target, version, text: "A fine tea. ".repeat(200) });
  const headers = {
    "content-type": "application/json",
    "cache-control": target === "/me" ? "private" : "max-age=0, s-maxage=3600",
    etag: `${prefix}"${digest(body)}"`,
  };
  return { status: 200, headers, body };
}

/** An API's response after the `earlier` requests. */
export function respondAsApi(
  api: Api,
  { method, target, headers, address }: Request,
  earlier: readonly (Request & { readonly response: Response })[],
): Response {
  switch (api.kind) {
    case "writes": {
      const version = earlier.filter(({ response }) => response.status === 204).length;
      const current = record(target, version, api.tags === "weak" ? "W/" : "");
      // Like most handlers, it compares the whole header.
      return method === "PUT" ? bare(headers["if-match"] === current.headers.etag ? 204 : 412) : current;
    }
    case "keys": {
      const key = headers[api.header];
      if (key === undefined) return bare(401);
      return KEYS.includes(key) ? record(target, key) : bare(403);
    }
    case "limits": {
      const used = earlier.filter((one) => one.address === address).length;
      return used < QUOTA ? record(target, 0) : bare(429, { "retry-after": "3600" });
    }
  }
}

/** What the clients of an API do. */
export function apiScriptOf(site: Site, api: Api): Step[] {
  const chance = new Chances(site.seed).of("api");
  const model = visitorsOf(site, chance)[0] as Visitor;
  const usual = { accept: "application/json", "accept-encoding": chance.pick(["gzip", "gzip, deflate, br, zstd"]) };
  const visit = (number: number, target: string, right: Response, more: HeaderRecord = {}, method = "GET"): Visit => {
    const own = { target, headers: { ...usual, ...more }, address: `127.0.0.${11 + number}`, country: model.country };
    return { visitor: { ...model, ...own, number, client: "bare" }, request: { method, ...own }, right };
  };
  const inTurn = (visits: readonly Visit[]): Step[] => visits.map((one) => ({ kind: "visits", visits: [one] }));
  const inAnyOrder = (visits: readonly Visit[]): Step[] =>
    chance.is(0.3) ? [{ kind: "visits", visits }] : inTurn(shuffled(visits, chance));

  switch (api.kind) {
    case "writes":
      // The last reader has a cached response, and writes first. That outdates the others' tags.
      return [0, 1].flatMap((version) => [
        ...inAnyOrder([0, 1, 2].map((client) => visit(client, "/tea", record("/tea", version)))),
        ...inTurn([
          visit(3, "/tea", record("/tea", version)),
          { ...visit(3, "/tea", bare(204), {}, "PUT"), sendsTagIn: "if-match" },
          { ...visit(2, "/tea", bare(412), {}, "PUT"), sendsTagIn: "if-match" },
        ]),
      ]);
    case "keys": {
      const round = [
        ...[...KEYS, ...KEYS].map((key, client) => visit(client, "/tea", record("/tea", key), { [api.header]: key })),
        visit(4, "/tea", bare(403), { [api.header]: "Bearer wrong" }),
        visit(5, "/tea", bare(401)),
      ];
      return [round, round, round].flatMap(inAnyOrder);
    }
    case "limits": {
      // There are more URLs than one quota can fill. Only the last client exceeds its own.
      const round = (shift: number): Step[] =>
        inAnyOrder(
          CLIENTS.map((client) => {
            const target = `/teas/${(client + shift) % CLIENTS.length}`;
            return visit(client, target, record(target, 0));
          }),
        );
      const greedy = Array.from({ length: QUOTA + 1 }, (_, used) =>
        visit(CLIENTS.length, "/me", used < QUOTA ? record("/me", 0) : bare(429)),
      );
      return [...round(0), ...round(1), ...inTurn(greedy), { kind: "purge", scope: "host" }, ...round(2), ...round(3)];
    }
  }
}
