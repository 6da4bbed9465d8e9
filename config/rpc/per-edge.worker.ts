// Keeps an edge's state between requests. A deployed isolate has one edge. In the local run it has one more for each
// emulated data centre (edge/local/data-centres.worker.ts). Each emulated edge has its own `env`, and its state is
// freed with that object.

import type { Environment } from "./environment.worker.ts";

/** Returns a function that gives each edge its own value, made on first use. */
export function perEdge<Value extends object>(make: (env: Environment) => Value): (env: Environment) => Value {
  let own: Value | undefined;
  const emulated = new WeakMap<Environment, Value>();
  return (env) => {
    if (env.MERIDIAN_DATA_CENTRE === undefined) {
      own ??= make(env);
      return own;
    }
    return emulated.getOrInsertComputed(env, make);
  };
}
