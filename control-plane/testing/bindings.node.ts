// The team's own bindings as a test sees them. `cdn.env` sends its calls to the binding server, which makes them on the
// real binding. Stubs go the other way: they stay in the test's process, and the runtime calls them.

import type { Chain, Outcome } from "../../config/runtime/testing/test-run.ts";
import { CHAIN, outcomeOf, pack, resultOf, unpack } from "../../config/runtime/testing/test-values.web.ts";
import { isOptions } from "./arguments.node.ts";

type Methods = Readonly<Record<string, (...args: unknown[]) => unknown>>;

/**
 * The synchronous methods of each type of binding, such as D1's `prepare`. Their calls are recorded, and sent to the
 * runtime with the asynchronous call that follows them or takes their result.
 */
const BUILDERS: Readonly<Record<string, readonly string[]>> = {
  d1: ["prepare", "bind", "withSession"],
  durable_object_namespace: ["getByName", "idFromName", "idFromString", "get"],
};

/** Returns `cdn.env`: a proxy for each of the binding server's bindings. `types` has their types by name. */
export function bindingsOf(
  types: Readonly<Record<string, string>>,
  invoke: (chain: Chain) => Promise<Outcome>,
): object {
  const at = (chain: Promise<Chain>, builders: readonly string[]): object =>
    new Proxy(
      { [CHAIN]: chain },
      {
        get(target, method) {
          if (typeof method === "symbol" || method === "then" || method === "toJSON")
            return Reflect.get(target, method);
          return (...args: unknown[]) => {
            const longer = Promise.all([chain, pack(args)]).then(
              ([{ binding, calls }, packed]): Chain => ({ binding, calls: [...calls, [method, packed]] }),
            );
            if (!builders.includes(method)) return longer.then(invoke).then(resultOf);
            // A Durable Object's own methods may have any name, such as `get`, so none of them counts as synchronous.
            return at(longer, builders.includes("getByName") ? [] : builders);
          };
        },
      },
    );
  const known = Object.entries(types).map(([binding, type]) => [
    binding,
    at(Promise.resolve({ binding, calls: [] }), BUILDERS[type] ?? []),
  ]);
  return new Proxy(Object.fromEntries(known), {
    get(target, name) {
      if (typeof name === "symbol" || name in target || !/^[A-Z]/.test(name)) return Reflect.get(target, name);
      const has = Object.keys(types).join(", ") || "none";
      throw new TypeError(`cdn.env has no binding ${name}. Of those in wrangler.toml, it has ${has}.`);
    },
  });
}

/** The names of an object's methods, with those of its class. */
function methodsOf(object: object | null): string[] {
  if (object === null || (Object.getPrototypeOf(object) === null && Object.hasOwn(object, "isPrototypeOf"))) return [];
  const own = Object.entries(Object.getOwnPropertyDescriptors(object)).flatMap(([name, { value }]) =>
    typeof value === "function" && name !== "constructor" ? [name] : [],
  );
  return [...own, ...methodsOf(Object.getPrototypeOf(object))];
}

/**
 * The stubs in a test's `env`: objects with methods, which replace bindings. A function stands for an object with
 * `fetch`.
 */
export class TestStubs {
  readonly #stubs = new Map<string, Methods>();
  /** The members of `env` that are not stubs, or all of `env` if it is not an object. */
  readonly variables: unknown;

  constructor(env: unknown) {
    for (const [name, value] of isOptions(env) ? Object.entries(env) : []) {
      if (typeof value === "function") this.#stubs.set(name, { fetch: value as Methods[string] });
      else if (isOptions(value) && methodsOf(value).length > 0) this.#stubs.set(name, value as Methods);
    }
    this.variables = isOptions(env)
      ? Object.fromEntries(Object.entries(env).filter(([name]) => !this.#stubs.has(name)))
      : env;
  }

  get methods(): Record<string, string[]> {
    return Object.fromEntries([...this.#stubs].map(([name, stub]) => [name, methodsOf(stub)]));
  }

  /** Calls a stub's method, and returns its result or error. Never rejects. */
  readonly call = ({ binding, calls }: Chain): Promise<Outcome> =>
    outcomeOf(() => {
      const [stub, [method, args]] = [this.#stubs.get(binding), calls[0] ?? ["", null]];
      if (typeof stub?.[method] !== "function")
        throw new TypeError(`the test's env.${binding} has no method ${method}`);
      return stub[method](...(unpack(args) as unknown[]));
    });
}
