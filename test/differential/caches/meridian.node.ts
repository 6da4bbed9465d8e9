// Meridian as the cache under test: the real script in workerd, in two regions of which one is the shield.

import { fileURLToPath } from "node:url";
import type { ConfigInput } from "../../../config/schema/schema.ts";
import { startCdn } from "../../fixtures/cluster.node.ts";
import { ROUTES } from "../sites/routes.ts";
import type { Site } from "../sites/site.ts";
import { send } from "./client.node.ts";
import { settingsFromInit } from "./init.node.ts";
import type { StartCache } from "./try-cache.node.ts";

const USUAL = fileURLToPath(new URL("./late-responses.worker.ts", import.meta.url));
const LIMITED = fileURLToPath(new URL("./limited.worker.ts", import.meta.url));

const configOf = (originPort: number): ConfigInput => ({
  // All sites share this origin, so the failing ones must not open its breaker for the others.
  origins: { sites: { url: `http://127.0.0.1:${originPort}`, host: "client", shield: "weur", breakerFailures: 1000 } },
  regions: { weur: {}, apac: {} },
  routes: [
    ...Object.entries(ROUTES).map(([name, settings]) => ({
      name,
      origin: "sites",
      match: { hosts: [`*.${name}.test`] },
      ...settings,
    })),
    { name: "same-for-all", origin: "sites", match: { hosts: ["*.same-for-all.test"] }, sameForAll: true },
    // Only APIs use these.
    {
      name: "keyed",
      origin: "sites",
      match: { hosts: ["*.keyed.test"] },
      key: { headers: ["Authorization", "X-Api-Key"] },
    },
    { name: "writes", origin: "sites", match: { hosts: ["*.bypassed-writes.test"], methods: ["PUT"] }, mode: "bypass" },
    { name: "reads", origin: "sites", match: { hosts: ["*.bypassed-writes.test"] } },
  ],
});

async function configFor(originPort: number, sites: readonly Site[]): Promise<ConfigInput> {
  const base = configOf(originPort);
  const apps = sites.filter(({ app }) => app !== undefined);
  const parts = [base, ...(await Promise.all(apps.map((site) => settingsFromInit(originPort, site))))];
  return {
    ...base,
    origins: Object.assign({}, ...parts.map(({ origins }) => origins)),
    routes: parts.flatMap(({ routes }) => routes),
  };
}

export const startMeridian: StartCache = async (originPort, sites) => {
  const hasRobots = sites.some(({ robot }) => robot !== undefined);
  const cdn = await startCdn({ input: await configFor(originPort, sites), workerEntry: hasRobots ? LIMITED : USUAL });
  const port = Number(new URL(cdn.cluster.frontDoor).port);
  return {
    send: ({ host }, request) => send(port, request, { host, "meridian-from": request.country ?? "" }),
    async purge({ host, targets }, scope) {
      const scopes = scope === "host" ? { hosts: [host] } : { urls: targets.map((path) => `http://${host}${path}`) };
      const { json } = await cdn.api("/v1/purges", { ...scopes, wait: "complete" });
      const isComplete = (json as { readonly state?: string }).state === "complete";
      if (!isComplete) throw new Error(`the purge of ${host} is not complete: ${JSON.stringify(json)}`);
    },
    settle: cdn.filled,
    stop: cdn.end,
  };
};
