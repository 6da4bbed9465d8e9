// What Meridian uses of `node:async_hooks` in workerd. The runtime's own types leave it out, and Node's would let a
// Worker's code use all of Node.

declare module "node:async_hooks" {
  export class AsyncLocalStorage<Store> {
    getStore(): Store | undefined;
    run<Result>(store: Store, act: () => Result): Result;
  }
}
