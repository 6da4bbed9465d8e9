// A script that shows what the platform does to it. The path of a request selects a probe, and its query has the
// probe's arguments. `/object/NAME/...` runs the probe in an object.

import { DurableObject } from "cloudflare:workers";
import { AsyncLocalStorage } from "node:async_hooks";
import type { Environment } from "../../../config/rpc/environment.worker.ts";

let visits = 0;

/** Calls a function without an asynchronous context. The script is evaluated outside of any. */
const withoutContext = AsyncLocalStorage.snapshot();

async function probe(request: Request, env: Environment, storage?: DurableObjectStorage): Promise<Response> {
  const { pathname, search, searchParams } = new URL(request.url);
  const [, name, object, ...rest] = pathname.split("/");
  const [url, count] = [`${searchParams.get("url")}`, Number(searchParams.get("count"))];
  switch (name) {
    case "object":
      return env.SHARD.getByName(`shard:weur:${object}`).fetch(`https://node/${rest.join("/")}${search}`);
    case "request":
      return Response.json({ ...Object.fromEntries(request.headers), cf: request.cf });
    case "fields":
      return Response.json(
        Object.fromEntries((await fetch(url, JSON.parse(searchParams.get("init") ?? "{}"))).headers),
      );
    case "relay": {
      const response = await fetch(url, { headers: { "accept-encoding": "gzip" }, encodeResponseBody: "manual" });
      return new Response(response.body, { status: response.status, headers: response.headers, encodeBody: "manual" });
    }
    case "together":
      await Promise.all(Array.from({ length: count }, () => fetch(url)));
      return new Response("done");
    case "calls":
      // Each call is to the object itself, and has ended before the next one begins.
      for (let call = 0; call < count; call++) await env.SHARD.getByName(url).fetch("https://node/visits");
      return new Response("done");
    case "late-timer": {
      // Reports whether the clock is behind in a late timer's callback, in a microtask after it, and in a later event.
      const startedAt = Date.now();
      const isBehind = (): boolean => Date.now() - startedAt < count;
      const fired = new Promise<boolean>((resolve) => setTimeout(() => resolve(isBehind()), 1));
      while (performance.now() - startedAt <= count + 1);
      const early = [await fired, isBehind()];
      await (await fetch(url)).text();
      return Response.json([...early, isBehind()]);
    }
    case "timers-without-context": {
      const fired: string[] = [];
      const cleared = setTimeout(() => fired.push("cleared"), 1);
      withoutContext(() => clearTimeout(cleared));
      await new Promise((resolve) => withoutContext(() => setTimeout(() => resolve(fired.push("started")), 2)));
      await new Promise((resolve) => setTimeout(() => resolve(fired.push("later")), 2));
      return new Response(fired.join());
    }
    case "row":
      storage?.sql.exec("CREATE TABLE IF NOT EXISTS rows (body BLOB)");
      storage?.sql.exec("INSERT INTO rows VALUES (?)", new ArrayBuffer(count));
      return new Response("done");
    default:
      visits += 1;
      return new Response(`${visits}`);
  }
}

export class Shard extends DurableObject<Environment> {
  override fetch(request: Request): Promise<Response> {
    return probe(request, this.env, this.ctx.storage);
  }
}

export default {
  fetch: (request: Request, env: Environment) => probe(request, env).catch((error: Error) => new Response(`${error}`)),
};
