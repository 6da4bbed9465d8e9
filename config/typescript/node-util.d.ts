// What Meridian uses of `node:util` in workerd.

declare module "node:util" {
  export const types: { isProxy(value: unknown): boolean };
}
