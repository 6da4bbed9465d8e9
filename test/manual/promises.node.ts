// Reads the examples of the manual, and plays one before an origin with the deployed script on virtual time.
// Only an example's routes are used, without their signatures. One region and a stand-in origin replace the rest.
// Invariant: a result says what a visitor saw, and is never computed from the settings.

import { runInNewContext } from "node:vm";
import type { ConfigInput } from "../../config/schema/schema.ts";
import { START, scriptOf } from "../cost/isolate.node.ts";
import { FREE, Platform } from "../cost/platform.node.ts";
import { Usage } from "../cost/usage.ts";
import { Chances } from "../sim/chance.ts";
import { VirtualTime } from "../sim/scheduler.ts";
import { readPages } from "./whole-configurations.ts";

type Routes = ConfigInput["routes"];

const start = await scriptOf();

/** The text of each section, and of each answer of the FAQ, by "page: heading". */
export const SECTIONS: ReadonlyMap<string, string> = new Map(
  readPages().flatMap(({ path, text }) => {
    const page = /^docs\/(?:guide\/|reference\/(?=recipes|migration))(.+)\.md$/.exec(path)?.[1];
    if (page === undefined) return [];
    const sections = text.slice("# ".length).split(page === "faq" ? /^\| /m : /^##+ /m);
    return sections.map((section) => [`${page}: ${section.split(/\n| \|/)[0]}`, section] as const);
  }),
);

/** The routes of a section's configuration or loose routes, or else one route with the `ttl` of its sentences. */
export function routesIn(section: string): Routes {
  const blocks = [...section.matchAll(/^```ts\n(?!\/\/ meridian\.worker)(.*?)^```/gms)].map(([, code = ""]) => code);
  const ttl = /`(ttl: \{.*?\})`/.exec(section)?.[1] ?? "";
  if (blocks.length === 0) return runInNewContext(`[{ name: "all", origin: "site", ${ttl} }]`);
  return blocks.flatMap((code) => {
    const script = code.startsWith("{") ? `[${code}]` : code.replaceAll(/^import .*|^export default /gm, "");
    return runInNewContext(script, { defineConfig: ({ routes }: ConfigInput) => routes });
  });
}

/** A request, and the origin's response to it. By default that is a rendered page. */
export interface Resource {
  readonly path?: string;
  readonly method?: string;
  readonly status?: number;
  readonly headers?: Readonly<Record<string, string>>;
  /** How long after the TTL a visitor meets the outage. The default is just within five minutes. */
  readonly outageSeconds?: number;
}

function deploy(routes: Routes, origin: () => Response) {
  const [time, chances] = [new VirtualTime(), new Chances(1)];
  const input = {
    origins: { site: { url: "https://origin.test", shield: "weur" } },
    regions: { weur: { shards: 1 } },
    routes: routes.map((route) => ({ ...route, origin: "site", actions: { ...route.actions, signed: undefined } })),
  };
  const config = JSON.parse(JSON.stringify(input));
  const platform = new Platform({ time, chances, start, usage: new Usage(), config, origin });
  const script = start({ time, chance: chances.of("edge"), fetch: platform.fetching(FREE), timers: FREE });
  const pass = (seconds: number) => time.run(time.now + 1_000 * seconds);

  async function visit({ path = "/blog/tea", method = "GET" }: Resource) {
    let isDone = false;
    const headers = { "cf-connecting-ip": "198.51.100.7", "accept-encoding": "identity" };
    const pending = platform
      .serve({ colo: "LHR", script }, path.slice(1), { method, headers, host: "www.example.com" })
      .then(async (response) => ({
        cache: response.headers.get("cache-status") ?? "",
        version: /^<html>(old|new)</.exec(await response.text())?.[1],
      }))
      .finally(() => (isDone = true));
    while (!isDone) await pass(0.05);
    return pending;
  }
  return { pass, visit };
}

/** The headers of a file that a file server has had for a month. */
export const fileOf = (type: string): Record<string, string> => ({
  "content-type": type,
  "accept-ranges": "bytes",
  "last-modified": new Date(START - 30 * 86_400_000).toUTCString(),
});

/**
 * What visitors see, in three words. At once: the TTL of the third request, or `miss`. After that TTL: the `old` or the
 * `new` version of a changed resource. In an outage after the next TTL: whether it is `up` or `down`.
 */
export async function play(routes: Routes, resource: Resource, cacheControl: string | undefined): Promise<string> {
  const { status = 200, outageSeconds = 280 } = resource;
  const headers = {
    "content-type": "text/html",
    ...(cacheControl && { "cache-control": cacheControl }),
    ...resource.headers,
  };
  let state: "old" | "new" | "down" = "old";
  const { pass, visit } = deploy(routes, () =>
    state === "down"
      ? new Response(state, { status: 502 })
      : new Response(`<html>${state}</html>`, { status, headers: { ...headers, etag: `"${state}"` } }),
  );
  await visit({ path: "/start" });
  await pass(5);

  await visit(resource);
  await visit(resource);
  const left = /;hit;ttl=(\d+)/.exec((await visit(resource)).cache)?.[1];
  // The header rounds down.
  const ttl = left === undefined ? 0 : Number(left) + 1;

  state = "new";
  await pass(ttl + 5);
  const expired = await visit(resource);
  await pass(1);
  await visit(resource);

  state = "down";
  await pass(ttl + outageSeconds);
  const { version } = await visit(resource);
  return `${ttl || "miss"} ${expired.version} ${version === "new" ? "up" : "down"}`;
}
