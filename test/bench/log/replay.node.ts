// Sends a logged site's requests through the deployed script, on virtual time (test/cost/) and from an empty cache. It has
// the five regions and the key that `init` writes. Clients are assigned in turn to data centres with one isolate each.
// Nothing is compressed.

import { CAMPAIGN_PARAMETERS } from "../../../edge/advice/forecast.ts";
import { type Loaded, type ObjectClass, type StartIsolate, scriptOf } from "../../cost/isolate.node.ts";
import { type Edge, FREE, Platform } from "../../cost/platform.node.ts";
import { Usage } from "../../cost/usage.ts";
import { Chances } from "../../sim/chance.ts";
import { VirtualTime } from "../../sim/scheduler.ts";
import type { Logged } from "./access-log.node.ts";
import { fieldsOf, Load, type LoggedSite } from "./logged-site.ts";

const ORIGIN = "https://origin.test";
const CONFIG = {
  origins: { site: { url: ORIGIN } },
  regions: Object.fromEntries(["wnam", "enam", "weur", "apac", "oc"].map((id) => [id, { shards: 1 }])),
  // Node compresses in other threads, outside virtual time.
  routes: [{ name: "all", origin: "site", compress: "off", key: { query: { except: CAMPAIGN_PARAMETERS } } }],
};
/** Thirteen data centres. The busier ones appear more often. */
const DATA_CENTRES = "LAX IAD AMS NRT SJC EWR FRA SIN LAX IAD LHR SYD SEA ORD CDG NRT IAD FRA EWR AMS".split(" ");
/** The time before the first request, and after the last one for its answer and its fill. */
const SETTLE_MILLIS = 120_000;

export interface Replayed {
  readonly load: Load;
  /** Requests that Meridian refused as invalid, such as an overlong URL. */
  readonly refused: number;
  /** What each request got that did not get the origin's response. */
  readonly wrong: ReadonlyMap<Logged, string>;
}

/** `idleSeconds`: after such a pause a shard loses its isolate, and keeps only its disk. */
export async function behindMeridian(site: LoggedSite, idleSeconds: number): Promise<Replayed> {
  const [time, chances] = [new VirtualTime(), new Chances(1)];
  let load = new Load();
  const script = await scriptOf();
  const origin = ({ method, url, headers }: Request): Response => {
    const answer = site.answer({ method, target: url.slice(ORIGIN.length) }, Object.fromEntries(headers));
    return new Response(load.count(answer).body ? Buffer.from(answer.body) : null, answer);
  };
  const start = objectsOf(script, 1_000 * idleSeconds);
  const platform = new Platform({ time, usage: new Usage(), start, chances, origin, config: CONFIG });
  const edges = new Map<string, Edge>();
  for (const colo of new Set(DATA_CENTRES)) {
    const around = { time, chance: chances.of(colo), fetch: platform.fetching(FREE), timers: FREE };
    edges.set(colo, { colo, script: script(around) });
  }
  // A new deployment stores nothing until its hubs have joined. The requests that wake them do not count.
  for (const edge of edges.values()) void platform.serve(edge, "before-the-log").then((response) => response.text());
  await time.run(SETTLE_MILLIS);
  load = new Load();
  const clients = new Map<string, number>();
  const wrong = new Map<Logged, string>();
  let refused = 0;
  const ask = async (request: Logged): Promise<void> => {
    const client = clients.get(request.client) ?? clients.size;
    clients.set(request.client, client);
    const edge = edges.get(DATA_CENTRES[client % DATA_CENTRES.length] as string) as Edge;
    const address = `2001:db8:${(client >> 16).toString(16)}:${(client & 0xffff).toString(16)}::1`;
    const fields = { ...fieldsOf(request), "cf-connecting-ip": address };
    wrong.set(request, "no answer");
    const response = await platform.serve(edge, request.target.slice(1), { method: request.method, fields });
    const [{ status, headers }, body] = [response, await response.text()];
    const isRefused = status < 500 && headers.get("proxy-status")?.includes("error=http_request_error") === true;
    if (isRefused) refused += 1;
    if (isRefused || site.isRight(request, { status, body })) wrong.delete(request);
    else wrong.set(request, `a ${status} with ${body.length} bytes (${headers.get("cache-status")})`);
  };
  for (const request of site.requests) {
    await time.run(SETTLE_MILLIS + request.at);
    ask(request).catch((error: unknown) => wrong.set(request, `${error}`));
  }
  await time.run(time.now + SETTLE_MILLIS);
  return { load, refused, wrong };
}

/** Meters cause no origin request, and would take a third of the replay's time. */
class DiscardingMeter {
  async fetch(push: Request): Promise<Response> {
    const { sequence } = (await push.json()) as { readonly sequence: number };
    return Response.json({ v: 1, sequence });
  }
}

/** The objects' isolates. A shard that wakes after more than `idleMillis` without a request gets a new one. */
function objectsOf(script: StartIsolate, idleMillis: number): StartIsolate {
  return (around): Loaded => {
    let isolate = script(around);
    let usedAt = around.time.now;
    class Shard {
      readonly #shard: InstanceType<ObjectClass>;

      constructor(ctx: object, env: object) {
        if (around.time.now - usedAt > idleMillis) isolate = script(around);
        this.#shard = new isolate.Shard(ctx, env);
      }

      fetch(request: Request): Promise<Response> {
        usedAt = around.time.now;
        return this.#shard.fetch(request);
      }

      async alarm(): Promise<void> {
        await this.#shard.alarm?.();
      }
    }
    return { ...isolate, Shard, Meter: DiscardingMeter };
  };
}
