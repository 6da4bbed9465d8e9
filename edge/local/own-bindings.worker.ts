// Connects a team's own bindings in the local run. The team's Durable Objects live in a separate process, the *binding
// server* (control-plane/local/own-code/binding-server.node.ts), and each region has proxies for them. **Decided: the
// proxies are not Miniflare's**, which lose `ctx.id.name`. This file also lets a test use those bindings, or replace
// them with stubs.

import { DurableObject, WorkerEntrypoint } from "cloudflare:workers";
import type { Environment } from "../../config/rpc/environment.worker.ts";
import { BINDING_SERVER_HEADER, type Chain } from "../../config/runtime/testing/test-run.ts";
import { outcomeOf, pack, resultOf, unpack } from "../../config/runtime/testing/test-values.web.ts";

interface Address {
  readonly className: string;
  readonly id: string;
  readonly name: string | undefined;
}

interface WithServer extends Environment {
  readonly MERIDIAN_BINDINGS: Service<MeridianBindings>;
  /** The binding through which stubs call the test's process. Present only in tests. */
  readonly MERIDIAN_TEST?: Fetcher;
}

type Callable = Readonly<Record<string, (...args: unknown[]) => unknown>>;

/** The entrypoint of the binding server. It handles calls from the regions' proxies and from tests. */
export class MeridianBindings extends WorkerEntrypoint<WithServer> {
  override async fetch(request: Request): Promise<Response> {
    const header = request.headers.get(BINDING_SERVER_HEADER);
    const { key, url, cf, ...address } = JSON.parse(decodeURIComponent(header ?? "{}"));
    if (key !== this.env.CLUSTER_KEY) return new Response("not from this run\n", { status: 401 });
    if (url === undefined) return Response.json(await outcomeOf(async () => this.#follow(await request.json())));
    const forwarded = new Request(new Request(url, request), { cf });
    forwarded.headers.delete(BINDING_SERVER_HEADER);
    return this.#stub(address).fetch(forwarded);
  }

  /** Calls a method of an object. Without `args`, it reads a property. */
  async invoke(address: Address, member: string, args?: unknown[]): Promise<unknown> {
    const stub = this.#stub(address) as unknown as Callable;
    return args === undefined ? stub[member] : stub[member]?.(...args);
  }

  #stub({ className, id, name }: Address): DurableObjectStub {
    const namespace: DurableObjectNamespace = Reflect.get(this.ctx.exports, className);
    return namespace.get(name === undefined ? namespace.idFromString(id) : namespace.idFromName(name));
  }

  #follow({ binding, calls }: Chain): unknown {
    return calls.reduce(
      (target: Callable, [method, args]) => {
        if (typeof target[method] !== "function") throw new TypeError(`${binding} has no method ${method}`);
        return target[method](...(unpack(args, (chain) => this.#follow(chain)) as unknown[])) as Callable;
      },
      Reflect.get(this.env, binding),
    );
  }
}

/**
 * Methods that the proxy does not forward by RPC. The runtime calls them in the process where the real object lives.
 */
const NOT_FORWARDED = ["constructor", "fetch", "alarm", "webSocketMessage", "webSocketClose", "webSocketError"];

/** A class with the methods and properties of `Own`, whose objects forward them to the binding server. */
export function meridianProxyFor(className: string, Own: { readonly prototype: object } | undefined): unknown {
  class ObjectProxy extends DurableObject<WithServer> {
    constructor(ctx: DurableObjectState, env: WithServer) {
      super(ctx, env);
      if (Own === undefined)
        throw new TypeError(`meridian.worker.ts must export the class ${className}, which wrangler.toml names`);
    }

    static addressOf = ({ ctx: { id } }: ObjectProxy): Address => ({ className, id: `${id}`, name: id.name });

    override fetch(request: Request): Promise<Response> {
      const address = { ...ObjectProxy.addressOf(this), key: this.env.CLUSTER_KEY, url: request.url, cf: request.cf };
      const sent = new Request(request, { redirect: "manual" });
      sent.headers.set(BINDING_SERVER_HEADER, encodeURIComponent(JSON.stringify(address)));
      return this.env.MERIDIAN_BINDINGS.fetch(sent);
    }

    static invoke = (proxy: ObjectProxy, member: string, args?: unknown[]): unknown =>
      proxy.env.MERIDIAN_BINDINGS.invoke(ObjectProxy.addressOf(proxy), member, args);
  }
  for (const [member, { get }] of membersOf(Own?.prototype ?? null)) {
    if (NOT_FORWARDED.includes(member) || member in ObjectProxy.prototype) continue;
    function read(this: ObjectProxy): unknown {
      return get ? ObjectProxy.invoke(this, member) : (...args: unknown[]) => ObjectProxy.invoke(this, member, args);
    }
    Object.defineProperty(ObjectProxy.prototype, member, { get: read });
  }
  return ObjectProxy;
}

const membersOf = (prototype: object | null): [string, PropertyDescriptor][] =>
  prototype === null
    ? []
    : [...Object.entries(Object.getOwnPropertyDescriptors(prototype)), ...membersOf(Object.getPrototypeOf(prototype))];

/** A binding that a test has replaced. Its methods run in the test's process. */
export class MeridianStub extends WorkerEntrypoint<
  WithServer,
  { readonly binding: string; readonly methods: string[] }
> {
  constructor(ctx: ExecutionContext<MeridianStub["ctx"]["props"]>, env: WithServer) {
    super(ctx, env);
    const { binding, methods } = ctx.props;
    // biome-ignore lint/correctness/noConstructorReturn: the runtime finds methods only on a class or a proxy
    return new Proxy(this, {
      get: (target, member) =>
        methods.includes(member as string)
          ? (...args: unknown[]) => callTest(env, binding, member as string, args)
          : Reflect.get(target, member),
    });
  }

  override async fetch(request: Request): Promise<Response> {
    return (await callTest(this.env, this.ctx.props.binding, "fetch", [request])) as Response;
  }
}

async function callTest(env: WithServer, binding: string, method: string, args: unknown[]): Promise<unknown> {
  const chain: Chain = { binding, calls: [[method, await pack(method === "fetch" ? args.slice(0, 1) : args)]] };
  const response = await (env.MERIDIAN_TEST as Fetcher).fetch("http://test/", {
    method: "POST",
    body: JSON.stringify(chain),
  });
  return resultOf(await response.json());
}
