// What an edge does between hearing of another version of the configuration and having it. It is apart from
// serve.worker.test.ts, because an isolate remembers which version was confirmed last.

import { afterEach, expect, test, vi } from "vitest";
import type { Environment } from "../../../config/rpc/environment.worker.ts";
import type { ConfigInput } from "../../../config/schema/schema.ts";
import { compiledText } from "../../../config/version/compiled.ts";
import { settingsText } from "../../../config/version/settings.ts";
import { serve } from "../../../edge/serve/serve.worker.ts";
import { META_HEADER } from "../../../edge/tier/wire.ts";

afterEach(() => vi.unstubAllGlobals());

const originsAt = (host: string) => ({ shop: { url: `https://${host}` } });
const routes: ConfigInput["routes"] = [
  { name: "pages", origin: "shop", match: { paths: ["/products"] } },
  { name: "cart", origin: "shop", mode: "bypass" },
];
const settings = settingsText({ origins: originsAt("new.example"), routes });
const NEW_VERSION = { v: 1, version: "weur.a.1", content: { settings, kept: {}, neverCached: [] } };

test("an upload waits for the version of which a cached page's shard has just told", async () => {
  const events: string[] = [];
  const told = Promise.withResolvers<object>();
  const answered = { outcome: "hit", by: "shard" };
  const meta = { v: 1, answered, cacheStatus: [], timings: {}, version: NEW_VERSION.version };
  const shard = async (url: string) => {
    if (url.endsWith("/request")) return new Response("", { headers: { [META_HEADER]: JSON.stringify(meta) } });
    if (!url.endsWith("/version")) return Response.json({ v: 1 });
    events.push("asked for the version");
    return Response.json(await told.promise);
  };
  vi.stubGlobal("fetch", async (url: string | URL | Request) => {
    events.push(`origin ${new URL(url instanceof Request ? url.url : url).host}`);
    return new Response("done");
  });
  const env = {
    MERIDIAN_REGION: "weur",
    MERIDIAN_CONFIG: compiledText({ origins: originsAt("old.example"), regions: { weur: {} }, routes }),
    CLUSTER_KEY: "k".repeat(43),
    SHARD: { getByName: () => ({ fetch: shard }) },
    METER: { getByName: () => ({ fetch: async () => new Response() }) },
  } as unknown as Environment;
  const send = (path: string, init?: RequestInit) =>
    serve(
      new Request(`https://www.example${path}`, init),
      env,
      () => undefined,
      () => undefined,
    );

  const page = send("/products");
  await vi.waitFor(() => expect(events).toHaveLength(1));
  const upload = send("/cart", { method: "POST", body: "an order" });
  await vi.waitFor(() => expect(events).toHaveLength(2));
  told.resolve(NEW_VERSION);
  await Promise.all([page, upload]);
  expect(events.filter((event) => event.startsWith("origin"))).toEqual(["origin new.example"]);
});
