// The deployed script with paths that fill what requests cannot fill within seconds: rates of many clients, and the
// edge's copies with the list of their URLs.

import type { Environment } from "../../../config/rpc/environment.worker.ts";
import { bytes, epochMillis, millis } from "../../../config/runtime/units.ts";
import { purgeTarget } from "../../../control-plane/purge/purge-target.ts";
import { flightMemory } from "../../../edge/body/flight-memory.ts";
import { CopyList } from "../../../edge/changes/copy-list.ts";
import { HeadersList } from "../../../edge/http/headers-list.ts";
import { EDGE_LIMITS, SHARD_LIMITS } from "../../../edge/limits.ts";
import { setWaits } from "../../../edge/local/lift-timeouts.ts";
import { edgeOf } from "../../../edge/serve/isolate.worker.ts";
import { EntryStore } from "../../../edge/store/entries.ts";
import type { Entry } from "../../../edge/store/entry.ts";
import edge from "../../../edge/worker.ts";

export { Hub, Meter, Shard } from "../../../edge/worker.ts";

// On a busy machine the isolate's nodes respond to each other late. Requests that then fail would hold no memory.
setWaits("endless");

const copies = new EntryStore(bytes(EDGE_LIMITS.copiesBytes));

const copyList = new CopyList();

function fillCopies(): void {
  for (let number = 0; number < SHARD_LIMITS.copiedUrls; number += 1) {
    const url = `https://copies.example/${number}`;
    const freshness = {
      bornAt: epochMillis(0),
      freshFor: millis(0),
      staleWhileRevalidateFor: millis(0),
      staleIfErrorFor: millis(0),
      mustRevalidate: false,
      alwaysRevalidate: false,
    };
    const entry: Entry = {
      kind: "entry",
      response: { status: 200, headers: HeadersList.from([["content-type", "text/html"]]), freshness },
      body: new Uint8Array(number % 4_096),
      seen: {},
      target: purgeTarget(url, []),
      storedAt: epochMillis(0),
      checkedVersion: -1,
      uses: 0,
    };
    copyList.grant(entry, epochMillis(0));
    copies.put({ shard: "weur", key: url, url, vary: [], variant: "" }, entry);
  }
}

function fillRates(env: Environment): void {
  const { rates } = edgeOf(env).common;
  for (let client = 0; client < 2 * EDGE_LIMITS.rateLimitClients; client += 1) {
    const address = `10.${client >> 16}.${(client >> 8) & 255}.${client & 255}`;
    rates.take("a-route-with-rates", { requests: 10, perSeconds: 7 }, address, epochMillis(Date.now() + client / 3));
  }
}

export default {
  async fetch(request, env, ctx) {
    const { pathname } = new URL(request.url);
    if (pathname === "/hub/purges") return env.HUB.getByName("hub:weur").fetch("https://node/purges", request);
    if (pathname === "/flights") return new Response(`${flightMemory.held}`);
    if (pathname !== "/fill") return edge.fetch(request, env, ctx);
    fillCopies();
    fillRates(env);
    return new Response("filled\n");
  },
} satisfies ExportedHandler<Environment>;
