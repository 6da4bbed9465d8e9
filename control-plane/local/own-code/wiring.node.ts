// Adds a team's own bindings, as Miniflare emulates them, to a region or to the binding server, which holds their data.
// Miniflare sends calls of KV, R2, D1 and rate limiters to the oldest runtime, which is that server. In a region, the
// team's Durable Objects are proxies (edge/local/own-bindings.worker.ts). A test's stubs are called through the
// launcher.

import { join } from "node:path";
import { kCurrentWorker, type Request, Response, type V4WorkerOptions } from "miniflare";
import type { Chain, Outcome } from "../../../config/runtime/testing/test-run.ts";
import { leadingTo, type Wiring } from "../runtime.node.ts";
import type { GivenBindings, StubMethods } from "./given-bindings.ts";

/** The bindings that a test has replaced. */
export interface Stubs {
  readonly methods: StubMethods;
  call(chain: Chain): Promise<Outcome>;
}

export interface Surroundings {
  /** The state folder of the whole run, not of one region. */
  readonly stateFolder: string;
  /** The binding server's port, if the run has that server. */
  readonly serverPort: number | undefined;
  /** The test's stubs. Only a run for tests has them, and it shares no data with wrangler or another run. */
  readonly stubs: Stubs | undefined;
}

interface ObjectBinding {
  readonly className: string;
  readonly scriptName?: string;
}

export function wire(runtime: "region" | "binding-server", given: GivenBindings, surroundings: Surroundings): Wiring {
  const { emulated } = given;
  const { stateFolder, serverPort, stubs } = surroundings;
  const ofTest = stubs && stubBindings(given.stubs ?? {}, stubs);
  if (emulated === undefined || serverPort === undefined) return { bindings: { serviceBindings: { ...ofTest } } };

  const { name, options, classes } = emulated;
  const services = Object.entries(options.serviceBindings as Record<string, { readonly name: string }>);
  const objects = Object.entries(options.durableObjects as Record<string, ObjectBinding>);
  const isOwn = ({ scriptName = name }: ObjectBinding): boolean => scriptName === name;
  const bound = objects.filter(([, object]) => isOwn(object)).map(([, { className }]) => className);
  const ownClasses = [...new Set([...bound, ...Object.keys(classes)])];
  // All runtimes use the same `unsafeUniqueKey`, so a region's proxy has the same id as the real Durable Object.
  const own = (className: string) => ({
    className,
    useSQLite: classes[className] ?? false,
    unsafeUniqueKey: `${name}-${className}`,
  });
  const bindings = {
    ...options,
    // A Worker has at most one Images binding, so Miniflare takes no list.
    images: Object.keys(options.images ?? {}).map((binding) => ({ binding }))[0],
    durableObjects: Object.fromEntries(
      objects.map(([at, object]) => [at, isOwn(object) ? own(object.className) : object]),
    ),
    additionalUnboundDurableObjects: ownClasses.filter((className) => !bound.includes(className)).map(own),
    serviceBindings: {
      ...Object.fromEntries(services.map(([at, to]) => [at, to.name === name ? { ...to, name: kCurrentWorker } : to])),
      ...ofTest,
      ...(runtime === "region" && { MERIDIAN_BINDINGS: leadingTo(serverPort) }),
    },
  };
  const callsOthers = services.some(([, to]) => to.name !== name) || !objects.every(([, object]) => isOwn(object));
  const folder = stubs ? join(stateFolder, "bindings") : emulated.folder;
  const registry = callsOthers && !stubs ? emulated.registry : join(stateFolder, "registry");
  return { bindings, shared: { name, folder, registry }, exports: runtime === "region" ? proxiesFor(ownClasses) : "" };
}

/**
 * Returns code for the main module that exports a proxy for each Durable Object class. That export hides the script's
 * class of the same name.
 */
const proxiesFor = (classes: readonly string[]): string =>
  `import * as script from "./worker.js";${classes
    .map((className, index) => {
      const name = JSON.stringify(className);
      return `const proxy${index} = script.meridianProxyFor(${name}, script[${name}]); export { proxy${index} as ${name} };`;
    })
    .join("")}`;

const stubBindings = (replaced: StubMethods, { call }: Stubs): V4WorkerOptions["serviceBindings"] => ({
  ...Object.fromEntries(
    Object.entries(replaced).map(([binding, methods]) => [
      binding,
      { name: kCurrentWorker, entrypoint: "MeridianStub", props: { binding, methods } },
    ]),
  ),
  MERIDIAN_TEST: async (request: Request) => Response.json(await call((await request.json()) as Chain)),
});
