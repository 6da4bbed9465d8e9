// Which handlers Meridian finds in the default export of a team's meridian.worker.ts.

import { expect, test } from "vitest";
import { inFrontOf } from "../../../edge/own-code/own-worker.worker.ts";
import { ownHandlers } from "../../../origin/transport/own-code.worker.ts";

const handler = () => new Response("tea");
/** Like itty-router's, it takes every unknown property for the name of an HTTP method. */
const routerWith = (members) => Object.assign(Object.create(new Proxy({}, { get: () => handler })), members);

class Hooked {
  fetchOrigin() {
    return handler();
  }
}

test.each([
  ["a router has no hook", routerWith({ fetch: handler }), ["fetch"]],
  ["a router may be given one", routerWith({ fetch: handler, fetchOrigin: handler }), ["fetch", "fetchOrigin"]],
  ["an instance may inherit one", new Hooked(), ["fetchOrigin"]],
  ["a class may have one", Hooked, ["fetchOrigin"]],
  ["a wrapped method need not have `bind`", { fetch: new Proxy(handler, { get: () => undefined }) }, ["fetch"]],
  ["a wrapper keeps it", new Proxy({ fetchOrigin: handler }, {}), ["fetchOrigin"]],
])("%s", (_, own, handlers) => {
  const meridian = { fetch: () => new Response("cached") };
  inFrontOf(meridian, meridian, own);
  expect(ownHandlers()).toEqual(handlers);
});
