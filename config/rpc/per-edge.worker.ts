// What an edge remembers between requests. Deployed, an isolate has one edge. In the local run it has one more for each
// emulated data centre (edge/local/data-centres.worker.ts). Each of those has an environment of its own, and its
// memory ends with that.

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
    const value = emulated.get(env) ?? make(env);
    emulated.set(env, value);
    return value;
  };
}
